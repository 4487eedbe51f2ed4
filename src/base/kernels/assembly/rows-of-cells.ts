// Converts the cells of a table to rows of features. Numbers are copied, and texts are replaced by the numbers that they represent.

import { firstPooled, nanBits } from './cell-pass'

/** The input and state of one pass, mirrored by CellBlock in base/kernels/cell-block.ts. Fields are addresses and counts. */
@unmanaged
class RowPass {
  /** The first cell of the first record. */
  cells: u32
  /** Cells from one record to the next. */
  step: u32
  numRecords: u32
  /** The index of each feature's cell within a record. */
  places: u32
  width: u32
  /** For each feature, the magnitude up to which rounding to float32 is not checked. */
  limits: u32
  /** For each text id and feature, the bitwise complement of the number that the text represents, or 0 if it is not known. */
  meanings: u32
  /** After this many meanings, there is one for each pooled text. */
  numMeanings: u32
  /** Numbers that mark a missing value. */
  gaps: u32
  numGaps: u32
  /** The number of missing values in each record. */
  missing: u32
  rows: u32
  isDouble: u32
  /** The next record and feature. */
  record: u32
  feature: u32
}

/** float32 represents all integers up to this. It is loaded from memory, because V8 would build a constant vector anew at each use. */
const exactLimit = memory.data<f64>([16777216])

/** Columns are converted in tiles of this many records, so that the rows stay in the processor's cache. */
const tileRecords: u32 = 256

/** Converts records until their end, and returns 0. Returns 1 at a cell that the caller must handle. */
export function rowsOfCells(pass: RowPass): i32 {
  const hasTiles = pass.step == 1 && (pass.isDouble | pass.numGaps) == 0
  const width = pass.width
  const places = pass.places
  const isDouble = pass.isDouble != 0
  const size: u32 = isDouble ? 8 : 4
  const hasGaps = pass.numGaps > 0
  const limit = v128.load64_splat(exactLimit)
  let i = pass.feature
  for (let r = pass.record; r < pass.numRecords; r++, i = 0) {
    if (hasTiles && i == 0 && r % tileRecords == 0 && areSmallNumbers(pass, r)) {
      r += tileRecords - 1
      continue
    }
    const record = pass.cells + ((r * pass.step) << 3)
    let into = pass.rows + (r * width + i) * size
    while (i < width) {
      const place = load<u32>(places + (i << 2))
      const cell = record + (place << 3)
      // Convert four cells at once if they are small numbers.
      let value = load<f64>(cell)
      if (value == value && i + 4 <= width && !hasGaps) {
        const others = places + (i << 2)
        const a = v128.load_lane<u64>(record + (load<u32>(others, 4) << 3), v128.load64_zero(cell), 1)
        const b = v128.load_lane<u64>(record + (load<u32>(others, 12) << 3), v128.load64_zero(record + (load<u32>(others, 8) << 3)), 1)
        if (isDouble) {
          v128.store(into, a)
          v128.store(into, b, 16)
        } else {
          v128.store(into, v128.shuffle<i64>(f32x4.demote_f64x2_zero(a), f32x4.demote_f64x2_zero(b), 0, 2))
        }
        const areSmall = i32x4.bitmask(v128.shuffle<i32>(f64x2.le(f64x2.abs(a), limit), f64x2.le(f64x2.abs(b), limit), 0, 2, 4, 6))
        if (areSmall == 15) {
          into += size << 2
          i += 4
          continue
        }
        // Keep the numbers before the first other cell.
        if ((areSmall & 1) != 0) {
          const count = ctz(~areSmall) as u32
          into += size * count
          i += count
          continue
        }
      }
      if (value == value) {
        if (abs(value) > load<f64>(pass.limits + (i << 3)) && isDoubtful(value)) return stop(pass, r, i)
        if (hasGaps && isGap(pass, value)) value = NaN
      } else {
        const id = load<u32>(cell)
        let meaning = id * width + i
        if (id >= firstPooled) meaning = pass.numMeanings + id - firstPooled
        else if (meaning >= pass.numMeanings) return stop(pass, r, i)
        const bits = load<u64>(pass.meanings + (meaning << 3))
        if (bits == 0) return stop(pass, r, i)
        value = reinterpret<f64>(~bits)
      }
      if (value != value) store<u32>(pass.missing + (r << 2), load<u32>(pass.missing + (r << 2)) + 1)
      if (isDouble) store<f64>(into, value)
      else store<f32>(into, value as f32)
      into += size
      i++
    }
  }
  stop(pass, pass.numRecords, 0)
  return 0
}

