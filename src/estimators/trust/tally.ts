import { r2Of } from '../../data/metrics/regression.ts'
import type { Scores, ValueErrors } from './held-out-scores.ts'

/** Scores predictions row by row, without storing them. */
export interface Tally {
  add(predicted: number, right: number, weight: number): void
  scores(): Scores
}

/** The 97.5 % quantile of the normal distribution. */
const z = 1.96

/**
 * The 95 % interval of a share of `size` independent rows (Wilson, Probable inference, the law of succession, and statistical inference,
 * JASA 22, 1927).
 * @param noise - The standard deviation of noise that was added to the share
 */
export function shareInterval(share: number, size: number, noise = 0): readonly [low: number, high: number] {
  const scale = 1 + z ** 2 / size
  const middle = share + z ** 2 / (2 * size)
  const half = z * Math.sqrt((share * (1 - share) + z ** 2 / (4 * size)) / size + scale * noise ** 2)
  return [Math.max(0, (middle - half) / scale), Math.min(1, (middle + half) / scale)]
}

/** Compares the errors of a model with other errors on the same rows. */
class PairedErrors {
  /** The sums of `own`, `other`, their squares, and their products. */
  readonly #sums: Float64Array

  constructor(sums: Float64Array) {
    this.#sums = sums
  }

  add(own: number, other: number): void {
    const sums = this.#sums
    sums[0] += own
    sums[1] += other
    sums[2] += own * own
    sums[3] += other * other
    sums[4] += own * other
  }

  get own(): number {
    return this.#sums[0]
  }

  get other(): number {
    return this.#sums[1]
  }

  /** The standard error of log(own / other), by the delta method. */
  get noise(): number {
    const [own, other, ownSquares, otherSquares, products] = this.#sums
    return Math.sqrt(ownSquares / own ** 2 + otherSquares / other ** 2 - (2 * products) / (own * other)) || 0
  }

  /** By how many standard errors `own` is smaller. The noise has a minimum, so that rounding errors give no lead. */
  get lead(): number {
    return Math.log(this.other / this.own) / Math.max(1e-3, this.noise) || 0
  }
}

/** Classes are positions in `classes`. @param usual - The class that the baseline predicts */
export function classTally(classes: readonly string[], usual: number): Tally {
  const { length } = classes
  const counts = new Map<number, number>()
  const [support, hits] = [classes.map(() => 0), classes.map(() => 0)]
  let [rows, squares, disputed] = [0, 0, 0]
  return {
    add(predicted, right, weight) {
      const cell = right * length + predicted
      if (weight > 0) counts.set(cell, (counts.get(cell) ?? 0) + weight)
      support[right] += weight
      if (right === predicted) hits[right] += weight
      if ((right === predicted) !== (right === usual)) disputed += weight ** 2
      squares += weight ** 2
      rows++
    },
    scores() {
      const cells = Array.from(counts, ([cell, count]) => ({ truth: Math.floor(cell / length), predicted: cell % length, rows: count }))
      const [total, correct] = [support, hits].map((sums) => sums.reduce((a, b) => a + b, 0))
      const accuracy = correct / total
      // Rows with unequal weights are worth this many rows with equal weights.
      const interval = shareInterval(accuracy, total ** 2 / squares)
      // This is McNemar's test.
      const lead = disputed && (correct - support[usual]) / Math.sqrt(disputed)
      const baseline = { usual, accuracy: support[usual] / total }
      return { task: 'classes', rows, classes, accuracy, cells, support, hits, interval, baseline, lead }
    },
  }
}

interface ValueTally extends Tally {
  /** The whole state, so the tallies of several sites can be added. */
  readonly sums: Float64Array<ArrayBuffer>
  /** Adds the `sums` of the rows of one person. Their errors depend on each other, so they count as one observation. */
  addPerson(sums: Float64Array): void
}

/**
 * @param mean - The mean target of the scored rows
 * @param usual - The value that the baseline predicts
 */
export function valueTally(mean: number, usual: number): ValueTally {
  const sums = new Float64Array(17)
  const starts = [2, 7, 12]
  const pairs = starts.map((at) => new PairedErrors(sums.subarray(at, at + 5)))
  const [spread, squared, absolute] = pairs
  function errorsOf(side: 'own' | 'other'): ValueErrors {
    const [rows, total] = sums
    return {
      r2: r2Of(squared[side] / total, spread.other / total, rows),
      rootMeanSquaredError: Math.sqrt(squared[side] / total),
      meanAbsoluteError: absolute[side] / total,
    }
  }
  return {
    sums,
    add(predicted, right, weight) {
      const missed = weight * (right - predicted) ** 2
      spread.add(missed, weight * (right - mean) ** 2)
      squared.add(missed, weight * (right - usual) ** 2)
      absolute.add(weight * Math.abs(right - predicted), weight * Math.abs(right - usual))
      sums[0]++
      sums[1] += weight
    },
    addPerson(own) {
      for (const [pair, at] of starts.entries()) pairs[pair].add(own[at], own[at + 1])
      sums[0] += own[0]
      sums[1] += own[1]
    },
    scores() {
      const [errors, factor] = [errorsOf('own'), Math.exp(z * spread.noise)]
      const interval = [1 - (1 - errors.r2) * factor, 1 - (1 - errors.r2) / factor] as const
      // A few extreme targets make the squared errors noisy, so the absolute errors may confirm a gain of more than 5 %.
      const lead = squared.own < 0.95 * squared.other ? Math.max(squared.lead, absolute.lead) : squared.lead
      return { task: 'values', rows: sums[0], ...errors, baseline: errorsOf('other'), interval, lead }
    },
  }
}
