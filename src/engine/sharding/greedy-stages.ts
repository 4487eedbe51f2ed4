import { ConfigError } from '../../base/errors.ts'
import { type Graph, outputNamed, parameterPrefix } from '../../nn/graph/graph.ts'
import { prune } from '../../nn/graph/prune.ts'
import { balance } from '../../nn/graph/transforms/balance.ts'
import { cut } from '../../nn/graph/transforms/cut.ts'
import { type AuxiliaryClassifierOptions, withAuxiliaryClassifier, withAuxiliaryLoss } from '../../nn/auxiliary-classifier.ts'
import type { ParameterSpec } from '../../nn/parameter.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import type { BuildContext } from '../program/parts.ts'
import { passingOn, type Stages } from './stages.ts'

/** Stages that train independently. `forward` also computes the stage's gradients, and `backward` is empty. */
export interface GreedyStages extends Stages {
  /** The parameters of the auxiliary classifiers. */
  readonly ownParameters: readonly ParameterSpec[]
}

/**
 * Splits a model like `stagesOf`, and gives every stage its own loss. The last stage has the model's loss, and each other stage ends in an
 * auxiliary classifier.
 * @param hiddenUnits - The size of each auxiliary classifier's hidden layer, or 0 for none
 * @throws {ConfigError} if the model has fewer layers than stages, or two stages read the same parameter
 */
export function greedyStagesOf(context: BuildContext, count: number, hiddenUnits: number): GreedyStages {
  const { model, graph, loss } = context as Required<BuildContext>
  const outputs = model.graph.outputs.filter(({ name }) => loss !== 'model' || name !== 'output')
  const { segments, edges } = cut({ ...model.graph, outputs }, balance(graph, count), loss === 'model' ? 'loss' : 'output')
  const answer = outputNamed(model.graph, 'output').shape
  const withAuxiliary = (part: Graph, options: AuxiliaryClassifierOptions) =>
    loss === 'model' ? withAuxiliaryLoss(part, model, options) : withAuxiliaryClassifier(part, answer, options)
  const parts = segments.slice(0, count).map(({ graph: part, stage }) => {
    const isLast = stage === count - 1
    const auxiliary = isLast ? undefined : withAuxiliary(part, { name: `auxiliary-${stage + 1}`, hiddenUnits })
    const { parameters, ...own } = auxiliary ?? { graph: part, parameters: [] }
    const read = model.parameters.filter(({ name }) => own.graph.inputs.some((input) => input.name === parameterPrefix + name))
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

/** Removes the auxiliary loss from the outputs, because ranks report only the model's loss. */
function withoutLoss(graph: Graph): Graph {
  return prune({ ...graph, outputs: graph.outputs.filter(({ name }) => name !== 'loss') })
}
