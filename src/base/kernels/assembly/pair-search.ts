// Finds the split of a node that maximises G_L^2 / (H_L + l2) + G_R^2 / (H_R + l2). The first split wins a tie.
//
// Histograms do not count rows, so a side may have too few. The caller finds that out when it parts the rows. It then counts them, forbids
// such splits, and searches again. This costs less than counting the rows of every node by bin.

import { hasBit, intAt, setBit, setInt } from './basics'
import { columnBytes, Grower, Kind, Node, nodeAt, ruleBytes, setOf, setTotals, stepOf } from './pair-nodes'
import { philox } from './philox'

/** G^2 / (H + l2) of the whole node. */
let ofAll: f64 = 0
/** The smallest hessian of a side, at least 1. */
let least: i32 = 0

@inline
function gainOf(g: Grower, node: Node, gradient: i32, hessian: i32): f64 {
  // Divide both sides at once, because the division is the slowest part.
  const G = f64x2(gradient as f64, (node.gradient - gradient) as f64)
  const shares = f64x2.div(f64x2.mul(G, G), f64x2.add(f64x2(hessian as f64, (node.hessian - hessian) as f64), f64x2.splat(g.l2)))
  return f64x2.extract_lane(shares, 0) + f64x2.extract_lane(shares, 1) - ofAll
}

/** Keeps a split if it is better, and returns whether it is. */
@inline
function offer(node: Node, gain: f64, feature: i32, bin: i32, missingLeft: i32, gradient: i32, hessian: i32): bool {
  if (!(gain > node.gain)) return false
  node.gain = gain
  node.feature = feature
  node.bin = bin
  node.missingLeft = missingLeft
  node.leftGradient = gradient
  node.leftHessian = hessian
  return true
}

/** The prefix sums of two pairs. */
@inline
function running(x: v128): v128 {
  return i32x4.add(x, v128.shuffle<i64>(i32x4.splat(0), x, 0, 2))
}

/**
 * Tries the cuts after the bins [first, end). `side` is 1 if missing values go left. A loop without branches computes all scores in
 * float32. Only those near the highest, with a margin for rounding, are computed exactly.
 */
function searchOrdered(g: Grower, node: Node, sums: usize, feature: i32, side: i32, first: i32, end: i32): void {
  let before = side == 0 ? 0 : load<i64>(sums, 2040)
  for (let bin = 0; bin < first; bin++) before += load<i64>(sums + (bin << 3))
  const below = i32x4.splat(least - 1)
  const G = i32x4.splat(node.gradient)
  const H = i32x4.splat(node.hessian)
  const l2 = f32x4.splat(g.l2 as f32)
  const scores = g.work
  let sum = i64x2.splat(before)
  let highest = i32x4.splat(0)
  for (let at = sums + (first << 3), stop = sums + (end << 3), to = scores; at < stop; at += 32, to += 16) {
    const low = i32x4.add(running(v128.load(at)), sum)
    const high = i32x4.add(running(v128.load(at, 16)), v128.shuffle<i64>(low, low, 1, 1))
    sum = v128.shuffle<i64>(high, high, 1, 1)
    const even = v128.shuffle<i32>(low, high, 0, 4, 1, 5)
    const odd = v128.shuffle<i32>(low, high, 2, 6, 3, 7)
    const h = v128.shuffle<i32>(even, odd, 0, 4, 1, 5)
    const gradient = v128.shuffle<i32>(even, odd, 2, 6, 3, 7)
    const rest = i32x4.sub(H, h)
    const ofLeft = f32x4.convert_i32x4_s(gradient)
    const ofRight = f32x4.convert_i32x4_s(i32x4.sub(G, gradient))
    const left = f32x4.div(f32x4.mul(ofLeft, ofLeft), f32x4.add(f32x4.convert_i32x4_s(h), l2))
    const right = f32x4.div(f32x4.mul(ofRight, ofRight), f32x4.add(f32x4.convert_i32x4_s(rest), l2))
    const score = v128.and(f32x4.add(left, right), i32x4.gt_s(i32x4.min_s(h, rest), below))
    v128.store(to, score)
    // Positive floats have the order of their bits.
    highest = i32x4.max_s(highest, score)
  }
  highest = i32x4.max_s(highest, v128.shuffle<i32>(highest, highest, 2, 3, 0, 1))
  const top = max(f32x4.extract_lane(highest, 0), f32x4.extract_lane(highest, 1))
  if (top < nearBest(node)) return
  // The highest score may belong to a cut that is not tried. In that case, a second pass checks the lower scores.
  const gain = node.gain
  if (offerFrom(g, node, sums, feature, side, first, end, before, top * 0.999996) == top) return
  node.gain = gain
  offerFrom(g, node, sums, feature, side, first, end, before, nearBest(node))
}

