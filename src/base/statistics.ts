/**
 * Statistics for a few repeated runs. A ratio counts as a difference if its 95 % bootstrap interval lies outside `equalBand`, the normal
 * variation between two groups of identical runs. It is a tie if the interval lies inside [0.9, 1.11], and otherwise it is unclear. A
 * single run has no spread, so only a large difference counts.
 */
import { median, ofSorted, quantile } from './quantile.ts'

export { median, quantile }

/** The value of one run. The runs of two configurations are paired by seed. */
export interface Sample {
  readonly seed: number
  readonly value: number
}

/** Median and quartiles of the repeats. */
export interface Spread {
  readonly median: number
  readonly low: number
  readonly high: number
  readonly runs: number
}

/** The factor by which two groups of runs with the same configuration may differ. */
export const equalBand = 1.05
/** An interval inside [1 / tieBand, tieBand] is a tie. */
export const tieBand = 1 / 0.9
/** The ratio needed for a difference if a configuration ran only once. */
export const singleRunBand = 1.2

/** The comparison of `a` with `b`: the ratio a / b of their geometric means, its interval and the outcome. */
export interface RatioTest {
  readonly ratio: number
  readonly low: number
  readonly high: number
  /** The number of runs in the smaller group. */
  readonly runs: number
  readonly outcome: 'larger' | 'smaller' | 'tie' | 'unclear'
}

/** The median and quartiles of the finite values, or undefined if there are none. */
export function spreadOf(values: readonly number[]): Spread | undefined {
  const finite = values.filter(Number.isFinite)
  if (finite.length === 0) return undefined
  return { median: median(finite), low: quantile(finite, 0.25), high: quantile(finite, 0.75), runs: finite.length }
}

/** The mean, or 0 if there are no values. */
export function mean(values: readonly number[]): number {
  return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length
}

/**
 * Tests whether the positive values of `a` are larger or smaller than those of `b`. They are paired by seed if both groups ran the same
 * seeds once. The result is deterministic, because the resamples are either enumerated or drawn from a fixed sequence.
 * @param singleBand - The ratio needed for a difference if a group has one run (default: {@link singleRunBand}). For quantities that hardly
 * vary between runs, pass {@link equalBand}; a ratio inside that band is then a tie.
 */
export function compareRatio(a: readonly Sample[], b: readonly Sample[], singleBand: number = singleRunBand): RatioTest {
  const runs = Math.min(a.length, b.length)
  if (runs === 0) return { ratio: Number.NaN, low: Number.NaN, high: Number.NaN, runs, outcome: 'unclear' }
  const logsA = a.map((sample) => Math.log(sample.value))
  const logsB = b.map((sample) => Math.log(sample.value))
  const ratio = Math.exp(mean(logsA) - mean(logsB))
  if (runs === 1) {
    const inside = singleBand <= equalBand ? 'tie' : 'unclear'
    const outcome = ratio > singleBand ? 'larger' : ratio < 1 / singleBand ? 'smaller' : inside
    return { ratio, low: ratio, high: ratio, runs, outcome }
  }
  const pairs = pairedLogs(a, b)
  const draws = pairs ? bootstrapMeans(pairs, 1) : difference(bootstrapMeans(logsA, 1), bootstrapMeans(logsB, 2))
  const sorted = Float64Array.from(draws).sort()
  const low = Math.exp(ofSorted(sorted, 0.025))
  const high = Math.exp(ofSorted(sorted, 0.975))
  const outcome = low > equalBand ? 'larger' : high < 1 / equalBand ? 'smaller' : low >= 1 / tieBand && high <= tieBand ? 'tie' : 'unclear'
  return { ratio, low, high, runs, outcome }
}

/** The mean of the middle half of the values (Agarwal et al., Deep reinforcement learning at the edge of the statistical precipice, 2021). */
function interquartileMean(values: readonly number[]): number {
  const cut = Math.floor(values.length / 4)
  return mean(values.toSorted((a, b) => a - b).slice(cut, values.length - cut))
}

/** A typical value, and the limits of its range or interval. */
export interface Estimate {
  readonly value: number
  readonly low: number
  readonly high: number
}

/** The median and the range. */
export function medianAndRange(values: readonly number[]): Estimate {
  return { value: median(values), low: Math.min(...values), high: Math.max(...values) }
}

/** The interquartile mean and its 95 % bootstrap interval. The limits are computed when they are read, because most callers need neither. */
export function robustMean(values: readonly number[]): Estimate {
  return {
    value: interquartileMean(values),
    get low() {
      return quantile(bootstrapInterquartileMeans(values), 0.025)
    },
    get high() {
      return quantile(bootstrapInterquartileMeans(values), 0.975)
    },
  }
}

function bootstrapInterquartileMeans(values: readonly number[]): number[] {
  const next = sequence(4)
  return Array.from({ length: numDraws }, () => interquartileMean(values.map(() => values[Math.floor(next() * values.length)])))
}

/** Log ratios by seed, or undefined when the seeds differ or repeat. */
function pairedLogs(a: readonly Sample[], b: readonly Sample[]): number[] | undefined {
  const bySeed = new Map(b.map((sample) => [sample.seed, sample.value]))
  if (a.length !== b.length || bySeed.size !== b.length || new Set(a.map((sample) => sample.seed)).size !== a.length) return undefined
  if (!a.every((sample) => bySeed.has(sample.seed))) return undefined
  return a.map((sample) => Math.log(sample.value / (bySeed.get(sample.seed) as number)))
}

const numDraws = 4096

/** The means of resamples with replacement: all n^n resamples up to n = 5, and otherwise 4096 random ones. */
function bootstrapMeans(values: readonly number[], stream: number): number[] {
  const n = values.length
  const total = n ** n
  if (n <= 5) {
    return Array.from({ length: total }, (_, code) => {
      let rest = code
      let sum = 0
      for (let i = 0; i < n; i++) {
        sum += values[rest % n]
        rest = Math.floor(rest / n)
      }
      return sum / n
    })
  }
  const next = sequence(stream)
  return Array.from({ length: numDraws }, () => {
    let sum = 0
    for (let i = 0; i < n; i++) sum += values[Math.floor(next() * n)]
    return sum / n
  })
}

/** The differences between two lists of resampled means: all pairs if there are few, and otherwise random pairs. */
function difference(a: readonly number[], b: readonly number[]): number[] {
  if (a.length * b.length <= 1e4) return a.flatMap((x) => b.map((y) => x - y))
  const next = sequence(3)
  return Array.from({ length: numDraws }, () => a[Math.floor(next() * a.length)] - b[Math.floor(next() * b.length)])
}

/**
 * A fixed sequence of numbers in [0, 1), so that every report gets the same intervals. It passes a Weyl sequence through a 32-bit mixer.
 */
function sequence(stream: number): () => number {
  let state = Math.imul(stream, 0x9e3779b1) >>> 0
  return () => {
    state = (state + 0x9e3779b9) >>> 0
    let x = state ^ (state >>> 16)
    x = Math.imul(x, 0x21f0aaad)
    x ^= x >>> 15
    x = Math.imul(x, 0x735a2d97)
    x ^= x >>> 15
    return (x >>> 0) / 2 ** 32
  }
}
