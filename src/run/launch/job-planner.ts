import { resolve } from 'node:path'
import { ConfigError, MemoryError, TuttiError } from '../../base/errors.ts'
import { requireOptions } from '../../base/option-checks.ts'
import { present } from '../../base/present.ts'
import type { Dataset } from '../../data/dataset.ts'
import { warn } from '../../base/warn.ts'
import { settleCheckpoint } from '../../engine/checkpoint/rescue.ts'
import type { Job } from '../../engine/job/job.ts'
import type { Restart } from '../../engine/records/record.ts'
import { closeCopies } from '../../engine/rows/data-reference.ts'
import { type LaunchOptions, usesMpi } from '../../fabric/launch.ts'
import { residentWorld } from '../../fabric/mpi/resident.ts'
import type { AnySystem } from '../../systems/define.ts'
import { recoveryOf } from '../../systems/recovery.ts'
import { type RunEvent, tell } from '../options/events.ts'
import { spreadOptions } from '../options/known-options.ts'
import type { RunOptions, SpreadOptions } from '../options/spec.ts'
import type { Launched } from './assemble-record.ts'
import { HostPool, type Placement } from './host-pool.ts'
import type { Described } from './run-config.ts'
import { hasLostTaskWorkers } from './start-workers.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import { forgetHosts } from '../../fabric/hosts/ready-hosts.ts'
import { hasOnlyHosts, fabricOf, choosesOnHosts, hasOpenWorkers } from '../../fabric/host-choice.ts'
import { checkHostsOf } from './check-hosts-of.ts'
import { warnOfShares } from './tell-placement.ts'
import { savedWorkers } from './auto-workers.ts'
import type { StoredWeights } from './stored-weights.ts'

export type JobSpec = SpreadOptions & { readonly data?: Dataset; readonly checkpointEverySeconds?: number }

/** The options of `runJob`. */
export interface JobOptions extends RunOptions {
  /** For the record. */
  readonly recipe?: object
  /** Answers `site.askDriver`. Such a run may never end, so its history has a limited length. */
  readonly answerRank?: (question: unknown) => Promise<unknown>
  /** Sees each event of the workers first, and returns the event to record and pass on. */
  readonly seen?: (event: RunEvent) => RunEvent
  /** Called before each start of workers that may be restarted, with the step that they begin with. */
  readonly onStart?: (step: number) => void
  /** See `LaunchOptions.warmUpJob`. The job refers to its rows only weakly, so `rows` keeps them alive. */
  readonly warmUp?: { readonly job: Job; readonly rows: Dataset } | undefined
  /** Starts the workers of one attempt (default: on the fabric of the plan). */
  readonly launch?: (options: LaunchOptions<Job>, isLocal: boolean) => Promise<Launched>
  /** Ends a wait for hosts (default: `signal`). */
  readonly waitSignal?: AbortSignal | undefined
}

/** Everything that is decided before the workers start. */
export interface JobPlan {
  readonly system: AnySystem
  readonly job: Job
  readonly described: Described
  /** The weights of a large network, which are not part of the job. */
  readonly stored?: StoredWeights | undefined
}

/** Plans the user's options with `changes`. For a restart, `first` is the plan of the first start. */
export type PlanJob<Plan> = (changes: SpreadOptions, first: Plan | undefined) => Promise<Plan>

/** The reason for a restart. */
export type Change = Pick<Restart, 'kind' | 'cause'>

/** Plans each start of a run for as many workers as the hosts and the system allow. */
export class JobPlanner<Plan extends JobPlan> {
  readonly pool: HostPool
  readonly #spec: JobSpec
  readonly #options: JobOptions
  readonly #plan: PlanJob<Plan>
  #first: Plan | undefined
  #current: Plan | undefined
  /** Undefined if the user's options are used as they are. */
  placement: Placement | undefined

  constructor(spec: JobSpec, options: JobOptions, plan: PlanJob<Plan>) {
    if ((spec.minWorkers ?? spec.hostsFrom) !== undefined || hasOnlyHosts(spec)) checkHostOptions(spec)
    // If the job has continued without a host, so does its run.
    const elastic = hasLostTaskWorkers(spec) ? { ...spec, minWorkers: spec.minWorkers ?? 1 } : spec
    this.pool = new HostPool(residentWorld() ? present({ workers: spec.workers }) : elastic)
    if (spec.minWorkers !== undefined && !this.pool.isElastic && !residentWorld())
      warn('minWorkers has no effect without hosts, because lost workers restart on this machine')
    this.#spec = elastic
    this.#options = options
    this.#plan = plan
  }

