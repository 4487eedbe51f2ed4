import type { NumericArray, I32 } from '../memory/dtype.ts'

/** Consecutive rows, `[start, end)`. */
export interface RowRange {
  readonly start: number
  readonly end: number
}

/** Some rows of a data set: consecutive ones, or a list in its order. */
export type RowNumbers = RowRange | Int32Array

/** Where rows are written, one after another: arrays with room for exactly those that were asked for. */
export interface RowArrays {
  readonly features: NumericArray
  /** Absent where rows have no target. */
  readonly target?: NumericArray | undefined
}

/** How many rows that are. */
export function countOf(numbers: RowNumbers): number {
  return numbers instanceof Int32Array ? numbers.length : numbers.end - numbers.start
}

/** The i-th of them. */
export function numberAt(numbers: RowNumbers): (i: number) => number {
  if (numbers instanceof Int32Array) return (i) => numbers[i]
  const { start } = numbers
  return (i) => start + i
}

/** Those at the places `[start, end)`. */
export function partOf(numbers: RowNumbers, { start, end }: RowRange): RowNumbers {
  return numbers instanceof Int32Array ? numbers.subarray(start, end) : { start: numbers.start + start, end: numbers.start + end }
}

/** The shortest range that has them all. */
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

/** Lists one behind the other. */
export function joined(lists: readonly ArrayLike<number>[]): I32 {
  const whole = new Int32Array(lists.reduce((sum, list) => sum + list.length, 0))
  let at = 0
  for (const list of lists) {
    whole.set(list, at)
    at += list.length
  }
  return whole
}
