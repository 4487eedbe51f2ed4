/** The workload for the user's recordings, images or clips. */
import { randomUUID } from 'node:crypto'
import { ConfigError } from '../../base/errors.ts'
import { sumOf } from '../../base/sums.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { allExamples, type Collection } from '../../data/media/collection.ts'
import { decodeRows } from '../../data/media/decode-rows.ts'
import { targetKinds } from '../../data/media/targets/index.ts'
import type { Survey } from '../../data/media/targets/target-kind.ts'
import { callingThread } from '../../data/splits/calling-thread.ts'
import type { AugmentationSpec } from '../../engine/rows/augmentation.ts'
import { fabricOf } from '../../fabric/host-choice.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { maskLoss, objectives } from '../../nn/media/objectives.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { type RowRules, usualRowRules } from '../../data/row-rules.ts'
import { startWorkers } from '../../run/launch/start-workers.ts'
import { inUnitsOf } from '../../run/prepare/preprocess.ts'
import { chooseHead } from './choose-head.ts'
import { type FineTuning, fineTuningWorkload, withFrozen } from './fine-tuning.ts'
import { type MediaModel, mediaModel, type ModelChoice } from './media-model.ts'
import { ownDefaults } from './own-defaults.ts'
import { hasRounds, ownWorkload } from './own-workload.ts'
import { requireTarget } from './table-workload.ts'
import type { OwnWorkload } from './workload.ts'

const defaults = ownDefaults.media

/** Starting workers takes longer than decoding this many bytes of files. */
const fewBytes = 2 ** 19

export interface MediaOptions extends FineTuning, ModelChoice, Omit<Survey, 'workers'> {
  /** Whether the training rows are flipped and shifted (default: true). */
  readonly augment?: boolean | undefined
  /** Those of a resumed run (default: the usual ones). */
  readonly rowRules?: RowRules
}

/**
 * Lets the workers decode the files. Their threads stay until the result is disposed, because they also score the test files.
 * @param id - The name in the record
 */
export async function mediaWorkload(
  collection: Collection,
  id: string,
  options: MediaOptions,
): Promise<Disposable & { readonly workload: OwnWorkload; readonly data: Dataset; readonly hasNewHead: boolean }> {
  const { name, examples, test = [], skipsBroken } = collection
  const { given, signal, note } = options
  const all = allExamples(collection)
  const isSmall = all.reduce((sum, { ref }) => sum + (ref?.sizeBytes ?? 0), 0) < fewBytes && all.length < 200
  const context = { workers: isSmall ? callingThread : startWorkers(pickWorkerOptions(options)), signal, note }
  const chosen = await mediaModel(collection, await targetKinds[collection.target].survey(collection, context), options)
  // Only a sample of the recordings has set their least rate.
  const input = chosen.input.kind === 'audio' ? { ...chosen.input, leastRate: 0 } : chosen.input
  const kinds = { input, target: chosen.target, skipsBroken }
  const rows = await decodeRows(name, examples, kinds, context)
  const data = test.length > 0 ? changeDataset(rows, { test: await decodeRows(`${name} test`, test, kinds, context) }) : rows
  requireTarget(data)
  const isFineTuning = (given?.origin ?? given?.table.image) && !chosen.network.table.media!.target
  const { workload, hasNewHead } = isFineTuning
    ? fineTuningWorkload(data, chosen.network, id, options)
    : { workload: workloadOf(data, chosen, id, options), hasNewHead: false }
  if (options.augment && !workload.recipe.augmentation)
    throw new ConfigError('run: augment does not apply — this model, target or system cannot use moved rows (leave it out)')
  const batch = randomUUID()
  if (fabricOf(options) === 'threads') context.workers.hold(batch)
  return { workload, data, hasNewHead, [Symbol.dispose]: () => context.workers.free(batch) }
}

function workloadOf(data: Dataset, chosen: MediaModel, id: string, options: MediaOptions): OwnWorkload {
  const { given, system, adapt, freeze = [], augment = true } = options
  if (adapt !== undefined) throw new ConfigError('run: adapters do not apply — expected a pretrained classifier (freeze the body instead)')
  const network = withFrozen(withHead(chosen, data, options), freeze)
  const { batchRows, epochs, flops, learningRates, weightDecay, warmupSteps } = defaults
  const mayWeigh = chosen.target.kind === 'mask' && (options.rowRules ?? usualRowRules).weighsPixels
  const shares = mayWeigh ? pixelShares(data, chosen.target.classes.length) : []
  const hasRare = shares.some((share) => share < defaults.rarePixels.share)
  const affordable = Math.floor((hasRare ? defaults.rarePixels.flops : flops) / (3 * network.model.flopsPerSample * data.rows))
  const globalBatchSize = Math.min(data.rows, batchRows)
  const enough = Math.ceil((defaults.steps * globalBatchSize) / data.rows)
  const moves = augment && !hasRounds(system) && augmentationOf(chosen)
  const augmentation = moves && { ...moves, ...(hasRare && { light: defaults.rarePixels.light }) }
  const learningRate = !given || freeze.includes('body') ? learningRates.new : learningRates.given
  return ownWorkload(id, data, system, {
    model: () => network,
    recipe: {
      ...objectives[chosen.target.kind],
      ...(hasRare && { loss: maskLoss(shares) }),
      optimizer: optim.adamW({ learningRate, weightDecay }),
      schedule: schedule.warmup(warmupSteps, schedule.cosine()),
      globalBatchSize,
      ...(augmentation && { augmentation }),
    },
    epochs: Math.max(epochs.least, Math.min(epochs.most, affordable, enough)),
    evaluations: 10,
  })
}

/** The share of each class among the labelled pixels. */
function pixelShares({ target }: Dataset, classes: number): number[] {
  const counts = new Float64Array(classes)
  for (const block of storedValues(target!)) for (const label of block) if (label >= 0) counts[label]!++
  const total = sumOf(counts)
  return Array.from(counts, (count) => count / total)
}

/** Classes and values get their last layer as in fine-tuning. */
function withHead({ network, target }: MediaModel, data: Dataset, { given, seed = 1 }: MediaOptions): TrainedModel {
  const { model, values, table } = network
  if (table.media!.target) return network
  if (!given || Object.keys(values).length === 0) return new TrainedModel(inUnitsOf(model, data), values, table)
  return chooseHead(network, data, { loss: objectives[target.kind].loss, isAsked: target.kind === 'classes', seed })
}

/** A mirror may change the class or the value of an image, and the direction of a clip. So only masks and boxes are flipped. */
function augmentationOf({ input, target: { kind, output }, network }: MediaModel): AugmentationSpec | undefined {
  const isPicture = network.model.graph.inputs.find(({ name }) => name in network.model.inputs)!.shape.length >= 4
  if (!isPicture || kind === 'values') return undefined
  if (input.kind === 'audio') return { shift: 2 }
  const [height, width] = input.size
  const shift = Math.round(Math.min(height, width) / 8)
  if (kind !== 'mask' && kind !== 'boxes') return { shift }
  const stride = height / output[1]!
  return Number.isInteger(stride) && stride === width / output[2]! ? { flip: true, shift, target: kind } : undefined
}
