// Updates single rows of an embedding table. A step uses few rows, and their numbers may repeat.

import { adagrad } from './adaptive'
import { sgd } from './update'

// The compiler cannot remove reads whose result reaches this export.
export let prefetched = 0

// Loads the start of each row into the cache. In such a short loop, the processor waits for many rows at once.
function prefetch(table: usize, rows: usize, n: usize, bytes: usize): void {
  let bits = 0
  for (const last = rows + (n << 2); rows < last; rows += 4) bits |= load<i32>(table + (load<u32>(rows) as usize) * bytes)
  prefetched = bits
}

// Stops at a row number outside the table. Returns the number of rows that it added.
export function addRows(values: usize, rows: usize, n: usize, width: usize, into: usize, numRows: u32): usize {
  const bytes = width << 2
  const whole = bytes & ~15
  const first = rows
  for (const last = rows + (n << 2); rows < last; rows += 4) {
    const row = load<u32>(rows)
    if (row >= numRows) break
    let to = into + (row as usize) * bytes
    const end = to + bytes
    for (const stop = to + whole; to < stop; to += 16, values += 16) v128.store(to, f32x4.add(v128.load(to), v128.load(values)))
    for (; to < end; to += 4, values += 4) store<f32>(to, load<f32>(to) + load<f32>(values))
  }
  return (rows - first) >> 2
}

// Replaces memory.fill, whose call costs more than clearing a row.
@inline
function clear(at: usize, bytes: usize): void {
  const end = at + bytes
  for (const stop = at + (bytes & ~15); at < stop; at += 16) v128.store(at, i32x4.splat(0))
  for (; at < end; at += 4) store<f32>(at, 0)
}

export function clearRows(rows: usize, n: usize, width: usize, into: usize): void {
  const bytes = width << 2
  for (const last = rows + (n << 2); rows < last; rows += 4) clear(into + (load<u32>(rows) as usize) * bytes, bytes)
}

// A repeated row number does no harm: the row's gradient is cleared after the update, and a zero gradient changes nothing.

export function sgdRows(w: usize, g: usize, rows: usize, n: usize, width: usize, learningRate: f32): void {
  const bytes = width << 2
  for (const last = rows + (n << 2); rows < last; rows += 4) {
    const at = (load<u32>(rows) as usize) * bytes
    sgd(w + at, g + at, width, learningRate, 0)
    clear(g + at, bytes)
  }
}

export function adagradRows(w: usize, g: usize, a: usize, rows: usize, n: usize, width: usize, learningRate: f32, epsilon: f32): void {
  const bytes = width << 2
  prefetch(w, rows, n, bytes)
  prefetch(a, rows, n, bytes)
  for (const last = rows + (n << 2); rows < last; rows += 4) {
    const at = (load<u32>(rows) as usize) * bytes
    inline.always(adagrad(w + at, g + at, a + at, width, learningRate, epsilon, 0))
    clear(g + at, bytes)
  }
}

// Negative row numbers count as the largest.
export function largestRow(rows: usize, n: usize): u32 {
  let largest: u32 = 0
  for (const last = rows + (n << 2); rows < last; rows += 4) largest = max(largest, load<u32>(rows))
  return largest
}

// Adds rows into a list in which each row number appears once, and which has `count` entries so far. Returns their new number.
// `places` has a word for each row of the table: 0, or the position of the row in the list, from 1.
export function mergeRows(values: usize, rows: usize, n: usize, width: usize, places: usize, numbers: usize, sums: usize, count: u32): u32 {
  const bytes = width << 2
  prefetch(places, rows, n, 4)
  memory.fill(sums + (count as usize) * bytes, 0, n * bytes)
  for (const last = rows + (n << 2); rows < last; rows += 4, values += bytes) {
    const row = load<u32>(rows)
    const place = places + ((row as usize) << 2)
    const known = load<u32>(place)
    const isNew = (known == 0) as u32
    store<u32>(numbers + ((count as usize) << 2), row)
    count += isNew
    store<u32>(place, known + isNew * count)
    inline.always(addRows(values, place, 1, width, sums - bytes, count + 1))
  }
  return count
}

// Like `addRows`, for a slice that begins with row `first` of its table. Lists the rows of the slice that it changed, and returns their number.
export function addRowsToSlice(values: usize, rows: usize, n: usize, width: usize, slice: usize, first: u32, numRows: u32, list: usize): usize {
  // The first loop selects without a branch, so that the second can wait for many rows of the table at once.
  let count: usize = 0
  for (let i: usize = 0; i < n; i++) {
    store<u32>(list + (count << 2), i as u32)
    count += (load<u32>(rows + (i << 2)) - first < numRows) as usize
  }
  for (const last = list + (count << 2); list < last; list += 4) {
    const i = load<u32>(list) as usize
    store<u32>(list, load<u32>(rows + (i << 2)) - first)
    inline.always(addRows(values + ((i * width) << 2), list, 1, width, slice, numRows))
  }
  return count
}
