// Grows a boosted tree, best leaf first, in passes. A pass plans some jobs, parts their rows, and settles them: it builds the histogram of
// one child, subtracts it from that of the parent, and searches both children. Workers exchange messages between these steps.

import { intAt, setInt } from './basics'
import { spreadSums } from './joint-bins'
import { columnBytes, Grower, listed, Node, nodeAt, ruleBytes, setOf, setTotals, stepOf, Task } from './pair-nodes'
import { forbid, searchPairs } from './pair-search'
import { partitionBySet, partitionRows } from './partition-rows'
import { addToRows, clearSums, countColumn, histogramCounts, histogramPairs, subtractSums } from './trees'

/** Starts a tree. The first `numLearned` of the listed rows are its training rows. */
export function startPairTree(g: Grower, tree: u32, pairs: usize, numLearned: i32, numRows: i32): void {
  const root = nodeAt(g, 0)
  memory.fill(g.nodes, 0, offsetof<Node>())
  root.low = -Infinity
  root.high = Infinity
  root.end = root.otherStart = numLearned
  root.otherEnd = numRows
  root.sampleEnd = g.numSampleRows
  root.slot = -1
  g.tree = tree
  g.sampledSlot = -2
  g.pairs = pairs
  g.numNodes = g.numLeaves = 1
  g.numHistograms = g.numSets = 0
  giveHistogram(g, root, g.rules)
  setInt(g.leaves, 0, changetype<i32>(root))
}

/** Gives a node a new histogram, and a copy of some rules. The first table of rules stays empty. */
function giveHistogram(g: Grower, node: Node, rules: usize): void {
  node.histogram = g.histograms + g.numHistograms * g.histogramBytes - g.firstColumn * columnBytes
  g.numHistograms++
  node.rules = g.rules + g.numHistograms * g.numColumns * ruleBytes
  memory.copy(node.rules, rules, g.numColumns * ruleBytes)
}

/** Adds the settled splits to the tree, as long as they are the best. Lists the next jobs, and returns their number. */
export function planPairJobs(g: Grower): i32 {
  g.numJobs = g.numSearched = 0
  while (g.numLeaves < g.maxLeaves && g.numJobs == 0) {
    let at = 0
    for (let i = 1; i < g.numLeaves; i++) if (listed(g.leaves, i).gain > listed(g.leaves, at).gain) at = i
    const best = listed(g.leaves, at)
    if (best.gain <= 0 && best.task != Task.sum) break
    if (best.task == Task.none) addSplit(g, best, at)
    else listJobs(g, best)
  }
  return g.numJobs
}

/** Lists the best leaf, and other nodes that the tree will probably split later. A wrong guess costs time, but does not change the tree. */
function listJobs(g: Grower, best: Node): void {
  const ahead = (g.numNodes + 1) / 2 - g.numLeaves
  const most = min(g.maxJobs, min(2 * (g.maxLeaves - g.numLeaves) - 1, g.maxLeaves) - ahead)
  const leastGain = min(g.likelyGain, 0.8 * best.gain)
  setInt(g.jobs, g.numJobs++, changetype<i32>(best))
  if (g.isThrifty) {
    // The descendants of these nodes will take most of the remaining leaves.
    listBestJobs(g, min(most, (g.maxLeaves - g.numLeaves - ahead) / 3 + 1), leastGain)
    return
  }
  for (let i = 0; i < g.numNodes && g.numJobs < most; i++) {
    const node = nodeAt(g, i)
    if (node != best && node.task != Task.none && node.gain > leastGain) setInt(g.jobs, g.numJobs++, changetype<i32>(node))
  }
}

/** Fills the list after its first job with the nodes that have the highest gains. */
function listBestJobs(g: Grower, most: i32, leastGain: f64): void {
  for (let i = 0; i < g.numNodes && most > 1; i++) {
    const node = nodeAt(g, i)
    const toBeat = g.numJobs == most ? listed(g.jobs, most - 1).gain : leastGain
    if (node == listed(g.jobs, 0) || node.task == Task.none || node.gain <= toBeat) continue
    g.numJobs = min(g.numJobs + 1, most)
    let at = g.numJobs - 1
    for (; at > 1 && listed(g.jobs, at - 1).gain < node.gain; at--) setInt(g.jobs, at, intAt(g.jobs, at - 1))
    setInt(g.jobs, at, changetype<i32>(node))
  }
}

