import type { I32 } from '../memory/dtype.ts'
import { word } from '../rng.ts'

/** Stream of the counter-based random numbers that epoch orders are drawn from. */
const orderStream = 6

const digitBits = 11
const digits = 1 << digitBits

/**
 * The order in which epoch `epoch` visits rows: by rising u(seed, 6, row, epoch), ties by row number. A pure function of its
 * arguments, so every rank computes the same one and a cursor needs no more than (epoch, batch).
 * @param rows - How many rows there are, or the row numbers to order (a rank's own part).
 * @param into - Where to put the order (as many elements as rows; default: a new array).
 * @remarks O(rows); 60,000 rows take some 10 ms.
 */
export function epochOrder<A extends Int32Array = I32>(seed: number, epoch: number, rows: number | Int32Array, into?: A): A {
  return drawnOrder(seed, orderStream, epoch, rows, into)
}

/** Rows by rising u(seed, stream, row, j), ties by row number (of a list: by place). */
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

/** Sorts `values` by rising `keys`, stable, by counting three digits of 11 bits; `keys` is scratch afterwards. */
export function sortByKey(keys: Uint32Array, values: Int32Array): void {
  const count = keys.length
  let fromKeys: Uint32Array = keys
  let fromValues: Int32Array = values
  let toKeys: Uint32Array = new Uint32Array(count)
  let toValues: Int32Array = new Int32Array(count)
  for (let shift = 0; shift < 32; shift += digitBits) {
    const starts = new Uint32Array(digits + 1)
    for (let i = 0; i < count; i++) starts[((fromKeys[i] >>> shift) & (digits - 1)) + 1]++
    for (let digit = 0; digit < digits; digit++) starts[digit + 1] += starts[digit]
    for (let i = 0; i < count; i++) {
      const key = fromKeys[i]
      const place = starts[(key >>> shift) & (digits - 1)]++
      toKeys[place] = key
      toValues[place] = fromValues[i]
    }
    ;[fromKeys, toKeys] = [toKeys, fromKeys]
    ;[fromValues, toValues] = [toValues, fromValues]
  }
  // Three passes end in the scratch array.
  if (fromValues !== values) values.set(fromValues)
}
