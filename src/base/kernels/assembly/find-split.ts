// Finds the best split of a node by impurity.

import { swap } from './basics'
import { arrange } from './code-order'
import { beginAt, drawBelow, drawUnit } from './draw'
import { choice, classes, codes, columns, criterion, firstColumn, highest, isExact, isRandom, items, leastLeafRows, leastLeafWeight, links, lowest, maxFeatures, missing, order, ownColumns, records, rowsOfColumn, sides, tableLength, takenColumns, totals } from './growth'
import { clear, count, entropy, gini, poisson, squares, sum, weight, whole, worth, xlogx } from './impurity'
// The best split so far.
export let best: f64 = 0
export let bestFeature: i32 = 0
export let bestCode: i32 = 0
export let bestSide: i32 = 0
export let bestThreshold: f64 = 0

/** Searches for the best split between the items of a feature. Missing values are tried on both sides. */
@inline
function search(kind: i32, feature: i32, end: usize): void {
  let gap = end
  while (load<i32>(gap - 24) == missing) gap -= 24
  const all = whole(kind, totals)
  for (let side = 0; side < (gap == end ? 1 : 2); side++) {
    let rows = 0
    let w: f64 = 0
    let a: f64 = 0
    let rest = all
    if (kind < squares) clear(sides, classes)
    let item = side == 0 ? items : gap
    let stop = side == 0 ? gap : end
    // If missing values go left, they are added first.
    while (true) {
      const code = load<i32>(item)
      do {
        const own = load<f64>(item, 8)
        rows += load<i32>(item, 4)
        w += own
        if (kind >= squares) {
          a += load<f64>(item, 16)
        } else {
          const at = load<u64>(item, 16) as usize
          const left = load<f64>(sides + at)
          const right = load<f64>(totals + at) - left
          store<f64>(sides + at, left + own)
          if (kind == gini) {
            a += own * (left + left + own)
            rest -= own * (right + right - own)
          } else {
            a += xlogx(left + own) - xlogx(left)
            rest += xlogx(right - own) - xlogx(right)
          }
        }
        item += 24
      } while (item < stop && load<i32>(item) == code)
      if (code == missing) {
        item = items
        stop = gap
        continue
      }
      const isLast = item == gap
      if (isLast && (side == 1 || gap == end)) break
      if (count - rows < leastLeafRows) break
      if (rows >= leastLeafRows && w >= leastLeafWeight && weight - w >= leastLeafWeight) {
        const score = worth(kind, a, w) + worth(kind, kind >= squares ? sum - a : rest, weight - w)
        if (score > best) {
          best = score
          bestFeature = feature
          bestCode = code
          bestSide = side
          bestThreshold = isLast ? Infinity : between(feature, code, load<i32>(item))
        }
      }
      if (isLast) break
    }
  }
}

/** The threshold midway between the values of two codes. */
function between(feature: i32, code: i32, next: i32): f64 {
  const below = valueOf(tableOf(highest, feature), code)
  const above = valueOf(tableOf(lowest, feature), next)
  const middle = rounded(below / 2 + above / 2)
  return middle >= below && middle < above ? middle : below
}

/** The values that the codes of a feature represent. */
@inline
function tableOf(tables: usize, feature: i32): usize {
  return tables + (((feature as usize) * tableLength) << (isExact ? 3 : 2))
}

@inline
function valueOf(table: usize, code: i32): f64 {
  return isExact ? load<f64>(table + ((code as usize) << 3)) : (load<f32>(table + ((code as usize) << 2)) as f64)
}

/** Rounds a threshold to the precision of the values. */
@inline
function rounded(x: f64): f64 {
  return isExact ? x : ((x as f32) as f64)
}

