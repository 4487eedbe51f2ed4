/** The workload for a trained model on the user's dataset: the model gets a head for the rows, and a recipe that keeps what it knows. */
import type { Dataset } from '../../data/dataset.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { isOfHead } from '../../nn/adapt.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { predictsTokens } from '../../nn/shorten.ts'
import { chooseObjective } from './choose-objective.ts'
import { ownDefaults } from './own-defaults.ts'
import { requireTarget, withTestPairs, withTestShare } from './table-workload.ts'
import type { OwnWorkload, WorkloadOptions } from './workload.ts'
import { writesTarget } from '../../nn/pretrained/chat/find-examples.ts'
import { chooseHead, isFromPyTorch, scoresLabels, withClassNames } from './choose-head.ts'
import { type RowRules, usualRowRules } from '../../data/row-rules.ts'
import { hasRounds, ownWorkload } from './own-workload.ts'

/** Options of `runWorkload` for a model that is already trained. */
export interface FineTuning extends WorkloadOptions {
  /** Trains only the head, and low-rank adapters (LoRA) of this rank (default: none). */
  readonly adapt?: number
  /** Patterns of parameters that are not trained. `body` means all but the head. */
  readonly freeze?: readonly string[]
}

/**
 * A language model learns the answers of the rows, unless `findsNoAnswers` is set. Without them and a target, it learns to continue the texts.
 * With `learnsAll`, no row is held out.
 * @param id - The name in the record
 */
export function fineTuningWorkload(
  rows: Dataset,
  opened: TrainedModel,
  id: string,
  options: FineTuning & { readonly findsNoAnswers?: boolean; readonly learnsAll?: boolean; readonly rowRules?: RowRules },
): { readonly workload: OwnWorkload; readonly data: Dataset; readonly hasNewHead: boolean } {
  const { seed = 1, adapt, freeze = [], until, train, system } = options
  const { matchesHeads } = options.rowRules ?? usualRowRules
  const given = matchesHeads ? withClassNames(opened, rows) : opened
  const ofScore = matchesHeads && scoresLabels(given, rows) ? 'binary-cross-entropy' : undefined
  const hasAnswers = !options.findsNoAnswers && writesTarget(given, rows)
  const continuesTexts = hasAnswers || (rows.target === undefined && predictsTokens(given.model))
  const objective = chooseObjective(given, rows, train?.loss ?? (continuesTexts ? 'cross-entropy' : ofScore))
  if (!continuesTexts && objective.loss !== 'model') requireTarget(rows)
  const withTest = () => (hasAnswers ? withTestPairs(rows, ownDefaults.fineTuning.testPairs, seed) : withTestShare(rows, seed))
  const data = options.learnsAll ? rows : withTest()
  const headed = continuesTexts ? given : chooseHead(given, data, { loss: objective.loss, isAsked: train?.loss !== undefined, seed })
  // The statistics of a few small batches are far worse than those that a batch norm has learned.
  const statistics = headed.model.parameters.flatMap(({ name, update }) => (update === 'statistic' ? name : []))
  const frozen = withFrozen(headed, [...(isOwnModule(given) ? [] : statistics), ...freeze])
  const model = adapt === undefined ? frozen : frozen.adapt({ rank: adapt, seed })

  const { epochs, batchRows, batches, warmup, weightDecay, evaluations, rounds } = ownDefaults.fineTuning
  const most = continuesTexts ? batchRows.least : batchRows.most
  const globalBatchSize = Math.min(most, data.rows, Math.max(batchRows.least, Math.round(data.rows / batches)))
  const steps = until?.steps ?? ((until?.epochs ?? epochs) * data.rows) / (train?.globalBatchSize ?? globalBatchSize)
  const workload = ownWorkload(id, rows, system, {
    model: () => model,
    recipe: {
      optimizer: optim.adamW({ learningRate: learningRateOf(model), weightDecay }),
      ...objective,
      ...(continuesTexts && objective.loss === 'cross-entropy' && { metric: 'perplexity' }),
      schedule: schedule.warmup(Math.max(1, Math.round(warmup * steps)), schedule.polynomial()),
      globalBatchSize,
    },
    epochs,
    ...(hasRounds(system) && { epochs: rounds.epochs, systemOptions: { epochs: rounds.epochsOfClient } }),
    evaluations,
  })
  return { workload, data, hasNewHead: headed !== given }
}

/** @param freeze - Patterns of parameters. `body` means all but the head */
export function withFrozen(trained: TrainedModel, freeze: readonly string[]): TrainedModel {
  const patterns = freeze.flatMap((pattern) => (pattern === 'body' ? bodyOf(trained) : pattern))
  return patterns.length === 0 ? trained : trained.freeze(patterns)
}

/** The user's PyTorch module may never have been trained, so it updates its statistics as it does there. */
const isOwnModule = (trained: TrainedModel): boolean => isFromPyTorch(trained) && !trained.origin

/** The head of a PyTorch module is its last layer, whatever its name. */
function bodyOf(trained: TrainedModel): string[] {
  const { parameters, graph } = trained.model
  const last = isOwnModule(trained) ? graph.nodes.findLast(({ op }) => op === 'matmul' || op === 'conv')?.layer : undefined
  const ofLast = last === undefined ? [] : [`${last}.weight`, `${last}.bias`]
  const isForFiles = (name: string): boolean => trained.table.media?.target !== undefined && name.startsWith('head.')
  return parameters.map(({ name }) => name).filter((name) => !isOfHead(name) && !isForFiles(name) && !ofLast.includes(name))
}

/** The fewer pretrained values are trained, the higher the rate can be. */
function learningRateOf(given: TrainedModel): number {
  const { model, table } = given
  const body = new Set(bodyOf(given))
  const { learningRates: rates, largeModel } = ownDefaults.fineTuning
  const trained = model.parameters.filter(({ name, update = 'optimizer' }) => update === 'optimizer' && body.has(name))
  if (trained.length === 0) return rates.head
  if (trained.every(({ name }) => name.includes('.adapter.'))) return rates.adapters
  if (model.graph.nodes.some(({ op }) => op === 'batchNorm')) return rates.resnet
  if (table.image) return rates.imageTransformer
  return model.numParameters > largeModel ? rates.large : rates.small
}
