/**
 * Eigenvalues of a tridiagonal matrix by the implicit QL method, and their vectors by inverse iteration.
 * @see Wilkinson, Reinsch, Handbook for Automatic Computation, 1971: imtql1, tristurm
 */
import type { EigenKernels } from '../../../base/kernels/eigen.ts'
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import type { F64 } from '../../../base/memory/dtype.ts'

/** The eigenvalues in descending order. @param beside - The off-diagonal; element i couples i − 1 and i */
export function eigenvalues(diagonal: Float64Array, beside: Float64Array, scratch: F64): Float64Array {
  const n = diagonal.length
  // Scale the matrix to about 1, so that squares neither overflow nor underflow.
  const scale = 2 ** Math.floor(Math.log2(normOf(diagonal, beside) || 1))
  for (let i = 0; i < n; i++) {
    scratch[i] = diagonal[i] / scale
    scratch[n + i] = (beside[i + 1] ?? 0) / scale
  }
  exportsOn(scratch).diagonalize(scratch.byteOffset, n)
  return scratch
    .subarray(0, n)
    .map((value) => value * scale)
    .sort()
    .reverse()
}

/** The largest absolute row sum. */
function normOf(diagonal: Float64Array, beside: Float64Array): number {
  return diagonal.reduce((most, value, i) => Math.max(most, Math.abs(value) + Math.abs(beside[i]) + Math.abs(beside[i + 1] ?? 0)), 0)
}

/** Finds eigenvectors by inverse iteration, (T − λI)·x = x₀. Each is orthogonalised against earlier vectors with close eigenvalues. */
export function findVectors(diagonal: Float64Array, beside: Float64Array, values: Float64Array, into: F64, kernels: EigenKernels): void {
  const n = diagonal.length
  const norm = normOf(diagonal, beside)
  into.fill(0)
  if (norm === 0) for (let v = 0; v * n < into.length; v++) into[v * n + v] = 1
  if (norm === 0) return
  const least = norm * Number.EPSILON
  for (let v = 0, near = 0, shift = Number.POSITIVE_INFINITY; v * n < into.length; v++) {
    const x = into.subarray(v * n, (v + 1) * n)
    while (values[near] - values[v] > 1e-3 * norm) near++
    const others = into.subarray(near * n, v * n)
    // Separate equal eigenvalues slightly, or they would all give the same vector.
    shift = Math.min(values[v], shift - 10 * least)
    const solve = solver(diagonal, beside, shift, least)
    exportsOn(x).drawVector(1, v * n, x.byteOffset, n)
    for (let round = 0; round < 3; round++) {
      if (round < 2) solve(x)
      kernels.unit(x)
      kernels.takeParts(x, others)
    }
    kernels.unit(x)
  }
}

/** Solves (T − λI)·x = b in place, by Gaussian elimination with partial pivoting. */
function solver(diagonal: Float64Array, beside: Float64Array, value: number, least: number): (x: Float64Array) => void {
  const n = diagonal.length
  const [pivots, next, second, factors] = [new Float64Array(n), new Float64Array(n), new Float64Array(n), new Float64Array(n)]
  const swapped = new Uint8Array(n)
  let [own, right] = [diagonal[0] - value, beside[1] ?? 0]
  for (let i = 0; i + 1 < n; i++) {
    const below = beside[i + 1]
    const under = diagonal[i + 1] - value
    const after = i + 2 < n ? beside[i + 2] : 0
    if (Math.abs(below) > Math.abs(own)) {
      swapped[i] = 1
      factors[i] = own / below
      pivots[i] = below
      next[i] = under
      second[i] = after
      own = right - factors[i] * under
      right = -factors[i] * after
    } else {
      pivots[i] = own === 0 ? least : own
      factors[i] = below / pivots[i]
      next[i] = right
      own = under - factors[i] * right
      right = after
    }
  }
  pivots[n - 1] = Math.abs(own) < least ? least : own
  return (x) => {
    for (let i = 0; i + 1 < n; i++) {
      const own = x[i + swapped[i]]
      x[i + 1] = x[i + 1 - swapped[i]] - factors[i] * own
      x[i] = own
    }
    for (let i = n - 1, after = 0, last = 0; i >= 0; i--) {
      x[i] = (x[i] - next[i] * after - second[i] * last) / pivots[i]
      last = after
      after = x[i]
    }
  }
}
