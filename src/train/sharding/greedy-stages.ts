import { ConfigError } from '../../errors.ts'
import { outputNamed, parameterPrefix } from '../../graph/graph.ts'
import type { Graph } from '../../graph/graph.ts'
import { prune } from '../../graph/prune.ts'
import { balance } from '../../graph/transforms/balance.ts'
import { cut } from '../../graph/transforms/cut.ts'
import { withAuxiliaryClassifier } from '../../nn/auxiliary-classifier.ts'
import type { ParameterSpec } from '../../nn/parameter.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import type { BuildContext } from '../program/parts.ts'
import { passingOn, type Stages } from './stages.ts'

/** Stages that learn by themselves: `forward` also finds the gradients of the stage, and `backward` is empty. */
export interface GreedyStages extends Stages {
  /** Those of the auxiliary classifiers. */
  readonly ownParameters: readonly ParameterSpec[]
}

/**
 * Cuts the model of a build as `stagesOf` does and gives every stage a loss of its own: the last has that of the model, each other that of an auxiliary
 * classifier at its end.
 * @param hiddenUnits - Of the hidden layer of each auxiliary classifier; 0 for none
 * @throws {ConfigError} when the model has fewer layers than stages, or two of them read the same parameter
 */
export function greedyStagesOf(context: BuildContext, count: number, hiddenUnits: number): GreedyStages {
  const { model, graph, loss } = context as Required<BuildContext>
  const { segments, edges } = cut(model.graph, balance(graph, count), 'output')
  const answer = outputNamed(model.graph, 'output').shape
  const parts = segments.slice(0, count).map(({ graph: part, stage }) => {
    const isLast = stage === count - 1
    const auxiliary = isLast ? undefined : withAuxiliaryClassifier(part, answer, { name: `auxiliary-${stage + 1}`, hiddenUnits })
    const { parameters, ...own } = auxiliary ?? { graph: part, parameters: [] }
    const read = model.parameters.filter(({ name }) => part.inputs.some((input) => input.name === parameterPrefix + name))
    const learning = trainingGraph({ name: model.name, graph: own.graph, parameters: [...read, ...parameters] }, loss)
    return { stage, read, parameters, graph: isLast ? learning : withoutLoss(learning) }
  })
  const shared = model.parameters.find((spec) => parts.filter(({ read }) => read.includes(spec)).length > 1)
  if (shared !== undefined)
    throw new ConfigError(
      `stages: ${shared.name} would learn by two losses — expected stages that share no parameter (choose fewer workers)`,
    )
  return {
    ...passingOn({ segments: parts.map((part) => ({ ...part, direction: 'forward' })), edges }),
    ownParameters: parts.flatMap(({ parameters }) => parameters),
  }
}

/** The gradients alone: the loss that ranks report is the model's. */
function withoutLoss(graph: Graph): Graph {
  return prune({ ...graph, outputs: graph.outputs.filter(({ name }) => name !== 'loss') })
}