  /**
   * @param resume - The run folder whose checkpoint the workers begin with
   * @param savedIn - The run folder of the last workers
   */
  async next(resume: string | undefined, savedIn = resume, loss?: Launched['loss']): Promise<Plan> {
    const { pool } = this
    const current = this.#current
    const isFixed = current && recoveryOf(current.system).fixedWorkers !== undefined
    const request = {
      signal: this.#options.waitSignal ?? this.#options.signal,
      ...(isFixed && { fixedWorkers: current.described.spread.workers }),
      onWaiting: (event: RunEvent) => tell(event, this.#options),
    }
    const lost = loss && { lostHosts: loss.hosts, silentHosts: loss.silentHosts }
    // The pool reads `hostsFrom`, and waits if it lists too few hosts.
    if (!current && this.#spec.hostsFrom === undefined) await checkHostsOf(this.#spec, request.signal)
    let placements = current || pool.isElastic || pool.chooses ? await pool.next({ ...request, ...lost }) : [undefined]
    // Only a Program depends on its first step.
    if (current?.job.kind === 'roles' && !pool.isElastic) return current
    if (current) closeCopies(current.job)
    for (;;) {
      const refusals: TuttiError[] = []
      for (let placement of placements) {
        let plan = await this.#tryPlan(placement, resume)
        const saved = current || plan instanceof TuttiError ? undefined : this.#otherSavedWorkers(plan)
        if (saved !== undefined) {
          closeCopies((plan as Plan).job)
          placement = (await pool.next({ ...request, fixedWorkers: saved }))[0]
          plan = await this.#tryPlan(placement, resume)
          if (plan instanceof TuttiError) throw plan
        }
        // With another number of workers, the state of the survivors may replace the checkpoint.
        if (
          !(plan instanceof TuttiError) &&
          savedIn !== undefined &&
          settleCheckpoint(resolve(savedIn, 'checkpoint'), plan.described.spread.workers)
        ) {
          closeCopies(plan.job)
          plan = await this.#tryPlan(placement, savedIn)
        }
        if (plan instanceof TuttiError) refusals.push(plan)
        else return this.#use(plan, placement)
      }
      // The user may free some memory, and call again.
      if (refusals[0] instanceof MemoryError && !current) forgetHosts()
      // More hosts cannot help if a number of workers is refused that has worked before.
      if (!current || placements.some((each) => each?.workers === current.described.spread.workers)) throw refusals[0]
      placements = await pool.next({ ...request, needsMore: true })
    }
  }

  /** Reports when the run must leave a host, or can use more workers. */
  watch(onChange: (change: Change) => void): Disposable | undefined {
    const [{ placement }, current] = [this, this.#current]
    if (!placement || !current || !this.pool.isElastic) return undefined
    const { state, fixedWorkers } = recoveryOf(current.system)
    return this.pool.watch(placement, async ({ kind, cause, placements }) => {
      if (kind === 'shrunk') return onChange({ kind, cause })
      if (state === 'none' || fixedWorkers !== undefined) return
      for (const larger of placements.filter(({ workers }) => workers > placement.workers)) {
        const plan = await this.#tryPlan(larger, undefined).catch((error: Error) => error)
        if (!(plan instanceof Error)) closeCopies(plan.job)
        // The current workers still hold their memory.
        if (!(plan instanceof Error) || plan instanceof MemoryError) return onChange({ kind, cause })
      }
    })
  }

  [Symbol.dispose](): void {
    if (this.#current) closeCopies(this.#current.job)
    this.pool.close()
  }

  /** The number of workers that the checkpoint needs, if tutti has chosen another. */
  #otherSavedWorkers({ system, described }: Plan): number | undefined {
    const saved = choosesOnHosts(this.#spec) && recoveryOf(system).fixedWorkers !== undefined ? savedWorkers(this.#spec) : undefined
    return saved === described.spread.workers ? undefined : saved
  }

  #use(plan: Plan, placement: Placement | undefined): Plan {
    if (!this.#first && this.pool.chooses) this.pool.settle(placement!)
    // The idle hosts of an elastic run are its reserve.
    else if (!this.#first && !this.pool.isElastic) warnOfShares(plan.described.spread)
    this.#first ??= plan
    this.#current = plan
    this.placement = placement
    return plan
  }

  async #tryPlan(placement: Placement | undefined, resume: string | undefined): Promise<Plan | TuttiError> {
    const faults = placement && this.#first && this.#spec.faults?.filter(({ rank }) => rank < placement.workers)
    try {
      return await this.#plan({ ...placement, ...present({ resume, faults }) }, this.#first)
    } catch (error) {
      if (error instanceof TuttiError) return error
      throw error
    }
  }
}

/** The pool reads these options before planning checks them. */
export function checkHostOptions(spec: JobSpec): void {
  requireOptions('hosts', pickWorkerOptions(spec), spreadOptions)
  const { workers, minWorkers = 1, hostsFrom } = spec
  const fabric = fabricOf(spec)
  if (hostsFrom !== undefined && (fabric === 'threads' || fabric === 'virtual'))
    throw new ConfigError(`hostsFrom: ${fabric} runs on this machine only — expected --fabric mpi or hybrid`)
  const most = typeof workers === 'number' ? workers : hasOpenWorkers(spec) ? Infinity : 1
  if (minWorkers > most && usesMpi(fabric))
    throw new ConfigError(`minWorkers: more than workers — expected at most ${most}, got ${minWorkers} (raise workers)`)
}
