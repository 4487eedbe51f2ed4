// Builds the k-d tree of point-tree.ts. The points start as rows [count, d], in float32 or in the memory of the tiles.

import { swap } from './basics'
import { TILE_BYTES } from './tiles'

// The number of points whose variance chooses the column that splits a node.
const SAMPLED = 32

// From this many keys on, a sample chooses the pivot.
const SAMPLED_FROM = 2048

let isFloat32 = false

@inline
function valueAt(rows: usize, d: usize, order: usize, at: i32, column: usize): f64 {
  const index = load<usize>(order + (at << 2)) * d + column
  return isFloat32 ? f64(load<f32>(rows + (index << 2))) : load<f64>(rows + (index << 3))
}

function widestColumn(rows: usize, d: usize, order: usize, start: i32, end: i32): usize {
  const step = (end - start) / SAMPLED
  let widest: usize = 0
  let most: f64 = -1
  for (let j: usize = 0; j < d; j++) {
    const origin = valueAt(rows, d, order, end - 1, j)
    let sum: f64 = 0
    let squares: f64 = 0
    for (let i = 0; i < SAMPLED; i++) {
      const value = valueAt(rows, d, order, start + i * step, j) - origin
      sum += value
      squares += value * value
    }
    // The origin counts as one more point.
    const spread = squares - (sum * sum) / (SAMPLED + 1)
    if (spread > most) {
      most = spread
      widest = j
    }
  }
  return widest
}

// Continues to partition without branches: moves the smaller keys of [at, end) to `left`, and returns their new end.
// V8 optimises a function only between calls, so the calls are short, and the export prevents inlining.
export function swapSome(keys: usize, order: usize, pivot: f64, takesEqual: i32, left: i32, at: i32, end: i32): i32 {
  for (; at < end; at++) {
    const key = load<f64>(keys + (at << 3))
    swap<u64>(keys, at, left)
    swap<i32>(order, at, left)
    left += i32(key < pivot) | (takesEqual & i32(!(key > pivot)))
  }
  return left
}

export function copyKeys(rows: usize, d: usize, order: usize, column: usize, keys: usize, at: i32, end: i32): void {
  for (; at < end; at++) store<f64>(keys + (at << 3), valueAt(rows, d, order, at, column))
}

// A pivot from a sample, as in Floyd and Rivest's selection. It lies a little nearer to the middle than `place`, so the shorter part remains.
function sampledPivot(keys: usize, order: usize, low: i32, high: i32, place: i32, draw: u32): f64 {
  const length = high - low + 1
  const count = i32(2 * sqrt(f64(length)))
  for (let i = 0; i < count; i++) {
    draw = draw * 1664525 + 1013904223
    const at = low + i + i32((u64(draw) * u64(length - i)) >> 32)
    swap<u64>(keys, low + i, at)
    swap<i32>(order, low + i, at)
  }
  const share = f64(place - low) / f64(length)
  const chosen = low + i32(share * f64(count) + (0.5 - share) * sqrt(f64(count)))
  selectKey(keys, order, low, low + count - 1, chosen)
  return load<f64>(keys + (chosen << 3))
}

// Quickselect: reorders [low, high] of both arrays, so that no key before `place` is larger than a key from `place` on.
function selectKey(keys: usize, order: usize, low: i32, high: i32, place: i32): void {
  for (let draw: u32 = 1; low < high; draw = draw * 1664525 + 1013904223) {
    const drawn = draw == 1 ? place : low + ((draw % ((high - low + 1) as u32)) as i32)
    const pivot = high - low < SAMPLED_FROM ? load<f64>(keys + (drawn << 3)) : sampledPivot(keys, order, low, high, place, draw)
    let left = low
    // If no key is smaller than the pivot, a second pass splits off the equal ones.
    for (let takesEqual = 0; left == low; takesEqual = 1) {
      for (let at = low; at <= high; at += 1024) left = swapSome(keys, order, pivot, takesEqual, left, at, min(at + 1024, high + 1))
      if (left == place || (takesEqual && place < left)) return
    }
    if (place < left) high = left - 1
    else low = left
  }
}

