/**
 * The clock of a role. Time in which the role waits counts as exchange, and all other time as computing.
 *
 * On `virtual`, the workers take turns on one thread, so the clock measures the CPU time of each turn. Messages and collectives pass the
 * measured time on: a worker cannot continue before the workers it waits for have finished computing. The measured time appears in the
 * record, but it never decides the order of messages, so results do not depend on it. Once any worker states a cost with `site.advance`,
 * only stated costs count, and the times are the same in every run.
 */
import { cpuSeconds } from '../../base/cpu-clock.ts'
import { lostTag, type Request } from '../../fabric/communicator.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { Task } from './role.ts'
import { StepClock } from '../program/step-clock.ts'
import { startSeconds } from '../job/virtual-costs.ts'

type Rank = Pick<RankEnvironment, 'rank' | 'life' | 'now' | 'advance' | 'isVirtual' | 'segment'>

/** The state that the clocks of one run on `virtual` share. */
interface Measurement {
  isOn: boolean
  /** The sender's measured time for each unread message, by sender, receiver and tag. */
  readonly sentAt: Map<string, number[]>
  /** The measured time of each rank. If its worker is lost, the report of the loss and the replacement start from there. */
  readonly reached: number[]
  /** The latest measured time at which a worker entered a collective. No worker is two collectives ahead, so two slots take turns. */
  readonly enteredAt: [number, number]
}

/** By the segment that the workers of a run share. */
const measurements = new WeakMap<object, Measurement>()

/** Seconds that a step adds to the clock of `virtual` if the role states no cost. */
const leastStepSeconds = 1e-5

/** Splits the time of one worker into computing and exchange. */
export class RoleClock extends StepClock {
  /** See `RankResult.idleSeconds`. */
  idleSeconds = 0
  readonly #rank: Rank
  /** The part of `#measured` that {@link charge} has put on the clock. */
  readonly #charged: { seconds: number }
  #shared: Measurement | undefined
  /** Measured seconds of the longest chain of computations that led to this point, on any workers. */
  #measured = 0
  /** Seconds that this worker has computed since the last {@link charge}. */
  #computed = 0
  /** When this worker's turn began, in CPU seconds of the thread. */
  #turnAt = 0
  /** The factor by which an injected fault slows this worker down. */
  #slowdown = 1
  #collectives = 0
  #statesCosts = false
  #isReplaying = false
  #since = 0
  /** Training time before the run was resumed, in seconds. */
  #before = 0

  /** @param steps - The number of steps that the run plans */
  constructor(rank: Rank, steps: number) {
    const charged = { seconds: 0 }
    super(() => rank.now() + charged.seconds, rank.rank, steps, !rank.isVirtual)
    this.#charged = charged
    this.#rank = rank
    if (rank.isVirtual && rank.life === 0) measurements.set(rank.segment, { isOn: true, sentAt: new Map(), reached: [], enteredAt: [0, 0] })
  }

  /** Call it after all workers have created their clocks. */
  override start(): void {
    super.start()
    this.#shared = measurements.get(this.#rank.segment)
    this.#measured ||= this.#shared?.reached[this.#rank.rank] ?? 0
    this.#since = this.now()
    this.#turnAt = cpuSeconds()
  }

