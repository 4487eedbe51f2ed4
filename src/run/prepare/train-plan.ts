/** Turns the options of `train` into the job that the workers receive. Start reading at {@link planTraining}. */
import { batchesPerEpoch } from '../../data/rows/batches.ts'
import type { Dataset } from '../../data/dataset.ts'
import { requireFinite } from '../../data/require-finite.ts'
import { ConfigError } from '../../base/errors.ts'
import { outputNamed } from '../../nn/graph/graph.ts'
import type { ModelTable } from '../../nn/inference/model-rows.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { positionsPerSample, requireLoss } from '../../nn/losses.ts'
import { defaultMetric, requireMetric, requireReachable } from '../../nn/metrics.ts'
import type { Model } from '../../nn/model.ts'
import { flopsPerSample } from '../../nn/summary.ts'
import { evaluationGraph } from '../../nn/training-graph.ts'
import { withDefaults } from '../../base/option-checks.ts'
import { packageVersion } from '../../base/files/versions.ts'
import { type DeepSystem, type Recipe, resolveOptions } from '../../systems/define.ts'
import { findSystem } from '../../systems/index.ts'
import { type CheckpointManifest, readManifest } from '../../engine/checkpoint/checkpoint.ts'
import { hasCoresBeside } from '../../engine/exchange/overlap.ts'
import type { JobRows, PartitionSpec, TrainJob, TrainSettings } from '../../engine/job/job.ts'
import { layoutParameters } from '../../engine/parameters/layout.ts'
import { buildContext } from '../../engine/program/build-context.ts'
import { learningHash } from '../../engine/program/learning-hash.ts'
import type { BuildContext } from '../../engine/program/parts.ts'
import { programHash } from '../../engine/program/program.ts'
import { fewRanks } from '../../engine/program/representatives.ts'
import { spellOut } from '../../engine/program/short-forms.ts'
import { isSpread } from '../../engine/sharding/parameter-shard.ts'
import { planSum, withTablesFirst } from '../../engine/exchange/sum-plan.ts'
import { learnsInStep } from '../../engine/sharding/one-replica.ts'
import { scoringUnits } from '../../engine/sharding/scoring-units.ts'
import { type Spread, spreadOf, workersOf } from '../launch/spread.ts'
import { checkTrainSpec } from '../options/check-train-spec.ts'
import { checkpointSpec } from '../options/checkpoint-spec.ts'
import { trainSettings } from '../options/option-table.ts'
import type { TrainSpec } from '../options/spec.ts'
import { present } from '../../base/present.ts'
import { initialBackend, intraOpThreadsOf } from './backend.ts'
import { buildProgram } from './build-program.ts'
import { warn } from '../../base/warn.ts'
import { rowRulesOf } from '../launch/same-rows.ts'
import { loneOptimizer } from './lone-rate.ts'
import { stateDictWarnings } from '../../nn/state-dict.ts'
import { checkBatch, checkCombination, type Training } from './check-combination.ts'
import { checkRows } from './check-rows.ts'
import { fixedCosts } from './fixed-costs.ts'
import { frozenHashOf, planOnGpu } from './gpu-plan.ts'
import { defaultPartition, networkRows } from './job-rows.ts'
import { defaultLoss, preprocessWithLoss } from './objective.ts'
import type { PreparedSpec } from './preprocess.ts'
import { resumedOptions } from '../resumed-options.ts'
import { requireShiftedLabels } from './unshifted-labels.ts'
import { rowLength } from '../../data/disk/lazy-tensor.ts'

/** The assumed speed of a worker on `virtual`, in floating-point operations per second. It only drives the simulated clock. */
const virtualFlopsPerSecond = 2e10

/** A worker's step with more operations needs no warm-up, because the extra costs of the first one are small beside it. On a GPU, the warm-up lets all workers compile at once. */
const longStepFlops = 2.5e10

/** Everything that is decided before the workers start. */
export interface TrainPlan extends ModelAndRows {
  readonly job: TrainJob
  readonly system: DeepSystem
  /** The options of the system, with their defaults. */
  readonly options: Readonly<Record<string, unknown>>
  readonly spread: Spread
}

/** The part of a plan that does not depend on the system. */
export interface ModelAndRows {
  /** The model that the workers train. */
  readonly model: Model
  /** The values with which it begins, if they were given. */
  readonly given?: TrainedModel['values']
  /** The model that the run returns. It differs only for texts, because it also accepts longer ones than those of the run. */
  readonly whole: Model
  /** The training rows, after preprocessing. */
  readonly data: Dataset
  /** All datasets that the workers read. The caller must keep them alive during the run. */
  readonly rows: readonly Dataset[]
  /** The columns, classes and preprocessing with which the trained model accepts raw rows. */
  readonly table: ModelTable
}