@inline
function nearBest(node: Node): f32 {
  return ((node.gain + ofAll) * 0.999998) as f32
}

/** Offers the cuts whose score is at least `near`, and returns the highest of their scores. */
function offerFrom(g: Grower, node: Node, sums: usize, feature: i32, side: i32, first: i32, end: i32, sum: i64, near: f32): f32 {
  let top: f32 = 0
  for (let bin = first, at = g.work; bin < end; bin++, at += 4) {
    const pair = load<i64>(sums + (bin << 3))
    sum += pair
    if (load<f32>(at) < near) continue
    const hessian = sum as i32
    const gradient = (sum >> 32) as i32
    if ((pair as i32) == 0 || min(hessian, node.hessian - hessian) < least) continue
    top = max(top, load<f32>(at))
    offer(node, gainOf(g, node, gradient, hessian), feature, bin, side, gradient, hessian)
  }
  return top
}

/** Like `searchOrdered`, but steps keep to the bounds of the node, and to the direction of the feature. */
function searchMonotonic(g: Grower, node: Node, sums: usize, feature: i32, side: i32, first: i32, end: i32): void {
  const whole = -g.stepUnit * node.gradient * stepOf(g, node, node.gradient, node.hessian)
  let sum = side == 0 ? 0 : load<i64>(sums, 2040)
  for (let bin = 0; bin < end; bin++) {
    sum += load<i64>(sums + (bin << 3))
    const hessian = sum as i32
    const gradient = (sum >> 32) as i32
    if (bin < first || intAt(sums, 2 * bin) == 0 || min(hessian, node.hessian - hessian) < least) continue
    const left = stepOf(g, node, gradient, hessian)
    const right = stepOf(g, node, node.gradient - gradient, node.hessian - hessian)
    if ((right - left) * intAt(g.directions, feature) < 0) continue
    const gain = -g.stepUnit * gradient * left - g.stepUnit * (node.gradient - gradient) * right - whole
    offer(node, gain, feature, bin, side, gradient, hessian)
  }
}

/** Tries each feature of a shared column. The rows that have it go right. */
function searchShared(g: Grower, node: Node, sums: usize, column: i32): void {
  for (let bin = 1, end = intAt(g.used, column); bin < end; bin++) {
    const hessian = node.hessian - intAt(sums, 2 * bin)
    if (min(hessian, node.hessian - hessian) < least || hasBit(node.rules + column * ruleBytes, bin)) continue
    const gradient = node.gradient - intAt(sums, 2 * bin + 1)
    const feature = intAt(g.owners, (column << 8) + bin)
    if (isSampled(g, feature)) offer(node, gainOf(g, node, gradient, hessian), feature, 0, 0, gradient, hessian)
  }
}

/** Minimum number of rows of a category that goes left. Also added to each category's hessian, for smoothing. */
const leastSupport: f64 = 10

