/**
 * Grows a gradient-boosting tree, best leaf first, on the rows of all workers. A *pair* is the hessian and the gradient of a row. Both are
 * integers, so their sums are exact, and the tree is the same for any number of workers.
 *
 *   fill     histogram of the smaller child      own rows only
 *   sum      over the workers                    a worker keeps the features that it searches
 *   larger = parent − smaller                    no rows are read
 *   search   both children                       own features; the best split of all workers wins
 */
import { type Bins, missingBin, numBins, type Pair, type Places, type TreeKernels } from '../../../base/kernels/trees.ts'
import type { F64, I32, U8 } from '../../../base/memory/dtype.ts'
import type { Task } from '../../../engine/roles/role.ts'
import { noSplit, type Split } from './best-split.ts'
import type { BinEnds } from './bins.ts'
import {
  type Bounds,
  boundsBelow,
  centred,
  type ColumnKinds,
  findSplit,
  clamp,
  type SearchedColumns,
  type SearchedLeaf,
  type SearchLimits,
  unbounded,
} from './find-split.ts'
import type { FinishedLeaf } from './losses.ts'
import { type Tree, TreeBuilder } from './tree.ts'
import type { Values } from './value-kind.ts'

/** The arrays with which one worker grows a tree. */
export interface PairRows {
  readonly kernels: TreeKernels
  readonly bins: Bins
  readonly cuts: Values
  /** If given, thresholds are moved midway between the rows of their leaf. */
  readonly ends?: BinEnds | undefined
  /** `[rows, 2]`: hessian, gradient. */
  readonly pairs: I32
  /** The numbers of the training rows, which growing reorders. `spare` is a buffer of the same length. */
  readonly rows: I32
  readonly spare: I32
  /** Other rows, which only get the values of their leaves. */
  readonly others: I32
  /** The histogram of this worker's rows, `[columns, 256, 2]`. It has all columns, padded to an equal number per worker. */
  readonly histogram: I32
  /** For each leaf, the histogram of all workers' rows in the columns that this worker searches. */
  readonly searched: readonly I32[]
  /** Like `searched`, but with row counts, and for one leaf at a time. */
  readonly counts: I32
  /** For each leaf, the bins that may leave enough rows on both sides. Empty if there are several workers. */
  readonly allowed: readonly U8[]
  /** The columns that this worker searches. */
  readonly own: SearchedColumns & { readonly used: I32 }
  /** The number of bins of every column. `places` maps features to columns. */
  readonly used: I32
  readonly places: Places
  readonly kinds: ColumnKinds
  /** Non-zero for features with a missing value in some row. For other features, missing values go to the side with more rows. */
  readonly misses: ArrayLike<number>
  /** 256 bytes that mark the bins that go left. */
  readonly sides: U8
  /** The loss reduction of each column, which growing adds to. */
  readonly gains: Float64Array
}

/** The communication between workers. */
export interface Together {
  /** Sums numbers over the workers, in place. */
  add(own: F64): Task
  /**
   * Sums histograms over the workers, and gives this worker the features that it searches. Absent if a worker keeps its own histograms.
   */
  readonly sum?: (own: I32, searched: I32) => Task
  /** Returns the best split of all workers for each leaf, given this worker's splits. */
  best(found: readonly Split[]): Task<readonly Split[]>
  /**
   * For workers with different columns: moves the rows that go left to the front, and returns their number.
   * @param partOwn - Does this with the bins, which only the owner of the feature has
   */
  readonly part?: (split: Split, rows: I32, partOwn: (split: Split, rows: I32) => number) => Task<number>
  /** For voting: chooses some columns, sums their histograms over the workers, and returns those that this worker searches. */
  readonly elect?: (leaf: OwnLeaf, limits: SearchLimits, counts?: I32) => Task<Searched>
}

/** A leaf whose histogram may contain only this worker's rows. */
export interface OwnLeaf extends SearchedLeaf {
  /** The range of its rows in `rows`. */
  readonly ofRows: Range
  readonly histogram: I32
}

/** The histogram of a leaf in some columns, with its row counts if they are needed. */
export interface Searched {
  readonly columns: SearchedColumns
  readonly histogram: I32
  readonly counts: I32 | undefined
}

