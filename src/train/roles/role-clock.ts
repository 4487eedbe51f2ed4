import type { Request } from '../../fabric/communicator.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { Task } from './role.ts'
import { StepClock } from '../program/step-clock.ts'
import { startSeconds } from '../job/virtual-costs.ts'

/** What a clock needs to know of its rank. */
type Rank = Pick<RankEnvironment, 'rank' | 'now' | 'advance' | 'isVirtual'>

/** Seconds that a step adds to a clock of `virtual` if its role does not state a cost. The clock measures the true cost. */
const leastStepSeconds = 1e-5

/**
 * Where the time of a role goes: what it waits for is exchange, everything in between is computing.
 *
 * If a role does not state what its computing costs on `virtual`, the clock measures how long this machine takes for it. The measured time is part of the times in
 * the record, but not of the clock by which `virtual` orders messages. So results never depend on it.
 */
export class RoleClock extends StepClock {
  readonly #rank: Rank
  /** Measured time of all steps, in µs. */
  readonly #measured: { microseconds: number }
  #isTold = false
  #since = 0
  /** When the role last continued, and how long it has computed since its last step, in ms on the clock of this machine. */
  #continuedAt = 0
  #computedMs = 0
  /** Seconds on the train clock that were taken before a resumed run began. */
  #before = 0

  /** @param steps - how many the run plans */
  constructor(rank: Rank, steps: number) {
    const measured = { microseconds: 0 }
    super(() => rank.now() + measured.microseconds / 1e6, rank.rank, steps)
    this.#measured = measured
    this.#rank = rank
  }

  /** The role says what a computation takes on `virtual`. */
  advance(seconds: number): void {
    this.#rank.advance(this.#isTold ? seconds : startSeconds + seconds)
    this.#isTold = true
  }

  /**
   * On `virtual`, adds what the role has computed since its last step, unless it states its costs.
   * @returns what was added, in µs
   */
  addMeasured(): number {
    if (!this.#rank.isVirtual || this.#isTold) return 0
    const before = this.#rank.now()
    this.#rank.advance(leastStepSeconds)
    // An injected fault may slow this rank down.
    const factor = (this.#rank.now() - before) / leastStepSeconds
    this.#stop()
    const microseconds = Math.min(2 ** 31 - 1, Math.round(1000 * factor * this.#computedMs))
    this.#measured.microseconds += microseconds
    this.#continue()
    return microseconds
  }

  /** Adds and books the time for which this rank has waited for slower ones, in µs. */
  addWait(microseconds: number): void {
    if (microseconds === 0) return
    const from = this.now()
    this.#measured.microseconds += microseconds
    this.book('exchange', 'wait', from)
    this.#since = this.now()
  }

  /** Adds what a role whose steps were measured has computed since the last one. */
  finish(): void {
    if (this.#measured.microseconds > 0) this.addMeasured()
  }

  override start(): void {
    super.start()
    this.#since = this.now()
    this.#continue()
  }

  #continue(): void {
    this.#computedMs = 0
    this.#continuedAt = performance.now()
  }

  #stop(): void {
    this.#computedMs += performance.now() - this.#continuedAt
  }

  /** Starts a request and waits for it, without booking that. On `virtual`, other ranks compute in the meantime. */
  *pause(start: () => Request): Task {
    this.#stop()
    yield start()
    this.#continuedAt = performance.now()
  }

  /** Starts a request, waits for it, and books that. */
  *exchange(name: string, start: () => Request): Task {
    const from = this.now()
    this.book('compute', 'role', this.#since)
    yield* this.pause(start)
    this.book('exchange', name, from)
    this.#since = this.now()
  }

  /** Runs a task, such as a checkpoint, whose time is not on the train clock. */
  *offClock(name: string, task: Task): Task {
    const from = this.now()
    this.book('compute', 'role', this.#since)
    yield* task
    this.book('other', name, from)
    this.#since = this.now()
  }

  /** Ends a step; what it has computed since the last exchange is booked. */
  override endStep(step: number): void {
    this.book('compute', 'role', this.#since)
    this.#since = this.now()
    super.endStep(step)
  }

  /** Puts the train clock forward, to where a run stood that is gone on with; never back. */
  putForward(seconds: number): void {
    this.#before += Math.max(0, seconds - this.trainSeconds)
  }

  override get trainSeconds(): number {
    return super.trainSeconds + this.#before
  }
}