/** The sampled features of a node depend on its slot. If splits are tried before their turn, the search of the children must wait for it. */
function searchesLate(g: Grower): bool {
  return g.sampled != 0 && g.maxJobs > 1
}

/** Replaces leaf `at` by its children, and writes its split in the format of systems/trees/parts/tree.ts. */
function addSplit(g: Grower, node: Node, at: i32): void {
  const inner = g.numLeaves - 1
  const isLeftLarger = node.left.count > node.right.count
  const isMissedLeft = intAt(g.misses, node.feature) != 0 ? node.missingLeft != 0 : isLeftLarger
  let feature = node.feature
  if (node.bin < 0) {
    // Categories that no row has go where missing values go.
    for (let i = 0; i < 8; i++) setInt(g.sets, 8 * g.numSets + i, intAt(setOf(node), i) | (isMissedLeft ? intAt(g.unseen, 8 * feature + i) : 0))
    node.threshold = g.numSets++
    feature += 1 << 24
  }
  setInt(g.features, inner, isMissedLeft ? ~feature : feature)
  store<f64>(g.thresholds + (inner << 3), node.threshold)
  store<f64>(g.gains + (inner << 3), node.gain)
  if (node.slot >= 0) setInt(g.children, node.slot, inner)
  node.left.slot = 2 * inner
  node.right.slot = 2 * inner + 1
  if (searchesLate(g) && needsHistograms(g, node)) {
    search(g, node.left, 0)
    search(g, node.right, 0)
    g.numSearched = 0
  }
  for (let i = g.numLeaves++; i > at + 1; i--) setInt(g.leaves, i, intAt(g.leaves, i - 1))
  setInt(g.leaves, at, changetype<i32>(isLeftLarger ? node.right : node.left))
  setInt(g.leaves, at + 1, changetype<i32>(isLeftLarger ? node.left : node.right))
}

/** Moves the listed rows that go left to the front, and returns their number. The bins of the split's column are `step` bytes apart. */
export function partBy(g: Grower, node: Node, column: usize, step: u32, rows: usize, count: i32, spare: usize): i32 {
  if (count == 0) return 0
  const flag = intAt(g.places, node.feature) & 255
  // The bins of a shared column are rotated so that the flag becomes 255, the last one.
  if (flag > 0) return partitionRows(column, step, flag - 1, 255 - flag, rows, count, spare) as i32
  if (node.bin >= 0) return partitionRows(column, step, node.bin, node.missingLeft, rows, count, spare) as i32
  return partitionBySet(column, step, setOf(node), rows, count, spare) as i32
}

@inline
export function columnOf(g: Grower, node: Node): i32 {
  return intAt(g.places, node.feature) >> 8
}

/** Parts the positions [start, end) of `rows` by the split of a node, and returns the middle. */
export function partPairRows(g: Grower, node: Node, start: i32, end: i32): i32 {
  return start + partBy(g, node, g.columnBins + columnOf(g, node) * g.columnStep, g.rowStep as u32, g.rows + (start << 2), end - start, g.spare)
}

export function partNode(g: Grower, node: Node): void {
  node.middle = partPairRows(g, node, node.start, node.end)
  node.otherMiddle = partPairRows(g, node, node.otherStart, node.otherEnd)
}

/** Builds the histogram of the positions [start, end) of `rows`. */
export function sumRows(g: Grower, start: i32, end: i32, into: usize): void {
  const rows = g.rows + (start << 2)
  const count = (end - start) as usize
  into += g.firstSummed * columnBytes
  clearSums(into, g.used + (g.firstSummed << 2), g.numSummed)
  // A link of joined bins costs about twice as much as a bin of a row.
  const isJoint = g.numLinks > 0 && count * (g.width - g.codeWidth) >= 2 * g.numLinks
  if (isJoint) memory.fill(g.codeSums, 0, g.numCodes * columnBytes)
  // The result is stored, so that the compiler keeps the prefetch.
  if (isJoint) store<i32>(g.work, histogramPairs(g.codes, g.codeWidth, g.numCodes, rows, count, g.pairs, g.codeSums))
  else store<i32>(g.work, histogramPairs(g.bins + g.firstSummed, g.width, g.numSummed, rows, count, g.pairs, into))
  if (isJoint) spreadSums(g.codeSums, g.links, g.numLinks, into)
}