/**
 * Checks the options, preprocesses the rows and builds the job.
 * @param firstWorkers - The workers with which the run began, if it starts again without a checkpoint
 * @throws {ConfigError} if the options are invalid
 */
export function planTraining(given: TrainSpec, { spec, ...prepared } = prepareModelAndRows(given), firstWorkers?: number): TrainPlan {
  const training = resolveTraining(spec, prepared.model, firstWorkers)
  checkBatch(training, training.spread.workers)
  const rows = assignRows(training)
  const length = countSteps(training, rows)
  const { system, options, spread, model, loss, metric, recipe, settings } = training
  const job: TrainJob = {
    kind: 'train',
    version: packageVersion(),
    seed: training.seed,
    model: model.toJSON(),
    loss,
    metric,
    optimizer: recipe.optimizer,
    globalBatchSize: recipe.globalBatchSize,
    recipeWorkers: recipe.workers,
    ...settings,
    ...rows,
    ...length,
    ...planExecution(training, length),
    schedule: recipe.schedule(length.steps, length.stepsPerEpoch),
    ...optionalFields(spec),
  }
  const costs = spread.fabric === 'virtual' && { costs: fixedCosts(job, virtualSecondsPerRow(model)) }
  return { job: { ...job, ...costs }, system, options, spread, ...prepared }
}

/** Checks each option, preprocesses the rows and builds the model for them. @throws {ConfigError} if an option is invalid */
export function prepareModelAndRows(given: TrainSpec): ModelAndRows & { readonly spec: PreparedSpec } {
  checkTrainSpec(given)
  const { spec, table, whole } = preprocessWithLoss(given)
  if (table.origin) requireHead(spec)
  const { data, validation } = spec
  const model = spec.model instanceof TrainedModel ? spec.model.model : spec.model
  if (!table.origin || model.stateDict?.tensors) for (const text of stateDictWarnings(model, table.preparation !== undefined)) warn(text)
  if (model.stateDict?.lossWarning) warn(model.stateDict.lossWarning)
  // The loss of a file or of the user may shift the labels itself.
  if (spec.loss !== 'model') requireShiftedLabels(model, data)
  const rows = [data, validation, data.test].filter((set) => set !== undefined)
  return { spec, model, whole: whole ?? model, data, table, rows, ...(spec.model instanceof TrainedModel && { given: spec.model.values }) }
}

/** The time of the forward and backward pass on `virtual`, in seconds per row. */
export const virtualSecondsPerRow = (model: Model): number => (3 * model.flopsPerSample) / virtualFlopsPerSecond

/** A pretrained model has embeddings or its old classes as outputs. Training would silently use the first few as scores. */
function requireHead({ model: given, data, loss }: PreparedSpec): void {
  const { model } = given as TrainedModel
  const [outputs, classes] = [outputNamed(model.graph, 'output').shape.at(-1), data.classes?.length]
  if (classes === undefined || outputs === classes || loss === 'binary-cross-entropy') return
  if (loss === 'model' && outputs === rowLength(data.target!)) return
  throw new ConfigError(
    `train: ${model.name} has no head for ${data.name} — expected ${classes} outputs, one for each class, got ${outputs} (call replaceHead(${classes}))`,
  )
}

/** Finds the system and fills in the defaults. */
function resolveTraining(spec: PreparedSpec, model: Model, firstWorkers?: number): Training & { readonly recipe: ScaledRecipe } {
  const system = findSystem(spec.system ?? (workersOf(spec) > 1 ? 'bsp' : 'solo'))
  if (system.kind !== 'deep')
    throw new ConfigError(
      `train: ${system.id} is a classical system — expected one for networks, such as bsp (run its default workload with: tutti run --system ${system.id})`,
    )
  const spread = spreadOf(spec, system)
  if (system.isSerial && spread.workers > 1)
    throw new ConfigError(`${system.id}: too many workers — expected 1, got ${spread.workers} (use another system, such as bsp)`)
  const options = resolveOptions(system, { ...resumedOptions(system, spec.resume), ...spec.systemOptions })
  const { loss, metric } = objectiveOf(spec, model)
  const recipe = recipeOf(system, spec, options, firstWorkers ?? spread.workers)
  const isLong = spec.device !== 'gpu' && (3 * model.flopsPerSample * recipe.globalBatchSize) / spread.workers > longStepFlops
  const settings = { ...withDefaults<TrainSettings>(trainSettings, spec), ...(isLong && { warmUpSteps: spec.warmUpSteps ?? 0 }) }
  return { spec, system, options, spread, model, loss, metric, recipe, settings, seed: spec.seed ?? 1 }
}

