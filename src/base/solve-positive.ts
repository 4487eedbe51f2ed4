/**
 * Solves a·x = b for each b in `all`, in place, by a Cholesky factorisation.
 * @param a - Symmetric and positive semidefinite, `[size, size]`. Only the lower triangle is read, and it is overwritten.
 * @param least - The smallest pivot, as a fraction of its diagonal element. Smaller pivots, from dependent rows, are raised to it.
 * @returns false if a pivot was raised
 */
export function solvePositive(a: Float64Array, size: number, all: readonly Float64Array[], least: number): boolean {
  let isPositive = true
  for (let i = 0; i < size; i++) {
    const row = i * size
    const diagonal = a[row + i]
    for (let j = 0; j <= i; j++) {
      const other = j * size
      let sum = a[row + j]
      for (let k = 0; k < j; k++) sum -= a[row + k] * a[other + k]
      if (j < i) a[row + j] = sum / a[other + j]
      else {
        if (!(sum > least * Math.abs(diagonal))) isPositive = false
        a[row + i] = Math.sqrt(Math.max(sum, least * Math.abs(diagonal), Number.MIN_VALUE))
      }
    }
  }
  for (const b of all) {
    for (let i = 0; i < size; i++) {
      let sum = b[i]
      for (let k = 0; k < i; k++) sum -= a[i * size + k] * b[k]
      b[i] = sum / a[i * size + i]
    }
    for (let i = size - 1; i >= 0; i--) {
      let sum = b[i]
      for (let k = i + 1; k < size; k++) sum -= a[k * size + i] * b[k]
      b[i] = sum / a[i * size + i]
    }
  }
  return isPositive
}