/** Lists the bins with enough rows in `work`, sorted by their mean gradient, and returns their number. */
function sortCategories(g: Grower, node: Node, sums: usize, used: i32): i32 {
  const rowsPerHessian = (node.count as f64) / node.hessian
  const sorted = g.work
  const means = sorted + 1024
  let size = 0
  for (let bin = 0; bin <= 255; bin = bin + 1 == used ? 255 : bin + 1) {
    const hessian = intAt(sums, 2 * bin) as f64
    if (!(hessian * rowsPerHessian >= leastSupport)) continue
    const mean = (intAt(sums, 2 * bin + 1) as f64) / (hessian + leastSupport * g.hessianUnit)
    let at = size++
    for (; at > 0 && load<f64>(means + ((at - 1) << 3)) > mean; at--) {
      setInt(sorted, at, intAt(sorted, at - 1))
      store<f64>(means + (at << 3), load<f64>(means + ((at - 1) << 3)))
    }
    setInt(sorted, at, bin)
    store<f64>(means + (at << 3), mean)
  }
  return size
}

/**
 * Cuts the sorted categories, from both ends to the middle. Rare categories go right. `counts` may be 0.
 * See Fisher, On grouping for maximum homogeneity, JASA 53, 1958.
 */
function searchCategories(g: Grower, node: Node, sums: usize, counts: usize, feature: i32, used: i32): void {
  const size = sortCategories(g, node, sums, used)
  // The sorted bins from `start` to `end` go left.
  let start = 0
  let end = 0
  for (let side = 0; side < 2 && size >= 2; side++) {
    let gradient = 0
    let hessian = 0
    let rows = 0
    for (let taken = 1; taken <= (size + 1) / 2 - side; taken++) {
      const bin = intAt(g.work, side == 0 ? taken - 1 : size - taken)
      hessian += intAt(sums, 2 * bin)
      gradient += intAt(sums, 2 * bin + 1)
      if (counts != 0) rows += intAt(counts, 2 * bin)
      if (min(hessian, node.hessian - hessian) < least || (counts != 0 && min(rows, node.count - rows) < g.minRows)) continue
      if (!offer(node, gainOf(g, node, gradient, hessian), feature, -1, 0, gradient, hessian)) continue
      start = side == 0 ? 0 : size - taken
      end = start + taken
    }
  }
  if (start == end) return
  node.set0 = node.set1 = node.set2 = node.set3 = 0
  for (; start < end; start++) setBit(setOf(node), intAt(g.work, start))
  node.missingLeft = hasBit(setOf(node), 255) as i32
}

@inline
function isSampled(g: Grower, feature: i32): bool {
  return g.sampled == 0 || load<u8>(g.sampled + feature) != 0
}

/** The random stream that chooses the features of a node. */
const featureStream = 41

/** Marks the features that may split a node. All workers get the same sample. */
function sampleFeatures(g: Grower, slot: i32): void {
  g.sampledSlot = slot
  for (let f = 0, needed = g.numSampled; f < g.numFeatures; f++) {
    philox(g.seed, featureStream, (slot + 1) * g.numFeatures + f, 0, g.tree, g.work, 1)
    const isChosen = ((((load<u32>(g.work) as f64) + 0.5) / 4294967296.0) * (g.numFeatures - f) <= needed) as i32
    store<u8>(g.sampled + f, isChosen)
    needed -= isChosen
  }
}

/**
 * Forbids the splits of a column that leave too few rows on a side. The children have fewer rows, so they inherit the rule. A shared column
 * gets a bit set. Others get the numbers of forbidden bins at both ends: two bytes for missing values on the right, and two for the left.
 */
export function forbid(g: Grower, node: Node, column: i32, counts: usize): void {
  const rule = node.rules + column * ruleBytes
  const used = intAt(g.used, column)
  if (intAt(g.kinds, column) == Kind.shared) {
    for (let bin = 1; bin < used; bin++) if (min(intAt(counts, 2 * bin), node.count - intAt(counts, 2 * bin)) < g.minRows) setBit(rule, bin)
    return
  }
  for (let side = 0; side < 2; side++) {
    let left = side * intAt(counts, 2 * 255)
    let first = 0
    let end = 0
    for (; end < used; end++) {
      left += intAt(counts, 2 * end)
      if (node.count - left < g.minRows) break
      if (left < g.minRows) first++
    }
    store<u16>(rule + 2 * side, first | ((used - end) << 8))
  }
}