/** Chooses the loss and the metric, and checks that the datasets suit them and the model. */
export function objectiveOf(spec: PreparedSpec, model: Model): Pick<TrainJob, 'loss' | 'metric'> {
  const { data, validation, until } = spec
  const loss = requireLoss(String(spec.loss ?? defaultLoss(model, data)))
  const metric = requireMetric(spec.metric ?? defaultMetric(loss), loss)
  if (until.metric !== undefined) requireReachable(metric, until.metric, loss)
  requireFinite(data)
  const needsScores = spec.keepBest || spec.earlyStopping || until.metric !== undefined
  if (needsScores && validation === undefined && data.test === undefined)
    throw new ConfigError(
      `train: keepBest, earlyStopping and until.metric need rows to score on — ${data.name} has no test rows (set validation to 0.2, or to a dataset)`,
    )
  for (const rows of [data, data.test, validation]) if (rows !== undefined) checkRows(model, rows, loss)
  return { loss, metric }
}

type ScaledRecipe = Recipe & { readonly workers: number }

/**
 * The optimiser, batch size and schedule, after the system has adjusted them. For example, `goyal` scales them with the workers. A resumed
 * run must keep its global batch, so it scales them for the workers with which it began.
 */
export function recipeOf(
  system: Pick<DeepSystem, 'recipe' | 'stepsAlone'>,
  spec: Pick<TrainSpec, 'optimizer' | 'globalBatchSize' | 'schedule' | 'data' | 'resume'>,
  options: Readonly<Record<string, unknown>>,
  workers: number,
): ScaledRecipe {
  const given: Recipe = {
    optimizer: spec.optimizer,
    globalBatchSize: spec.globalBatchSize ?? Math.min(64, spec.data.rows),
    schedule: () => spec.schedule ?? { kind: 'constant' },
  }
  const scaled = (workers: number): ScaledRecipe => ({ ...given, ...system.recipe?.(given, options as never, workers), workers })
  const saved = (system.recipe ?? system.stepsAlone) ? resumedManifest(spec) : undefined
  const first = saved && scaled(saved.state.recipeWorkers as number)
  // The user may have adapted `globalBatchSize` to the new number of workers.
  const recipe = first && first.globalBatchSize === saved.state.globalBatchSize ? first : scaled(workers)
  const isLowered = system.stepsAlone && rowRulesOf(spec.resume).lowersLoneRate
  return isLowered ? { ...recipe, optimizer: loneOptimizer(recipe, recipe.workers) } : recipe
}

function resumedManifest(spec: Pick<TrainSpec, 'resume'>): CheckpointManifest | undefined {
  const dir = checkpointSpec(spec).checkpoint?.resume
  return dir === undefined ? undefined : readManifest(dir)
}

/** The fingerprint of a Program may depend on the workers, as with `easgd`. This is the one for the workers that wrote a checkpoint. */
function learningOfSaved({ system, options }: Training, context: BuildContext, { worldSize }: CheckpointManifest) {
  try {
    return { resumedHash: learningHash(system.build({ ...context, worldSize }, options as never)) }
  } catch {
    // Another system wrote the checkpoint, and the workers will say so.
    return {}
  }
}

type AssignedRows = Pick<TrainJob, 'data' | 'rows' | 'partition' | 'validation' | 'test'>

/** Assigns the training, validation and test rows to the workers. */
function assignRows({ spec, system, options, spread, model, loss, recipe, seed }: Training): AssignedRows {
  const oneStep = { worldSize: spread.workers, steps: 1, evaluateEvery: 1, reproducible: false, optimizer: recipe.optimizer }
  const trialProgram = () => buildProgram(system, buildContext(model, loss, recipe.globalBatchSize, oneStep), options)
  const partition = spec.partition ?? defaultPartition(spec, spread, model, trialProgram)
  const positions = positionsPerSample(loss, outputNamed(model.graph, 'output').shape)
  const assign = (rows: Dataset, by?: PartitionSpec): JobRows => networkRows(rows, spread, { partition: by, positions, seed })
  const { data, validation } = spec
  return {
    partition,
    ...assign(data, partition),
    ...(validation && { validation: assign(validation) }),
    ...(data.test && { test: assign(data.test) }),
  }
}

type RunLength = Pick<TrainJob, 'steps' | 'stepsPerEpoch' | 'evaluateEvery'>

