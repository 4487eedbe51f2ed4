import type { TraceEvent } from '../../records/record.ts'

/** `exchange` is split into communicate and wait when the ranks' records are put together: the rank that came last did not wait. */
export type Activity = 'compute' | 'exchange' | 'other'

/** Most steps that keep their own row of times; longer runs keep every k-th. */
const maxSampledSteps = 2000

/** Most events of a trace: a step of roles may wait for any number of letters. */
const maxTraced = 10_000

/** Where a rank's time goes. The train clock runs on compute and exchange; evaluation, checkpoints and reports are off it. */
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
  /** Runs of pieces since they were last asked for, and what they took. */
  #runs = { count: 0, seconds: 0 }
  #start = 0
  #step = 0

  /** @param steps - how many steps the run plans: decides which of them are sampled; five around a tenth of the way are traced. */
  constructor(now: () => number, rank: number, steps: number) {
    this.#now = now
    this.#rank = rank
    this.#sampleEvery = Math.max(1, Math.ceil(steps / maxSampledSteps))
    this.#traceFrom = Math.min(Math.floor(steps / 10), 50)
    this.#traceTo = this.#traceFrom + 5
  }

  /** Starts the train clock; what was booked before (finding a start) is not on it. */
  start(): void {
    this.#start = this.#now()
    for (const times of [this.#total, this.#sinceReport]) times.compute = times.exchange = times.other = 0
  }

  now(): number {
    return this.#now()
  }

  /** Books the time since `from`. @param batch - Which of several batches under way it was for, counted from the first of the rank */
  book(activity: Activity, name: string, from: number, batch?: number): void {
    const to = this.#now()
    const seconds = to - from
    this.#total[activity] += seconds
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

  /** An instruction that counts as computing has waited since `from`. */
  bookWait(from: number): void {
    const seconds = this.#now() - from
    for (const times of [this.#total, this.#sinceReport]) {
      times.compute -= seconds
      times.exchange += seconds
    }
  }

  /** Pieces that ran in a second of computing them, since this was last asked. */
  takeSpeed(): number {
    const { count, seconds } = this.#runs
    this.#runs = { count: 0, seconds: 0 }
    return count / Math.max(seconds, 1e-9)
  }

  /** Ends a step. One that is made again is part of the next. */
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

  get totals(): Readonly<Record<Activity, number>> {
    return this.#total
  }
}
