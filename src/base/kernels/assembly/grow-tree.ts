// Grows a whole tree by impurity, on the rows of one worker. Each value is a 16-bit code (codes.ts), and 4095 means missing.

import { branch, drawPlace } from './draw'
import { best, bestCode, bestFeature, bestSide, bestThreshold, findSplit, idleHigh, idleLow } from './find-split'
import { capacity, choice, classes, codes, columns, firstColumn, frontier, gains, items, leastDecrease, leastLeafRows, leastLeafWeight, leastRows, leaves, maxDepth, maxLeaves, missing, nodes, numCodes, order, ownColumns, rowsOfColumn, sides, spare, targets, totals, useTable, weights } from './growth'
import { clear, count, isPure, look, ownWorth, sum, weight } from './impurity'
import { enterTable, placeOfTable } from './node-table'
import { partitionCodes } from './partition-rows'

/** Moves the rows that go left to the front, and returns their end. */
function part(feature: i32, code: i32, side: i32, start: i32, end: i32): i32 {
  const column = codes + (((feature as usize) * rowsOfColumn) << 1)
  return start + (partitionCodes(column, code, side == 1 ? missing : 0, order + (start << 2), end - start, spare) as i32)
}

/** Like `part` for children that become leaves. They need only the weights of their classes, which it writes to `sides`. */
function weighSides(feature: i32, code: i32, side: i32, start: i32, end: i32): i32 {
  const column = codes + (((feature as usize) * rowsOfColumn) << 1)
  const rows = order + (start << 2)
  const bytes = (end - start) << 2
  clear(sides, 2 * classes)
  // One loop would take twice as long, because each addition waits until the addresses of the earlier ones are known.
  for (let at = 0; at < bytes; at += 4) {
    const row = load<u32>(rows + at) as usize
    const own = load<u16>(column + (row << 1)) as i32
    const isLeft = ((own <= code) as i32) | (((own == missing) as i32) & side)
    store<usize>(spare + at, sides + ((load<i32>(targets + (row << 2)) + (classes & (isLeft - 1))) << 3))
    start += isLeft
  }
  for (let at = 0, sums = spare, w = weights; at < bytes; at += 4) {
    const total = load<usize>(sums + at)
    store<f64>(total, load<f64>(total) + load<f64>(w + (load<u32>(rows + at) << 3)))
  }
  return start
}

let numInner: i32 = 0
let numLeaves: i32 = 0
let numOpen: i32 = 0
let allWeight: f64 = 0

/** Stores a child in its parent's slot. The root has slot -1. */
@inline
function join(slot: i32, child: i32): void {
  if (slot >= 0) store<i32>(nodes + capacity * 12 + ((slot as usize) << 2), child)
}

/** Makes a leaf of the node that `look` has read. It holds the weight of each class, or the mean. */
function close(slot: i32, ofClasses: usize = totals): void {
  join(slot, ~numLeaves)
  const outputs = max(classes, 1) as usize
  const at = leaves + (((numLeaves as usize) * outputs) << 2)
  if (classes == 0) store<f32>(at, (sum / weight) as f32)
  else for (let c: usize = 0; c < outputs; c++) store<f32>(at + (c << 2), load<f64>(ofClasses + (c << 3)) as f32)
  numLeaves++
}

/** Creates the node for rows [start, end). It becomes a leaf, or joins the frontier with its best split. */
function open(start: i32, end: i32, depth: i32, slot: i32, place: u64, low: u64, high: u64): void {
  if (slot >= 0 && classes > 0 && depth >= maxDepth) return close(slot, sides + (((slot & 1) * classes) << 3))
  look(start, end)
  if (slot < 0) allWeight = weight
  const isLeaf = isPure || depth >= maxDepth || count < leastRows || count < 2 * leastLeafRows || weight < 2 * leastLeafWeight
  if (isLeaf || !findSplit(start, place, low, high)) return close(slot)
  const gain = best - ownWorth()
  if (gain / allWeight + 2.3e-16 < leastDecrease) return close(slot)
  const at = frontier + ((numOpen++ as usize) << 6)
  store<i32>(at, start)
  store<i32>(at, end, 4)
  store<i32>(at, depth, 8)
  store<i32>(at, slot, 12)
  store<i32>(at, bestFeature, 16)
  store<i32>(at, bestCode | (bestSide << 16), 20)
  store<f64>(at, bestThreshold, 24)
  store<f64>(at, gain, 32)
  store<u64>(at, place, 40)
  store<u64>(at, idleLow, 48)
  store<u64>(at, idleHigh, 56)
}

