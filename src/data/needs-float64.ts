import type { Dataset } from './dataset.ts'
import { storedValues } from './disk/blocks.ts'
import { isSparse, widthOf } from './sparse.ts'

/** From here on float32 does not hold every whole number: time stamps and keys would become equal. */
const firstBlurred = 2 ** 24

/** Largest rounding error that does not matter to a model, as a share of the range of its column. */
const tolerated = 2 ** -16

/** Whether float32 would change what the rows say: time stamps, large keys, numbers that it cannot hold, or small differences between large numbers. */
export function rowsNeedFloat64({ features, normalize: { scale, shift } }: Pick<Dataset, 'features' | 'normalize'>): boolean {
  if (features.dtype === 'float32' || features.dtype === 'uint8') return false
  for (const values of storedValues(features)) if (hasBlurred(values, scale, shift)) return true
  // Sparse columns start from 0, so their rounding errors are small beside their range.
  return !isSparse(features) && losesRange(storedValues(features), widthOf({ features }), tolerated, scale, shift)
}

/** Whether float32 changes a number that is too large for it to hold every whole number. */
export function hasBlurred(values: ArrayLike<number>, scale = 1, shift = 0): boolean {
  for (let at = 0; at < values.length; at++) {
    const value = values[at] * scale + shift
    if (Math.abs(value) > firstBlurred && Math.fround(value) !== value) return true
  }
  return false
}

/**
 * Whether float32 rounds a value by more than a share `most` of the range of its column. A constant column loses nothing.
 * @param rows - Row after row, `[rows, width]`, or blocks of such rows
 */
export function losesRange(
  rows: ArrayLike<number> | Generator<ArrayLike<number>>,
  width = 1,
  most = tolerated,
  scale = 1,
  shift = 0,
): boolean {
  const lowest = new Float64Array(width).fill(Number.POSITIVE_INFINITY)
  const highest = new Float64Array(width).fill(Number.NEGATIVE_INFINITY)
  const errors = new Float64Array(width)
  for (const values of 'length' in rows ? [rows] : rows)
    for (let at = 0, column = 0; at < values.length; at++, column = column + 1 === width ? 0 : column + 1) {
      const value = values[at] * scale + shift
      const error = Math.abs(value - Math.fround(value))
      if (value < lowest[column]) lowest[column] = value
      if (value > highest[column]) highest[column] = value
      if (error > errors[column]) errors[column] = error
    }
  return errors.some((error, column) => highest[column] > lowest[column] && error > most * (highest[column] - lowest[column]))
}
