/** The parameters of a mixture of normal distributions. */
import { DataError } from '../../../base/errors.ts'
import type { MixtureArrays } from '../../../base/kernels/mixture.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { State } from '../../../engine/roles/role.ts'
import { solvePositive } from '../../../base/solve-positive.ts'

export const covarianceTypes = ['full', 'tied', 'diag', 'spherical'] as const

/** A covariance matrix per component, one matrix for all, a variance per component and column, or a variance per component. */
export type CovarianceType = (typeof covarianceTypes)[number]

/** The parameters of k components in d columns. */
export interface Mixture {
  readonly type: CovarianceType
  /** `[k]` */
  readonly weights: F64
  /** `[k, d]` */
  readonly means: F64
  /** See {@link covarianceShape}. */
  readonly covariances: F64
}

export const isDiagonal = (type: CovarianceType): boolean => type === 'diag' || type === 'spherical'

export function covarianceShape(type: CovarianceType, k: number, d: number): readonly number[] {
  return { full: [k, d, d], tied: [d, d], diag: [k, d], spherical: [k] }[type]
}

export const covarianceLength = (type: CovarianceType, k: number, d: number): number => covarianceShape(type, k, d).reduce((a, b) => a * b)

export const mixtureArrays = ['weights', 'means', 'covariances', 'covarianceType']

export function stateOfMixture({ type, weights, means, covariances }: Mixture): State {
  const [k, d] = [weights.length, means.length / weights.length]
  return {
    weights: { shape: [k], values: weights },
    means: { shape: [k, d], values: means },
    covariances: { shape: covarianceShape(type, k, d), values: covariances },
    covarianceType: { shape: [1], values: Int32Array.of(covarianceTypes.indexOf(type)) },
  }
}

export function mixtureFrom(state: State): Mixture {
  const [weights, means, covariances, type] = mixtureArrays.map((name) => Float64Array.from(state[name].values))
  return { type: covarianceTypes[type[0]], weights, means, covariances }
}

/** A mixture in the form that scores rows: log(weight·density) = offset − |factor·(x − mean)|² / 2. */
export interface Factored {
  /** The inverses of the Cholesky factors of the covariances: lower triangular `[k, d, d]`, or diagonals `[k, d]`. */
  readonly factors: F64
  /** `[k]` */
  readonly offsets: F64
}

/** Fills `into` from the parameters. @throws {DataError} if a covariance is singular */
export function factorMixture({ type, weights, means, covariances }: Mixture, { factors, offsets }: Factored): void {
  const [k, d] = [weights.length, means.length / weights.length]
  const [size, step] = isDiagonal(type) ? [d, 1] : [d * d, d + 1]
  for (let c = 0; c < k; c++) {
    const first = c * size
    if (isDiagonal(type)) for (let j = 0; j < d; j++) factors[first + j] = 1 / Math.sqrt(covariances[type === 'diag' ? first + j : c])
    else if (type === 'tied' && c > 0) factors.copyWithin(first, 0, size)
    else {
      for (let at = first; at < first + size; at++) factors[at] = covariances[at]
      if (!invertCholesky(factors.subarray(first, first + size), d)) factors[first] = Number.NaN
    }
    let logDeterminant = 0
    for (let j = 0; j < d; j++) logDeterminant += Math.log(factors[first + j * step])
    if (!Number.isFinite(logDeterminant))
      throw new DataError(
        `mixture: the covariance of component ${c} is singular — expected rows that vary in every direction (raise regCovar, scale the columns, or use fewer components)`,
      )
    offsets[c] = Math.log(weights[c]) + logDeterminant - (d / 2) * Math.log(2 * Math.PI)
  }
}

/** Replaces a matrix L·Lᵀ by L⁻¹. @returns false if it is not positive definite */
function invertCholesky(matrix: Float64Array, d: number): boolean {
  if (!solvePositive(matrix, d, [], 0)) return false
  for (let i = 0, row = 0; i < d; i++, row += d) {
    const inverse = 1 / matrix[row + i]
    // Row i of L⁻¹ is a sum of the rows above it. The terms reach only columns whose value of L has already been read.
    for (let above = 0; above < i; above++) {
      const factor = -matrix[row + above] * inverse
      matrix[row + above] = 0
      for (let j = 0; j <= above; j++) matrix[row + j] += factor * matrix[above * d + j]
    }
    matrix[row + i] = inverse
    matrix.fill(0, row + i + 1, row + d)
  }
  return true
}

/** Converts covariances to precisions, or back. Returns undefined unless all are positive definite. */
export function inverted(type: CovarianceType, values: Float64Array, d: number): F64 | undefined {
  if (isDiagonal(type)) return values.every((value) => value > 0) ? Float64Array.from(values, (value) => 1 / value) : undefined
  const inverses = new Float64Array(values.length)
  for (let first = 0; first < values.length; first += d * d) {
    const rows = Array.from({ length: d }, (_, i) => inverses.subarray(first + i * d, first + (i + 1) * d).fill(1, i, i + 1))
    if (!solvePositive(values.slice(first, first + d * d), d, rows, 0)) return undefined
  }
  return inverses
}

/** The number of rows that are scored at a time. */
export const blockRows = 256

/** The arrays that score a block of rows. */
export type MixtureMemory = Readonly<Record<keyof MixtureArrays, F64>>

export function layOutMixture(type: CovarianceType, k: number, d: number, allocate: Allocate): MixtureMemory {
  return {
    block: allocate('float64', blockRows * d, 'block of rows'),
    means: allocate('float64', k * d, 'means'),
    factors: allocate('float64', k * (isDiagonal(type) ? d : d * d), 'factors'),
    offsets: allocate('float64', k, 'offsets'),
    tiles: allocate('float64', Math.max(32 * d, blockRows), 'tiles'),
    shares: allocate('float64', k * blockRows, 'responsibilities'),
    scores: allocate('float64', blockRows, 'log-densities'),
  }
}
