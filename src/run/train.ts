import { present } from '../base/present.ts'
import { onChosenWorkers, type AutoOptions, usefulWorkers } from './launch/auto-workers.ts'
import { trainingSize } from '../systems/job-sizes.ts'
import { findSystem } from '../systems/index.ts'
import { frameRows } from '../engine/buffers/buffers.ts'
import { countBytes } from '../base/memory/allocate.ts'
import { layOutFlat, layOutShared } from '../engine/trainer/rank-memory.ts'
import { letterMemory } from '../engine/program/replay-buffer.ts'
import { largestBlock } from '../engine/rows/row-plan.ts'
import { expectedBytesPerStep } from '../engine/dry-run/step-bytes.ts'
import { metricOf } from '../nn/metrics.ts'
import { keepRows } from '../engine/rows/data-reference.ts'
import type { TrainJob } from '../engine/job/job.ts'
import { ConfigError, MemoryError, TuttiError } from '../base/errors.ts'
import { formatBytes } from '../base/text/format.ts'
import { maximumSegmentBytes } from '../base/memory/segment.ts'
import { warningScope } from '../base/warn.ts'
import { trainingNeeds } from '../engine/trainer/train-rank.ts'
import { expectedSeconds } from './launch/expected-time.ts'
import { planMemory } from './launch/plan-memory.ts'
import { chooseSystem } from './plan/choose-system.ts'
import type { JobPlan, PlanJob } from './launch/job-planner.ts'
import type { Described } from './launch/run-config.ts'
import { type ModelsOf, runJob } from './launch/run-job.ts'
import { rowOrderOf } from './launch/same-rows.ts'
import { backendAhead, threadsAhead } from './launch/threads-ahead.ts'
import { automatic, type RunOptions, type TrainSpec } from './options/spec.ts'
import { type AgentRun, type AgentSpec, isAgentSpec, trainAgent } from './agents/train-agent.ts'
import { ownersOf } from './owners.ts'
import { measureCosts, type MeasureOptions } from './plan/measured-costs.ts'
import { roleSystemOf, trainByRoles } from './train-by-roles.ts'
import { planTraining, prepareModelAndRows, recipeOf, type TrainPlan } from './prepare/train-plan.ts'
import { olderModel } from './prepare/older-model.ts'
import { withoutGroups } from './prepare/group-partition.ts'
import { withFastestBackend } from './prepare/backend.ts'
import type { TrainedModel } from '../nn/inference/trained-model.ts'
import { bestModel, lastModel, type TrainRun, trainRunOf } from './train-result.ts'
import { keepPrepared, shareOutPasses } from './prepare/use-workers.ts'
import { choosesOnHosts } from '../fabric/host-choice.ts'
import { StoredWeights } from './launch/stored-weights.ts'
import { backendBytes } from './launch/backend-bytes.ts'

export type { TrainRun }

/** Trains a network: plans the job, runs it and collects the model. `train` in `public.ts` has the documentation for users. */
export function train(spec: AgentSpec, options?: RunOptions): Promise<AgentRun>
export function train(spec: TrainSpec, options?: RunOptions): Promise<TrainRun>
export async function train(given: TrainSpec | AgentSpec, options: RunOptions = {}): Promise<TrainRun | AgentRun> {
  using _warnings = warningScope()
  const older = olderModel((given as Partial<TrainSpec> | undefined)?.model, given as TrainSpec)
  if (older) return await train({ ...(given as TrainSpec), model: await older }, options)
  const sites = ownersOf((given as Partial<TrainSpec> | undefined)?.data)?.delegate
  if (sites) return await sites.train(given as TrainSpec, options)
  await using _threads = threadsAhead(given)
  if (isAgentSpec(given)) return await trainAgent(given, options)
  using _passes = shareOutPasses(given.data, given)
  const spec = given.system === automatic ? await withChosenSystem(given, options) : given
  const roles = roleSystemOf(spec)
  if (roles) return await trainByRoles(roles, spec, options)

  const prepared = prepareModelAndRows(spec)
  using _ = keepRows(prepared.rows)
  using _kept = keepPrepared(prepared.rows, spec, options.signal)
  const sizeOf = () => trainingSize(prepared)
  return await onChosenWorkers(withBatchLimit(spec), sizeOf, (chosen) => trainPrepared(chosen, prepared, options))
}

