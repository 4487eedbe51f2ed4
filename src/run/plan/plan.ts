/** Predicts the fastest system without training. Simulates the Program of every system, with costs that were measured on this machine. */
import { countBytes } from '../../base/memory/allocate.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { signalOf, throwIfAborted } from '../../base/abort.ts'
import { maximumSegmentBytes } from '../../base/memory/segment.ts'
import { formatBytes } from '../../base/text/format.ts'
import { formOf, specsOf } from '../../engine/exchange/coded-sum.ts'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { warningScope } from '../../base/warn.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { distinctRanks } from '../../engine/program/representatives.ts'
import { layOutRank, layOutShared, layOutStaging } from '../../engine/trainer/rank-memory.ts'
import type { LinkShape } from '../../fabric/launch.ts'
import { type AnySystem, findSystem, systems } from '../../systems/index.ts'
import { learnsInStep } from '../../engine/sharding/one-replica.ts'
import { simulate } from '../../engine/dry-run/simulate.ts'
import { takeTurn } from '../../nn/runtime/turn.ts'
import type { RunOptions, SpreadOptions, TrainSpec } from '../options/spec.ts'
import { workersOf } from '../launch/spread.ts'
import { planTraining, type TrainPlan } from '../prepare/train-plan.ts'
import { withFastestBackend } from '../prepare/backend.ts'
import { type CostsOf, measureCosts, type MeasureOptions, type SpreadJob } from './measured-costs.ts'
import { omitWorkerOptions } from '../../base/worker-option-names.ts'
import { rankWorkingBytes } from '../launch/backend-bytes.ts'

/** The options of `train` without `system`. `until` is optional. */
export interface PlanSpec extends Omit<TrainSpec, 'system' | 'until' | 'costs'> {
  readonly until?: TrainSpec['until']
  /** The systems to consider: ids or custom systems (default: all systems for networks). */
  readonly systems?: readonly (string | AnySystem)[]
  /**
   * Plans for one worker per machine, with these links between machines like this one: `{ latencyMs: 0.2, bandwidthBytesPerS: 125e6 }`
   * (default: workers are threads on this machine).
   */
  readonly network?: LinkShape
}

/** The predicted cost of training with one system. */
export interface Way {
  /** Id of the system. */
  readonly system: string
  readonly secondsPerStep: number
  readonly rowsPerSecond: number
  /** `rowsPerSecond` divided by that of a single worker. */
  readonly speedup: number
  /** The average fraction of the time in which a worker computes. */
  readonly busy: number
  /** Peak memory of the largest worker, without the dataset. */
  readonly memoryBytes: number
  /** The average number of bytes that a worker sends per step. */
  readonly bytesPerStep: number
  /** The simulated algorithm of the collective with the most bytes, such as `ring` or `halving-doubling`. */
  readonly algorithm?: string
}

/** The result of {@link plan}. */
export interface Plan {
  readonly workers: number
  /** One worker, with `solo`. */
  readonly alone: Way
  /** Systems that learn the same as one worker, the fastest first. */
  readonly ways: readonly Way[]
  /** Systems whose results differ from those of one worker. They may need more steps for the same score. */
  readonly others: readonly Way[]
  /** Systems that cannot train this model, with the reasons. */
  readonly leftOut: readonly { readonly system: string; readonly reason: string }[]
}

/** Callbacks, caching and cancellation for {@link plan}. */
export type PlanOptions = Pick<RunOptions, 'signal'> & Pick<MeasureOptions, 'onProgress' | 'remember'>

/** Enough steps to fill pipelines and to include periodic work. */
const simulatedSteps = 100

/**
 * Predicts the time, traffic and memory of a step for every system. The costs of the operations are measured on this machine and cached.
 * @throws {ConfigError} if the options are invalid for every system
 * @example
 * ```ts
 * const { ways } = await plan({ model, data: mnist, optimizer: optim.sgd({ learningRate: 0.05 }), workers: 4 })
 * console.log(ways[0]?.system, ways[0]?.speedup)
 * ```
 */
export async function plan(spec: PlanSpec, options: PlanOptions = {}): Promise<Plan> {
  using _warnings = warningScope()
  throwIfAborted(signalOf('plan', options))
  const workers = severalWorkers(spec)
  const { systems: asked = Object.values(systems).filter(trainsNetworks), ...training } = spec
  const plans = [planned(training, findSystem('solo'), 1)]
  const leftOut: { readonly system: string; readonly reason: string }[] = []
  for (const each of asked) {
    const system = findSystem(each)
    try {
      plans.push(planned(training, system, workers))
    } catch (error) {
      if (!(error instanceof TuttiError)) throw error
      // The advice in brackets at the end of the message applies only to a real run, so it is removed.
      leftOut.push({ system: system.id, reason: error.message.replace(`${system.id}: `, '').replace(/ \([^()]*\)$/, '') })
    }
    await takeTurn(options.signal)
  }
  const { job } = plans.at(-1) as TrainPlan
  const { driverPlan } = await withFastestBackend(training, job, workers)
  const jobs = plans.map((each): SpreadJob => ({ job: { ...each.job, driverPlan }, workers: each.spread.workers }))
  const costs = await measureCosts(jobs, { ...options, workers, network: spec.network })
  const rated: (Way & { readonly isSame: boolean })[] = []
  for (const [n, { system }] of plans.entries()) {
    const way = await wayOf(system.id, jobs[n] as SpreadJob, costs, options.signal)
    const speedup = way.rowsPerSecond / (rated[0]?.rowsPerSecond ?? way.rowsPerSecond)
    rated.push({ ...way, speedup, isSame: learnsAsOne(system) })
  }
  const [alone, ...ways] = rated as [Way, ...typeof rated]
  const fastestFirst = ways.toSorted((a, b) => b.speedup - a.speedup)
  const those = (same: boolean): Way[] => fastestFirst.flatMap(({ isSame, ...way }) => (isSame === same ? [way] : []))
  return { workers, alone, ways: those(true), others: those(false), leftOut }
}

