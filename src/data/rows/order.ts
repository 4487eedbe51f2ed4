import type { I32 } from '../../base/memory/dtype.ts'
import { word } from '../../base/rng.ts'

/** The random stream for epoch orders. */
const orderStream = 6

const digitBits = 11
const digits = 1 << digitBits
const digitCounts = new Uint32Array(digits + 1)

/**
 * The order in which an epoch visits the rows: by ascending u(seed, 6, row, epoch), with ties broken by row number. It depends only on the
 * arguments, so all workers compute the same order, and a cursor needs only (epoch, batch).
 * @param rows - The number of rows, or the row numbers to order, such as those of one worker.
 * @param into - Array for the result, with one element per row (default: a new array).
 * @remarks O(rows); 60,000 rows take about 10 ms.
 */
export function epochOrder<A extends Int32Array = I32>(seed: number, epoch: number, rows: number | Int32Array, into?: A): A {
  return drawnOrder(seed, orderStream, epoch, rows, into)
}

/** Sorts rows by ascending u(seed, stream, row, j). Ties keep their original order. */
export function drawnOrder<A extends Int32Array = I32>(seed: number, stream: number, j: number, rows: number | Int32Array, into?: A): A {
  const count = typeof rows === 'number' ? rows : rows.length
  const order = (into ?? new Int32Array(count)) as A
  const keys = new Uint32Array(count)
  for (let i = 0; i < count; i++) {
    const row = typeof rows === 'number' ? i : rows[i]
    order[i] = row
    keys[i] = word(seed, stream, row, j)
  }
  sortByKey(keys, order)
  return order
}

/** Sorts `values` by ascending `keys` with a stable radix sort of three 11-bit digits. Overwrites `keys`. */
export function sortByKey(keys: Uint32Array, values: Int32Array): void {
  const count = keys.length
  let fromKeys: Uint32Array = keys
  let fromValues: Int32Array = values
  let toKeys: Uint32Array = new Uint32Array(count)
  let toValues: Int32Array = new Int32Array(count)
  for (let shift = 0; shift < 32; shift += digitBits) {
    moveByDigit(fromKeys, fromValues, shift, runningSums(countDigits(fromKeys, shift)), toKeys, toValues)
    ;[fromKeys, toKeys] = [toKeys, fromKeys]
    ;[fromValues, toValues] = [toValues, fromValues]
  }
  // After an odd number of passes, the result is in the scratch array.
  if (fromValues !== values) values.set(fromValues)
}

/** Sorts row numbers by their scores, in place. It is stable, and much faster than comparisons. */
export function sortByScore(scores: Float64Array, rows: Int32Array): Int32Array {
  const words = new Int32Array(scores.buffer, scores.byteOffset, 2 * scores.length)
  const keys = new Uint32Array(rows.length)
  for (let half = 0; half < 2; half++) {
    // The bits of negative scores are inverted, so that they come first.
    for (let at = 0; at < rows.length; at++) keys[at] = words[2 * rows[at] + half] ^ ((words[2 * rows[at] + 1] >> 31) | (half << 31))
    sortByKey(keys, rows)
  }
  return rows
}

// Each loop has its own function. Otherwise V8 compiles the whole sort once for each loop, in every worker.

/** Element d + 1 is the number of keys with digit d. */
function countDigits(keys: Uint32Array, shift: number): Uint32Array {
  const counts = digitCounts.fill(0)
  for (let i = 0; i < keys.length; i++) counts[((keys[i] >>> shift) & (digits - 1)) + 1]++
  return counts
}

function runningSums(counts: Uint32Array): Uint32Array {
  for (let digit = 0; digit < digits; digit++) counts[digit + 1] += counts[digit]
  return counts
}

function moveByDigit(keys: Uint32Array, values: Int32Array, shift: number, starts: Uint32Array, toKeys: Uint32Array, toValues: Int32Array) {
  for (let i = 0; i < keys.length; i++) {
    const key = keys[i]
    const place = starts[(key >>> shift) & (digits - 1)]++
    toKeys[place] = key
    toValues[place] = values[i]
  }
}