// Finds the point at each position of the leaves [from, to), below the node of the leaves [first, end). Other subtrees stay unordered.
export function orderPoints(rows: usize, bytes: i32, count: i32, d: usize, order: usize, keys: usize, first: i32, end: i32, from: i32, to: i32): void {
  isFloat32 = bytes == 4
  const stop = min(count, end << 5)
  if (end - first == 1 || end <= from || to <= first) return
  const middle = (first + end) >> 1
  const column = widestColumn(rows, d, order, first << 5, stop)
  for (let at = first << 5; at < stop; at += 1024) copyKeys(rows, d, order, column, keys, at, min(at + 1024, stop))
  selectKey(keys, order, first << 5, stop - 1, middle << 5)
  orderPoints(rows, bytes, count, d, order, keys, first, middle, from, to)
  orderPoints(rows, bytes, count, d, order, keys, middle, end, from, to)
}

// Copies the float32 rows that `order` lists to `rows`.
export function gatherPoints(at: usize, end: usize, values: usize, order: usize, d: usize, rows: usize): void {
  for (rows += 8 * d * at; at < end; at++)
    for (let j: usize = 0, from = values + 4 * d * load<usize>(order + 4 * at); j < d; j++, rows += 8) store<f64>(rows, load<f32>(from + 4 * j))
}

// Transposes the rows of a leaf into two tiles, and finds their box. The last leaf is filled up with copies, which are not members.
function fillLeaf(leaf: usize, points: usize, d: usize, box: usize, scratch: usize): void {
  for (let at: usize = 0; at < (points * d) << 3; at += 16) v128.store(scratch + at, v128.load(leaf + at))
  for (let j: usize = 0; j < d; j += 2, box += 32) {
    const hasPair = j + 1 < d
    let low = f64x2.splat(Infinity)
    let high = f64x2.splat(-Infinity)
    for (let q: usize = 0; q < 32; q++) {
      const pair = v128.load(scratch + ((min(q, points - 1) * d + j) << 3))
      const to = leaf + ((q >> 4) * d + j) * TILE_BYTES + ((q & 15) << 3)
      store<f64>(to, f64x2.extract_lane(pair, 0))
      if (hasPair) store<f64>(to + TILE_BYTES, f64x2.extract_lane(pair, 1))
      low = f64x2.pmin(low, pair)
      high = f64x2.pmax(high, pair)
    }
    v128.store(box, hasPair ? low : f64x2.replace_lane(low, 1, -Infinity))
    v128.store(box, hasPair ? high : f64x2.replace_lane(high, 1, Infinity), 16)
  }
}

// Below the node of the leaves [first, end) with this `box`, fills the leaves [from, to), or the inner boxes if `to` is −1. scratch: 32·d + 1 values.
export function fillNodes(rows: usize, count: usize, d: usize, box: usize, first: usize, end: usize, from: usize, to: usize, scratch: usize): void {
  if (to == -1 ? end - first == 1 : end <= from || to <= first) return
  if (end - first == 1) return fillLeaf(rows + ((first * d) << 8), min<usize>(32, count - (first << 5)), d, box, scratch)
  const bytes = ((d + 1) & ~1) << 4
  const middle = (first + end) >> 1
  const toRight = (middle - first) * 2 * bytes
  fillNodes(rows, count, d, box + bytes, first, middle, from, to, scratch)
  fillNodes(rows, count, d, box + toRight, middle, end, from, to, scratch)
  for (let at = box; to == -1 && at < box + bytes; at += 32) {
    v128.store(at, f64x2.pmin(v128.load(at + bytes), v128.load(at + toRight)))
    v128.store(at, f64x2.pmax(v128.load(at + bytes, 16), v128.load(at + toRight, 16)), 16)
  }
}
