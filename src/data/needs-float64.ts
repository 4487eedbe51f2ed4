import type { Dataset } from './dataset.ts'
import { storedValues } from './disk/blocks.ts'
import { isSparse, widthOf } from './sparse.ts'

/** Above this value, float32 cannot represent every integer, so distinct timestamps and keys would become equal. */
export const firstBlurred = 2 ** 24

/** The largest rounding error that does not matter to a model, as a fraction of the range of its column. */
const tolerated = 2 ** -16

/** Whether float32 would lose information, as with timestamps, large keys, overflow, or small differences between large numbers. */
export function rowsNeedFloat64({ features, normalize: { scale, shift } }: Pick<Dataset, 'features' | 'normalize'>): boolean {
  if (features.dtype === 'float32' || features.dtype === 'uint8') return false
  for (const values of storedValues(features)) if (hasBlurred(values, scale, shift)) return true
  // The range of a sparse column includes 0, so its rounding errors are small relative to the range.
  return !isSparse(features) && losesRange(storedValues(features), widthOf({ features }), tolerated, scale, shift)
}

/** Whether float32 would round any value whose magnitude is above 2²⁴. */
export function hasBlurred(values: ArrayLike<number>, scale = 1, shift = 0): boolean {
  for (let at = 0; at < values.length; at++) {
    const value = values[at] * scale + shift
    if (Math.abs(value) > firstBlurred && Math.fround(value) !== value) return true
  }
  return false
}

/**
 * Whether float32 would round a value by more than the fraction `most` of the range of its column. Constant columns are ignored.
 * @param rows - A flat array of shape `[rows, width]`, or blocks of such rows
 */
export function losesRange(
  rows: ArrayLike<number> | Generator<ArrayLike<number>>,
  width = 1,
  most = tolerated,
  scale = 1,
  shift = 0,
): boolean {
  const ranges = new ColumnRanges(width)
  for (const values of 'length' in rows ? [rows] : rows) ranges.add(values, scale, shift)
  return ranges.areLost(most)
}

/** The range of each column, and the largest error of rounding it to float32. */
export type Ranges = Readonly<Record<'lowest' | 'highest' | 'errors', Float64Array>>

export class ColumnRanges implements Ranges {
  readonly lowest: Float64Array
  readonly highest: Float64Array
  readonly errors: Float64Array

  constructor(width: number) {
    this.lowest = new Float64Array(width).fill(Number.POSITIVE_INFINITY)
    this.highest = new Float64Array(width).fill(Number.NEGATIVE_INFINITY)
    this.errors = new Float64Array(width)
  }

  add(values: ArrayLike<number>, scale: number, shift: number): void {
    const { lowest, highest, errors } = this
    for (let at = 0, column = 0; at < values.length; at++, column = column + 1 === errors.length ? 0 : column + 1) {
      const value = values[at] * scale + shift
      const error = Math.abs(value - Math.fround(value))
      if (value < lowest[column]) lowest[column] = value
      if (value > highest[column]) highest[column] = value
      if (error > errors[column]) errors[column] = error
    }
  }

  merge({ lowest, highest, errors }: Ranges): void {
    for (let column = 0; column < errors.length; column++) {
      this.lowest[column] = Math.min(this.lowest[column], lowest[column])
      this.highest[column] = Math.max(this.highest[column], highest[column])
      this.errors[column] = Math.max(this.errors[column], errors[column])
    }
  }

  /** See {@link losesRange}. */
  areLost(most = tolerated): boolean {
    const { lowest, highest, errors } = this
    return errors.some((error, column) => highest[column] > lowest[column] && error > most * (highest[column] - lowest[column]))
  }
}