/** With fewer rows of a batch, a worker would do little but communicate. */
const leastBatchRows = 4

/** Limits the workers that tutti chooses on hosts, unless the system scales the batch with them. */
function withBatchLimit(spec: TrainSpec): TrainSpec & AutoOptions {
  if (!choosesOnHosts(spec)) return spec
  const system = findSystem(spec.system ?? 'bsp')
  if (system.kind === 'deep' && system.recipe) return spec
  return { ...spec, [usefulWorkers]: recipeOf({}, spec, {}, 1).globalBatchSize / leastBatchRows }
}

async function trainPrepared(spec: TrainSpec, prepared: ReturnType<typeof prepareModelAndRows>, options: RunOptions): Promise<TrainRun> {
  let stored: StoredWeights | undefined
  const planJob: PlanJob<TrainPlan & JobPlan> = async (placement, first) => {
    // The default system depends on the number of workers, which may change.
    const system = first?.system ?? spec.system ?? ((spec.hostsFrom ?? spec.minWorkers) === undefined ? undefined : 'bsp')
    const changes = { ...present({ workers: spec.workers }), ...placement, ...(system && { system }) }
    const placed = { ...spec, ...changes }
    const again = planTraining(placed, { ...prepared, spec: { ...prepared.spec, ...changes } }, first?.spread.workers)
    const { plan, described } = await describeTraining(placed, options, again)
    const { driverPlan } = first?.job ?? (await withFastestBackend(spec, plan.job, plan.spread.workers))
    const costs = first?.job.costs ?? spec.costs
    const job = await withChosenCosts({ ...plan.job, driverPlan }, costs, { workers: plan.spread.workers, signal: options.signal })
    backendAhead(plan.spread)
    const { driver, precision } = driverPlan
    const recorded = { ...described.options, driver, ...(precision && { precision }), ...(spec.costs && { costs: job.costs }) }
    stored ??= StoredWeights.of(job, plan.spread)
    return { ...plan, job: stored?.placedIn(job, plan.spread) ?? job, stored, described: { ...described, options: recorded } }
  }
  const models: Models = {}
  const modelsOf: ModelsOf<TrainPlan & JobPlan> = (results, hasFailed, plan) => {
    if (!hasFailed) models.model = lastModel(plan, results, plan.stored)
    const best = bestModel(plan, results, plan.stored)
    if (best) models.best = best
    return { 'model.onnx': models.model, 'best.onnx': models.best?.model }
  }
  const { record } = await runJob(spec, options, planJob, modelsOf).catch((error: unknown) => {
    // If all disks are full, these are the only copies of the models.
    if (error instanceof TuttiError) Object.assign(error, models)
    throw error
  })
  return trainRunOf(record, models as Pick<TrainRun, 'model' | 'best'>, spec.out)
}

/** Applies the option `costs` to a job. @throws {ConfigError} on a real fabric, or if a given table does not suit the job */
async function withChosenCosts(job: TrainJob, costs: TrainSpec['costs'], options: MeasureOptions): Promise<TrainJob> {
  if (costs !== undefined && job.costs === undefined)
    throw new ConfigError('train: costs apply only to simulated clocks — expected fabric virtual', { option: 'costs' })
  if (costs === undefined || costs === 'fixed') return job
  // Each simulated worker has a machine to itself, as in a network.
  if (costs === 'measured') return (await measureCosts([{ job, ...options }], { ...options, network: {} }))(job, 1).job
  for (const name of Object.keys({ ...job.costs, ...costs })) {
    const cost = costs[name]
    if (cost && [cost.perCall, cost.perUnit].every((seconds) => Number.isFinite(seconds) && seconds >= 0)) continue
    throw new ConfigError(
      `train: costs has no valid entry '${name}' — expected { perCall, perUnit } in seconds, got ${JSON.stringify(cost)}`,
    )
  }
  return { ...job, costs }
}

async function withChosenSystem(spec: TrainSpec, { signal, onEvent }: RunOptions): Promise<TrainSpec> {
  const { system, reason } = await chooseSystem(spec, signal ? { signal } : {})
  onEvent?.({ type: 'chosen', system, reason })
  return { ...spec, system }
}

