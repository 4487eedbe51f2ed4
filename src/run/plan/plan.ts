/** Predicts the fastest system without training. Simulates the Program of every system, with measured costs. */
import { availableCores } from '../../base/memory/machine.ts'
import { signalOf, throwIfAborted } from '../../base/abort.ts'
import { ConfigError } from '../../base/errors.ts'
import { warningScope } from '../../base/warn.ts'
import type { LinkShape } from '../../fabric/launch.ts'
import { simulate } from '../../engine/dry-run/simulate.ts'
import type { RunOptions, SpreadOptions, TrainSpec } from '../options/spec.ts'
import { type Spread, warnOfUnusedAccess, workersOf } from '../launch/spread.ts'
import { type CostsOf, measureCosts, type MeasureOptions } from './measured-costs.ts'
import { choosesOnHosts } from '../../fabric/host-choice.ts'
import { trainingSize } from '../../systems/job-sizes.ts'
import { onChosenWorkers } from '../launch/auto-workers.ts'
import { trainingMemory, withBatchLimit } from '../launch/training-limits.ts'
import { type Candidates, candidatesFor, learnsAsOne, type Prepared, preparedFor, refusalOf } from './candidates.ts'
import { isOnHosts, placementsOf } from './placements.ts'
import { planOnHosts } from './plan-on-hosts.ts'
import { rankWays } from './rank-ways.ts'
import type { AnySystem } from '../../systems/define.ts'
import { withListeners } from '../../base/callbacks.ts'

export { learnsAsOne, planned } from './candidates.ts'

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
  /** Systems that cannot train this model, with the reasons. Those that lack memory have `neededBytes`. */
  readonly leftOut: readonly { readonly system: string; readonly reason: string; readonly neededBytes?: number }[]
  /** The measured hosts, if there are any. The fastest have a `speed` of 1. */
  readonly hosts?: readonly { readonly name: string; readonly workers: number; readonly freeBytes: number; readonly speed: number }[]
  /** The measured links between these hosts. */
  readonly links?: { readonly latencyMs: number; readonly bandwidthBytesPerS: number }
}

/** Callbacks, caching and cancellation for {@link plan}. */
export type PlanOptions = Pick<RunOptions, 'signal'> & Pick<MeasureOptions, 'onProgress' | 'remember'>

/**
 * Predicts the time, traffic and memory of a step for every system. The costs of the operations are measured on this machine and cached.
 * With `hosts`, they are measured there, together with the links and the memory.
 * @throws {ConfigError} if the options are invalid for every system
 * @example
 * ```ts
 * const { ways } = await plan({ model, data: mnist, optimizer: optim.sgd({ learningRate: 0.05 }), workers: 4 })
 * console.log(ways[0]?.system, ways[0]?.speedup)
 * ```
 */
export function plan(spec: PlanSpec, options: PlanOptions = {}): Promise<Plan> {
  return withListeners(options, (watched) => planAnywhere(spec, watched))
}

async function planAnywhere(spec: PlanSpec, options: PlanOptions): Promise<Plan> {
  using _warnings = warningScope()
  throwIfAborted(signalOf('plan', options))
  if (spec.device === 'gpu') throw new ConfigError('plan: only the CPU can be measured — expected the device cpu, got gpu (leave it out)')
  if (isOnHosts(spec)) {
    const prepared = preparedFor(spec)
    const place = (chosen: SpreadOptions) => placementsOf(chosen, options.signal)
    const placements = await (choosesOnHosts(spec) ? onRunWorkers(spec, prepared, place) : place(spec))
    severalWorkers({ workers: placements[0]!.workers })
    return await planPlaced(spec, prepared, placements, options)
  }
  warnOfUnusedAccess(spec)
  const workers = severalWorkers(spec)
  return await planHere(spec, await candidatesFor(spec, preparedFor(spec), workers, options.signal), options)
}

/** Plans for the first placement at which a system fits that learns the same as one worker. */
export async function planPlaced(spec: PlanSpec, prepared: Prepared, placements: readonly Spread[], options: PlanOptions): Promise<Plan> {
  let taken: readonly [Candidates, Spread] | undefined
  for (const spread of placements.filter(({ workers }) => workers > 1)) {
    const found = await candidatesFor(spec, prepared, spread, options.signal)
    const isUsable = found.candidates.some(({ system }) => learnsAsOne(system))
    if (isUsable || !taken) taken = [found, spread]
    if (isUsable) break
  }
  const [found, spread] = taken!
  const result = await (isOnHosts(spec) ? planOnHosts(spec, found, spread, options) : planHere(spec, found, options))
  // Planning has taken some of the driver's memory, which the run will count.
  const exact = found.candidates.filter(({ system }) => result.ways.some((way) => way.system === system.id))
  const late = exact.flatMap(({ system, job }) => refusalOf(system, () => trainingMemory({ job, spread })))
  const ways = result.ways.filter((way) => !late.some(({ system }) => system === way.system))
  return { ...result, ways, leftOut: [...result.leftOut, ...late] }
}

/** Takes the costs from threads of this machine. */
async function planHere({ network }: PlanSpec, found: Candidates, options: PlanOptions): Promise<Plan> {
  const costs = await measureCosts([found.solo, ...found.candidates], { ...options, workers: found.workers, network })
  return await rankWays(found, async ({ job, workers }) => {
    const simulated = (priced: ReturnType<CostsOf>) => simulate(priced.job, workers, priced.links, options.signal)
    const crowded = costs(job, workers)
    const first = await simulated(crowded)
    // The costs of threads depend on how many compute at the same time. The first simulation estimates this number for the second.
    return crowded.links.isNetwork ? first : await simulated(costs(job, first.together))
  })
}

/** Calls `work` with the number of workers that a run would choose, or with its limit for that number. */
export function onRunWorkers<Result>(spec: PlanSpec, prepared: Prepared, work: (spec: TrainSpec) => Promise<Result>): Promise<Result> {
  const { until } = spec
  const sizeOf = () => until && trainingSize({ ...prepared, spec: { ...prepared.spec, until } })
  return onChosenWorkers(withBatchLimit({ ...spec, until: until ?? prepared.spec.until }), sizeOf, work)
}

/** The number of workers. @throws {ConfigError} if there is only one */
export function severalWorkers(spec: SpreadOptions): number {
  const workers = spec.workers === 'auto' ? Math.max(2, availableCores()) : workersOf(spec)
  if (workers > 1) return workers
  throw new ConfigError('plan: too few workers — expected at least 2 workers, got 1', { option: 'workers' })
}