/** Splits a node of the frontier, and opens its children. */
function split(at: usize): void {
  const start = load<i32>(at)
  const end = load<i32>(at, 4)
  const depth = load<i32>(at, 8) + 1
  const feature = load<i32>(at, 16)
  const place = load<u64>(at, 40)
  const low = load<u64>(at, 48)
  const high = load<u64>(at, 56)
  const code = load<i32>(at, 20) & 0xffff
  const side = load<i32>(at, 20) >> 16
  join(load<i32>(at, 12), numInner)
  store<f64>(nodes + ((numInner as usize) << 3), load<f64>(at, 24))
  const gain = gains + ((feature as usize) << 3)
  store<f64>(gain, load<f64>(gain) + load<f64>(at, 32))
  const middle = classes > 0 && depth >= maxDepth ? weighSides(feature, code, side, start, end) : part(feature, code, side, start, end)
  // If no row of this node has a missing value, later missing values go to the larger side.
  const isMissedLeft = side == 1 || (middle - start > end - middle && !misses(feature, start, end))
  store<i32>(nodes + (capacity << 3) + ((numInner as usize) << 2), isMissedLeft ? ~feature : feature)
  const slot = 2 * numInner++
  numOpen--
  memory.copy(at, frontier + ((numOpen as usize) << 6), 64)
  // Split the smaller side first, so that few nodes are open at a time.
  if (middle - start > end - middle) {
    open(start, middle, depth, slot, branch(place, 0), low, high)
    open(middle, end, depth, slot + 1, branch(place, 1), low, high)
  } else {
    open(middle, end, depth, slot + 1, branch(place, 1), low, high)
    open(start, middle, depth, slot, branch(place, 0), low, high)
  }
}

@inline
function lastOpen(): usize {
  return frontier + (((numOpen - 1) as usize) << 6)
}

/** Splits the last open node until `numKept` nodes are open. `items` is free up to `freeEnd`. */
function splitDepthFirst(numKept: i32, freeEnd: usize): void {
  const ownRows = rowsOfColumn
  const ownCodes = codes
  const ownWeights = weights
  const ownTargets = targets
  while (numOpen > numKept) {
    const at = lastOpen()
    const count = load<i32>(at, 4) - load<i32>(at)
    const table = placeOfTable(count, load<i32>(at, 8), freeEnd)
    if (table == 0) split(at)
    else {
      enterTable(load<i32>(at), count, table)
      splitDepthFirst(numOpen - 1, table)
      useTable(ownRows, ownCodes, ownWeights, ownTargets)
    }
  }
}

/**
 * Grows a tree on the first `rows` rows of `order`: depth first if `maxLeaves` is 0 (no limit), and otherwise best first. Returns the
 * number of inner nodes. `nodes` holds their thresholds, features (~f if missing values go left) and children, each in a block of
 * `capacity`. `gains` holds the gain of each column.
 */
export function growTree(rows: i32): i32 {
  numInner = 0
  numLeaves = 0
  numOpen = 0
  for (let k = 0; k < ownColumns; k++) store<i32>(choice + ((k as usize) << 2), firstColumn + k)
  memory.fill(gains, 0, (columns as usize) << 3)
  open(0, rows, 0, -1, drawPlace(), 0, 0)
  if (maxLeaves == 0) splitDepthFirst(0, items + capacity * 24)
  while (numOpen > 0 && numLeaves + numOpen < maxLeaves) {
    let at = lastOpen()
    for (let other = frontier, end = at; other < end; other += 64) if (load<f64>(other, 32) > load<f64>(at, 32)) at = other
    split(at)
  }
  for (let at = frontier, end = frontier + ((numOpen as usize) << 6); at < end; at += 64) {
    look(load<i32>(at), load<i32>(at, 4))
    close(load<i32>(at, 12))
  }
  return numInner
}

/** The score of the split that was searched last. Unlike gains, the scores of different splits are never rounded to the same number. */
export function lastSplitScore(): f64 {
  return best
}

/** Whether the feature is missing in any of the rows. */
function misses(feature: i32, start: i32, end: i32): bool {
  if (load<i32>(numCodes + (((columns + feature) as usize) << 2)) == 0) return false
  const column = codes + (((feature as usize) * rowsOfColumn) << 1)
  for (let at = order + ((start as usize) << 2), stop = order + ((end as usize) << 2); at < stop; at += 4)
    if (load<u16>(column + ((load<u32>(at) as usize) << 1)) == missing) return true
  return false
}
