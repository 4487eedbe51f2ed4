import { farColumnsOf } from './far-columns.ts'
import { straighten } from '../../decomposition/parts/straighten.ts'
import { solvePositive } from '../../../base/solve-positive.ts'
import { layOutEigen, symmetricEigen } from '../../decomposition/parts/symmetric-eigen.ts'
import { workbench } from '../../../data/metrics/workbench.ts'
import type { F64 } from '../../../base/memory/dtype.ts'

/**
 * Writes the upper triangle of the centred products Σ w·zzᵀ − W·z̄z̄ᵀ to `into`, row by row.
 * @param gram - Σ w·zzᵀ, `[size, size]`, upper triangle
 * @param sums - Σ w·z
 * @param weight - W
 * @returns the number of elements written
 */
export function packAboutMean(gram: Float64Array, sums: Float64Array, weight: number, into: Float64Array): number {
  const size = sums.length
  let at = 0
  for (let i = 0; i < size; i++) for (let j = i; j < size; j++) into[at++] = gram[i * size + j] - (sums[i] * sums[j]) / weight
  return at
}

/** The solution of a least-squares problem. */
export interface LeastSquares {
  readonly coefficients: Float64Array
  readonly intercept: number
  /** The root mean squared error of the training rows. */
  readonly rmse: number
}

/**
 * Solves (A + λI)·w = b. The statistic contains the sum of the centred products of some parts as a packed upper triangle, then the weight and
 * the mean `[d+1]` of each part (Chan, Golub, LeVeque 1979). With an intercept, the products are centred on the global mean, so the
 * intercept is not regularised.
 */
export function solveNormalEquations(
  statistic: Float64Array,
  d: number,
  options: { readonly lambda: number; readonly fitIntercept: boolean },
): LeastSquares {
  const size = d + 1
  const packed = (size * (size + 1)) / 2
  const ranks = Array.from({ length: (statistic.length - packed) / (size + 1) }, (_, r) => {
    const at = packed + r * (size + 1)
    return { weight: statistic[at], mean: statistic.subarray(at + 1, at + 1 + size) }
  }).filter(({ weight }) => weight > 0)
  const count = ranks.reduce((sum, { weight }) => sum + weight, 0)
  // Averaging the differences from the first mean keeps a constant column exactly constant.
  const base = ranks[0].mean
  const mean = base.map((origin, j) => origin + ranks.reduce((sum, of) => sum + of.weight * (of.mean[j] - origin), 0) / count)
  const products = (about: Float64Array): F64 => {
    const full = new Float64Array(size * size)
    for (let i = 0, at = 0; i < size; i++) {
      for (let j = i; j < size; j++, at++) {
        const between = ranks.reduce((sum, of) => sum + of.weight * (of.mean[i] - about[i]) * (of.mean[j] - about[j]), 0)
        full[i * size + j] = full[j * size + i] = statistic[at] + between
      }
    }
    return full
  }
  const full = products(options.fitIntercept ? mean : new Float64Array(size))
  const a = new Float64Array(d * d)
  const b = new Float64Array(d)
  for (let i = 0; i < d; i++) {
    for (let j = 0; j < d; j++) a[i * d + j] = full[i * size + j] + (i === j ? options.lambda : 0)
    b[i] = full[i * size + d]
  }
  const far = options.fitIntercept ? undefined : solveFar(products(mean), mean, count, options.lambda)
  const x = b.slice()
  // If columns are linearly dependent, the solution is the one with the minimum norm, as in scikit-learn.
  const coefficients = far ?? (solvePositive(a.slice(), d, [x], leastShare) ? x : solveSmallest(a, b, d))
  let intercept = 0
  if (options.fitIntercept) {
    intercept = mean[d]
    for (let j = 0; j < d; j++) intercept -= coefficients[j] * mean[j]
  }
  // ‖y − Xw‖² = yᵀy − 2wᵀb + wᵀAw, with the centred sums.
  let residual = full[d * size + d]
  for (let i = 0; i < d; i++) {
    residual -= 2 * coefficients[i] * b[i]
    for (let j = 0; j < d; j++) residual += coefficients[i] * full[i * size + j] * coefficients[j]
  }
  return { coefficients, intercept, rmse: Math.sqrt(Math.max(0, residual) / count) }
}

