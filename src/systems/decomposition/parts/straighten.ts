import { dot } from '../../../base/sums.ts'

/** Makes rows `[n, d]` orthonormal in place (Gram–Schmidt). A row that depends linearly on earlier rows becomes 0. */
export function straighten(rows: Float64Array, d: number): void {
  for (let first = 0; first < rows.length; first += d) {
    const own = rows.subarray(first, first + d)
    const before = Math.sqrt(dot(own, own))
    orthogonalise(rows, d, first, first)
    const length = Math.sqrt(dot(own, own))
    const factor = length > 1e-12 * before ? 1 / length : 0
    for (let j = 0; j < d; j++) own[j] *= factor
  }
}

/** Replaces the zero rows among orthonormal rows `[n, d]` in place, so that all are orthonormal. n must be at most d. */
export function fillZeroRows(rows: Float64Array, d: number): void {
  for (let first = 0; first < rows.length; first += d) {
    const own = rows.subarray(first, first + d)
    if (own.some((value) => value !== 0)) continue
    // Start from the axis that the other rows cover least.
    const covered = new Float64Array(d)
    for (let at = 0; at < rows.length; at++) covered[at % d] += rows[at] ** 2
    own[covered.indexOf(Math.min(...covered))] = 1
    orthogonalise(rows, d, first, rows.length)
    const length = Math.sqrt(dot(own, own))
    for (let j = 0; j < d; j++) own[j] /= length
  }
}

/** Removes from the row at `first` its parts along the other rows before `end`. The second round removes the rounding errors of the first. */
function orthogonalise(rows: Float64Array, d: number, first: number, end: number): void {
  const own = rows.subarray(first, first + d)
  for (let twice = 0; twice < 2; twice++)
    for (let other = 0; other < end; other += d) {
      if (other === first) continue
      let product = 0
      for (let j = 0; j < d; j++) product += rows[other + j] * own[j]
      for (let j = 0; j < d; j++) own[j] -= product * rows[other + j]
    }
}
