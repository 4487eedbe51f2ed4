import { availableParallelism } from 'node:os'
import { batchesPerEpoch } from '../../data/batches.ts'
import type { Dataset } from '../../data/dataset.ts'
import { requireFinite } from '../../data/require-finite.ts'
import { ConfigError } from '../../errors.ts'
import { outputNamed } from '../../graph/graph.ts'
import { sparseRows } from '../../graph/transforms/sparse-rows.ts'
import { inputType, modelFromJSON } from '../../nn/model.ts'
import type { Model } from '../../nn/model.ts'
import { needsWholeParameters } from '../../nn/optimizer-spec.ts'
import { positionsPerSample, requireLoss } from '../../nn/losses.ts'
import { defaultMetric, requireMetric, requireReachable } from '../../nn/metrics.ts'
import { usesBatchStatistics } from '../../nn/batch-norm-form.ts'
import { flopsPerSample } from '../../nn/summary.ts'
import { evaluationGraph, trainingGraph } from '../../nn/training-graph.ts'
import { choosePlan } from '../../runtime/choice/choose-plan.ts'
import { type DriverPlan, isDriverPlan } from '../../runtime/choice/driver-plan.ts'
import { findLibrary, hasLibrary } from '../../runtime/onednn/library.ts'
import { findSystem } from '../../systems/index.ts'
import type { DeepSystem, Recipe } from '../../systems/define.ts'
import { resolveOptions } from '../../systems/define.ts'
import type { AugmentationSpec } from '../../train/rows/augmentation.ts'
import type { JobRows, PartitionSpec, TrainJob, TrainSettings } from '../../train/job/job.ts'
import { buildContext } from '../../train/program/build-context.ts'
import { rankBatchSize } from '../../train/buffers/buffers.ts'
import { readManifest } from '../../train/checkpoint/checkpoint.ts'
import { isSpread } from '../../train/sharding/held.ts'
import { layoutParameters } from '../../train/parameters/layout.ts'
import { learningHash } from '../../train/program/learning-hash.ts'
import { learnsInStep } from '../../train/sharding/one-replica.ts'
import { hasCoresBeside } from '../../train/exchange/overlap.ts'
import { instructionsOf, isAsynchronous, programHash } from '../../train/program/program.ts'
import { scoringUnits } from '../../train/sharding/scoring-units.ts'
import { spellOut } from '../../train/program/short-forms.ts'
import { buildProgram } from './build-program.ts'
import { checkCombination } from '../options/check-combination.ts'
import { checkRows } from './check-rows.ts'
import { checkpointSpec } from '../options/checkpoint-spec.ts'
import { defaultPartition, jobRows } from './job-rows.ts'
import { trainSettings } from '../options/option-table.ts'
import type { TrainSpec } from '../options/spec.ts'
import { type Spread, spreadOf } from '../launch/spread.ts'
import type { ModelTable } from '../../inference/model-rows.ts'
import { prepareTraining } from './train-preparation.ts'
import { TrainedModel } from '../../inference/trained-model.ts'
import { withDefaults } from '../../option-checks.ts'
import { packageVersion } from '../../records/versions.ts'

/** Floating-point operations a second of a rank on `virtual`: its clock, not a claim. */
const virtualFlopsPerSecond = 2e10

/** Everything that is decided before ranks start. */
export interface TrainPlan {
  readonly job: TrainJob
  readonly system: DeepSystem
  readonly options: Readonly<Record<string, unknown>>
  readonly spread: Spread
  readonly model: Model
  /** As the model takes them. */
  readonly data: Dataset
  /** All rows that ranks ask for: hold them while it runs. */
  readonly rows: readonly Dataset[]
  /** What the model is to know of raw rows. */
  readonly table: ModelTable
}

