// The weight and impurity of a node. `look` sets the variables that the other files read.

import { classes, criterion, order, records, targets, totals, weights } from './growth'
/** The criteria: `gini` and `entropy` for classes, `squares` for values, and `poisson` for counts. */
export const gini = 0
export const entropy = 1
export const squares = 2
export const poisson = 3

/** The records of a block stay in the fastest cache. */
export const blockBytes: usize = 512 << 4

// The current node.
export let count: i32 = 0
export let weight: f64 = 0
export let sum: f64 = 0
export let isPure: bool = false

@inline
export function xlogx(x: f64): f64 {
  return x > 0 ? x * Math.log(x) : 0
}

/** The score of one side. A split lowers the weighted impurity by the scores of its sides minus that of the node. */
@inline
export function worth(kind: i32, a: f64, w: f64): f64 {
  if (kind == gini || kind == squares) return (kind == gini ? a : a * a) / w
  if (kind == entropy) return a - xlogx(w)
  return a > 0 ? a * Math.log(a / w) : -Infinity
}

/** Zeroes a range that is too short to be worth a call of memory.fill. */
@inline
export function clear(at: usize, numbers: usize): void {
  for (const end = at + (numbers << 3); at < end; at += 8) store<f64>(at, 0)
}

/** Copies the rows [start, end) to `records`, and sums their weights and either their class weights or their weighted targets. */
export function look(start: i32, end: i32): void {
  count = end - start
  // Globals live in memory, so the loops get them as arguments.
  if (classes > 0) lookAtClasses(order + (start << 2), weights, targets, records, records + (count << 4), totals)
  else lookAtValues(order + (start << 2), weights, targets, records, records + (count << 4))
}

function lookAtClasses(rows: usize, weights: usize, targets: usize, first: usize, end: usize, totals: usize): void {
  let all: f64 = 0
  clear(totals, classes)
  // The cache misses of a block overlap only in a loop that does not store at the place of a class.
  for (; first < end; first += blockBytes) {
    const stop = min(end, first + blockBytes)
    for (let record = first; record < stop; record += 16, rows += 4) {
      const row = load<u32>(rows) as usize
      store<f64>(record, load<f64>(weights + (row << 3)))
      store<u64>(record, load<u32>(targets + (row << 2)) << 3, 8)
    }
    for (let record = first; record < stop; record += 16) {
      const w = load<f64>(record)
      const total = totals + load<u32>(record, 8)
      store<f64>(total, load<f64>(total) + w)
      all += w
    }
  }
  weight = all
  sum = 0
  let present = 0
  for (let c = 0; c < classes; c++) present += (load<f64>(totals + (c << 3)) > 0) as i32
  isPure = present < 2
}

function lookAtValues(rows: usize, weights: usize, targets: usize, record: usize, end: usize): void {
  let all: f64 = 0
  let weighted: f64 = 0
  let differs = 0
  for (const first = load<f64>(targets + (load<u32>(rows) << 3)); record < end; record += 16, rows += 4) {
    const row = load<u32>(rows) as usize
    const w = load<f64>(weights + (row << 3))
    const y = load<f64>(targets + (row << 3))
    store<f64>(record, w)
    store<f64>(record, w * y, 8)
    all += w
    weighted += w * y
    differs |= (y != first) as i32
  }
  weight = all
  sum = weighted
  isPure = differs == 0
}

/** Σ t² or Σ t ln t over the class weights at `at`, or, for a regression, the sum of the node. */
@inline
export function whole(kind: i32, at: usize): f64 {
  if (kind >= squares) return sum
  let a: f64 = 0
  for (const end = at + ((classes as usize) << 3); at < end; at += 8) {
    const t = load<f64>(at)
    a += kind == gini ? t * t : xlogx(t)
  }
  return a
}

/** The score of the node that `look` has read. */
export function ownWorth(): f64 {
  if (criterion == gini) return worth(gini, whole(gini, totals), weight)
  if (criterion == entropy) return worth(entropy, whole(entropy, totals), weight)
  return worth(criterion, sum, weight)
}
