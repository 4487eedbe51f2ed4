import { present } from '../base/present.ts'
import { onChosenWorkers } from './launch/auto-workers.ts'
import { trainingSize } from '../systems/job-sizes.ts'
import { expectedBytesPerStep } from '../engine/dry-run/step-bytes.ts'
import { metricOf } from '../nn/metrics.ts'
import { keepRows } from '../engine/rows/data-reference.ts'
import type { TrainJob } from '../engine/job/job.ts'
import { ConfigError, DivergedError, reworded, TuttiError } from '../base/errors.ts'
import { warningScope } from '../base/warn.ts'
import { expectedSeconds } from './launch/expected-time.ts'
import { chooseSystem } from './plan/choose-system.ts'
import type { JobPlan, PlanJob } from './launch/job-planner.ts'
import type { Described } from './launch/run-config.ts'
import { type ModelsOf, runJob } from './launch/run-job.ts'
import { backendAhead, threadsAhead } from './launch/threads-ahead.ts'
import { automatic, type RunOptions, type TrainSpec } from './options/spec.ts'
import { type AgentRun, type AgentSpec, isAgentSpec, trainAgent } from './agents/train-agent.ts'
import { ownersOf } from './owners.ts'
import { measureCosts, type MeasureOptions } from './plan/measured-costs.ts'
import { roleSystemOf, trainByRoles } from './train-by-roles.ts'
import { planTraining, prepareModelAndRows, type TrainPlan } from './prepare/train-plan.ts'
import { withResumedModel } from './prepare/resumed-model.ts'
import { withoutGroups } from './prepare/group-partition.ts'
import { requireDevice, requireFitsDevice, withWorkersForGpus } from './prepare/device.ts'
import { withFastestBackend } from './prepare/backend.ts'
import type { TrainedModel } from '../nn/inference/trained-model.ts'
import { bestModel, lastModel, type TrainRun, trainRunOf } from './train-result.ts'
import { keepPrepared, shareOutPasses } from './prepare/use-workers.ts'
import { trainingMemory, withBatchLimit } from './launch/training-limits.ts'
import { StoredWeights } from './launch/stored-weights.ts'
import { withListeners } from '../base/callbacks.ts'
import { withAutoResume } from './options/auto-resume.ts'
import { warnIfInterrupted } from './warn-if-interrupted.ts'
import { asPrivateAs } from '../data/files/as-private-as.ts'

export type { TrainRun }

/**
 * Trains an agent by acting in an environment.
 * @typeParam Action - `Float32Array` if the actions are continuous
 * @throws as for models. After an evaluation, `error.best` is the best policy until then
 * @example
 * ```ts
 * const run = await train({ environment: 'cart-pole', system: 'rl-ppo', workers: 4, until: { return: 475 } })
 * const action = await run.policy.act([0, 0, 0.1, 0.5])
 * ```
 */
export function train<Action = number>(spec: AgentSpec, options?: RunOptions): Promise<AgentRun<Action>>
/**
 * Trains a model with a system on a fabric. The calling script runs once: workers execute files of this package and receive graphs, Programs and numbers.
 *
 * If `signal` is aborted during the run, all workers stop at the same step. The promise then resolves with the model of that step, `summary.status` is
 * `interrupted`, and a warning says so.
 * @throws {ConfigError} for impossible options, before anything starts
 * @throws {AbortError} if `signal` was aborted before the first step, because nothing was learned
 * @throws {PeerLostError} {@link CollectiveTimeoutError} if a worker was lost. `error.record` is the record, and its summary names the checkpoint
 * @throws {DivergedError} if the loss is no longer a finite number. With `keepBest`, `error.best` is the best model until then
 * @example
 * ```ts
 * const run = await train({ model, data: await data.load('mnist'), optimizer: optim.sgd({ learningRate: 0.05 }), system: 'bsp', workers: 2, until: { epochs: 1 } })
 * ```
 */
