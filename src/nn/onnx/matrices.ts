/** Loops over large stored matrices. They read a few rows at a time, so that both layouts stay in the cache. */
import type { F32 } from '../../base/memory/dtype.ts'
import { floatsOf, type Static } from './operand.ts'
import { release } from '../../base/memory/mapped.ts'

/** The number of rows that are compared together. */
const band = 128

/** Writes the elements of a matrix into `to`, column by column. */
export function transposeInto(to: F32, from: F32, shape: readonly number[]): F32 {
  const [rows, columns] = shape as [number, number]
  let row = 0
  // Writing out eight rows halves the time.
  for (; row + 8 <= rows; row += 8) {
    for (let at = row * columns, start = row; start < to.length; at++, start += rows) {
      to[start] = from[at]!
      to[start + 1] = from[at + columns]!
      to[start + 2] = from[at + 2 * columns]!
      to[start + 3] = from[at + 3 * columns]!
      to[start + 4] = from[at + 4 * columns]!
      to[start + 5] = from[at + 5 * columns]!
      to[start + 6] = from[at + 6 * columns]!
      to[start + 7] = from[at + 7 * columns]!
    }
  }
  for (; row < rows; row++) for (let column = 0; column < columns; column++) to[column * rows + row] = from[row * columns + column]!
  return to
}

/** Whether `b`, or its transpose, is equal to the matrix `a`. */
export function isSameMatrix(a: Static, b: Static, isTransposed: boolean): boolean {
  const [rows, columns] = a.shape as [number, number]
  if (String(isTransposed ? [columns, rows] : a.shape) !== String(b.shape)) return false
  const [x, y] = [floatsOf(a), floatsOf(b)]
  using _ = { [Symbol.dispose]: () => [x, y].forEach(release) }
  const [rowStep, columnStep] = isTransposed ? [1, rows] : [columns, 1]
  for (let first = 0; first < rows; first += band) {
    const end = Math.min(first + band, rows)
    for (let column = 0; column < columns; column++)
      for (let row = first; row < end; row++) if (x[row * columns + column] !== y[row * rowStep + column * columnStep]) return false
  }
  return true
}
