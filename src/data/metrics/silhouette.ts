import { numberLabels } from '../rows/number-labels.ts'
import { checkOptions } from './options.ts'
import { type Dataset, isDataset } from '../dataset.ts'
import { fromArrays } from '../convert/from-arrays.ts'
import { isListOfRows, type Numbers } from '../numbers.ts'
import { widthOf } from '../sparse.ts'
import { take } from '../rows/take.ts'
import { DataError } from '../../base/errors.ts'
import { multiplyRows } from './multiply-rows.ts'
import { permutation } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { refuseMissing, requireComparable } from './weights.ts'

/** Rows as one flat array in row-major order. */
interface Matrix {
  readonly values: Numbers
  readonly rows: number
}

/** Options of {@link silhouetteScore}. */
export interface SilhouetteOptions {
  /** Number of rows to sample at random. The time grows with the square of the rows (default: all). */
  readonly sampleSize?: number
  /** Seed of the sample (default: 1). */
  readonly seed?: number
}

/** Number of rows that are compared with all others at once. */
const blockRows = 256

/**
 * Measures how well clusters are separated, from −1 to 1. It is the mean of (b − a) / max(a, b), where a is a row's mean distance to its
 * own cluster, and b its mean distance to the nearest other cluster.
 * @param x - A dataset, a list of rows, or `{ values, rows }`
 * @param labels - The cluster of every row
 * @throws {DataError} for fewer than two clusters, or as many clusters as rows
 */
export function silhouetteScore(
  x: Dataset | readonly Numbers[] | Matrix,
  labels: ArrayLike<number | string>,
  options: SilhouetteOptions = {},
): number {
  checkOptions('silhouetteScore', options, { sampleSize: true, seed: true })
  const { sampleSize, seed = 1 } = options
  const whole = isDataset(x)
    ? x
    : isListOfRows(x)
      ? fromArrays({ features: x, shape: [x.length, x[0].length] })
      : fromArrays({ features: x.values, shape: [x.rows, x.values.length / x.rows] })
  requireComparable('silhouetteScore', upTo(whole.rows), labels, undefined)
  refuseMissing('silhouetteScore', 'x', whole.features.values)
  const drawn = sampleSize === undefined || sampleSize >= whole.rows ? undefined : permutation(seed, 8, whole.rows).subarray(0, sampleSize)
  const data = drawn ? take(whole, drawn) : whole
  const { rows: n } = data
  const d = widthOf(data)
  const { labels: own, sizes: counts } = numberLabels(drawn ? Array.from(drawn, (row) => labels[row]) : labels)
  const k = counts.length
  if (k < 2 || k >= n) throw new DataError(`silhouetteScore: wrong number of clusters — expected 2 to ${n - 1} for ${n} rows, got ${k}`)

  // |x − y|² = |x|² + |y|² − 2x·y, on centred rows for precision.
  const { values } = data.features
  const { scale, shift } = data.normalize
  const mean = new Float64Array(d)
  for (let at = 0; at < values.length; at++) mean[at % d] += (values[at] * scale + shift) / n
  const centred = Float64Array.from(values, (value, at) => value * scale + shift - mean[at % d])
  const squares = new Float64Array(n)
  for (let at = 0; at < centred.length; at++) squares[Math.floor(at / d)] += centred[at] ** 2
  const sums = new Float64Array(n * k)
  for (let first = 0; first < n; first += blockRows) {
    const count = Math.min(blockRows, n - first)
    const products = multiplyRows(data, centred.subarray(first * d, (first + count) * d), new Float64Array(count), mean)
    for (let row = 0, at = 0; row < n; row++) {
      for (let other = first; other < first + count; other++, at++) {
        if (other !== row) sums[row * k + own[other]] += Math.sqrt(Math.max(0, squares[row] + squares[other] - 2 * products[at]))
      }
    }
  }
  let score = 0
  for (let row = 0; row < n; row++) {
    const cluster = own[row]
    // A row that is alone in its cluster scores 0.
    if (counts[cluster] === 1) continue
    const within = sums[row * k + cluster] / (counts[cluster] - 1)
    let between = Number.POSITIVE_INFINITY
    for (let c = 0; c < k; c++) if (c !== cluster) between = Math.min(between, sums[row * k + c] / counts[c])
    score += (between - within) / (Math.max(within, between) || 1)
  }
  return score / n
}
