/** Loops over large stored matrices. They read a few rows at a time, so that both layouts stay in the cache. */
import type { F32 } from '../../memory/dtype.ts'
import { floatsOf, type Static } from './operand.ts'

/** Floats per cache line. */
const band = 16

/** The elements of a matrix, column by column. */
export function transposedMatrix(matrix: Static): F32 {
  const [rows, columns] = matrix.shape as [number, number]
  const [from, to] = [floatsOf(matrix), new Float32Array(rows * columns)]
  for (let first = 0; first < rows; first += band) {
    const count = Math.min(band, rows - first)
    for (let column = 0; column < columns; column++) {
      const start = column * rows + first
      for (let i = 0, at = first * columns + column; i < count; i++, at += columns) to[start + i] = from[at]!
    }
  }
  return to
}

/** Whether `b`, or its transpose, is equal to the matrix `a`. */
export function isSameMatrix(a: Static, b: Static, isTransposed: boolean): boolean {
  const [rows, columns] = a.shape as [number, number]
  if (String(isTransposed ? [columns, rows] : a.shape) !== String(b.shape)) return false
  const [x, y] = [floatsOf(a), floatsOf(b)]
  const [rowStep, columnStep] = isTransposed ? [1, rows] : [columns, 1]
  for (let first = 0; first < rows; first += band) {
    const end = Math.min(first + band, rows)
    for (let column = 0; column < columns; column++)
      for (let row = first; row < end; row++) if (x[row * columns + column] !== y[row * rowStep + column * columnStep]) return false
  }
  return true
}
