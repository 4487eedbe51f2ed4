/** The workload for a trained model on the user's dataset: the model gets a head for the rows, and a recipe that keeps what it knows. */
import type { Dataset } from '../../data/dataset.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { isOfHead } from '../../nn/adapt.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { predictsTokens } from '../../nn/shorten.ts'
import { unitsLayer } from '../../nn/replace-head.ts'
import { inUnitsOf } from '../../run/prepare/preprocess.ts'
import { automatic, type TrainSpec } from '../../run/options/spec.ts'
import { findSystem } from '../../systems/index.ts'
import { chooseObjective, wasMadeFor } from './choose-objective.ts'
import { ownDefaults } from './own-defaults.ts'
import { requireTarget, withTestPairs, withTestShare } from './table-workload.ts'
import { defaultSystems, type OwnWorkload, type WorkloadOptions } from './workload.ts'
import { learnsAnswers } from '../../nn/pretrained/chat/find-examples.ts'

/** Options of `runWorkload` for a model that is already trained. */
export interface FineTuning extends WorkloadOptions {
  /** Trains only the head, and low-rank adapters (LoRA) of this rank (default: none). */
  readonly adapt?: number
  /** Patterns of parameters that are not trained. `body` means all but the head. */
  readonly freeze?: readonly string[]
}

/**
 * A language model learns the answers of the rows, unless `findsNoAnswers` is set. Without them and a target, it learns to continue the texts.
 * @param id - The name in the record
 */
export function fineTuningWorkload(
  rows: Dataset,
  given: TrainedModel,
  id: string,
  options: FineTuning & { readonly findsNoAnswers?: boolean },
): { readonly workload: OwnWorkload; readonly data: Dataset; readonly hasNewHead: boolean } {
  const { seed = 1, adapt, freeze = [], until, train, system = automatic } = options
  // The steps of a system with roles are rounds, so the learning rate stays constant.
  const hasRounds = system !== automatic && findSystem(system).kind === 'roles'
  const hasAnswers = !options.findsNoAnswers && learnsAnswers(given, rows)
  const continuesTexts = hasAnswers || (rows.target === undefined && predictsTokens(given.model))
  const objective = chooseObjective(given, rows, train?.loss ?? (continuesTexts ? 'cross-entropy' : undefined))
  if (!continuesTexts && objective.loss !== 'model') requireTarget(rows)
  const data = hasAnswers ? withTestPairs(rows, ownDefaults.fineTuning.testPairs, seed) : withTestShare(rows, seed)
  const headed =
    continuesTexts || wasMadeFor(given, data, objective.loss, train?.loss !== undefined)
      ? given
      : withHead(given, data, objective.loss, seed)
  // The statistics of a few small batches are far worse than those that a batch norm has learned.
  const statistics = headed.model.parameters.flatMap(({ name, update }) => (update === 'statistic' ? name : []))
  const patterns = [
    ...(isOwnModule(given) ? [] : statistics),
    ...freeze.flatMap((pattern) => (pattern === 'body' ? bodyOf(headed) : pattern)),
  ]
  const frozen = patterns.length === 0 ? headed : headed.freeze(patterns)
  const model = adapt === undefined ? frozen : frozen.adapt({ rank: adapt, seed })

  const { epochs, batchRows, batches, warmup, weightDecay, evaluations, rounds } = ownDefaults.fineTuning
  const most = continuesTexts ? batchRows.least : batchRows.most
  const globalBatchSize = Math.min(most, data.rows, Math.max(batchRows.least, Math.round(data.rows / batches)))
  const steps = until?.steps ?? ((until?.epochs ?? epochs) * data.rows) / (train?.globalBatchSize ?? globalBatchSize)
  const workload: OwnWorkload = {
    kind: 'deep',
    id,
    title: `${rows.name}, the user's dataset`,
    defaultSystems,
    model: () => model,
    recipe: {
      optimizer: optim.adamW({ learningRate: learningRateOf(model), weightDecay }),
      ...objective,
      ...(continuesTexts && objective.loss === 'cross-entropy' && { metric: 'perplexity' }),
      schedule: hasRounds ? schedule.constant() : schedule.warmup(Math.max(1, Math.round(warmup * steps)), schedule.polynomial()),
      globalBatchSize,
    },
    epochs: hasRounds ? rounds.epochs : epochs,
    ...(hasRounds && { systemOptions: { epochs: rounds.epochsOfClient } }),
    evaluations,
  }
  return { workload, data, hasNewHead: headed !== given }
}

/** A model keeps its head if that predicts the same classes, or if an earlier run made it for values of the same size. */
function withHead(given: TrainedModel, data: Dataset, loss: TrainSpec['loss'], seed: number): TrainedModel {
  const { classes } = data
  if (loss === 'binary-cross-entropy' || (!classes && typeof loss === 'function')) return given.replaceHead(rowLength(data.target!), seed)
  if (classes) return classes.every((name) => given.classes?.includes(name)) ? given : given.replaceHead(classes.length, seed)
  const { model, values, table } = given.replaceHead(rowLength(data.target!), seed)
  const fresh = new TrainedModel(inUnitsOf(model, data), values, table)
  const [[oldStd, oldMean], [std = [], mean = []]] = [unitsOf(given), unitsOf(fresh)]
  const isAlike = (each: number, at: number): boolean =>
    Math.abs(Math.log2(each / std[at]!)) < 1 && Math.abs(oldMean![at]! - mean[at]!) < std[at]!
  return oldStd?.length === std.length && oldStd.every(isAlike) ? given : fresh
}

/** The deviations and the means of the targets that {@link inUnitsOf} has built into a model. Empty if it has none. */
function unitsOf({ model }: TrainedModel): (readonly number[])[] {
  return model.graph.nodes.flatMap((node) => (node.op === 'constant' && node.layer === unitsLayer ? [node.attrs.values] : []))
}

/** The user's PyTorch module may never have been trained, so it updates its statistics as it does there. */
const isOwnModule = ({ model, origin }: TrainedModel): boolean => model.stateDict?.tensors !== undefined && !origin

/** The head of a PyTorch module is its last layer, whatever its name. */
function bodyOf(trained: TrainedModel): string[] {
  const { parameters, graph } = trained.model
  const last = isOwnModule(trained) ? graph.nodes.findLast(({ op }) => op === 'matmul' || op === 'conv')?.layer : undefined
  const ofLast = last === undefined ? [] : [`${last}.weight`, `${last}.bias`]
  return parameters.map(({ name }) => name).filter((name) => !isOfHead(name) && !ofLast.includes(name))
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
