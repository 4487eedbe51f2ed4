import { concatenate } from '../../base/memory/concatenate.ts'
import type { I32 } from '../../base/memory/dtype.ts'

/** Consecutive rows, `[start, end)`. */
export interface RowRange {
  readonly start: number
  readonly end: number
}

/** A selection of rows: a range, or a list of row numbers in any order. */
export type RowNumbers = RowRange | Int32Array

/** The number of selected rows. */
export function countOf(numbers: RowNumbers): number {
  return numbers instanceof Int32Array ? numbers.length : numbers.end - numbers.start
}

/** Returns a function that gives the i-th selected row number. */
export function numberAt(numbers: RowNumbers): (i: number) => number {
  if (numbers instanceof Int32Array) return (i) => numbers[i]
  const { start } = numbers
  return (i) => start + i
}

/** The row numbers at positions `[start, end)` of the selection. */
export function partOf(numbers: RowNumbers, { start, end }: RowRange): RowNumbers {
  return numbers instanceof Int32Array ? numbers.subarray(start, end) : { start: numbers.start + start, end: numbers.start + end }
}

/** The shortest range that contains all selected rows. */
export function spanOf(numbers: RowNumbers): RowRange {
  if (!(numbers instanceof Int32Array)) return numbers
  let start = Number.POSITIVE_INFINITY
  let end = 0
  for (const row of numbers) {
    if (row < start) start = row
    if (row >= end) end = row + 1
  }
  return { start: Math.min(start, end), end }
}

/** Concatenates lists of row numbers. */
export function joined(lists: readonly ArrayLike<number>[]): I32 {
  return concatenate(Int32Array, lists)
}