/** Converts a tile to float32 rows, four columns of two records at a time. Returns false unless all cells are small numbers. */
function areSmallNumbers(pass: RowPass, first: u32): bool {
  const numRecords = min(tileRecords, pass.numRecords - first)
  const rowBytes = pass.width << 2
  // Without their signs, the bits of floats have the order of their magnitudes, and NaN comes last.
  let largest = i32x4.splat(0)
  const rows = pass.rows + first * rowBytes
  let i: u32 = 0
  for (; i < pass.width && pass.width >= 4; i += 4) {
    // The last four columns may overlap those before them.
    i = min(i, pass.width - 4)
    let into = rows + (i << 2)
    const a = columnAt(pass, first, i)
    const b = columnAt(pass, first, i + 1)
    const c = columnAt(pass, first, i + 2)
    const d = columnAt(pass, first, i + 3)
    // There is room for one more record after the last.
    for (let at: u32 = 0; at < numRecords << 3; at += 16, into += rowBytes << 1) {
      const left = v128.shuffle<i32>(f32x4.demote_f64x2_zero(v128.load(a + at)), f32x4.demote_f64x2_zero(v128.load(b + at)), 0, 4, 1, 5)
      const right = v128.shuffle<i32>(f32x4.demote_f64x2_zero(v128.load(c + at)), f32x4.demote_f64x2_zero(v128.load(d + at)), 0, 4, 1, 5)
      largest = i32x4.max_u(largest, i32x4.max_u(i32x4.add(left, left), i32x4.add(right, right)))
      v128.store(into, v128.shuffle<i64>(left, right, 0, 2))
      v128.store(into + rowBytes, v128.shuffle<i64>(left, right, 1, 3))
    }
    if (v128.any_true(i32x4.ge_u(largest, i32x4.shl(f32x4.splat(16777216), 1)))) return false
  }
  for (; i < pass.width; i++) {
    let into = rows + (i << 2)
    let cell = columnAt(pass, first, i)
    for (let r: u32 = 0; r < numRecords; r++, cell += 8, into += rowBytes) {
      const value = load<f64>(cell)
      if (!(abs(value) <= 16777216)) return false
      store<f32>(into, value as f32)
    }
  }
  return true
}

/** Replaces the pooled texts of a feature by their meanings, if those are small numbers. Lists the ids without one, and counts them. */
export function resolvePooled(pass: RowPass, feature: u32, unknown: usize): u32 {
  const meanings = pass.meanings + ((pass.numMeanings - firstPooled) << 3)
  let count: u32 = 0
  for (let cell = columnAt(pass, 0, feature), end = cell + (pass.numRecords << 3); cell < end; cell += 8) {
    const id = load<u64>(cell) - nanBits
    if (id - firstPooled >= (firstPooled as u64)) continue
    const bits = ~load<u64>(meanings + ((id as u32) << 3))
    if (bits << 1 <= reinterpret<u64>(16777216.0) << 1) store<u64>(cell, bits)
    else if (~bits == 0) store<u32>(unknown + (count++ << 2), id as u32)
  }
  return count
}

/** Copies up to `count` cells that are `step` apart, and stops at one that is not a finite number. Returns the number copied. */
export function copyNumbers(cell: usize, step: u32, count: u32, into: usize): u32 {
  let r: u32 = 0
  for (; r < count && isFinite(load<f64>(cell)); r++, cell += step << 3) store<f64>(into + (r << 3), load<f64>(cell))
  return r
}

@inline
function columnAt(pass: RowPass, record: u32, feature: u32): u32 {
  return pass.cells + ((record + load<u32>(pass.places + (feature << 2))) << 3)
}

function stop(pass: RowPass, record: u32, feature: u32): i32 {
  pass.record = record
  pass.feature = feature
  return 1
}

/** Whether a number is infinite, or an integer that float32 would round. */
function isDoubtful(value: f64): bool {
  return abs(value) == Infinity || (trunc(value) == value && (value as f32 as f64) != value)
}

function isGap(pass: RowPass, value: f64): bool {
  for (let i: u32 = 0; i < pass.numGaps; i++) if (load<f64>(pass.gaps + (i << 3)) == value) return true
  return false
}