export function train(spec: TrainSpec, options?: RunOptions): Promise<TrainRun>
export function train(spec: TrainSpec | AgentSpec, options?: RunOptions): Promise<TrainRun | AgentRun> {
  return warnIfInterrupted('train', options, () =>
    withListeners(options, async (watched) => runTraining(await withAutoResume(spec as TrainSpec), watched)),
  )
}

/** {@link train} for callers that handle an interruption themselves. It plans the job, runs it and collects the model. */
export function runTraining(spec: AgentSpec, options?: RunOptions): Promise<AgentRun>
export function runTraining(spec: TrainSpec, options?: RunOptions): Promise<TrainRun>
export async function runTraining(asked: TrainSpec | AgentSpec, options: RunOptions = {}): Promise<TrainRun | AgentRun> {
  using _warnings = warningScope()
  using _private = asPrivateAs((asked as Partial<TrainSpec> | undefined)?.data)
  const given = withResumedModel(asked as TrainSpec) as TrainSpec | AgentSpec
  const sites = ownersOf((given as Partial<TrainSpec> | undefined)?.data)?.delegate
  if (sites) return await sites.train(given as TrainSpec, options)
  await using _threads = threadsAhead(given)
  if (isAgentSpec(given)) return await trainAgent(given, options)
  requireFitsDevice(given)
  using _passes = shareOutPasses(given.data, given)
  const spec = given.system === automatic ? await withChosenSystem(given, options) : await withWorkersForGpus(given)
  const roles = roleSystemOf(spec)
  if (roles) return await trainByRoles(roles, spec, options)

  const prepared = prepareModelAndRows(spec)
  using _ = keepRows(prepared.rows)
  using _kept = keepPrepared(prepared.rows, spec, options.signal)
  const sizeOf = () => trainingSize(prepared)
  return await onChosenWorkers(withBatchLimit(spec), sizeOf, (chosen) => trainPrepared(chosen, prepared, options))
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
    if (driverPlan.driver === 'xla' && !first) await requireDevice(Object.values(plan.job.program.pieces ?? {}), plan.spread)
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
  const { record } = await runJob(spec, options, planJob, modelsOf).catch(async (thrown: unknown) => {
    const error = thrown instanceof DivergedError ? await withFirstLayer(thrown, prepared) : thrown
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
  const { job, ...memory } = trainingMemory(plan, spec.resume)
  const flopsPerStep = 3 * model.flopsPerSample * job.globalBatchSize * textShare(job)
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
      ...(spec.device !== 'gpu' && { expectedSeconds: expectedSeconds(job.steps, flopsPerStep, spread) }),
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

/** The options of the run that the record keeps, with their defaults filled in. */
function recordedOptions(spec: TrainSpec, job: TrainJob): Record<string, unknown> {
  const { until, reproducible, network, faults, gradClipNorm, gradClipValue, device, recompute } = spec
  const { optimizer, schedule, loss, microBatches, lastBatch, partition, evaluateEvery } = job
  const intraOpThreads = job.intraOpThreads > 1 ? job.intraOpThreads : undefined
  const asked = { until, reproducible, network, faults, gradClipNorm, gradClipValue, intraOpThreads, device, recompute }
  const settled = { optimizer, schedule, loss, microBatches, lastBatch, partition: withoutGroups(partition), evaluateEvery }
  return present({ ...asked, ...settled })
}

/** Names the layer and the row, if the initial model already fails. */
async function withFirstLayer(
  error: DivergedError,
  { model, given = {}, spec, data }: ReturnType<typeof prepareModelAndRows>,
): Promise<TuttiError> {
  const { firstNonFinite } = await import('./first-non-finite.ts')
  // The search only explains the error, so its own failure must not replace that.
  const found = await firstNonFinite(model, given, spec.seed ?? 1, data).catch(() => undefined)
  if (!found) return error
  const what = `train: ${found.op} in the layer ${found.layer} gives NaN or infinity for training row ${found.row}, before any update`
  return reworded(error, `${what} — expected a finite number (keep its input in range, for example by adding a small constant)`, {
    ...error.details,
    ...found,
  })
}
