/** Decides whether the workers start again after a failure. */
import type { ErrorJSON } from '../../base/errors.ts'
import { counted } from '../../base/text/format.ts'
import { warn } from '../../base/warn.ts'
import { type FaultSpec, usesMpi } from '../../fabric/launch.ts'
import { FailureLimit } from '../../fabric/launchers/failure-limit.ts'
import { residentWorld } from '../../fabric/mpi/resident.ts'
import type { SpreadOptions } from '../options/spec.ts'
import type { Launched } from './assemble-record.ts'
import type { JobPlan } from './job-planner.ts'
import { fabricOf } from '../../fabric/host-choice.ts'

/** Without the option `restarts`, a run ends after this many restarts in a row that reach no new step. */
const mostFruitless = 3
/** It also ends after this many restarts within `recentMinutes`. */
const mostRecent = 10
const recentMinutes = 5

const residentText = 'a script that mpirun or srun has started cannot restart its workers'

export class Restarts {
  /** If restarts are off, only the lost process of an actor still leads to one. */
  readonly areOn: boolean
  /** The injected faults that have not happened yet. */
  faults: readonly FaultSpec[]
  readonly #limit: number | undefined
  readonly #hasProcesses: boolean
  readonly #isResident: boolean
  readonly #actorLimit = new FailureLimit()
  /** The times of all restarts after losses, in minutes. */
  readonly #times: number[] = []
  #furthestStep = 0
  #fruitless = 0

  constructor(spec: SpreadOptions) {
    const { fabric, faults = [], restarts = faults.length > 0 || fabric === 'virtual' ? 0 : undefined } = spec
    this.faults = faults
    this.#limit = restarts
    this.#hasProcesses = usesMpi(fabricOf(spec))
    this.#isResident = this.#hasProcesses && residentWorld() !== undefined
    this.areOn = restarts !== 0 && !this.#isResident
    const unused = (['restarts', 'minWorkers', 'hostsFrom'] as const).find((name) => spec[name])
    if (unused && !this.areOn)
      warn(`${unused} has no effect during the run, because ${this.#isResident ? residentText : 'restarts are off (set restarts above 0)'}`)
  }

  /** Uses up the earliest fault of workers that have failed together. */
  spendFault(ranks: readonly number[]): void {
    const own = this.faults.filter(({ rank, kind }) => kind !== 'slow' && ranks.includes(rank))
    const earliest = Math.min(...own.map(({ afterOperations }) => afterOperations))
    const spent = ranks.map((rank) => own.find((fault) => fault.rank === rank && fault.afterOperations === earliest))
    this.faults = this.faults.filter((fault) => !(this.areOn ? spent : own).includes(fault))
  }

  /** The lost ranks, if their process had only workers that the system can replace. */
  lostActors({ job }: JobPlan, { loss }: Launched): readonly number[] {
    const actors = (this.#hasProcesses && !this.#isResident && job.kind === 'roles' && job.replaces) || []
    return loss?.ranks.every((rank) => actors.includes(rank)) ? loss.ranks : []
  }

  /**
   * Counts a failure.
   * @param run - `mayIdle` is true for a stream, which takes no steps while its source is silent
   * @returns The error that ends the run, or undefined if it restarts
   */
  count(plan: JobPlan, ended: Launched, run: { step: number; attempt: number; isSaved: boolean; mayIdle: boolean }): ErrorJSON | undefined {
    const error = ended.error as ErrorJSON
    const endWith = (text: string): ErrorJSON => ({ ...error, message: `${error.message}; ${text}` })
    // A system that continues without lost workers throws when none is left. It also counts those that threw.
    const isDepleted = error.details['lost'] === 'all' && ended.lost.every((rank) => ended.rankErrors[rank]?.code === 'PEER_LOST')
    // At the first start, a host that cannot be reached is more likely a wrong name.
    const isLoss = ended.loss !== undefined || isDepleted || (run.attempt > 0 && error.code === 'TRANSPORT')
    if (!isLoss || error.details['failures'] !== undefined) return error
    if (this.#isResident && this.#limit !== 0) return endWith(residentText)
    const minutes = performance.now() / 60_000
    if (!this.areOn) {
      const [actor] = this.lostActors(plan, ended)
      return actor === undefined || !run.isSaved ? error : this.#actorLimit.count(actor, error, 60 * minutes, true)
    }
    const recent = this.#times.filter((time) => minutes - time < recentMinutes).length
    if (run.step > this.#furthestStep || (run.mayIdle && recent === 0)) this.#fruitless = 0
    this.#furthestStep = Math.max(this.#furthestStep, run.step)
    if (this.#times.length === this.#limit) return endWith(`the run has reached its limit of ${counted(this.#limit, 'restart')}`)
    if (this.#limit === undefined && this.#fruitless === mostFruitless) return endWith(`${mostFruitless} restarts reached no new step`)
    if (this.#limit === undefined && recent === mostRecent) return endWith(`the run had ${recent} restarts within ${recentMinutes} minutes`)
    this.#fruitless++
    this.#times.push(minutes)
    return undefined
  }
}