/** Counts this worker's rows of a node by bin. */
export function countRows(g: Grower, node: Node, into: usize): void {
  into += g.firstSummed * columnBytes
  clearSums(into, g.used + (g.firstSummed << 2), g.numSummed)
  histogramCounts(g.bins + g.firstSummed, g.width, g.numSummed, g.rows + (node.start << 2), node.end - node.start, into)
}

/** Like `countRows`, for the column of the node's split. */
export function countSplitColumn(g: Grower, node: Node, into: usize): void {
  countColumn(g.columnBins + columnOf(g, node) * g.columnStep, g.rowStep, g.rows + (node.start << 2), node.end - node.start, g.work, into)
}

/** Whether to count only the column of a split that has too few rows, which is often enough. */
export function countsOneColumn(g: Grower, node: Node): bool {
  return node.bin >= 0 && node.failures >= 0 && node.failures < g.maxFailures
}

/** Whether the children of a node may be split in turn. */
export function needsHistograms(g: Grower, node: Node): bool {
  return node.depth + 1 < g.maxDepth && g.numLeaves + 1 < g.maxLeaves && node.count / 3 >= g.minRows
}

/** Finds the best split in this worker's columns. `counts` is a histogram of row counts, or 0. */
export function search(g: Grower, node: Node, counts: usize): void {
  node.task = Task.split
  node.gain = 0
  if (counts != 0) node.failures = -1
  if (node.count / 2 < g.minRows) return
  setInt(g.searched, g.numSearched++, changetype<i32>(node))
  searchPairs(g, node, node.histogram, counts, g.firstColumn, g.endColumn)
}

/** Drops a split that has too few rows. If `countsOneColumn`, `counts` must have the counts of its column. */
export function reject(g: Grower, node: Node): void {
  if (countsOneColumn(g, node)) {
    node.failures++
    forbid(g, node, columnOf(g, node), g.counts)
    search(g, node, 0)
  } else if (node.failures < 0) node.gain = 0
  else node.task = Task.count
}

function newChild(g: Grower, parent: Node, side: i32, count: i32): Node {
  const child = nodeAt(g, g.numNodes++)
  memory.copy(changetype<usize>(child), changetype<usize>(parent), offsetof<Node>())
  child.gain = 0
  child.failures = 0
  child.depth++
  child.count = count
  child.gradient = side == 0 ? parent.leftGradient : parent.gradient - parent.leftGradient
  child.hessian = side == 0 ? parent.leftHessian : parent.hessian - parent.leftHessian
  // The slot chooses the sampled features. It is right if the parent is the best leaf.
  child.slot = 2 * (g.numLeaves - 1) + side
  return child
}

/** Creates the children of a parted node. Returns the child on one side with a new histogram, which the caller fills. */
export function addChildren(g: Grower, node: Node, numLeft: i32, fillsLeft: bool): Node {
  const left = newChild(g, node, 0, numLeft)
  const right = newChild(g, node, 1, node.count - numLeft)
  left.end = right.start = node.middle
  left.otherEnd = right.otherStart = node.otherMiddle
  left.sampleEnd = right.sampleStart = node.sampleMiddle
  const direction = g.directions == 0 ? 0 : intAt(g.directions, node.feature)
  if (direction != 0) {
    const middle = (stepOf(g, node, left.gradient, left.hessian) + stepOf(g, node, right.gradient, right.hessian)) / 2
    if (direction > 0) left.high = right.low = middle
    else left.low = right.high = middle
  }
  node.left = left
  node.right = right
  node.task = Task.none
  giveHistogram(g, fillsLeft ? left : right, node.rules)
  return fillsLeft ? left : right
}

