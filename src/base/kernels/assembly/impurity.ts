// The weight and impurity of a node. `look` sets the variables that the other files read.

import { classes, criterion, order, records, targets, totals, weights } from './growth'
/** The criteria: `gini` and `entropy` for classes, `squares` for values, and `poisson` for counts. */
export const gini = 0
export const entropy = 1
export const squares = 2
export const poisson = 3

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

/** Reads the rows [start, end), and sums their weights and either their class weights or their weighted targets. */
export function look(start: i32, end: i32): void {
  count = end - start
  // Globals live in memory, which would slow the loop.
  let all: f64 = 0
  let weighted: f64 = 0
  const isOfClasses = classes > 0
  if (isOfClasses) clear(totals, classes)
  let record = records
  let first: f64 = 0
  isPure = true
  for (let at = order + ((start as usize) << 2), stop = order + ((end as usize) << 2); at < stop; at += 4, record += 16) {
    const row = load<u32>(at) as usize
    const w = load<f64>(weights + (row << 3))
    store<f64>(record, w)
    all += w
    if (isOfClasses) {
      const label = load<i32>(targets + (row << 2)) as usize
      store<u64>(record, label << 3, 8)
      const total = totals + (label << 3)
      store<f64>(total, load<f64>(total) + w)
    } else {
      const y = load<f64>(targets + (row << 3))
      if (record == records) first = y
      else if (y != first) isPure = false
      store<f64>(record, w * y, 8)
      weighted += w * y
    }
  }
  weight = all
  sum = weighted
  if (!isOfClasses) return
  let present = 0
  for (let c: usize = 0; c < (classes as usize); c++) present += (load<f64>(totals + (c << 3)) > 0) as i32
  isPure = present < 2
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