/** When to stop growing, in the units of the pairs, and how to compute leaf values. */
export interface GrowLimits {
  readonly leaves: number
  readonly depth: number
  readonly search: SearchLimits
  /** The learning rate. */
  readonly rate: number
  /** Computes the steps of finished leaves, for losses whose steps do not follow from the pairs. */
  readonly steps?: ((leaves: readonly FinishedLeaf[]) => Task<Float64Array>) | undefined
  /** Converts a gain from the units of the pairs to those of the loss. */
  readonly gainUnit: number
}

type Range = readonly [start: number, end: number]

/** Leaves are created in one place and then mutated, because copying them took as long as the search. */
interface Leaf extends OwnLeaf {
  readonly ofOthers: Range
  readonly depth: number
  histogram: I32
  allowed: U8 | undefined
  split: Split
}

/** @param onLeaf - Receives this worker's rows of a finished leaf, and its value */
export function* growPairTree(
  data: PairRows,
  limits: GrowLimits,
  { add, sum, best, elect, part: partTogether }: Together,
  onLeaf: (rows: I32, value: number) => void,
): Task<Tree> {
  const { kernels, bins, cuts, pairs, rows, spare, others, histogram, searched, counts, own, used, places, kinds, sides, gains } = data
  const { search } = limits
  const nodes = new TreeBuilder(1, cuts instanceof Float64Array ? Float64Array : Float32Array)

  /** Builds the histogram of these rows over all workers. @param total - Receives this worker's total (g, h) */
  function* fill([start, end]: Range, into: I32, total?: F64): Task {
    const sums = sum ? histogram : into
    kernels.clear(sums, used)
    if (into === counts) kernels.histogramCounts(bins, rows.subarray(start, end), sums)
    else kernels.histogramPairs(bins, rows.subarray(start, end), pairs, sums)
    total?.set(totalOf(sums))
    if (sum) yield* sum(histogram, into)
  }

  /** Moves the rows that go left to the front, and returns their number. */
  function part({ feature, bin, missingLeft, set }: Split, ofLeaf: I32): number {
    const place = places.of[feature]
    const [column, flag] = [place >> 8, place & 255]
    if (flag > 0) return kernels.partitionFlag(bins, column, flag, ofLeaf, spare)
    if (!set) return kernels.partition(bins, column, bin, missingLeft, ofLeaf, spare)
    for (let each = 0; each < numBins; each++) sides[each] = (set[each >> 5] >> (each & 31)) & 1
    return kernels.partitionBy(bins, column, sides, ofLeaf, spare)
  }

  const ofAll = searched[0]
  const whole = new Float64Array(3)
  yield* fill([0, rows.length], ofAll, whole)
  whole[2] = rows.length
  yield* add(whole)
  const [gradient, hessian, count] = whole as unknown as [number, number, number]
  /** The best split of a leaf among the columns that this worker searches. */
  const find = (leaf: Leaf, elected: Searched | undefined, counted?: I32): Split => {
    const of = elected ?? { columns: own, histogram: leaf.histogram, counts: counted }
    const found = findSplit(kernels, of.histogram, of.columns, leaf, search, kinds, of.counts)
    return data.ends ? centred(found, of.histogram, of.columns, data.ends, cuts) : found
  }

  const newLeaf = (
    ofRows: Range,
    ofOthers: Range,
    count: number,
    { gradient, hessian }: Pair,
    bounds: Bounds,
    depth: number,
    slot: number,
  ): Leaf => ({ ofRows, ofOthers, count, gradient, hessian, bounds, depth, slot, histogram: ofAll, allowed: undefined, split: noSplit })

  const root = newLeaf([0, rows.length], [0, others.length], count, { gradient, hessian }, unbounded, 0, -1)
  root.allowed = data.allowed.at(0)
  for (let at = 0; root.allowed && at < root.allowed.length; at++) root.allowed[at] = at % 2 === 0 ? 0 : missingBin
  const leaves = [root]
  const ofLeft = new Float64Array(1)
  if (count >= 2 * search.minRows) root.split = (yield* best([find(root, elect && (yield* elect(root, search)))]))[0]
  while (leaves.length < limits.leaves) {
    let at = 0
    for (let i = 1; i < leaves.length; i++) if (leaves[i].split.gain > leaves[at].split.gain) at = i
    const leaf = leaves[at]
    const { ofRows, ofOthers, bounds, split } = leaf
    const [start, end] = ofRows
    if (split.gain <= 0) break
    const ofLeaf = rows.subarray(start, end)
    const middle = start + (partTogether ? yield* partTogether(split, ofLeaf, part) : part(split, ofLeaf))
    ofLeft[0] = middle - start
    yield* add(ofLeft)
    const numLeft = ofLeft[0]
    const numRight = leaf.count - numLeft
    if (Math.min(numLeft, numRight) < search.minRows) {
      const place = places.of[split.feature]
      if (leaf.allowed && !split.set && (place & 255) === 0) {
        // Counting one column is often enough. The children have fewer rows, so the bins that it rules out stay ruled out for them.
        kernels.findAllowed(bins, place >> 8, ofLeaf, search.minRows, counts, leaf.allowed)
        leaf.split = find(leaf, undefined)
      } else {
        yield* fill(ofRows, counts)
        leaf.split = (yield* best([find(leaf, elect && (yield* elect(leaf, search, counts)), counts)]))[0]
      }
      continue
    }
    const { feature } = split
    const isMissedLeft = data.misses[feature] ? split.missingLeft : numLeft > numRight
    const threshold = split.threshold ?? cuts[feature * numBins + split.bin]
    // Categories that no row has go where missing values go.
    const unseen = isMissedLeft ? kinds.categories.get(feature) : undefined
    const slot = nodes.split(feature, isMissedLeft, threshold, unseen ? split.set?.map((word, i) => word | unseen[i]) : split.set)
    nodes.join(leaf.slot, slot / 2)
    gains[feature] = gains[feature] + split.gain * limits.gainUnit
    let otherMiddle = ofOthers[0]
    if (ofOthers[1] > ofOthers[0]) {
      const leftOut = others.subarray(...ofOthers)
      otherMiddle += partTogether ? yield* partTogether(split, leftOut, part) : part(split, leftOut)
    }
    const depth = leaf.depth + 1
    const rest = { gradient: leaf.gradient - split.gradient, hessian: leaf.hessian - split.hessian }
    const direction = kinds.monotonic?.[feature] ?? 0
    const [below, above] = direction === 0 ? [bounds, bounds] : boundsBelow(bounds, direction, search.step(split), search.step(rest))
    const left = newLeaf([start, middle], [ofOthers[0], otherMiddle], numLeft, split, below, depth, slot)
    const right = newLeaf([middle, end], [otherMiddle, ofOthers[1]], numRight, rest, above, depth, slot + 1)
    const [smaller, larger] = numLeft <= numRight ? [left, right] : [right, left]
    // Search the children only if they can still be split.
    if (depth < limits.depth && leaves.length + 1 < limits.leaves && larger.count >= 2 * search.minRows) {
      smaller.histogram = searched[leaves.length]
      larger.histogram = leaf.histogram
      larger.allowed = leaf.allowed
      smaller.allowed = data.allowed.at(leaves.length)
      if (leaf.allowed) smaller.allowed?.set(leaf.allowed)
      yield* fill(smaller.ofRows, smaller.histogram)
      kernels.subtract(larger.histogram, smaller.histogram, own.used)
      const ofSmaller = smaller.count >= 2 * search.minRows ? find(smaller, elect && (yield* elect(smaller, search))) : noSplit
      const splits = yield* best([ofSmaller, find(larger, elect && (yield* elect(larger, search)))])
      smaller.split = splits[0]
      larger.split = splits[1]
    }
    leaves.splice(at, 1, smaller, larger)
  }

  const finished = leaves.map(({ ofRows, gradient, hessian }) => ({ gradient, hessian, rows: rows.subarray(...ofRows) }))
  const steps = limits.steps ? yield* limits.steps(finished) : finished.map(search.step)
  for (const [i, { slot, bounds, ofOthers }] of leaves.entries()) {
    const value = Math.fround(limits.rate * clamp(steps[i], bounds))
    nodes.join(slot, nodes.leaf(value))
    onLeaf((finished[i] as FinishedLeaf).rows, value)
    if (ofOthers[1] > ofOthers[0]) onLeaf(others.subarray(...ofOthers), value)
  }
  return nodes.tree()
}

/** Σ (g, h) over this worker's rows. Each row is in exactly one bin of the first column. */
export function totalOf(histogram: I32): F64 {
  const sums = new Float64Array(2)
  for (let slot = 0; slot < 2 * numBins; slot += 2) {
    sums[0] = sums[0] + histogram[slot + 1]
    sums[1] = sums[1] + histogram[slot]
  }
  return sums
}