/** Subtracts the columns [first, end) of the filled child from the parent, whose histogram the other child has. Then searches both. */
export function searchChildren(g: Grower, node: Node, filled: Node, first: i32, end: i32): void {
  subtractSums(node.histogram + first * columnBytes, filled.histogram + first * columnBytes, g.used + (first << 2), end - first)
  if (searchesLate(g)) return
  search(g, node.left, 0)
  search(g, node.right, 0)
}

/** Does a job with histograms of this worker's rows. For a split, the rows are parted, and `numLeft` of all workers' rows go left. */
export function settleOwnJob(g: Grower, node: Node, numLeft: i32): void {
  if (node.task == Task.sum) {
    sumRows(g, node.start, node.end, node.histogram)
    setTotals(g, node, node.histogram)
  } else if (node.task == Task.count) {
    countRows(g, node, g.counts)
    search(g, node, g.counts)
  } else if (min(numLeft, node.count - numLeft) < g.minRows) {
    if (countsOneColumn(g, node)) countSplitColumn(g, node, g.counts)
    reject(g, node)
  } else {
    const smaller = addChildren(g, node, numLeft, numLeft <= node.count - numLeft)
    if (!needsHistograms(g, node) || (node.count - smaller.count) / 2 < g.minRows) return
    sumRows(g, smaller.start, smaller.end, smaller.histogram)
    searchChildren(g, node, smaller, g.firstSummed, g.firstSummed + g.numSummed)
  }
}

/** Does the planned jobs on a worker that has the whole table. */
export function doPairJobs(g: Grower): void {
  for (let job = 0; job < g.numJobs; job++) {
    const node = listed(g.jobs, job)
    if (node.task == Task.split) partNode(g, node)
    settleOwnJob(g, node, node.middle - node.start)
    if (node.task == Task.sum) search(g, node, 0)
  }
}

export function growPairsAlone(g: Grower): void {
  while (planPairJobs(g) > 0) doPairJobs(g)
}

/** Writes the values of the leaves, and adds them to the scores of their rows. With `hasSteps`, `values` has the steps of the leaves. */
export function finishPairTree(g: Grower, hasSteps: bool, scores: usize): void {
  for (let i = 0; i < g.numLeaves; i++) {
    const leaf = listed(g.leaves, i)
    const at = g.values + (i << 3)
    const value = g.rate * (hasSteps ? min(max(load<f64>(at), leaf.low), leaf.high) : stepOf(g, leaf, leaf.gradient, leaf.hessian))
    store<f64>(at, value)
    if (leaf.slot >= 0) setInt(g.children, leaf.slot, ~i)
    addToRows(g.rows + (leaf.start << 2), leaf.end - leaf.start, value as f32, scores)
    addToRows(g.rows + (leaf.otherStart << 2), leaf.otherEnd - leaf.otherStart, value as f32, scores)
  }
}

function append(to: usize, from: usize, bytes: usize): usize {
  memory.copy(to, from, bytes)
  return to + bytes
}

function appendAsFloat32(to: usize, from: usize, count: i32): usize {
  for (let i = 0; i < count; i++, to += 4) store<f32>(to, load<f64>(from + (i << 3)) as f32)
  return to
}

/** Writes the record of the finished tree (pair-grower.ts, and `encodeTree`). Returns its smallest gain, or 0 if it has room for more leaves. */
export function writePairTree(g: Grower, gainUnit: f64, record: usize): f64 {
  const inner = g.numLeaves - 1
  const tree = record + 8 + 8 * g.maxLeaves
  v128.store(tree, i32x4(inner, g.isFloat64 ? ~g.numLeaves : g.numLeaves, 1 + (g.numSets << 16), 0))
  let end = append(tree + 12, g.features, 4 * inner)
  end = g.isFloat64 ? append(end, g.thresholds, 8 * inner) : appendAsFloat32(end, g.thresholds, inner)
  end = append(end, g.children, 8 * inner)
  end = appendAsFloat32(end, g.values, g.numLeaves)
  store<u32>(record, append(end, g.sets, 32 * g.numSets) - tree)
  let least: f64 = g.numLeaves < g.maxLeaves ? 0 : Infinity
  for (let i = 0; i < inner; i++) {
    const gain = load<f64>(g.gains + (i << 3)) * gainUnit
    store<f64>(record + (i << 3), gain, 8)
    least = min(least, gain)
  }
  return least
}
