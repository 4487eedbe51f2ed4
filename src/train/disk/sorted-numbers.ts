import type { I32 } from '../../memory/dtype.ts'

/** The array, or a larger one. */
export function roomFor(array: I32, length: number): I32 {
  return array.length < length ? new Int32Array(length) : array
}

/** Fills `into` with the different numbers, in order. @returns how many */
export function distinct(numbers: Int32Array, into: I32): number {
  const sorted = into.subarray(0, numbers.length)
  sorted.set(numbers)
  sorted.sort()
  let count = 0
  for (const number of sorted) if (count === 0 || number !== sorted[count - 1]) sorted[count++] = number
  return count
}

/** Place of the first number that is not below `least` in an ascending list. */
export function firstNotBelow(ascending: Int32Array, least: number): number {
  let [start, end] = [0, ascending.length]
  while (start < end) {
    const middle = (start + end) >> 1
    if (ascending[middle] < least) start = middle + 1
    else end = middle
  }
  return start
}
