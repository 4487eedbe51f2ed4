/**
 * A few of the largest eigenvalues and eigenvectors of a large symmetric matrix, by Lanczos' method. Repeated multiplication of a vector
 * builds a Krylov basis (`path`) in which the matrix is tridiagonal. Its largest eigenvalues soon converge to those of the matrix.
 *
 *   β_{j+1}·q_{j+1} = A·q_j − α_j·q_j − β_j·q_{j−1}      each q is orthogonalised against all earlier ones
 *
 * @see Parlett, The Symmetric Eigenvalue Problem, 1980, chapter 13
 */
import { type EigenKernels, eigenKernels } from '../../../base/kernels/eigen.ts'
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { upTo } from '../../../base/up-to.ts'
import { type Eigen, type EigenMemory, turn } from './symmetric-eigen.ts'
import { eigenvalues, findVectors } from './tridiagonal-eigen.ts'

/** With fewer rows in total, or fewer per wanted vector, Householder reflections are faster. */
const leastRows = 256
const rowsEach = 8

/** Steps between two convergence checks. */
const lookEvery = 16

/** Tolerance for |A·v − λ·v|, relative to the largest λ. */
const precision = 1e-13

/**
 * @param memory - Its `matrix` is not changed
 * @returns undefined if computing all eigenvalues is faster, or if repeated eigenvalues may have been missed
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
    values = eigenvalues(diagonal, beside, memory.scratch)
    // The last vector usually converges last, so the others are only computed if it is close.
    findVectors(diagonal, beside, values.subarray(count - 1), inner.subarray(0, steps), kernels)
    if (left * Math.abs(inner[steps - 1]) > 100 * precision * values[0]) return false
    const parts = inner.subarray(0, count * steps)
    findVectors(diagonal, beside, values, parts, kernels)
    return upTo(count).every((v) => left * Math.abs(parts[(v + 1) * steps - 1]) <= precision * values[0])
  })
  if (found === undefined) return undefined
  for (let v = 0; v < count; v++) {
    const vector = vectors.subarray(v * n, (v + 1) * n)
    kernels.combine(inner.subarray(v * found, (v + 1) * found), path, vector)
    kernels.unit(vector)
    turn(vector)
  }
  // Eigenvalues below the rounding error count as 0.
  const least = Math.max(values[count - 1], precision * values[0])
  return hidesLarger(memory, path, vectors, least, inner, kernels) ? undefined : { values: values.subarray(0, count), vectors }
}

/** The tridiagonal matrix after some Lanczos steps. */
interface Seen {
  readonly diagonal: Float64Array
  /** The off-diagonal. Element i couples i − 1 and i. */
  readonly beside: Float64Array
  /** The norm of the residual outside the Krylov space. */
  readonly left: number
}

/** Lanczos finds only one of several equal eigenvalues. This looks for another large one, orthogonal to the vectors that were found. */
function hidesLarger(memory: EigenMemory, path: F64, vectors: F64, least: number, inner: F64, kernels: EigenKernels): boolean {
  let largest = Number.POSITIVE_INFINITY
  follow(memory.matrix, path, vectors, kernels, ({ diagonal, beside, left }) => {
    const values = eigenvalues(diagonal, beside, memory.scratch)
    const parts = inner.subarray(0, diagonal.length)
    findVectors(diagonal, beside, values, parts, kernels)
    const isNear = left * Math.abs(parts.at(-1)!) <= 1e-3 * least
    if (isNear) largest = values[0]
    return isNear
  })
  return largest > least * (1 - 1e-9)
}

/**
 * Runs Lanczos steps until `isEnough`, which is called every `lookEvery` steps.
 * @param path - Receives the basis vectors
 * @param apart - Vectors to which the basis stays orthogonal
 * @returns the number of steps, or undefined if `path` is full or the method broke down
 */
function follow(matrix: F64, path: F64, apart: F64, kernels: EigenKernels, isEnough: (seen: Seen) => boolean): number | undefined {
  const n = Math.sqrt(matrix.length)
  const most = path.length / n - 1
  const [diagonal, beside] = [new Float64Array(most), new Float64Array(most)]
  const first = path.subarray(0, n)
  exportsOn(first).drawVector(2, apart.length, first.byteOffset, n)
  straighten(first, apart, path.subarray(0, 0), kernels)
  for (let step = 0; step < most; step++) {
    const [own, next] = [path.subarray(step * n, (step + 1) * n), path.subarray((step + 1) * n, (step + 2) * n)]
    kernels.multiply(matrix, own, next)
    diagonal[step] = exportsOn(own).dotFloat64(own.byteOffset, next.byteOffset, n)
    const left = straighten(next, apart, path.subarray(0, (step + 1) * n), kernels)
    if (!(left > 0 && left < Number.POSITIVE_INFINITY)) return undefined
    const steps = step + 1
    if (steps % lookEvery === 0 && isEnough({ diagonal: diagonal.slice(0, steps), beside: beside.slice(0, steps), left })) return steps
    if (steps < most) beside[steps] = left
  }
  return undefined
}

/** Orthogonalises `x` against `apart` and `before`, and normalises it. @returns its length after orthogonalisation */
function straighten(x: F64, apart: F64, before: F64, kernels: EigenKernels): number {
  // Without rounding errors, only the last two vectors would have a part in x.
  kernels.takeParts(x, before.subarray(Math.max(0, before.length - 2 * x.length)))
  let length = kernels.unit(x)
  // A round that removes much leaves rounding errors of its own, which a second one removes.
  for (let round = 0, kept = 0; round < 2 && kept < 0.9; round++) {
    kernels.takeParts(x, apart)
    kernels.takeParts(x, before)
    kept = kernels.unit(x)
    length *= kept
  }
  return length
}