/** Checks a spec, fills in defaults and builds the job. @throws {ConfigError} with one line for everything that cannot be. */
export function planTraining(given: TrainSpec): TrainPlan {
  const { spec, table } = prepareTraining(given)
  const system = typeof spec.system === 'object' ? spec.system : findSystem(spec.system ?? ((spec.workers ?? 1) > 1 ? 'bsp' : 'solo'))
  if (system.kind !== 'deep')
    throw new ConfigError(
      `train: ${system.id} is a classical system — expected one for networks, such as bsp (it has workloads of its own: tutti run --system ${system.id})`,
    )
  const spread = spreadOf(spec, system)
  if (system.id === 'solo' && spread.workers > 1)
    throw new ConfigError(`solo: one worker by definition — got ${spread.workers} (several take another system, such as bsp)`)
  const options = resolveOptions(system, spec.systemOptions ?? {})
  const model = spec.model instanceof TrainedModel ? spec.model.model : spec.model
  const loss = requireLoss(spec.loss ?? (spec.data.classes ? 'cross-entropy' : 'mean-squared-error'))
  const metric = requireMetric(spec.metric ?? defaultMetric(loss), loss)
  if (spec.until.metric !== undefined) requireReachable(metric, spec.until.metric)
  const { data, validation } = spec
  requireFinite(data)
  if ((spec.keepBest || spec.earlyStopping || spec.until.metric !== undefined) && validation === undefined && data.test === undefined) {
    throw new ConfigError(
      `train: keepBest, earlyStopping and until.metric need rows to score on — ${data.name} has no test rows (give validation: 0.2, or a data set)`,
    )
  }
  for (const rows of [data, data.test, validation]) if (rows !== undefined) checkRows(model, rows, loss)
  const seed = spec.seed ?? 1
  const recipe = recipeOf(system, spec, options, spread.workers)
  const { optimizer, globalBatchSize } = recipe
  if (globalBatchSize > data.rows) {
    throw new ConfigError(
      `train: globalBatchSize ${globalBatchSize} is larger than the data — expected at most ${data.rows} rows (choose a smaller one)`,
    )
  }
  if (data.rows < spread.workers)
    throw new ConfigError(`train: there are more workers than rows — expected at most ${data.rows}, got ${spread.workers}`)
  const settings = withDefaults<TrainSettings>(trainSettings, spec)
  const { lastBatch, microBatches } = settings
  if (lastBatch === 'pad' && usesBatchStatistics(model)) {
    throw new ConfigError(
      `train: lastBatch pad fills a batch up with rows that are none, and ${model.name} normalises by statistics of its batches — expected lastBatch drop`,
    )
  }
  const partitionSpec =
    spec.partition ??
    defaultPartition(spec, spread, model, () => {
      const trial = { worldSize: spread.workers, steps: 1, evaluateEvery: 1, reproducible: false, optimizer }
      return buildProgram(system, buildContext(model, loss, globalBatchSize, trial), options)
    })
  const positions = positionsPerSample(loss, outputNamed(model.graph, 'output').shape)
  const rowsOf = (rows: Dataset, partition?: PartitionSpec): JobRows =>
    jobRows(rows, spread, { partition, positions, seed, takesSparse: rows.normalize.scale === 1 && rows.normalize.shift === 0 })
  const own = rowsOf(data, partitionSpec)
  const dealt = partitionSpec.kind === 'shared' ? [data.rows] : own.rows.blocks.map(({ start, end }) => end - start)
  const stepsPerEpoch = Math.max(1, batchesPerEpoch(dealt, globalBatchSize, lastBatch))
  const steps = stepsOf(spec, stepsPerEpoch)
  const evaluateEvery = spec.evaluateEvery ?? Math.min(stepsPerEpoch, steps)
  const { checkpoint } = checkpointSpec(spec)
  const context = buildContext(model, loss, globalBatchSize, {
    worldSize: spread.workers,
    steps,
    evaluateEvery,
    ...(checkpoint?.resume !== undefined && { firstStep: readManifest(checkpoint.resume).step }),
    reproducible: spec.reproducible ?? false,
    optimizer,
  })
  const program = buildProgram(system, context, options)
  // Ranks that read the same rows may be more than those.
  if (globalBatchSize < spread.workers && [...instructionsOf(program)].some((each) => each.do === 'batch' && each.of === undefined))
    throw new ConfigError(
      `train: globalBatchSize ${globalBatchSize} leaves ranks without rows — expected at least ${spread.workers}, one for each worker`,
    )
  const asynchronous = isAsynchronous(program)
  if (asynchronous && (spec.until.metric !== undefined || spec.earlyStopping)) {
    throw new ConfigError(
      `${system.id}: scores its snapshots after the run — expected a synchronous system, such as bsp, for until.metric and earlyStopping`,
    )
  }
  if (program.store && needsWholeParameters(optimizer)) {
    throw new ConfigError(
      `${system.id}: a parameter server holds parts of parameters, ${optimizer.kind} looks at whole ones — expected another optimiser, or bsp with an all-reduce`,
    )
  }
  if (program.pieces && microBatches > 1) {
    const own = 'microBatches' in system.options ? ` (it has its own: systemOptions: { microBatches: ${microBatches} })` : ''
    throw new ConfigError(`${system.id}: a model cut into pieces takes microBatches 1 — got ${microBatches}${own}`)
  }
  const rowsOfRank = Math.max(1, Math.floor(globalBatchSize / spread.workers))
  if (microBatches > rowsOfRank)
    throw new ConfigError(`train: microBatches ${microBatches} are more than a rank has rows — expected at most ${rowsOfRank}`)
  const leastRows = Math.floor(rowsOfRank / microBatches)
  checkCombination({ spec: { ...spec, optimizer }, system: system.id, program, model, data, globalBatchSize, leastRows })
  const { ownParameters = [] } = program
  const layout = layoutParameters(
    [...model.parameters, ...ownParameters],
    program.buckets ?? [[...context.backwardOrder, ...ownParameters.map(({ name }) => name)]],
  )
  const spelled = spellOut(program, context.graph, microBatches)
  const units = isSpread(spelled, spread.workers) ? scoringUnits(evaluationGraph(model, loss, metric), layout) : []
  const intraOpThreads = threadsOf(spec.intraOpThreads, spread)
  const job: TrainJob = {
    kind: 'train',
    version: packageVersion(),
    seed,
    ...own,
    ...(validation && { validation: rowsOf(validation) }),
    ...(data.test && { test: rowsOf(data.test) }),
    program: spelled,
    programHash: programHash(program),
    learns: learningHash(program),
    flopsPerRow: flopsPerSample(context.graph),
    virtualSecondsPerRow: (3 * model.flopsPerSample) / virtualFlopsPerSecond,
    model: model.toJSON(),
    loss,
    metric,
    optimizer,
    schedule: recipe.schedule(steps, stepsPerEpoch),
    layout,
    ...(units.length > 1 && { scoringUnits: units }),
    ...(spec.gradClipNorm === undefined ? {} : { gradClipNorm: spec.gradClipNorm }),
    ...(spec.gradClipValue === undefined ? {} : { gradClipValue: spec.gradClipValue }),
    ...(spec.augmentation === undefined ? {} : { augmentation: checkedAugmentation(spec.augmentation, model) }),
    globalBatchSize,
    ...settings,
    partition: partitionSpec,
    steps,
    stepsPerEpoch,
    evaluateEvery,
    ...(spec.until.metric === undefined ? {} : { stopAt: { metric: spec.until.metric } }),
    ...(spec.earlyStopping ? { patience: spec.earlyStopping.patience } : {}),
    intraOpThreads,
    sumsBeside: !sharesCores(spec, spread) || hasCoresBeside(spread.workers, intraOpThreads),
    sharesReplica: sharesCores(spec, spread) && learnsInStep(spelled, optimizer, spread.workers),
    driverPlan: { driver: checkedDriver(spec.driver) },
    ...(spec.model instanceof TrainedModel ? { initial: { ...spec.model.values } } : {}),
    ...(checkpoint && { checkpoint }),
  }
  const rows = [data, validation, data.test].filter((set) => set !== undefined)
  return { job, system, options, spread, model, data, rows, table }
}

