/**
 * Which way of spreading a training is best here, before anything is trained: the Program of every system runs on virtual clocks, with what
 * its parts take on this machine.
 * @packageDocumentation
 */
import { widthOf } from '../../data/sparse.ts'
import { ConfigError, TuttiError } from '../../errors.ts'
import type { LinkShape } from '../../fabric/launch.ts'
import { type AnySystem, findSystem, systems } from '../../systems/index.ts'
import { learnsInStep } from '../../train/sharding/one-replica.ts'
import { simulate } from '../../train/dry-run/simulate.ts'
import { takeTurn } from '../../runtime/turn.ts'
import type { RunOptions, SpreadOptions, TrainSpec } from '../options/spec.ts'
import { workersOf } from '../launch/spread.ts'
import { planTraining, type TrainPlan } from '../prepare/train-plan.ts'
import { withFastestBackend } from '../prepare/backend.ts'
import { type CostsOf, measureCosts, type MeasureOptions, type SpreadJob } from './measured-costs.ts'
import { fullestRankBytes } from './rank-bytes.ts'

/** What is to be trained, as `train` takes it, but for the system; when it is to end need not be said. */
export interface PlanSpec extends Omit<TrainSpec, 'system' | 'until'> {
  readonly until?: TrainSpec['until']
  /** Systems by id, or of your own (default: all for networks). */
  readonly systems?: readonly (string | AnySystem)[]
  /**
   * Links between machines like this one, each with one worker: `{ latencyMs: 0.2, bandwidthBytesPerS: 125e6 }`. Default: workers are
   * threads of this machine.
   */
  readonly network?: LinkShape
}

/** One way to spread a training, and what it is expected to cost. */
export interface Way {
  /** Id of the system. */
  readonly system: string
  readonly secondsPerStep: number
  readonly rowsPerSecond: number
  /** Rows a second, as a multiple of those of one worker. */
  readonly speedup: number
  /** Share of the time in which a worker computes, on average. */
  readonly busy: number
  /** Of the fullest worker, without the rows of the data set. */
  readonly memoryBytes: number
  /** What a worker sends, on average. */
  readonly bytesPerStep: number
}

/** What {@link plan} found. */
export interface Plan {
  readonly workers: number
  /** One worker, with `solo`. */
  readonly alone: Way
  /** Systems that learn what one worker learns, the fastest first. */
  readonly ways: readonly Way[]
  /** Systems that come to a score on a path of their own: a step of theirs may be worth less. */
  readonly others: readonly Way[]
  /** Systems that cannot train this, and why. */
  readonly leftOut: readonly { readonly system: string; readonly reason: string }[]
}

/** Listeners of {@link plan}, and the way to stop. */
export type PlanOptions = Pick<RunOptions, 'signal'> & Pick<MeasureOptions, 'onProgress' | 'remember'>

/** Steps of a simulated run: pipelines fill, and what is rare happens. */
const simulatedSteps = 100

/**
 * Predicts for every system what a step takes, sends and needs. What its parts take is measured on this machine and remembered.
 * @throws {ConfigError} for what no system can train
 * @example
 * ```ts
 * const { ways } = await plan({ model, data: mnist, optimizer: optim.sgd({ learningRate: 0.05 }), workers: 4 })
 * console.log(ways[0]?.system, ways[0]?.speedup)
 * ```
 */
export async function plan(spec: PlanSpec, options: PlanOptions = {}): Promise<Plan> {
  const workers = severalWorkers(spec)
  const { systems: asked = Object.values(systems).filter(trainsNetworks), ...training } = spec
  const plans = [planned(training, findSystem('solo'), 1)]
  const leftOut: { readonly system: string; readonly reason: string }[] = []
  for (const each of asked) {
    const system = typeof each === 'string' ? findSystem(each) : each
    try {
      plans.push(planned(training, system, workers))
    } catch (error) {
      if (!(error instanceof TuttiError)) throw error
      // How to mend it, in brackets at the end, is advice for a run of this system.
      leftOut.push({ system: system.id, reason: error.message.replace(`${system.id}: `, '').replace(/ \([^()]*\)$/, '') })
    }
    await takeTurn(options.signal)
  }
  const { job, data } = plans.at(-1) as TrainPlan
  const { driverPlan } = await withFastestBackend(training, job, workers)
  const jobs = plans.map((each): SpreadJob => ({ job: { ...each.job, driverPlan }, workers: each.spread.workers }))
  const costs = await measureCosts(jobs, widthOf(data), { ...options, workers, network: spec.network })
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

/** @throws {ConfigError} when there are not several */
export function severalWorkers(spec: SpreadOptions): number {
  const workers = workersOf(spec)
  if (workers > 1) return workers
  throw new ConfigError('plan: one worker has nothing to share — expected at least 2 workers, got 1', { option: 'workers' })
}

/** Whether ranks learn what one of them would, but for rounding. */
export function learnsAsOne({ rung }: AnySystem): boolean {
  return rung === 'bit' || rung === '1e-9' || rung === '1e-5'
}

/** Whether a system spreads networks. */
export function trainsNetworks({ id, kind, learns }: AnySystem): boolean {
  return id !== 'solo' && (kind === 'deep' || learns === 'network')
}

/** The job of a system, as far as it is simulated. @throws {ConfigError} when it cannot train this */
export function planned(spec: Omit<PlanSpec, 'systems'>, system: AnySystem, workers: number): TrainPlan {
  const { fabric, hosts, threadsPerProcess, mpirunArgs, network, faults, out, overwrite, resume, systemOptions, ...learned } = spec
  const until = { ...(spec.until?.metric === undefined ? {} : { metric: spec.until.metric }), steps: simulatedSteps }
  const own = {
    ...learned,
    system,
    workers,
    until,
    evaluateEvery: simulatedSteps,
    ...(workers > 1 && systemOptions ? { systemOptions } : {}),
  }
  if (system.kind === 'roles') throw new ConfigError(`${system.id}: its ranks play roles, which are not simulated`)
  // Whether the fabric is there shows when it starts; whether the system runs on it is known.
  if (fabric !== undefined && workers > 1 && !system.fabrics.includes(fabric))
    throw new ConfigError(`${system.id}: does not run on ${fabric} — expected ${system.fabrics.join(', ')}`)
  const training = planTraining({ ...own, fabric: 'virtual' })
  if (Object.values(training.job.program.splits ?? {}).some(({ disk }) => disk))
    throw new ConfigError(`${system.id}: keeps tables on disk, whose time is not simulated`)
  const { job } = training
  return { ...training, job: { ...job, sharesReplica: network === undefined && learnsInStep(job.program, job.optimizer, workers) } }
}

async function wayOf(system: string, { job, workers }: SpreadJob, costs: CostsOf, signal?: AbortSignal): Promise<Omit<Way, 'speedup'>> {
  // How many ranks compute at once says how much they are in each other's way, and the reverse.
  const first = await simulate(job, workers, costs(job, workers), signal)
  const { seconds, busy, traffic } = await simulate(job, workers, costs(job, first.together), signal)
  const bytes = traffic.flatMap(({ links }) => links).reduce((sum, link) => sum + link.bytes, 0)
  return {
    system,
    secondsPerStep: seconds / job.steps,
    rowsPerSecond: (job.globalBatchSize * job.steps) / seconds,
    busy: busy.reduce((sum, share) => sum + share, 0) / workers,
    memoryBytes: fullestRankBytes(job, workers),
    bytesPerStep: bytes / workers / job.steps,
  }
}
