// Splits lists of row numbers in two, and keeps the order on both sides. A first loop marks the rows that go left, and a second one moves
// them. In a single loop, the address of each store would depend on a cache miss, and many processors let later loads wait for it.

import { areInSet, hasBit } from './basics'

// The positions of the bytes of four rows in a vector.
const A: u32 = 0x03020100
const B: u32 = 0x07060504
const C: u32 = 0x0b0a0908
const D: u32 = 0x0f0e0d0c

/** For each 4-bit mask of rows, an order that starts with the selected rows. */
const orders = memory.data<u32>([
  A, A, A, A,   A, A, A, A,   B, A, A, A,   A, B, A, A,
  C, A, A, A,   A, C, A, A,   B, C, A, A,   A, B, C, A,
  D, A, A, A,   A, D, A, A,   B, D, A, A,   A, B, D, A,
  C, D, A, A,   A, C, D, A,   B, C, D, A,   A, B, C, D,
], 16)

@inline
function firstRows(rows: v128, which: i32): v128 {
  return i8x16.swizzle(rows, v128.load((which as usize) << 4, orders))
}

/** Lists rows 0 to count - 1, those whose weight has the sign bit last. Returns the number of the others. */
export function listBySign(weights: usize, count: usize, rows: usize, spare: usize): usize {
  let left = rows
  let right = spare
  let row: usize = 0
  for (let four = i32x4(0, 1, 2, 3); row + 4 <= count; row += 4, four = i32x4.add(four, i32x4.splat(4))) {
    const goRight = i32x4.bitmask(v128.load(weights + (row << 2)))
    v128.store(left, firstRows(four, goRight ^ 15))
    v128.store(right, firstRows(four, goRight))
    const bytes = (popcnt(goRight) as usize) << 2
    left += 16 - bytes
    right += bytes
  }
  for (; row < count; row++) {
    const goesRight = load<i32>(weights + (row << 2)) < 0
    store<u32>(goesRight ? right : left, row as u32)
    left += goesRight ? 0 : 4
    right += goesRight ? 4 : 0
  }
  memory.copy(left, spare, right - spare)
  return (left - rows) >> 2
}

/** The address of one bit per row, for all whole groups of 16 rows. Each bit is read before the rows in `spare` grow over it. */
@inline
function marksIn(spare: usize, count: usize): usize {
  return spare + (count << 2) - ((count >> 4) << 1)
}

/** Writes four rows to both sides, so that no branch is needed. Returns the bytes of those that go left. */
@inline
function moveFour(four: v128, goLeft: i32, left: usize, right: usize): usize {
  v128.store(left, firstRows(four, goLeft))
  v128.store(right, firstRows(four, goLeft ^ 15))
  return (popcnt(goLeft) as usize) << 2
}

/** Moves the marked rows to the front, and returns their number. `lastMarks` has the bits of the rows after the whole groups. */
function moveMarked(rows: usize, count: usize, spare: usize, lastMarks: u32): usize {
  let left = rows
  let at = rows
  // The rows before `at` that are not before `left` are in `spare`.
  for (let marks = marksIn(spare, count), end = rows + ((count & ~15) << 2); at < end; at += 64, marks += 2) {
    const bits = load<u16>(marks) as i32
    left += moveFour(v128.load(at), bits & 15, left, spare + at - left)
    left += moveFour(v128.load(at, 16), (bits >> 4) & 15, left, spare + at + 16 - left)
    left += moveFour(v128.load(at, 32), (bits >> 8) & 15, left, spare + at + 32 - left)
    left += moveFour(v128.load(at, 48), bits >> 12, left, spare + at + 48 - left)
  }
  for (const end = rows + (count << 2); at < end; at += 4, lastMarks >>= 1) {
    const row = load<u32>(at)
    store<u32>(left, row)
    store<u32>(spare + at - left, row)
    left += (lastMarks & 1) << 2
  }
  memory.copy(left, spare, at - left)
  return (left - rows) >> 2
}

