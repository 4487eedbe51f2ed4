/**
 * A few of the largest eigenvalues of a large symmetric matrix, and their vectors, by Lanczos' method: a vector that is multiplied again
 * and again passes through a space in which the matrix is tridiagonal, and whose largest eigenvalues soon are those of the matrix.
 *
 *   β_{j+1}·q_{j+1} = A·q_j − α_j·q_j − β_j·q_{j−1}      each q kept upright on all before it
 *
 * @see Parlett, The Symmetric Eigenvalue Problem, 1980, chapter 13
 * @packageDocumentation
 */
import { type EigenKernels, eigenKernels } from '../../kernels/eigen.ts'
import type { F64 } from '../../memory/dtype.ts'
import { rng } from '../../rng.ts'
import { upTo } from '../../up-to.ts'
import { type Eigen, type EigenMemory, turn } from './symmetric-eigen.ts'
import { eigenvalues, findVectors, unit } from './tridiagonal-eigen.ts'

/** With fewer rows, or fewer for each vector that is wanted, reflections take less time. */
const leastRows = 256
const rowsEach = 8

/** Steps between two looks at what was found. */
const lookEvery = 16

/** How far A·v may be from λ·v, as a share of the largest λ. */
const precision = 1e-13

/**
 * @param memory - Whose `matrix` is left as it is
 * @returns undefined where all eigenvalues are found sooner, or where equal ones hide each other
 */
export function largestEigen(memory: EigenMemory, n: number, count: number): Eigen | undefined {
  if (n < leastRows || count * rowsEach > n) return undefined
  const kernels = eigenKernels(memory.matrix)
  const rowsOf = (first: number, rows: number): F64 => memory.vectors.subarray(first * n, (first + rows) * n)
  const [path, inner, vectors] = [rowsOf(0, n >> 1), rowsOf(n >> 1, count), rowsOf((n >> 1) + count, count)]
  let values: Float64Array = new Float64Array()
  const found = follow(memory.matrix, path, rowsOf(0, 0), kernels, ({ diagonal, beside, left }) => {
    const steps = diagonal.length
    if (steps < 2 * count) return false
    values = eigenvalues(diagonal, beside).sort((x, y) => y - x)
    const parts = inner.subarray(0, count * steps)
    findVectors(diagonal, beside, values, parts, kernels)
    return upTo(count).every((v) => left * Math.abs(parts[(v + 1) * steps - 1]) <= precision * values[0])
  })
  if (found === undefined) return undefined
  for (let v = 0; v < count; v++) {
    const vector = vectors.subarray(v * n, (v + 1) * n)
    kernels.combine(inner.subarray(v * found, (v + 1) * found), path, vector)
    unit(vector)
    turn(vector)
  }
  // Less than what rounding leaves is as good as 0.
  const least = Math.max(values[count - 1], precision * values[0])
  return hidesLarger(memory.matrix, path, vectors, least, inner, kernels) ? undefined : { values: values.subarray(0, count), vectors }
}

/** What a path has shown of the matrix. */
interface Seen {
  readonly diagonal: Float64Array
  /** Element i stands between i − 1 and i. */
  readonly beside: Float64Array
  /** What leads out of the space of the path. */
  readonly left: number
}

/** Of equal eigenvalues a path sees one: looks for another as large, upright on the vectors that were found. */
function hidesLarger(matrix: F64, path: F64, vectors: F64, least: number, inner: F64, kernels: EigenKernels): boolean {
  let largest = Number.POSITIVE_INFINITY
  follow(matrix, path, vectors, kernels, ({ diagonal, beside, left }) => {
    const values = eigenvalues(diagonal, beside).sort((x, y) => y - x)
    const parts = inner.subarray(0, diagonal.length)
    findVectors(diagonal, beside, values, parts, kernels)
    const isNear = left * Math.abs(parts.at(-1)!) <= 1e-3 * least
    if (isNear) largest = values[0]
    return isNear
  })
  return largest > least * (1 - 1e-9)
}

/**
 * Goes on until `isEnough`, asked now and then.
 * @param path - Room for the vectors that it passes
 * @param apart - Vectors that it stays upright on
 * @returns its length; undefined where there was no room for more, or nowhere to go
 */
function follow(matrix: F64, path: F64, apart: F64, kernels: EigenKernels, isEnough: (seen: Seen) => boolean): number | undefined {
  const n = Math.sqrt(matrix.length)
  const most = path.length / n - 1
  const [diagonal, beside] = [new Float64Array(most), new Float64Array(most)]
  const draws = rng(1, 2)
  const first = path.subarray(0, n)
  for (let j = 0; j < n; j++) first[j] = draws.normal()
  straighten(first, apart, path.subarray(0, 0), kernels)
  for (let step = 0; step < most; step++) {
    const [own, next] = [path.subarray(step * n, (step + 1) * n), path.subarray((step + 1) * n, (step + 2) * n)]
    kernels.multiply(matrix, own, next)
    diagonal[step] = dot(own, next)
    const left = straighten(next, apart, path.subarray(0, (step + 1) * n), kernels)
    if (!(left > 0 && left < Number.POSITIVE_INFINITY)) return undefined
    const steps = step + 1
    if (steps % lookEvery === 0 && isEnough({ diagonal: diagonal.slice(0, steps), beside: beside.slice(0, steps), left })) return steps
    if (steps < most) beside[steps] = left
  }
  return undefined
}

/** Makes a vector of length 1 that stands upright on others. @returns how long it was without its parts along them */
function straighten(x: F64, apart: F64, before: F64, kernels: EigenKernels): number {
  let length = 0
  // What rounding leaves of the parts is taken by the second round.
  for (let round = 0; round < 2; round++) {
    kernels.takeParts(x, apart)
    kernels.takeParts(x, before)
    if (round === 0) length = Math.sqrt(dot(x, x))
    unit(x)
  }
  return length
}

function dot(x: F64, y: F64): number {
  let sum = 0
  for (let j = 0; j < x.length; j++) sum += x[j] * y[j]
  return sum
}