  /** Adds a cost that the role states, and ends the measurement for all workers. */
  advance(seconds: number): void {
    this.#rank.advance(this.#statesCosts ? seconds : startSeconds + seconds)
    this.#statesCosts = true
    if (this.#shared) this.#shared.isOn = false
  }

  /** Adds a fixed cost on `virtual`. The time that it really adds reveals the slowdown. */
  spend(seconds: number): void {
    if (!this.#rank.isVirtual) return
    const before = this.#rank.now()
    this.#rank.advance(seconds)
    this.#slowdown = (this.#rank.now() - before) / seconds
  }

  /** Makes sure that a step takes time on `virtual`, so that other workers get their turn. */
  spendStep(): void {
    if (!this.#statesCosts) this.spend(leastStepSeconds)
  }

  /** Notes when this worker sends a message. */
  sent(to: number, tag: number): void {
    if (!this.#shared?.isOn) return
    const { sentAt } = this.#shared
    const key = `${this.#rank.rank} ${to} ${tag}`
    if (!sentAt.has(key)) sentAt.set(key, [])
    sentAt.get(key)?.push(this.#measure())
  }

  /** Moves the measured time forward to when a message was sent. */
  received(from: number, tag: number): void {
    if (!this.#shared?.isOn) return
    const at = tag === lostTag ? this.#shared.reached[from] : this.#shared.sentAt.get(`${from} ${this.#rank.rank} ${tag}`)?.shift()
    this.#measured = Math.max(this.#measure(), at ?? 0)
  }

  /** Starts a request and waits for it, without booking the wait. On `virtual`, other workers compute in the meantime. */
  *pause(start: () => Request): Task {
    this.#measure()
    yield start()
    if (this.#shared?.isOn) this.#turnAt = cpuSeconds()
  }

  /** Runs a role on `virtual`. The work of its promises is its own, but other workers may get a turn before it continues. */
  *pausingAtPromises<R>(role: Task<R>): Task<R> {
    let next = role.next()
    while (!next.done) {
      const measured = this.#shared?.isOn && next.value instanceof Promise ? next.value.finally(() => this.#measure()) : undefined
      let value: unknown
      try {
        value = yield measured ?? next.value
      } catch (error) {
        next = role.throw(error)
        continue
      }
      if (measured) this.#turnAt = cpuSeconds()
      next = role.next(value)
    }
    return next.value
  }

  /** Starts a request, waits for it, and books the wait as exchange. */
  *exchange(name: string, start: () => Request): Task {
    const from = this.now()
    this.book('compute', 'role', this.#since)
    yield* this.pause(start)
    if (name === 'receive') this.idleSeconds += this.now() - from
    this.book('exchange', name, from)
    this.#since = this.now()
  }

  /** Like {@link exchange}, for an operation that all workers call. It ends when the slowest worker has computed its part. */
  *collective(name: string, start: () => Request): Task {
    if (!this.#shared?.isOn) return yield* this.exchange(name, start)
    const { enteredAt } = this.#shared
    const slot = (this.#collectives++ % 2) as 0 | 1
    enteredAt[slot] = Math.max(enteredAt[slot], this.#measure())
    yield* this.exchange(name, start)
    this.#measured = Math.max(this.#measured, enteredAt[slot])
  }

  /** Runs a task, such as a checkpoint, that does not count as training time. */
  *offClock<R>(name: string, task: Task<R>): Task<R> {
    this.charge()
    const [from, measured] = [this.now(), this.#measured]
    const result = yield* task
    this.#measure()
    this.#measured = measured
    this.#computed = 0
    this.book('other', name, from)
    this.#since = this.now()
    return result
  }

  /** Books the time since the last exchange, and puts the measured time on the clock: first this worker's computing, then its waiting. */
  charge(): void {
    const isMeasured = this.#shared?.isOn === true
    this.#measure()
    if (isMeasured) this.#charged.seconds += this.#computed
    this.#computed = 0
    this.book('compute', 'role', this.#since)
    this.#since = this.now()
    if (!isMeasured || this.#measured <= this.#charged.seconds) return
    this.idleSeconds += this.#measured - this.#charged.seconds
    this.#charged.seconds = this.#measured
    this.book('exchange', 'wait', this.#since)
    this.#since = this.now()
  }

  override endStep(step: number): void {
    // A role may report step 0 before it has stated its first cost.
    if (step > 0) this.charge()
    super.endStep(step)
  }

  /** Moves the training time forward to that of a journal note; undefined ends the replay. The replay itself is not measured. */
  replay(seconds: number | undefined): void {
    this.#measure()
    this.#isReplaying = seconds !== undefined
    if (seconds === undefined) return
    this.#measured = this.#charged.seconds
    this.#computed = 0
    this.#before += Math.max(0, seconds - this.trainSeconds)
  }

  override get trainSeconds(): number {
    return super.trainSeconds + this.#before
  }

  /** Adds the current turn to the measured time, and returns the total. */
  #measure(): number {
    if (!this.#shared?.isOn) return 0
    const now = cpuSeconds()
    const seconds = this.#isReplaying ? 0 : this.#slowdown * (now - this.#turnAt)
    this.#turnAt = now
    this.#computed += seconds
    this.#measured += seconds
    this.#shared.reached[this.#rank.rank] = this.#measured
    return this.#measured
  }
}
