import { concatenate } from '../../../base/memory/concatenate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { dot } from '../../../base/sums.ts'
import { findDirections } from './components.ts'
import type { Eigen, EigenMemory } from './symmetric-eigen.ts'

/** Eigenvectors of uncentred rows, with Σ w·((x − m)·v)² along each direction. */
export interface FromZero extends Eigen {
  readonly inner: Float64Array
}

/** If w·|m|² exceeds Σ w·|x − m|² by this factor, the direction of the mean is found first. */
const far = 1e4

/**
 * The largest eigenvectors of S + w·mmᵀ, the scatter matrix of uncentred rows. If the mean m is far from 0, as for timestamps, it uses up
 * the precision of this matrix. Then the first vector, which is nearly m/|m|, is found separately, and the others in its orthogonal
 * complement.
 * @param memory - Its `matrix` holds the lower triangle of S, `[d, d]`
 * @param wanted - Number of components
 * @param spread - Σ w·|x − m|²
 */
export function findFromZero(memory: EigenMemory, mean: Float64Array, weight: number, wanted: number, spread: number): FromZero {
  const { matrix } = memory
  const d = mean.length
  const squares = mean.reduce((sum, value) => sum + value ** 2, 0)
  const isFar = weight * squares > far * spread
  const first = isFar ? mean.map((value) => value / Math.sqrt(squares)) : new Float64Array(d)
  // Power iteration: each round shrinks the error by a factor of at least `far`.
  for (let round = 0; isFar && round < 5; round++) {
    const turned = times(matrix, first)
    const next = first.map((_, j) => turned[j] + weight * mean[j] * dot(mean, first))
    const length = Math.sqrt(dot(next, next))
    for (let j = 0; j < d; j++) first[j] = next[j] / length
  }
  const turned = times(matrix, first)
  const [own, along] = [dot(first, turned), dot(first, mean)]
  const rest = mean.map((value, j) => value - along * first[j])
  for (let i = 0; i < d; i++)
    for (let j = 0; j <= i; j++)
      matrix[i * d + j] += own * first[i] * first[j] - first[i] * turned[j] - turned[i] * first[j] + weight * rest[i] * rest[j]
  const others =
    isFar && wanted === 1
      ? { values: new Float64Array(), vectors: new Float64Array() }
      : findDirections(memory, d, isFar ? wanted - 1 : wanted, spread)
  const innerOf = (v: number): number => others.values[v] - weight * dot(rest, others.vectors.subarray(v * d, (v + 1) * d)) ** 2
  const inner = Array.from({ length: others.vectors.length / d }, (_, v) => Math.max(0, innerOf(v)))
  if (!isFar) return { ...others, inner: Float64Array.from(inner) }
  const vectors = concatenate(Float64Array, [first, others.vectors])
  return { values: Float64Array.of(own + weight * along ** 2, ...others.values), vectors, inner: Float64Array.of(own, ...inner) }
}

/** @param matrix - Lower triangle */
function times(matrix: Float64Array, x: Float64Array): F64 {
  const d = x.length
  const into = new Float64Array(d)
  for (let i = 0; i < d; i++) {
    for (let j = 0; j <= i; j++) {
      into[i] += matrix[i * d + j] * x[j]
      if (j < i) into[j] += matrix[i * d + j] * x[i]
    }
  }
  return into
}