/** Improves the split of a node with the columns [first, end) of a histogram. `counts` is a histogram of row counts, or 0. */
export function searchPairs(g: Grower, node: Node, histogram: usize, counts: usize, first: i32, end: i32): void {
  const before = node.gain
  if (g.sampled != 0 && g.sampledSlot != node.slot) sampleFeatures(g, node.slot)
  ofAll = ((node.gradient as f64) * node.gradient) / (g.l2 + node.hessian)
  least = min<f64>(max<f64>(ceil(g.leastHessian), 1), 0x7fffffff) as i32
  for (let column = first; column < end; column++) {
    const sums = histogram + column * columnBytes
    const ownCounts: usize = counts == 0 ? 0 : counts + column * columnBytes
    const feature = intAt(g.owners, column << 8)
    const used = intAt(g.used, column)
    if (counts != 0) forbid(g, node, column, ownCounts)
    if (intAt(g.kinds, column) == Kind.shared) searchShared(g, node, sums, column)
    else if (!isSampled(g, feature)) continue
    else if (intAt(g.kinds, column) == Kind.categories) searchCategories(g, node, sums, ownCounts, feature, used)
    else
      for (let side = 0; side < (load<i64>(sums, 2040) == 0 ? 1 : 2); side++) {
        const rule = load<u16>(node.rules + column * ruleBytes + 2 * side) as i32
        if (g.directions == 0) searchOrdered(g, node, sums, feature, side, rule & 255, used - (rule >> 8))
        else searchMonotonic(g, node, sums, feature, side, rule & 255, used - (rule >> 8))
      }
  }
  if (node.gain > before && node.bin >= 0) setThreshold(g, node, histogram)
}

/** The entry of a bin in a table of values `[features, 256]`. */
function valueAt(g: Grower, table: usize, feature: i32, bin: i32): f64 {
  const at = ((feature << 8) + bin) as usize
  return g.isFloat64 ? load<f64>(table + (at << 3)) : (load<f32>(table + (at << 2)) as f64)
}

/**
 * Sets the threshold of a split. If the ends of the bins are known, the cut moves midway between the node's nearest rows on both sides, as
 * in trees without bins. This matters for rows that fall into the gap: those that a round has not sampled, and new ones.
 */
function setThreshold(g: Grower, node: Node, histogram: usize): void {
  const feature = node.feature
  const place = intAt(g.places, feature)
  node.threshold = valueAt(g, g.cuts, feature, node.bin)
  if (g.lowest == 0 || (place & 255) != 0) return
  const used = intAt(g.used, place >> 8)
  let next = node.bin + 1
  while (next < used && intAt(histogram, 2 * (place + next)) == 0) next++
  // The right side may have only missing values.
  if (next == used) return
  const below = valueAt(g, g.highest, feature, node.bin)
  const above = valueAt(g, g.lowest, feature, next)
  const middle = g.isFloat64 ? below / 2 + above / 2 : (((below / 2 + above / 2) as f32) as f64)
  const threshold = middle < above ? middle : below
  while (node.bin + 1 < next && valueAt(g, g.highest, feature, node.bin + 1) <= threshold) node.bin++
  node.threshold = g.hasAllEnds ? threshold : valueAt(g, g.cuts, feature, node.bin)
}

/** For voting: writes the gain of each column on this worker's rows of a node. */
export function scorePairColumns(g: Grower, node: Node, gains: usize): void {
  const own = nodeAt(g, g.numNodes)
  memory.copy(changetype<usize>(own), changetype<usize>(node), offsetof<Node>())
  setTotals(g, own, node.histogram)
  own.rules = g.rules
  const leastHessian = g.leastHessian
  g.leastHessian /= g.worldSize
  for (let column = 0; column < g.numColumns; column++) {
    own.gain = 0
    searchPairs(g, own, node.histogram, 0, column, column + 1)
    store<f64>(gains + (column << 3), own.gain)
  }
  g.leastHessian = leastHessian
}