type Models = { model?: TrainedModel; best?: NonNullable<TrainRun['best']> }

/** Plans the job and its memory, and describes it for the record. Starts no workers. @throws as {@link train} */
export async function describeTraining(
  spec: TrainSpec,
  options: RunOptions = {},
  plan = planTraining(spec),
): Promise<{ readonly plan: TrainPlan; readonly described: Described }> {
  const { model, spread, data } = plan
  // This check comes first, because `expectedBytesPerStep` reserves address space for the arrays of a worker.
  requireModelFits(plan)
  const ofBackend = backendBytes(plan.job, spread)
  const { job, ...memory } = planMemory({
    job: plan.job,
    system: model.name,
    spread,
    hasBackend: true,
    takesPasses: 'shuffled',
    prefersPasses: rowOrderOf(spec.resume).inPasses === true,
    needsOf: trainingNeeds,
    heapBytes: (each) => orderBytes(each) + ofBackend,
  })
  return {
    plan: { ...plan, job },
    described: {
      system: plan.system.id,
      workload: options.workload ?? `${model.name}/${data.name}`,
      systemOptions: plan.options,
      spread,
      rows: data.rows,
      samplesPerStep: job.globalBatchSize,
      globalBatchSize: job.globalBatchSize,
      metric: { name: job.metric, better: metricOf(job.metric).better },
      steps: job.steps,
      expectedSeconds: expectedSeconds(job.steps, 3 * model.flopsPerSample * job.globalBatchSize * textShare(job), spread),
      bytesPerStep: await expectedBytesPerStep(job, spread.workers),
      ...memory,
      ...(plan.table.origin && { origin: plan.table.origin }),
      options: recordedOptions(spec, job),
    },
  }
}

/** The part of a row that a batch of texts computes on average. */
function textShare({ rows: { lengths, width } }: TrainJob): number {
  return lengths ? lengths.reduce((sum, length) => sum + length, 0) / lengths.length / width : 1
}

/** A worker sorts its rows for every epoch, with four int32 for each row. */
function orderBytes({ rows: plan, partition }: TrainJob): number {
  return plan.windowRows === undefined ? 16 * (partition.kind === 'shared' ? plan.rows : largestBlock(plan)) : 0
}

/** @throws {MemoryError} if the buffers of the workers in one process do not fit into one segment */
function requireModelFits({ job, spread, model }: TrainPlan): void {
  const own = Array.from({ length: spread.workers }, (_, rank) =>
    countBytes((allocate) => {
      layOutFlat(job, rank, spread.workers, allocate)
      letterMemory(job.program, rank, frameRows(job, spread.workers, rank), allocate)
    }),
  )
  const shared = countBytes((allocate) => layOutShared(job, spread.workers, false, allocate))
  const perProcess = shared + Math.max(...own) * spread.threadsPerProcess
  if (perProcess > maximumSegmentBytes) {
    const ranks = spread.threadsPerProcess === 1 ? 'one worker' : `${spread.threadsPerProcess} workers in one process`
    throw new MemoryError(
      `memory: ${model.name} is too large for ${ranks} — expected at most ${formatBytes(maximumSegmentBytes)} of parameters, gradients and optimiser state, got ${formatBytes(perProcess)} (use a smaller model${spread.threadsPerProcess === 1 ? '' : ', or fewer workers per process'}, or split it over more processes with system fsdp and fabric mpi)`,
      { askedBytes: perProcess, freeBytes: maximumSegmentBytes },
    )
  }
}

/** The options of the run that the record keeps, with their defaults filled in. */
function recordedOptions(spec: TrainSpec, job: TrainJob): Record<string, unknown> {
  const { until, reproducible, network, faults, gradClipNorm, gradClipValue } = spec
  const { optimizer, schedule, loss, microBatches, lastBatch, partition, evaluateEvery } = job
  const intraOpThreads = job.intraOpThreads > 1 ? job.intraOpThreads : undefined
  const asked = { until, reproducible, network, faults, gradClipNorm, gradClipValue, intraOpThreads }
  const settled = { optimizer, schedule, loss, microBatches, lastBatch, partition: withoutGroups(partition), evaluateEvery }
  return present({ ...asked, ...settled })
}
