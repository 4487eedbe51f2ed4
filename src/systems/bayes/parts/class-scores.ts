import type { SparseRows } from '../../../data/sparse.ts'
import { DataError } from '../../../base/errors.ts'
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { workbench } from '../../../data/metrics/workbench.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { State } from '../../../engine/roles/role.ts'
import type { ClassMoments } from '../../shared/moments/class-moments.ts'

/**
 * A naive Bayes model. Up to a constant, the log probability of a class is offset + Σ_j slope·x_j − curve·(x_j − center)².
 * `slope` is empty for Gaussian features. `center` and `curve` are empty for counts.
 */
export interface ClassScores {
  /** The prior probability and the total row weight of each class, `[classes]`. */
  readonly prior: Float64Array
  readonly counts: Float64Array
  readonly offset: Float64Array
  /** `[classes, d]`, or empty. */
  readonly slope: Float64Array
  readonly center: Float64Array
  readonly curve: Float64Array
  /** For counts: the sum of the smoothed counts of each class, `[classes]`. Only `partialFit` needs it. */
  readonly totals?: Float64Array
}

export const classScoreArrays = ['prior', 'counts', 'offset', 'slope', 'center', 'curve'] as const

const arraysIn = (of: object) => [...classScoreArrays, 'totals' as const].filter((name) => name in of)

export function stateOfClassScores(model: ClassScores): State {
  const classes = model.prior.length
  return Object.fromEntries(
    arraysIn(model).map((name) => {
      const values = model[name] as F64
      return [name, { shape: values.length === classes ? [classes] : [classes, values.length / classes], values }]
    }),
  )
}

export function classScoresFrom(state: State): ClassScores {
  return Object.fromEntries(arraysIn(state).map((name) => [name, state[name].values])) as unknown as ClassScores
}

/** The class priors: as given, from the row counts, or uniform. */
function priorOf(counts: Float64Array, given: ArrayLike<number>, fromRows: boolean): Float64Array {
  const all = counts.reduce((a, b) => a + b, 0)
  return counts.map((count, c) => given[c] ?? (fromRows ? count / all : 1 / counts.length))
}

/** Largest variance of a column over the rows of all classes. */
export function largestVariance({ all, squares }: ClassMoments): number {
  const d = squares.length / all.length
  const weight = all.reduce((sum, of) => sum + of.weight, 0)
  let largest = 0
  for (let j = 0; j < d; j++) {
    const base = all.find((of) => of.weight > 0)!.mean[j]
    const mean = all.reduce((sum, of) => sum + of.weight * (of.mean[j] - base), 0) / weight
    const spread = all.reduce((sum, of, c) => sum + squares[c * d + j] + of.weight * (of.mean[j] - base - mean) ** 2, 0)
    largest = Math.max(largest, spread / weight)
  }
  return largest
}

/** The model for Gaussian features. @param smoothing - Added to all variances */
export function normalScores({ all, squares }: ClassMoments, smoothing: number, given: ArrayLike<number>): ClassScores {
  const d = squares.length / all.length
  const counts = Float64Array.from(all, ({ weight }) => weight)
  const variances = squares.map((square, at) => {
    const count = counts[Math.floor(at / d)]
    return (count && square / count) + smoothing
  })
  const center = Float64Array.from(squares, (_, at) => all[Math.floor(at / d)].mean[at % d])
  return scoresOfVariances(counts, center, variances, given)
}

/** The Gaussian model from means and smoothed variances, both `[classes, d]`. */
export function scoresOfVariances(
  counts: Float64Array,
  center: Float64Array,
  smoothed: Float64Array,
  given: ArrayLike<number>,
): ClassScores {
  const d = center.length / counts.length
  const prior = priorOf(counts, given, true)
  // Avoid a division by 0 if all columns are constant.
  const variances = smoothed.map((variance) => Math.max(variance, 1e-300))
  return {
    prior,
    counts,
    offset: prior.map((share, c) => {
      let sum = Math.log(share)
      for (let j = c * d; j < (c + 1) * d; j++) sum -= 0.5 * Math.log(2 * Math.PI * variances[j])
      return sum
    }),
    slope: new Float64Array(0),
    center,
    curve: variances.map((variance) => 1 / (2 * variance)),
  }
}

