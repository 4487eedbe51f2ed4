import { DTypeError, ShapeError } from '../base/errors.ts'
import { kinds, shown } from '../base/option-checks.ts'
import { faultText } from '../base/text/fault-text.ts'
import { hasBlurred, losesRange } from './needs-float64.ts'

/** A list of numbers, or any typed array except those of 64-bit integers. */
export type Numbers =
  | readonly number[]
  | Float32Array
  | Float64Array
  | Int8Array
  | Uint8Array
  | Uint8ClampedArray
  | Int16Array
  | Uint16Array
  | Int32Array
  | Uint32Array

/** The typed arrays that datasets use. */
type Stored = Float32Array | Float64Array | Uint8Array | Int32Array

/** Whether the value is a list of rows, as opposed to one flat array. */
export function isListOfRows(rows: unknown): rows is readonly Numbers[] {
  return Array.isArray(rows) && kinds.array.fits(rows[0])
}

/**
 * Joins a list of rows into one flat array.
 * @param isExact - Keep float64. Use it to predict with a model fitted in float64, because a few rows do not show what float32 loses.
 * @throws {ShapeError} if the rows have different lengths
 */
export function flatten(rows: readonly Numbers[], name: string, isExact = false): Stored {
  const width = rows[0]?.length ?? 0
  const values = new Float64Array(rows.length * width)
  rows.forEach((row, i) => {
    if (row?.length !== width)
      throw new ShapeError(
        faultText(`fromArrays: row ${i} of ${name} has the wrong length`, width, row?.length, 'give all rows the same columns'),
      )
    copyNumbers(row, values, i * width, `row ${i} of ${name}`)
  })
  return isExact ? values : narrowed(values, width)
}

/**
 * Converts numbers to the smallest dataset dtype that preserves them. An array that already has such a dtype is returned unchanged.
 * @throws {DTypeError} if the values are not numbers
 */
export function storedNumbers(values: Numbers, what: string): Stored {
  if (values instanceof Float32Array || values instanceof Float64Array || values instanceof Uint8Array || values instanceof Int32Array) {
    return values
  }
  if (values instanceof Uint8ClampedArray) return new Uint8Array(values.buffer, values.byteOffset, values.length)
  if (values instanceof Int8Array || values instanceof Int16Array || values instanceof Uint16Array) return Float32Array.from(values)
  if (values instanceof Uint32Array || Array.isArray(values)) {
    const numbers = new Float64Array(values.length)
    copyNumbers(values, numbers, 0, what)
    return narrowed(numbers)
  }
  const got = (values as object)?.constructor?.name ?? typeof values
  throw new DTypeError(
    faultText(`fromArrays: ${what} cannot be used`, 'a flat array of numbers, or a list of rows', got, 'convert them first'),
  )
}

/**
 * Copies with a type check, because a typed array would coerce any value. Null and undefined become NaN, not 0.
 * @throws {DTypeError} for text and other values that are not numbers
 */
function copyNumbers(from: Numbers, into: Float64Array, at: number, what: string): void {
  if (ArrayBuffer.isView(from)) return into.set(from, at)
  for (let i = 0; i < from.length; i++) {
    const value = from[i] as number | null | undefined
    if (typeof value !== 'number' && value !== null && value !== undefined)
      throw new DTypeError(
        faultText(
          `fromArrays: ${what} cannot be used`,
          'numbers',
          `${shown(value)} at ${i}`,
          'use text only as the target, or encode it as numbers first',
        ),
      )
    into[at + i] = value ?? Number.NaN
  }
}

/** Converts to float32, unless that rounds large integers or changes values by more than a small fraction of their column's range. */
export function narrowed(values: Float64Array, width = 1): Float32Array | Float64Array {
  return hasBlurred(values) || losesRange(values, width) ? values : Float32Array.from(values)
}

/** Whether the value is a typed array of integers. As a target, such an array contains classes. */
export function isWhole(values: unknown): boolean {
  return ArrayBuffer.isView(values) && !(values instanceof Float32Array || values instanceof Float64Array)
}