/** What the network is trained by: what was asked for, and what the system makes of it. */
export function recipeOf(
  system: DeepSystem,
  spec: Pick<TrainSpec, 'optimizer' | 'globalBatchSize' | 'schedule' | 'data'>,
  options: Readonly<Record<string, unknown>>,
  workers: number,
): Recipe {
  const given: Recipe = {
    optimizer: spec.optimizer,
    globalBatchSize: spec.globalBatchSize ?? Math.min(64, spec.data.rows),
    schedule: () => spec.schedule ?? { kind: 'constant' },
  }
  return { ...given, ...system.recipe?.(given, options as never, workers) }
}

function stepsOf({ until }: TrainSpec, stepsPerEpoch: number): number {
  const { epochs, steps } = until
  if (steps !== undefined) return steps
  if (epochs !== undefined) return Math.max(1, Math.round(epochs * stepsPerEpoch))
  throw new ConfigError('train: when to end is not said — expected until: { epochs } or { steps } (a metric alone might never be reached)')
}

/** More than any machine has cores: all of them are started, whether they have work or not. */
const maxIntraOpThreads = 1024

/** `auto`: workers × threads are the cores of a host; all hosts are taken to be like this one. */
function threadsOf(threads: TrainSpec['intraOpThreads'] = 1, { workers, hosts }: Spread): number {
  if (threads !== 'auto') {
    if (threads > maxIntraOpThreads)
      throw new ConfigError(
        `train: intraOpThreads — expected at most ${maxIntraOpThreads}, or 'auto' for the cores over the workers, got ${threads}`,
      )
    return threads
  }
  const workersOfHost = Math.ceil(workers / Math.max(1, hosts.length))
  return Math.max(1, Math.floor(availableParallelism() / workersOfHost))
}

