/** Rejects options that are valid one by one, but would give wrong results together. */
import { ConfigError } from '../../base/errors.ts'
import { carryPrefix } from '../../nn/graph/graph.ts'
import { leastNormalisedValues, usesBatchStatistics } from '../../nn/batch-norm-form.ts'
import { inputType, type Model } from '../../nn/model.ts'
import { needsWholeParameters } from '../../nn/optimizer-spec.ts'
import type { DeepSystem, Recipe } from '../../systems/define.ts'
import type { TrainJob, TrainSettings } from '../../engine/job/job.ts'
import { type Instruction, instructionsOf, isAsynchronous, type Program } from '../../engine/program/program.ts'
import { splitsParameters } from '../../engine/sharding/parameter-shard.ts'
import type { Spread } from '../launch/spread.ts'
import type { PreparedSpec } from './preprocess.ts'
import { outputNamed } from '../../nn/graph/graph.ts'
import { hasClassesFirst } from '../../nn/losses.ts'
import { targetStride } from '../../engine/rows/augmentation.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'

/** The options of a run, with their defaults filled in. */
export interface Training extends Pick<TrainJob, 'loss' | 'metric' | 'seed'> {
  readonly spec: PreparedSpec
  readonly system: DeepSystem
  /** The options of the system. */
  readonly options: Readonly<Record<string, unknown>>
  readonly spread: Spread
  readonly model: Model
  readonly recipe: Recipe
  readonly settings: Required<TrainSettings>
}

/** The part of {@link Training} that systems with roles have too. */
type Learned = Pick<Training, 'spec' | 'model' | 'recipe'>

/** Checks the batch size against the data. This must come before the rows are assigned. @throws {ConfigError} */
export function checkBatch({ spec: { data, lastBatch }, recipe: { globalBatchSize }, model }: Learned, workers: number): void {
  if (globalBatchSize > data.rows)
    throw new ConfigError(`train: globalBatchSize is larger than the dataset — expected at most ${data.rows}, got ${globalBatchSize}`)
  if (data.rows < workers) throw new ConfigError(`train: there are more workers than rows — expected at most ${data.rows}, got ${workers}`)
  if (lastBatch === 'pad' && usesBatchStatistics(model))
    throw new ConfigError(`train: padding rows would distort the batch statistics of ${model.name} — expected lastBatch drop, got pad`)
}

/** Checks the options against the Program of the system. @throws {ConfigError} naming the options that exclude each other */
export function checkCombination(training: Training, program: Program): void {
  checkRowsPerWorker(training, program)
  checkStopping(training, program)
  if (program.store) checkParameterServer(training, program.store)
  checkMicroBatches(training, program)
  if (program.pieces) checkSplitModel(training, program)
  if (sharesBatches(program)) checkSharedRows(training)
  checkPartsOfBatch(training, program)
  checkBatchNorm(training, program)
  if (training.recipe.optimizer.kind === 'lbfgs') checkLineSearch(training, program.replicasDiffer ? training.system.id : undefined)
  if (training.spec.augmentation) checkAugmentation(training)
}

/** Whether the Program itself selects the part of the global batch that a worker reads, so that several workers may read the same rows. */
export function sharesBatches(program: Program): boolean {
  return [...instructionsOf(program)].some((each) => each.do === 'batch' && each.of !== undefined)
}

const clips = ({ gradClipNorm, gradClipValue }: PreparedSpec): boolean => gradClipNorm !== undefined || gradClipValue !== undefined
const rowsPerWorker = ({ recipe, spread }: Training): number => Math.max(1, Math.floor(recipe.globalBatchSize / spread.workers))

/** Workers that share their batches may outnumber the rows. All others need at least one row each. */
function checkRowsPerWorker({ recipe: { globalBatchSize }, spread: { workers } }: Training, program: Program): void {
  if (globalBatchSize < workers && [...instructionsOf(program)].some((each) => each.do === 'batch' && each.of === undefined))
    throw new ConfigError(`train: globalBatchSize ${globalBatchSize} leaves workers without rows — expected at least ${workers}`)
}

function checkStopping({ spec, system }: Training, program: Program): void {
  if (isAsynchronous(program) && (spec.until.metric !== undefined || spec.earlyStopping))
    throw new ConfigError(
      `${system.id}: scores its snapshots after the run — expected a synchronous system, such as bsp, for until.metric and earlyStopping (in a comparison, use --reach)`,
    )
}

function checkParameterServer(
  { spec, system: { id }, recipe: { optimizer }, model }: Training,
  store: NonNullable<Program['store']>,
): void {
  if (needsWholeParameters(optimizer))
    throw new ConfigError(
      `${id}: a parameter server splits the parameters, but ${optimizer.kind} needs whole ones — expected another optimiser, or bsp with an all-reduce`,
    )
  if (clips(spec) && !isAsynchronous({ store }))
    throw new ConfigError(
      `${id}: a parameter server would clip the gradient of each worker, not their sum — expected no gradClipNorm and no gradClipValue (or use an all-reduce)`,
    )
  if (store.admission.kind === 'backup' && store.admission.spare > 0 && model.carried.length > 0)
    throw new ConfigError(
      `${id}: ${model.name} carries a state from batch to batch, but slow workers skip batches — expected a system that reads every batch, such as bsp`,
    )
}