/**
 * Solves without an intercept if some columns are far from 0. Returns undefined if none is, or if the columns are linearly dependent.
 * @param products - Centred on the mean of [x, y], `[d + 1, d + 1]`
 */
function solveFar(products: F64, mean: Float64Array, weight: number, lambda: number): Float64Array | undefined {
  const d = mean.length - 1
  const size = d + 1
  const deviations = Float64Array.from({ length: d }, (_, j) => Math.sqrt(Math.max(0, products[j * size + j] / weight)))
  const far = farColumnsOf(Float64Array.from(mean.subarray(0, d)), deviations, false)
  if (!far) return undefined
  const b = Float64Array.from({ length: size }, (_, j) => (j < d ? products[j * size + d] : 0))
  far.slopes(b, 1)
  b[d] += weight * mean[d]
  // The last column belonged to y. From here on, it belongs to the prediction at the mean.
  for (let j = 0; j < d; j++) products[j * size + d] = 0
  products[size * size - 1] = weight
  far.curvature(products, lambda)
  // Without an intercept, the unknown at the pivot is 0.
  const kept = Array.from({ length: size }, (_, j) => j).filter((j) => j !== far.pivot)
  const a = Float64Array.from({ length: d * d }, (_, at) => {
    const [i, j] = [kept[Math.floor(at / d)], kept[at % d]]
    return products[Math.min(i, j) * size + Math.max(i, j)]
  })
  const x = Float64Array.from(kept, (j) => b[j])
  if (!solvePositive(a, d, [x], leastShare)) return undefined
  const unknowns = new Float64Array(size)
  for (const [i, j] of kept.entries()) unknowns[j] = x[i]
  far.weights(unknowns, 1)
  return unknowns.subarray(0, d)
}

/** The minimum-norm solution, by eigendecomposition. The matrix is scaled to a unit diagonal, so its rank does not depend on the units. */
function solveSmallest(a: Float64Array, b: Float64Array, d: number): Float64Array {
  const scale = Float64Array.from({ length: d }, (_, i) => (a[i * d + i] > 0 ? 1 / Math.sqrt(a[i * d + i]) : 0))
  const memory = workbench((allocate) => layOutEigen(d, allocate))
  for (let i = 0; i < d; i++) for (let j = 0; j < d; j++) memory.matrix[i * d + j] = a[i * d + j] * scale[i] * scale[j]
  let rank = 0
  const { values, vectors } = symmetricEigen(memory, d, (all) => {
    rank = all.filter((value) => value > d * leastShare * all[0]).length
    return 2 * rank > d ? d : rank
  })
  const x = new Float64Array(d)
  for (let k = 0; k < rank; k++) {
    const vector = vectors.subarray(k * d, (k + 1) * d)
    const part = vector.reduce((sum, each, i) => sum + each * scale[i] * b[i], 0) / values[k]
    for (let i = 0; i < d; i++) x[i] += part * vector[i] * scale[i]
  }
  // Remove the part of x in the null space. Project on the null vectors or on the other vectors, whichever set is smaller.
  const isRest = 2 * rank > d
  const directions = vectors.slice(isRest ? rank * d : 0)
  for (let at = 0; at < directions.length; at++) {
    // Constant columns have no scale.
    const unit = scale[at % d] || 1
    directions[at] = isRest ? directions[at] * unit : directions[at] / unit
  }
  straighten(directions, d)
  const kept = isRest ? x.slice() : new Float64Array(d)
  for (let at = 0; at < directions.length; at += d) {
    const direction = directions.subarray(at, at + d)
    const part = direction.reduce((sum, each, i) => sum + each * x[i], 0)
    for (let i = 0; i < d; i++) kept[i] += (isRest ? -part : part) * direction[i]
  }
  return kept
}

/** Values below this fraction of the largest eigenvalue, or of their diagonal element, count as rounding errors of dependent columns. */
const leastShare = 1e-14