/** Tries a random threshold between the node's lowest and highest value. No branch depends on a row, because half would be mispredicted. */
function draw(feature: i32, start: i32): bool {
  const column = codes + (((feature as usize) * rowsOfColumn) << 1)
  const rows = order + ((start as usize) << 2)
  const n = count as usize
  let first = missing
  let last = -1
  let highestCode = 0
  for (let i: usize = 0; i < n; i++) {
    const code = load<u16>(column + ((load<u32>(rows + (i << 2)) as usize) << 1)) as i32
    store<i32>(links + (i << 2), code)
    first = min(first, code)
    last = max(last, code == missing ? -1 : code)
    highestCode = max(highestCode, code)
  }
  if (first >= last) return false
  const low = tableOf(lowest, feature)
  const high = tableOf(highest, feature)
  const from = valueOf(low, first)
  const drawn = rounded(from + drawUnit() * (valueOf(high, last) - from))
  // Find the last code whose values are all at most the threshold.
  let code = first
  for (let beyond = last; beyond - code > 1; ) {
    const middle = (code + beyond) >> 1
    if (valueOf(high, middle) <= drawn) code = middle
    else beyond = middle
  }
  const below = valueOf(high, code)
  const threshold = drawn >= below && drawn < valueOf(low, code + 1) ? drawn : below
  const side = highestCode == missing ? (drawBelow(2) as i32) : 0
  // If missing values go left, they count as the lowest code.
  const missed = side == 1 ? -1 : missing
  let left = 0
  let w: f64 = 0
  let a: f64 = 0
  const others = sides + ((classes as usize) << 3)
  if (classes > 0) {
    clear(sides, 2 * classes)
    for (let i: usize = 0; i < n; i++) {
      const own = load<i32>(links + (i << 2))
      const isLeft = ((own == missing ? missed : own) <= code) as usize
      const record = records + (i << 4)
      const at = others - ((isLeft * (classes as usize)) << 3) + (load<u64>(record, 8) as usize)
      store<f64>(at, load<f64>(at) + load<f64>(record))
      left += isLeft as i32
    }
    for (let at = sides; at < others; at += 8) w += load<f64>(at)
  } else {
    for (let i: usize = 0; i < n; i++) {
      const own = load<i32>(links + (i << 2))
      const isLeft = ((own == missing ? missed : own) <= code) as i32
      const record = records + (i << 4)
      w += (isLeft as f64) * load<f64>(record)
      a += (isLeft as f64) * load<f64>(record, 8)
      left += isLeft
    }
  }
  if (left < leastLeafRows || count - left < leastLeafRows || w < leastLeafWeight || weight - w < leastLeafWeight) return true
  const score = criterion == gini ? worth(gini, whole(gini, sides), w) + worth(gini, whole(gini, others), weight - w)
    : criterion == entropy ? worth(entropy, whole(entropy, sides), w) + worth(entropy, whole(entropy, others), weight - w)
    : worth(criterion, a, w) + worth(criterion, sum - a, weight - w)
  if (score > best) {
    best = score
    bestFeature = feature
    bestCode = code
    bestSide = side
    bestThreshold = threshold
  }
  return true
}

// A bit set of the first 128 columns that are constant in the node, and therefore also in its descendants.
export let idleLow: u64 = 0
export let idleHigh: u64 = 0

/** Tries the splits of a feature. Returns false if the feature is constant in the node. */
function tryFeature(feature: i32, start: i32): bool {
  const bit = (1 as u64) << (feature & 63)
  if (feature < 128 && ((feature < 64 ? idleLow : idleHigh) & bit) != 0) return false
  if (tryRows(feature, start)) return true
  if (feature < 64) idleLow |= bit
  else if (feature < 128) idleHigh |= bit
  return false
}

function tryRows(feature: i32, start: i32): bool {
  if (isRandom) return draw(feature, start)
  const end = arrange(feature, start)
  if (end == 0) return false
  if (criterion == gini) search(gini, feature, end)
  else if (criterion == squares) search(squares, feature, end)
  else if (criterion == entropy) search(entropy, feature, end)
  else search(poisson, feature, end)
  return true
}

@inline
function takeColumn(next: i32): i32 {
  return takenColumns == 0 ? next : atomic.add<i32>(takenColumns, 1)
}

/**
 * Finds the best split of the node that `look` has read, among random features. It tries more than `maxFeatures` if all of those are
 * constant. The random numbers depend only on `place`, not on earlier nodes. If all features are tried, the first wins a tie. `low` and
 * `high` are the constant columns of the parent.
 */
export function findSplit(start: i32, place: u64, low: u64, high: u64): bool {
  idleLow = low
  idleHigh = high
  best = -Infinity
  if (maxFeatures >= ownColumns && !isRandom) {
    for (let f = takeColumn(firstColumn); f < firstColumn + ownColumns; f = takeColumn(f + 1)) tryFeature(f, start)
    return best > -Infinity
  }
  beginAt(place)
  let differs = false
  const drawn = choice + ((columns as usize) << 2)
  let k: usize = 0
  for (; k < (ownColumns as usize) && (k < (maxFeatures as usize) || !differs); k++) {
    const other = k + drawBelow(ownColumns - (k as i32))
    store<i32>(drawn + (k << 2), other as i32)
    swap<i32>(choice, k, other)
    if (tryFeature(load<i32>(choice + (k << 2)), start)) differs = true
  }
  while (k-- > 0) swap<i32>(choice, k, load<i32>(drawn + (k << 2)) as usize)
  return best > -Infinity
}