/** The number of workers. @throws {ConfigError} if there is only one */
export function severalWorkers(spec: SpreadOptions): number {
  const workers = spec.workers === 'auto' ? Math.max(2, availableCores()) : workersOf(spec)
  if (workers > 1) return workers
  throw new ConfigError('plan: too few workers — expected at least 2 workers, got 1', { option: 'workers' })
}

/** Whether several workers learn the same as one, except for rounding. */
export function learnsAsOne({ rung }: AnySystem): boolean {
  return rung === 'bit' || rung === '1e-9' || rung === '1e-5'
}

/** Whether a system trains networks with several workers. */
export function trainsNetworks({ isSerial, runsPlans, kind, learns }: AnySystem): boolean {
  return !isSerial && !runsPlans && (kind === 'deep' || learns === 'network')
}

/** Plans the short job that is simulated for a system. @throws {ConfigError} if the system cannot train the model */
export function planned(spec: Omit<PlanSpec, 'systems'>, system: AnySystem, workers: number): TrainPlan {
  const { fabric, network, faults, out, overwrite, resume, systemOptions, ...others } = spec
  const until = { ...(spec.until?.metric === undefined ? {} : { metric: spec.until.metric }), steps: simulatedSteps }
  const own = {
    ...omitWorkerOptions(others),
    system,
    workers,
    until,
    evaluateEvery: simulatedSteps,
    ...(workers > 1 && systemOptions ? { systemOptions } : {}),
  }
  if (system.kind === 'roles') throw new ConfigError(`${system.id}: its workers have roles, which are not simulated`)
  // The job is planned on `virtual`, so the requested fabric is checked here. It need not be installed.
  if (fabric !== undefined && workers > 1 && !system.fabrics.includes(fabric))
    throw new ConfigError(`${system.id}: does not run on ${fabric} — expected ${system.fabrics.join(', ')}`)
  const training = planTraining({ ...own, fabric: 'virtual' })
  if (Object.values(training.job.program.splits ?? {}).some(({ disk }) => disk))
    throw new ConfigError(`${system.id}: keeps tables on the disk, and disk access is not simulated`)
  const { job } = training
  const codeBytes = Math.max(...specsOf(job.program).map((codec) => formOf(codec, job.layout, workers).roomBytes))
  if (codeBytes > maximumSegmentBytes)
    throw new ConfigError(`${system.id}: the messages of all workers do not fit into one worker — got ${formatBytes(codeBytes)}`)
  return { ...training, job: { ...job, sharesReplica: network === undefined && learnsInStep(job.program, job.optimizer, workers) } }
}

async function wayOf(system: string, { job, workers }: SpreadJob, costs: CostsOf, signal?: AbortSignal): Promise<Omit<Way, 'speedup'>> {
  const simulated = (priced: ReturnType<CostsOf>) => simulate(priced.job, workers, priced.links, signal)
  const crowded = costs(job, workers)
  const first = await simulated(crowded)
  // The costs of threads depend on how many compute at the same time. The first simulation estimates this number for the second.
  const { seconds, busy, traffic } = crowded.links.isNetwork ? first : await simulated(costs(job, first.together))
  const bytes = traffic.flatMap(({ links }) => links).reduce((sum, link) => sum + link.bytes, 0)
  const largest = traffic[0]?.links.toSorted((a, b) => b.bytes - a.bytes)[0]
  const algorithm = largest && traffic[0]?.phases[largest.phase]?.algorithm
  return {
    system,
    secondsPerStep: seconds / job.steps,
    rowsPerSecond: (job.globalBatchSize * job.steps) / seconds,
    busy: busy.reduce((sum, share) => sum + share, 0) / workers,
    memoryBytes: fullestRankBytes(job, workers),
    bytesPerStep: bytes / workers / job.steps,
    ...(algorithm && { algorithm }),
  }
}

/**
 * Peak memory of the largest worker: its batches, its flat arrays, its part of the shared memory, and the working memory of its largest
 * subgraph.
 */
export function fullestRankBytes(job: TrainJob, workers: number): number {
  const shared = countBytes((allocate) => layOutShared(job, workers, true, allocate)) / workers
  const bytes = distinctRanks(job.program, workers).map((rank) => {
    const own = countBytes((allocate) => {
      layOutStaging(job, rank, workers, allocate)
      layOutRank(job, rank, workers, true, allocate)
    })
    return own + rankWorkingBytes(job, workers, rank)
  })
  return shared + Math.max(...bytes)
}