function countSteps({ spec, recipe, settings }: Training, { rows, partition }: AssignedRows): RunLength {
  const rowCounts = partition.kind === 'shared' || rows.owners ? [spec.data.rows] : rows.blocks.map(({ start, end }) => end - start)
  const stepsPerEpoch = Math.max(1, batchesPerEpoch(rowCounts, recipe.globalBatchSize, settings.lastBatch))
  const { until } = spec
  const steps = until.steps ?? Math.max(1, Math.round(until.epochs! * stepsPerEpoch))
  return { steps, stepsPerEpoch, evaluateEvery: spec.evaluateEvery ?? Math.min(stepsPerEpoch, steps) }
}

/** Builds the Program of the system, and decides the parameter layout, the threads and the backend that it runs with. */
function planExecution(training: Training, { steps, evaluateEvery }: RunLength) {
  const { spec, system, options, spread, model, loss, metric, recipe, settings } = training
  const { workers } = spread
  const { checkpoint } = checkpointSpec(spec)
  const saved = resumedManifest(spec)
  const isReal = spread.fabric !== 'virtual' && spec.network === undefined
  const context = buildContext(model, loss, recipe.globalBatchSize, {
    worldSize: workers,
    steps,
    evaluateEvery,
    ...(saved && { firstStep: saved.step, resumedHash: saved.programHash }),
    reproducible: spec.reproducible ?? false,
    optimizer: recipe.optimizer,
    clipsGradients: (spec.gradClipNorm ?? spec.gradClipValue) !== undefined,
    exchangesBeside: spec.device === 'gpu' && spec.exchange !== 'host' && isReal,
  })
  // The search for deadlocks takes quadratic time, and `virtual` reports them by itself.
  const built = buildProgram(system, context, options, spread.fabric !== 'virtual' || workers <= fewRanks)
  checkCombination(training, built)

  const { ownParameters = [] } = built
  const buckets = built.buckets ?? [[...context.backwardOrder, ...ownParameters.map(({ name }) => name)]]
  const whole = layoutParameters([...model.parameters, ...ownParameters], buckets)
  const isOnGpu = spec.device === 'gpu'
  const spelled = spellOut(built, context.graph, settings.microBatches)
  const { program, layout, ...ofGpu } = isOnGpu
    ? planOnGpu(training, spelled, whole, context.tables, recipe.optimizer)
    : { program: spelled, layout: whole }
  // Each device has its own replica, and updates all of it.
  const isInStep = !isOnGpu && learnsInStep(program, recipe.optimizer, workers)
  const planned = isInStep && spread.fabric !== 'sites' ? planSum(program, layout, recipe.globalBatchSize, workers) : undefined
  // Without sparse tables, the plan only saves copies within one machine.
  const sumPlan = isReal || planned?.tables.length ? planned : undefined
  const units = isSpread(program, workers) ? scoringUnits(evaluationGraph(model, loss, metric), layout) : []

  const intraOpThreads = intraOpThreadsOf(spec.intraOpThreads, spread)
  // With a simulated network or faults, the threads represent separate machines, so they must share nothing.
  const isOneMachine = spread.fabric === 'threads' && spec.network === undefined && !spec.faults?.length
  return {
    program,
    programHash: programHash(built),
    learns: learningHash(built),
    ...(saved && saved.programHash !== learningHash(built) && learningOfSaved(training, context, saved)),
    flopsPerRow: flopsPerSample(context.graph),
    layout,
    ...(units.length > 1 && { scoringUnits: units }),
    intraOpThreads,
    sumsBeside: !isOneMachine || hasCoresBeside(workers, intraOpThreads),
    sharesReplica: isOneMachine && isInStep,
    ...(sumPlan && { sumPlan, layout: withTablesFirst(layout, sumPlan) }),
    ...ofGpu,
    driverPlan: initialBackend(spec, model.graph),
    ...(checkpoint && { checkpoint }),
  } satisfies Partial<TrainJob>
}

/** The fields that a job has only if their options were given. */
function optionalFields({ gradClipNorm, gradClipValue, augmentation, until, earlyStopping, model }: PreparedSpec) {
  return {
    ...present({ gradClipNorm, gradClipValue, augmentation }),
    ...(until.metric !== undefined && { stopAt: { metric: until.metric } }),
    ...(earlyStopping && { patience: earlyStopping.patience }),
    ...(model instanceof TrainedModel && { initial: { ...model.values }, ...present({ frozenHash: frozenHashOf(model) }) }),
  } satisfies Partial<TrainJob>
}
