import { queuedSeconds } from '../../fabric/launchers/usage.ts'
import type { TraceEvent } from '../records/record.ts'

/** The kinds of time. The driver later splits `exchange` into communicating and waiting. */
export type Activity = 'compute' | 'exchange' | 'other'

/** The maximum number of steps whose times are recorded. Longer runs record every k-th step. */
const maxSampledSteps = 2000

/** The maximum number of trace events. A limit is needed, because a role may wait for any number of messages per step. */
const maxTraced = 10_000

/** Accounts for a rank's time. The train clock counts computing and exchanges, but not evaluations, checkpoints and reports. */
export class StepClock {
  readonly #now: () => number
  readonly #rank: number
  readonly #sampleEvery: number
  readonly #traceFrom: number
  readonly #traceTo: number
  readonly #total = { compute: 0, exchange: 0, other: 0 }
  readonly #sinceReport = { compute: 0, exchange: 0, other: 0 }
  readonly samples: [number, number, number][] = []
  readonly trace: TraceEvent[] = []
  /** The number and the time of subgraph runs since the last {@link takeSpeed}. */
  #runs = { count: 0, seconds: 0 }
  readonly #isReal: boolean
  #start = 0
  #queuedBefore = 0
  #step = 0
  #isStopped = false

  /**
   * @param steps - The planned number of steps. It determines which are sampled, and five steps near a tenth of the run are traced.
   * @param isReal - Whether the rank has its own thread
   */
  constructor(now: () => number, rank: number, steps: number, isReal = false) {
    this.#isReal = isReal
    this.#now = now
    this.#rank = rank
    this.#sampleEvery = Math.max(1, Math.ceil(steps / maxSampledSteps))
    this.#traceFrom = Math.min(Math.floor(steps / 10), 50)
    this.#traceTo = this.#traceFrom + 5
  }

  /** Starts the train clock. Earlier times, such as those of the setup, do not count. */
  start(): void {
    if (this.#isReal) this.#queuedBefore = queuedSeconds()
    this.#start = this.#now()
    for (const times of [this.#total, this.#sinceReport]) times.compute = times.exchange = times.other = 0
  }

  /** Books all later times as `other`. */
  stop(): void {
    this.#isStopped = true
  }

  now(): number {
    return this.#now()
  }

  /** Books the time since `from`. @param batch - The number of the rank's batch that the time belongs to */
  book(activity: Activity, name: string, from: number, batch?: number): void {
    const to = this.#now()
    const seconds = to - from
    this.#total[this.#isStopped ? 'other' : activity] += seconds
    this.#sinceReport[activity] += seconds
    if (batch !== undefined) this.#runs = { count: this.#runs.count + 1, seconds: this.#runs.seconds + seconds }
    if (this.#step >= this.#traceFrom && this.#step < this.#traceTo && this.trace.length < maxTraced) {
      const cat = activity === 'exchange' ? 'communicate' : activity
      this.trace.push({
        name: batch === undefined ? name : `${name} #${batch}`,
        cat,
        ph: 'X',
        ts: (from - this.#start) * 1e6,
        dur: seconds * 1e6,
        pid: 0,
        tid: this.#rank,
        args: { step: this.#step },
      })
    }
  }

  /** Rebooks the time since `from` from computing to exchange, because a computing instruction had to wait. */
  bookWait(from: number): void {
    this.rebook(this.#now() - from, 'compute', 'exchange')
  }

  /** Moves a part of an instruction's time to another activity. */
  rebook(seconds: number, from: Activity, to: Activity): void {
    for (const times of [this.#total, this.#sinceReport]) {
      times[from] -= seconds
      times[to] += seconds
    }
  }

  /** The subgraph runs per second of computing since the last call. */
  takeSpeed(): number {
    const { count, seconds } = this.#runs
    this.#runs = { count: 0, seconds: 0 }
    return count / Math.max(seconds, 1e-9)
  }

  /** Ends a step. The time of a repeated step counts towards the next one. */
  endStep(step: number): void {
    if (step <= this.#step) return
    this.#step = step
    if (step % this.#sampleEvery === 0) this.samples.push([step, this.#sinceReport.compute, this.#sinceReport.exchange])
    this.#sinceReport.compute = this.#sinceReport.exchange = this.#sinceReport.other = 0
  }

  /** Seconds on the train clock. */
  get trainSeconds(): number {
    return this.#now() - this.#start - this.#total.other
  }

  /** The times so far, as a `RankResult` has them. */
  times() {
    return {
      trainSeconds: this.trainSeconds,
      computeSeconds: this.#total.compute,
      exchangeSeconds: this.#total.exchange,
      otherSeconds: this.#total.other,
      queuedSeconds: this.#isReal ? queuedSeconds() - this.#queuedBefore : 0,
      stepTimes: this.samples,
      trace: this.trace,
    }
  }
}
