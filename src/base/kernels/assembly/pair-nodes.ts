// The state of a growing boosted tree. It lives in memory, because the workers of `virtual` share the globals of this module.
// base/kernels/pair-grower.ts lists the fields in the same order, and describes those that the caller sets.

import { intAt } from './basics'

/** The bytes of one column in a histogram, and in the table of a node's forbidden splits. */
export const columnBytes = 2048
export const ruleBytes = 32

export const enum Kind { ordered, categories, shared }

/** The next task of a node: to sum the rows of the root, to try its split, or to count its rows by bin. */
export const enum Task { sum, split, count, none }

export const enum Message { none, sums, splits }

/** The best split of a node. A gain of 0 stands for none. */
@unmanaged
export class Split {
  gain: f64
  threshold: f64
  feature: i32
  /** The highest bin that goes left, or -1 for categories. */
  bin: i32
  missingLeft: i32
  leftGradient: i32
  leftHessian: i32
  /** The rank that found the split. */
  finder: i32
  /** A bit set of the categories that go left. It comes last, so that messages can leave it out. */
  set0: u64
  set1: u64
  set2: u64
  set3: u64
}

@unmanaged
export class Node extends Split {
  /** The steps that the monotonic constraints above the node allow. */
  low: f64
  high: f64
  task: Task
  /** The sums over the rows of all workers. */
  gradient: i32
  hessian: i32
  count: i32
  /** This worker's training rows in `rows`. Those before the middle go left. */
  start: i32
  middle: i32
  end: i32
  /** The same for the rows that only get the values of their leaves. */
  otherStart: i32
  otherMiddle: i32
  otherEnd: i32
  /** The address that column 0 has, or would have, in the node's histogram. */
  histogram: usize
  sampleStart: i32
  sampleMiddle: i32
  sampleEnd: i32
  /** The splits that are known to leave too few rows on a side; see `forbid`. */
  rules: usize
  /** How many splits of this node had too few rows, or -1 after all columns were counted. */
  failures: i32
  depth: i32
  /** The index in the `children` of the tree. */
  slot: i32
  left: Node
  right: Node
}

@unmanaged
export class Grower {
  l2: f64
  leastHessian: f64
  hessianUnit: f64
  stepUnit: f64
  stepFactor: f64
  rate: f64
  likelyGain: f64
  // The table.
  bins: usize
  width: usize
  columnBins: usize
  columnStep: i32
  rowStep: usize
  numColumns: i32
  numFeatures: i32
  used: usize
  kinds: usize
  owners: usize
  places: usize
  ranking: usize
  directions: usize
  misses: usize
  unseen: usize
  cuts: usize
  isFloat64: i32
  lowest: usize
  highest: usize
  hasAllEnds: i32
  codes: usize
  codeWidth: usize
  codeSums: usize
  links: usize
  numLinks: usize
  numCodes: usize
  // The limits.
  maxLeaves: i32
  maxDepth: i32
  minRows: i32
  maxJobs: i32
  /** Whether a needless job costs more than a message. */
  isThrifty: i32
  maxFailures: i32
  // The features that may split a node: how many, and a byte for each that is valid for the node with `sampledSlot`.
  numSampled: i32
  sampled: usize
  sampledSlot: i32
  seed: u32
  tree: u32
  // The workers.
  rank: i32
  worldSize: i32
  blocks: i32
  firstColumn: i32
  endColumn: i32
  firstSummed: i32
  numSummed: i32
  stride: i32
  /** Whether the inbox has the sum of all messages. */
  hasTotals: i32
  splitBytes: i32
  /** Where the message of each block starts in the outbox, and how far it is written. */
  starts: usize
  cursors: usize
  outbox: usize
  inbox: usize
  sampleBins: usize
  sampleRows: usize
  numSampleRows: i32
  // The buffers.
  pairs: usize
  rows: usize
  spare: usize
  nodes: usize
  histograms: usize
  histogramBytes: i32
  rules: usize
  scratch: usize
  counts: usize
  work: usize
  leaves: usize
  jobs: usize
  searched: usize
  // The result.
  features: usize
  thresholds: usize
  children: usize
  sets: usize
  gains: usize
  values: usize
  numLeaves: i32
  numSets: i32
  numJobs: i32
  numSearched: i32
  numNodes: i32
  numHistograms: i32
  // The meetings of threads, and what this one has sent for the tree.
  meeting: usize
  polls: i32
  numMessages: i32
  numWords: i32
  numArrivals: i32
  numFailures: i32
  awaited: Message
}

@inline
export function listed(list: usize, i: i32): Node {
  return changetype<Node>(intAt(list, i))
}

@inline
export function nodeAt(g: Grower, i: i32): Node {
  return changetype<Node>(g.nodes + i * offsetof<Node>())
}

@inline
export function setOf(split: Split): usize {
  return changetype<usize>(split) + offsetof<Split>('set0')
}

/** The Newton step -G/(H + l2), within the bounds of a node. */
export function stepOf(g: Grower, node: Node, gradient: i32, hessian: i32): f64 {
  const step = gradient == 0 || hessian == 0 ? 0 : (-g.stepFactor * gradient) / (g.l2 + hessian) / g.stepUnit
  return min(max(step, node.low), node.high)
}

/** Sets the sums of a node from a histogram of its rows. Each row is in exactly one bin of the first column. */
export function setTotals(g: Grower, node: Node, histogram: usize): void {
  histogram += g.firstSummed * columnBytes
  let sum = load<i64>(histogram, 2040)
  for (let bin = 0; bin < intAt(g.used, g.firstSummed); bin++) sum += load<i64>(histogram + (bin << 3))
  node.hessian = sum as i32
  node.gradient = (sum >> 32) as i32
  node.count = node.end - node.start
}