/** The values of eight listed rows, in the first lanes. Those of neighbouring rows are `step` bytes apart. */
@inline
function gatherEight<T>(column: usize, step: u32, rows: usize): v128 {
  let values = v128.load_splat<T>(column + load<u32>(rows) * step)
  values = v128.load_lane<T>(column + load<u32>(rows, 4) * step, values, 1)
  values = v128.load_lane<T>(column + load<u32>(rows, 8) * step, values, 2)
  values = v128.load_lane<T>(column + load<u32>(rows, 12) * step, values, 3)
  values = v128.load_lane<T>(column + load<u32>(rows, 16) * step, values, 4)
  values = v128.load_lane<T>(column + load<u32>(rows, 20) * step, values, 5)
  values = v128.load_lane<T>(column + load<u32>(rows, 24) * step, values, 6)
  return v128.load_lane<T>(column + load<u32>(rows, 28) * step, values, 7)
}

@inline
function gatherBins(column: usize, step: u32, rows: usize): v128 {
  if (step == 1) return v128.shuffle<u64>(gatherEight<u8>(column, 1, rows), gatherEight<u8>(column, 1, rows + 32), 0, 2)
  return v128.shuffle<u64>(gatherEight<u8>(column, step, rows), gatherEight<u8>(column, step, rows + 32), 0, 2)
}

/**
 * A stable partition: rows with a bin up to `limit` come first. Returns their number. `spare` holds `count` words. Bin 255 is for missing
 * values: with `turn` 1 it wraps around to 0 and goes left, and with 0 it goes right. The bins of neighbouring rows are `step` bytes apart.
 */
export function partitionRows(column: usize, step: u32, limit: u32, turn: u32, rows: usize, count: usize, spare: usize): usize {
  const lasts = i8x16.splat((limit + turn) as i8)
  const turns = i8x16.splat(turn as i8)
  const rest = rows + ((count & ~15) << 2)
  for (let at = rows, marks = marksIn(spare, count); at < rest; at += 64, marks += 2)
    store<u16>(marks, i8x16.bitmask(i8x16.le_u(i8x16.add(gatherBins(column, step, at), turns), lasts)))
  let lastMarks: u32 = 0
  for (let i: u32 = 0; i < (count as u32) % 16; i++) {
    const bin = load<u8>(column + load<u32>(rest + (i << 2)) * step) as u32
    lastMarks |= ((((bin + turn) & 255) <= limit + turn) as u32) << i
  }
  return moveMarked(rows, count, spare, lastMarks)
}

/** Like `partitionRows`, with a set of 256 bits for the bins that go left. */
export function partitionBySet(column: usize, step: u32, set: usize, rows: usize, count: usize, spare: usize): usize {
  const low = v128.load(set)
  const high = v128.load(set, 16)
  const rest = rows + ((count & ~15) << 2)
  for (let at = rows, marks = marksIn(spare, count); at < rest; at += 64, marks += 2)
    store<u16>(marks, i8x16.bitmask(areInSet(gatherBins(column, step, at), low, high)))
  let lastMarks: u32 = 0
  for (let i: u32 = 0; i < (count as u32) % 16; i++) lastMarks |= (hasBit(set, load<u8>(column + load<u32>(rest + (i << 2)) * step)) as u32) << i
  return moveMarked(rows, count, spare, lastMarks)
}

/** Like `partitionRows`, for a column of 16-bit codes. The codes up to `limit` go left, and so does the code `extra`. */
export function partitionCodes(column: usize, limit: u32, extra: u32, rows: usize, count: usize, spare: usize): usize {
  const limits = i16x8.splat(limit as i16)
  const extras = i16x8.splat(extra as i16)
  const rest = rows + ((count & ~15) << 2)
  for (let at = rows, marks = marksIn(spare, count); at < rest; at += 32, marks++) {
    const codes = gatherEight<u16>(column, 2, at)
    store<u8>(marks, i16x8.bitmask(v128.or(i16x8.le_u(codes, limits), i16x8.eq(codes, extras))))
  }
  let lastMarks: u32 = 0
  for (let i: u32 = 0; i < (count as u32) % 16; i++) {
    const code = load<u16>(column + (load<u32>(rest + (i << 2)) << 1)) as u32
    lastMarks |= (((code <= limit) as u32) | ((code == extra) as u32)) << i
  }
  return moveMarked(rows, count, spare, lastMarks)
}
