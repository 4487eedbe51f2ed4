/**
 * The eigenvalues and largest eigenvectors of a symmetric matrix, by Householder reduction to tridiagonal form. All loops run along rows.
 * @see Wilkinson, Reinsch, Handbook for Automatic Computation, 1971: tred2
 */
import { type EigenKernels, eigenKernels, type Reflection } from '../../../base/kernels/eigen.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { jacobiEigen } from './jacobi-eigen.ts'
import { eigenvalues, findVectors } from './tridiagonal-eigen.ts'

/** Eigenvalues in descending order, and eigenvectors. */
export interface Eigen {
  /** All eigenvalues, `[n]`. */
  readonly values: Float64Array
  /** The first `count` eigenvectors, `[count, n]`. Each has length 1, and its element of largest magnitude is positive. */
  readonly vectors: F64
}

/** A matrix in the data segment, and the arrays for its eigenvectors. */
export interface EigenMemory {
  /** `[n, n]`. Only the lower triangle is read, and it is overwritten. */
  readonly matrix: F64
  /** `[n, n]` */
  readonly vectors: F64
  /** `[2, n]` */
  readonly scratch: F64
}

/** Allocates the arrays for matrices of up to `n` rows. */
export function layOutEigen(n: number, allocate: Allocate, matrix = allocate('float64', n * n, 'matrix')): EigenMemory {
  return { matrix, vectors: allocate('float64', n * n, 'eigenvectors'), scratch: allocate('float64', 2 * n, 'scratch of two rows') }
}

/** Up to this many rows, Jacobi rotations are about as fast as reflections, and more accurate. */
const smallRows = 32

/** @param countOf - Returns the number of wanted vectors, given all eigenvalues */
export function symmetricEigen(memory: EigenMemory, n: number, countOf: (values: Float64Array) => number): Eigen {
  return n <= smallRows ? smallEigen(memory, n, countOf) : largeEigen(memory, n, countOf)
}

function smallEigen(memory: EigenMemory, n: number, countOf: (values: Float64Array) => number): Eigen {
  const found = jacobiEigen(memory.matrix, n)
  const order = Array.from(found.values.keys()).sort((i, j) => found.values[j] - found.values[i] || i - j)
  const values = Float64Array.from(order, (i) => found.values[i])
  const vectors = memory.vectors.subarray(0, n * countOf(values))
  for (let v = 0; v * n < vectors.length; v++) {
    const vector = vectors.subarray(v * n, (v + 1) * n)
    vector.set(found.vectors.subarray(order[v] * n, (order[v] + 1) * n))
    turn(vector)
  }
  return { values, vectors }
}

function largeEigen(memory: EigenMemory, n: number, countOf: (values: Float64Array) => number): Eigen {
  const { matrix } = memory
  const kernels = eigenKernels(matrix)
  const order = zerosLast(matrix, n)
  const { diagonal, beside, lengths } = tridiagonal(memory, n, kernels)
  const values = eigenvalues(diagonal, beside, memory.scratch)
  const vectors = memory.vectors.subarray(0, n * countOf(values))
  findVectors(diagonal, beside, values, vectors, kernels)
  // Apply the reflections in reverse order.
  for (let i = 1; i < n; i++) if (lengths[i] > 0) kernels.reflectVectors(vectors, n, matrix.subarray(i * n, i * n + i), lengths[i])
  const sorted = new Float64Array(n)
  for (let v = 0; v < vectors.length; v += n) {
    const vector = vectors.subarray(v, v + n)
    sorted.set(vector)
    for (let j = 0; j < n; j++) vector[order[j]] = sorted[j]
    turn(vector)
  }
  return { values, vectors }
}

/**
 * Moves rows and columns of zeros, which come from constant columns of a table, to the end, where they need no reflection.
 * @returns the original index of each row
 */
function zerosLast(a: F64, n: number): Int32Array {
  const holds = new Uint8Array(n)
  for (let i = 0; i < n; i++) for (let j = 0; j <= i; j++) if (a[i * n + j] !== 0) holds[i] = holds[j] = 1
  const order = Int32Array.from({ length: n }, (_, i) => i).sort((i, j) => holds[j] - holds[i] || i - j)
  const filled = holds.reduce((sum, one) => sum + one, 0)
  if (filled === n) return order
  for (let i = 0; i < n; i++) for (let j = 0; j <= i; j++) a[i * n + j] = i < filled ? a[order[i] * n + order[j]] : 0
  return order
}

/** Applies scikit-learn's sign convention: the element of largest magnitude is positive. */
export function turn(vector: Float64Array): void {
  let most = 0
  for (let j = 0; j < vector.length; j++) if (Math.abs(vector[j]) > Math.abs(most)) most = vector[j]
  if (most < 0) for (let j = 0; j < vector.length; j++) vector[j] = -vector[j]
}

/** Element i of the off-diagonal `beside` couples i − 1 and i. `lengths` has |u|²/2 of the reflection whose u is row i of `a`. */
function tridiagonal({ matrix: a, scratch }: EigenMemory, n: number, kernels: EigenKernels) {
  const [diagonal, beside, lengths] = [new Float64Array(n), new Float64Array(n), new Float64Array(n)]
  const room = scratch.length / 2
  let before: Reflection = { u: a.subarray((n - 1) * n, n * n), p: scratch.subarray(0, room).fill(0) }
  let free = scratch.subarray(room)
  let isWhole = true
  for (let i = n - 1; i > 0; i--) {
    const u = a.subarray(i * n, i * n + i)
    const [ownU, ownP] = [before.u[i], before.p[i]]
    for (let j = 0; j < i; j++) u[j] = u[j] - (ownU * before.p[j] + ownP * before.u[j])
    diagonal[i] = a[i * n + i] - 2 * ownU * ownP
    beside[i] = u[i - 1]
    // A row that is already tridiagonal needs no reflection. Dividing by ∞ makes the reflection do nothing.
    let height = Number.POSITIVE_INFINITY
    if (u.some((value, j) => value !== 0 && j < i - 1)) {
      const scale = u.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
      let squares = 0
      for (let j = 0; j < i; j++) {
        u[j] /= scale
        squares += u[j] ** 2
      }
      const last = u[i - 1]
      const length = last > 0 ? -Math.sqrt(squares) : Math.sqrt(squares)
      beside[i] = scale * length
      u[i - 1] = last - length
      lengths[i] = height = squares - last * length
    }
    // Neither the previous step nor this one changes the matrix.
    if (isWhole && height === Number.POSITIVE_INFINITY) continue
    isWhole = height === Number.POSITIVE_INFINITY
    const next = { u, p: free }
    kernels.reflectMatrix(a, n, before, next, height)
    free = before.p
    before = next
  }
  diagonal[0] = a[0]
  return { diagonal, beside, lengths }
}