/** Whether ranks are threads of one machine and nothing else: where links or faults are asked for, they stand for machines that share nothing. */
function sharesCores({ network, faults = [] }: TrainSpec, { fabric }: Spread): boolean {
  return fabric === 'threads' && network === undefined && faults.length === 0
}

/** The driver that was asked for; `auto` begins as ONNX Runtime, until it has been measured. */
function checkedDriver(driver: TrainSpec['driver'] = 'auto'): DriverPlan['driver'] {
  if (driver === 'auto') return 'onnxruntime'
  if (driver === 'onednn') {
    const library = findLibrary()
    if ('problem' in library)
      throw new ConfigError(`driver onednn: ${library.problem} (tutti doctor says how to install it, or take driver auto)`)
  }
  return driver
}

/**
 * The job with the driver that is fastest for its training graph, where the spec leaves the choice; a resumed run keeps the one that it
 * began with, for the same bits. One process chooses for all ranks.
 */
export async function withChosenDriver(spec: TrainSpec, job: TrainJob, workers: number): Promise<TrainJob> {
  if ((spec.driver ?? 'auto') !== 'auto') return job
  const resume = job.checkpoint?.resume
  const kept = resume === undefined ? undefined : readManifest(resume).state.driverPlan
  if (isDriverPlan(kept) && (kept.driver !== 'onednn' || hasLibrary())) return { ...job, driverPlan: kept }
  const batchSize = Math.max(1, Math.floor(rankBatchSize(job.globalBatchSize, workers, 0) / job.microBatches))
  const { graph } = sparseRows(trainingGraph(modelFromJSON(job.model), job.loss), batchSize)
  return { ...job, driverPlan: await choosePlan(graph, { batchSize, intraOpThreads: job.intraOpThreads }) }
}

function checkedAugmentation(spec: AugmentationSpec, model: Model): AugmentationSpec {
  const [input] = Object.values(model.inputs)
  const { shape = [], dtype } = input === undefined ? {} : inputType(input)
  if (shape.length !== 3 || dtype !== 'float32') {
    throw new ConfigError(
      `augmentation: only images can be mirrored and moved — expected a model of [channels, height, width], got [${shape.join(', ')}]`,
    )
  }
  return spec
}