/** The multinomial model, for features that are counts. @param alpha - Added to the count of every column */
export function countScores({ all }: ClassMoments, alpha: number, given: ArrayLike<number>, fitPrior: boolean): ClassScores {
  const counts = Float64Array.from(all, ({ weight }) => weight)
  const totals = Float64Array.from(all, ({ weight, mean }) => mean.reduce((a, b) => a + b, 0) * weight + alpha * mean.length)
  const slope = all.flatMap(({ weight, mean }, c) => Array.from(mean, (value) => Math.log((value * weight + alpha) / totals[c])))
  return scoresOfCounts({ counts, slope: Float64Array.from(slope), totals }, given, fitPrior)
}

/** Completes a multinomial model with its priors. */
export function scoresOfCounts(
  learned: Required<Pick<ClassScores, 'counts' | 'slope' | 'totals'>>,
  given: ArrayLike<number>,
  fitPrior: boolean,
): ClassScores {
  const prior = priorOf(learned.counts, given, fitPrior)
  const none = new Float64Array(0)
  return { ...learned, prior, offset: prior.map((share) => Math.log(share)), center: none, curve: none }
}

/** The error for a negative count. */
export function negativeCount(value: number): DataError {
  return new DataError(`nb-sums: a count is negative — expected values of at least 0, got ${value} (use GaussianNB)`)
}

/** The mean score of the rows for their true classes, computed from the class moments. */
export function meanScore({ offset, slope, center, curve }: ClassScores, { all, squares }: ClassMoments): number {
  let [sum, weights] = [0, 0]
  for (const [c, { weight, mean }] of all.entries()) {
    if (weight === 0) continue
    weights += weight
    sum += weight * offset[c]
    for (let j = 0, at = c * mean.length; j < mean.length; j++, at++) {
      if (slope.length > 0) sum += weight * mean[j] * slope[at]
      else sum -= curve[at] * (squares[at] + weight * (mean[j] - center[at]) ** 2)
    }
  }
  return sum / weights
}

/** offset − Σ curve·(x − center)² of every row, `[rows, classes]`. */
export function curvedScores({ offset, center, curve }: ClassScores, x: Float64Array, width: number): Float64Array {
  const classes = offset.length
  const rows = x.length / width
  const lengths = [(rows + 3) * width, classes, center.length, curve.length, (rows + 3) * classes]
  const [block, offsets, centers, curves, into] = workbench((allocate) =>
    lengths.map((length) => allocate('float64', length, 'class scores')),
  )
  block.fill(0, x.length).set(x)
  offsets.set(offset)
  centers.set(center)
  curves.set(curve)
  exportsOn(into).curvedScores(...addressesOf(block, offsets, centers, curves, into), rows, width, classes)
  const scores = into.slice(0, rows * classes)
  for (let at = 0, first = 0; at < scores.length; first += width) {
    let most = Number.NEGATIVE_INFINITY
    for (let c = 0; c < classes; c++, at++) if (scores[at] > most) most = scores[at]
    if (most === Number.NEGATIVE_INFINITY)
      scores[at - classes + nearestClass(center, curve, x.subarray(first, first + width), classes)] = -Number.MAX_VALUE
  }
  return scores
}

/** If a row of zeros is further than this from a class, corrections to its score lose too much precision. */
const farFromZeros = 1e6

/** {@link curvedScores} of sparse rows: the score of a row of zeros, corrected for each entry. Undefined if that would not be accurate. */
export function sparseScores({ offset, center, curve }: ClassScores, { starts, columns, values }: SparseRows): Float64Array | undefined {
  const [classes, rows] = [offset.length, starts.length - 1]
  const d = center.length / classes
  const scores = new Float64Array(rows * classes)
  for (let c = 0; c < classes; c++) {
    let ofZeros = 0
    for (let of = c * d; of < (c + 1) * d; of++) ofZeros += curve[of] * center[of] ** 2
    if (ofZeros > farFromZeros) return undefined
    for (let row = 0; row < rows; row++) {
      let sum = ofZeros
      for (let at = starts[row]; at < starts[row + 1]; at++) {
        const of = c * d + columns[at]
        sum += curve[of] * values[at] * (values[at] - 2 * center[of])
      }
      if (!Number.isFinite(sum)) return undefined
      scores[row * classes + c] = offset[c] - sum
    }
  }
  return scores
}

/** The class with the highest score for a row that is so far away that its squares overflow. */
function nearestClass(center: Float64Array, curve: Float64Array, row: Float64Array, classes: number): number {
  const size = row.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
  const sums = Array.from({ length: classes }, (_, c) =>
    row.reduce((sum, value, j) => sum + curve[c * row.length + j] * (value / size - center[c * row.length + j] / size) ** 2, 0),
  )
  return sums.indexOf(Math.min(...sums))
}