function checkMicroBatches(training: Training, program: Program): void {
  const { system } = training
  const { microBatches } = training.settings
  if (program.pieces && microBatches > 1) {
    const hint = 'microBatches' in system.options ? ` (use systemOptions: { microBatches: ${microBatches} } instead)` : ''
    throw new ConfigError(`${system.id}: this system splits the model — expected microBatches 1, got ${microBatches}${hint}`)
  }
  const rows = rowsPerWorker(training)
  if (microBatches > rows)
    throw new ConfigError(`train: microBatches is larger than a worker's batch — expected at most ${rows}, got ${microBatches}`)
}

/** Workers that hold parts of a model can sum their gradient norms only if they update at the same time. */
function checkSplitModel({ spec, system: { id }, recipe: { optimizer } }: Training, program: Program): void {
  if (spec.gradClipNorm !== undefined && updatesAlone(program.body))
    throw new ConfigError(
      `${id}: workers update their parts of the model at different times, so the norm of the whole gradient is unknown — expected no gradClipNorm (use gradClipValue)`,
    )
  if (optimizer.kind === 'lbfgs' || (splitsParameters(program) && needsWholeParameters(optimizer)))
    throw new ConfigError(
      `${id}: ${optimizer.kind} needs more of the model than one worker holds — expected another optimiser, such as sgd or adam`,
    )
}

/** Whether some update is executed by only some of the workers. */
function updatesAlone(body: readonly Instruction[], isAlone = false): boolean {
  return body.some((each) => ('loop' in each ? updatesAlone(each.body, isAlone || each.loop === 'on') : isAlone && each.do === 'update'))
}

/** If workers share batches, every worker must be able to read every row. */
function checkSharedRows({ spec, system: { id }, model }: Training): void {
  const { kind = 'shared' } = spec.partition ?? {}
  if (kind !== 'shared')
    throw new ConfigError(
      `${id}: workers read the same batches — expected partition shared, got ${kind} (or use another system, such as bsp)`,
    )
  if (model.graph.inputs.some(({ name }) => name.startsWith(carryPrefix)))
    throw new ConfigError(
      `${id}: ${model.name} carries a state for each row from batch to batch — expected a system in which each worker has its own rows, such as bsp`,
    )
}

/** Smaller parts of a batch are padded with rows of weight 0. The loss ignores these rows, but batch norm does not. */
function checkPartsOfBatch({ system: { id }, model, recipe: { globalBatchSize } }: Training, program: Program): void {
  for (const each of instructionsOf(program)) {
    const { of: parts = 1 } = each.do === 'batch' || each.do === 'run' ? each : {}
    if (parts > globalBatchSize)
      throw new ConfigError(
        `${id}: a batch of ${globalBatchSize} rows cannot be split into ${parts} parts — expected a larger globalBatchSize, or fewer parts`,
      )
    if (each.do === 'batch' && globalBatchSize % parts !== 0 && usesBatchStatistics(model))
      throw new ConfigError(
        `${id}: batch norm needs parts of the same size — expected a globalBatchSize that ${parts} divides, got ${globalBatchSize}`,
      )
  }
}

function checkBatchNorm(training: Training, program: Program): void {
  const { model, recipe, settings } = training
  const parts = [...instructionsOf(program)].map((each) => (each.do === 'batch' && each.of) || 1)
  const smallestBatch = Math.min(rowsPerWorker(training) / settings.microBatches, recipe.globalBatchSize / Math.max(1, ...parts))
  if (Math.floor(smallestBatch) * leastNormalisedValues(model) > 1) return
  throw new ConfigError(
    `${model.name}: batch norm has only one value per channel — expected more than one (use larger batches, fewer workers or fewer micro-batches)`,
  )
}

/**
 * A line search compares losses at several points, so the loss must depend on the parameters only.
 * @param differing - The id of the system, if its replicas differ
 */
export function checkLineSearch({ spec, model, recipe: { globalBatchSize } }: Learned, differing?: string): void {
  const refuse = (expected: string, got: string): ConfigError =>
    new ConfigError(`lbfgs: a line search compares losses of one function — expected ${expected}, got ${got} (or choose another optimiser)`)
  const { rows } = spec.data
  if (globalBatchSize !== rows) throw refuse(`all rows in every step, globalBatchSize ${rows}`, String(globalBatchSize))
  if (differing) throw refuse('one model for all workers, as in bsp', differing)
  if (clips(spec)) throw refuse('the unchanged gradient', 'gradient clipping')
  if (spec.augmentation !== undefined) throw refuse('the same images in every step', 'augmentation')
  const noisy = model.graph.nodes.find(({ op }) => op === 'dropout' || op === 'batchNorm')
  if (noisy !== undefined) throw refuse('a model without dropout and batch norm', String(noisy.layer))
}

function checkAugmentation({ model, loss, spec }: Training): void {
  const { target } = spec.augmentation!
  if (!target && loss !== 'mean-squared-error' && hasClassesFirst(outputNamed(model.graph, 'output').shape))
    throw new ConfigError(
      "augmentation: the targets of pixels would not move with their images — expected a target for it (add target: 'mask')",
    )
  const [input] = Object.values(model.inputs)
  const { shape = [], dtype } = input === undefined ? {} : inputType(input)
  if ((shape.length !== 3 && (shape.length !== 4 || target)) || dtype !== 'float32')
    throw new ConfigError(
      `augmentation: only images can be flipped and shifted — expected a model input of [channels, height, width], got [${shape.join(', ')}]`,
    )
  if (target && targetStride(target, shape, spec.data.target ? rowLength(spec.data.target) : 0) === undefined)
    throw new ConfigError(
      'augmentation: the target cannot move with its image — expected the same size, or that size divided by an integer',
    )
}
