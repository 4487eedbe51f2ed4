import { r2Of } from '../../data/metrics/regression.ts'
import type { Scores, ValueErrors } from './held-out-scores.ts'

/** Scores predictions row by row, without storing them. */
export interface Tally<Sums = unknown> {
  /** The whole state, as plain data. */
  readonly sums: Sums
  add(predicted: number, right: number, weight: number): void
  /** Adds the `sums` of other rows. */
  merge(sums: Sums): void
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

/** The weights of the rows of one true class. */
interface ClassSum {
  support: number
  /** The sums of the squared weights of the right and the wrong predictions. */
  hitSquares: number
  missSquares: number
}

/** The state of a {@link classTally}. */
export interface ClassSums {
  rows: number
  squares: number
  readonly cells: { readonly truth: number; readonly predicted: number; rows: number }[]
  readonly byClass: ClassSum[]
}

interface ClassTally extends Tally<ClassSums> {
  /** @param places - The position in this tally of each class of the other one (default: the same) */
  merge(sums: ClassSums, places?: readonly number[]): void
}

/**
 * @param classes - Rows refer to positions in this list, which may still grow
 * @param usual - The class that the baseline predicts (default: the most frequent one of the scored rows)
 */
export function classTally(classes: readonly string[], usual?: number): ClassTally {
  const sums: ClassSums = { rows: 0, squares: 0, cells: [], byClass: [] }
  const cellPlaces: Map<number, number>[] = []
  function sumOfClass(truth: number): ClassSum {
    while (sums.byClass.length <= truth) sums.byClass.push({ support: 0, hitSquares: 0, missSquares: 0 })
    return sums.byClass[truth]
  }
  function addToCell(truth: number, predicted: number, rows: number): void {
    cellPlaces[truth] ??= new Map()
    const at = cellPlaces[truth].get(predicted)
    if (at === undefined) cellPlaces[truth].set(predicted, sums.cells.push({ truth, predicted, rows }) - 1)
    else sums.cells[at].rows += rows
  }
  return {
    sums,
    add(predicted, right, weight) {
      const own = sumOfClass(right)
      if (weight > 0) addToCell(right, predicted, weight)
      own.support += weight
      if (right === predicted) own.hitSquares += weight * weight
      else own.missSquares += weight * weight
      sums.squares += weight * weight
      sums.rows++
    },
    merge(other, places) {
      const placeOf = (at: number): number => places?.[at] ?? at
      for (const { truth, predicted, rows } of other.cells) addToCell(placeOf(truth), placeOf(predicted), rows)
      for (const [truth, sum] of other.byClass.entries())
        for (const key of ['support', 'hitSquares', 'missSquares'] as const) sumOfClass(placeOf(truth))[key] += sum[key]
      sums.squares += other.squares
      sums.rows += other.rows
    },
    scores: () => classScores(sums, classes, usual),
  }
}

/** The first position with the largest count. */
export const mostFrequent = (counts: readonly number[]): number => counts.reduce((best, count, at) => (count > counts[best] ? at : best), 0)

function classScores({ rows, squares, cells, byClass }: ClassSums, classes: readonly string[], given: number | undefined): Scores {
  const support = classes.map((_, at) => byClass[at]?.support ?? 0)
  const hits = classes.map(() => 0)
  for (const cell of cells) if (cell.truth === cell.predicted) hits[cell.truth] = cell.rows
  const usual = given ?? mostFrequent(support)
  const [total, correct] = [support, hits].map((sums) => sums.reduce((a, b) => a + b, 0))
  const accuracy = correct / total
  // Rows with unequal weights are worth this many rows with equal weights.
  const interval = shareInterval(accuracy, total ** 2 / squares)
  // This is McNemar's test. It uses the rows for which either the model or the baseline is right, but not both.
  const disputed = byClass.reduce((sum, own, at) => sum + (at === usual ? own.missSquares : own.hitSquares), 0)
  const lead = disputed && (correct - support[usual]) / Math.sqrt(disputed)
  const baseline = { usual, accuracy: support[usual] / total }
  return { task: 'classes', rows, classes, accuracy, cells, support, hits, interval, baseline, lead }
}

interface ValueTally extends Tally<Float64Array<ArrayBuffer>> {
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
    merge(other) {
      for (const [at, sum] of other.entries()) sums[at] += sum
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
