/**
 * The best split of a leaf among all columns of a rank: the kernel's where values are only in order, and a plain search where they are categories, or where
 * the answer may only rise or fall with them.
 * @packageDocumentation
 */
import { missingBin, numBins, type Pair, type SplitLimits, type TreeKernels } from '../../kernels/trees.ts'
import { type BinEnds, between } from './bins.ts'
import { bestOf, bestSplit, noSplit, type Split } from './best-split.ts'
import type { Values } from './value-kind.ts'

/** Between which steps the rows of a leaf may end, so that constraints above it hold. */
export interface Bounds {
  readonly low: number
  readonly high: number
}

export const unbounded: Bounds = { low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY }

/** What columns are, beside numbers. */
export interface ColumnKinds {
  /** Columns whose values are categories 0 to 254, with the set of those that no row has, a bit each. */
  readonly categories: ReadonlyMap<number, Int32Array>
  /** 1: the answer may only rise with the column; −1: only fall; 0: anything. Absent: anything for all. */
  readonly monotonic?: readonly number[]
}

/** Columns of a histogram that a rank searches. */
export interface SearchedColumns {
  /** How many bins each has. */
  readonly used: Int32Array
  /** Those from here on are shared by several features. */
  readonly alone: number
  /** `[columns, 256]`: whose column it is; of a shared one, whose bin. */
  readonly owners: Int32Array
}

/** What a search needs of the leaf and the loss. */
export interface SearchLimits extends SplitLimits {
  /** −G/(H + λ) */
  step(leaf: Pair): number
  /** The size of one step, in the units of the pairs. */
  readonly stepUnit: number
  /** A hessian of 1, in the units of the pairs. */
  readonly hessianUnit: number
  /** Fewest rows of a leaf. */
  readonly minRows: number
}

/** A leaf whose best split is searched for. */
export interface SearchedLeaf extends Pair {
  readonly bounds: Bounds
  /** Rows of all ranks. */
  readonly count: number
}

/**
 * The best split of a leaf.
 *
 * Histograms do not count rows, so a side of the split may have fewer than `minRows`. The caller counts them, and searches again with `counts` if there are too
 * few. This costs less than counting the rows of every leaf by bin.
 * @param histogram - `[columns, 256, 2]`
 * @param counts - The same with numbers of rows in place of hessians: only splits with enough rows on both sides are considered
 */
export function findSplit(
  kernels: Pick<TreeKernels, 'bestBin' | 'bestFlag'>,
  histogram: Int32Array,
  { used, alone, owners }: SearchedColumns,
  leaf: SearchedLeaf,
  limits: SearchLimits,
  { categories, monotonic }: ColumnKinds,
  counts?: Int32Array,
): Split {
  const owner = (column: number): number => owners[column * numBins]
  const among = (start: number, end: number): Split => {
    const found = bestSplit(kernels, histogram.subarray(2 * numBins * start), used.subarray(start, end), leaf, limits)
    return found === noSplit ? found : { ...found, feature: owner(start + found.feature) }
  }
  const found: Split[] = []
  for (let column = 0; column < alone; column++) {
    const ofColumn = (sums: Int32Array): Int32Array => sums.subarray(2 * numBins * column, 2 * numBins * (column + 1))
    const [own, ownCounts] = [ofColumn(histogram), counts && ofColumn(counts)]
    const feature = owner(column)
    if (categories.has(feature)) found.push(categorySplit(own, used[column], feature, leaf, limits, ownCounts))
    else if (monotonic || counts) found.push(orderedSplit(own, feature, leaf, limits, monotonic?.[feature], ownCounts))
    else {
      const start = column
      while (column + 1 < alone && !categories.has(owner(column + 1))) column++
      found.push(among(start, column + 1))
    }
  }
  if (alone < used.length && !counts) found.push(flagSplit(kernels, histogram, { used, alone, owners }, leaf, limits))
  for (let column = alone; counts && column < used.length; column++)
    for (let slot = column * numBins + 1; slot < column * numBins + used[column]; slot++) {
      const rows = counts[2 * slot]
      const right = pairIn(histogram, slot)
      if (Math.min(rows, leaf.count - rows) < limits.minRows || right.hessian < limits.leastHessian) continue
      const split = splitByFlag(right, owners[slot], leaf, limits.l2)
      if (split.hessian >= limits.leastHessian) found.push(split)
    }
  return bestOf(found)
}

/**
 * Moves the cut of a split to the middle between the rows of the leaf on both sides of it, as in trees that look at the values themselves. Other rows may lie between them:
 * those that a round has not drawn, and new ones.
 */
export function centred(split: Split, histogram: Int32Array, { alone, owners }: SearchedColumns, ends: BinEnds, cuts: Values): Split {
  const { feature } = split
  if (split.gain <= 0 || split.set) return split
  let column = 0
  while (column < alone && owners[column * numBins] !== feature) column++
  const hasRows = (bin: number): boolean => histogram[2 * (column * numBins + bin)] !== 0
  let [last, next] = [split.bin, split.bin + 1]
  while (last >= 0 && !hasRows(last)) last--
  while (next < missingBin && !hasRows(next)) next++
  // Features that share a column have one cut, and missing values no place among the others.
  if (column === alone || last < 0 || next === missingBin) return split
  const at = feature * numBins
  const threshold = between(ends.highest[at + last], ends.lowest[at + next], cuts)
  let bin = last
  while (bin + 1 < next && ends.highest[at + bin + 1] <= threshold) bin++
  return { ...split, bin, ...(ends.isWhole && { threshold }) }
}

/** The best split by one of the features that share columns. */
function flagSplit(
  kernels: Pick<TreeKernels, 'bestFlag'>,
  histogram: Int32Array,
  { used, alone, owners }: SearchedColumns,
  leaf: Pair,
  limits: SplitLimits,
): Split {
  const at = kernels.bestFlag(histogram.subarray(2 * numBins * alone), used.subarray(alone), leaf, limits)
  if (at < 0) return noSplit
  const slot = numBins * alone + at
  return splitByFlag(pairIn(histogram, slot), owners[slot], leaf, limits.l2)
}

/** Sends the rows right that have the feature. */
function splitByFlag(right: Pair, feature: number, leaf: Pair, l2: number): Split {
  const left = without(leaf, right)
  const gain = share(left, l2) + share(right, l2) - share(leaf, l2)
  return { gain, feature, bin: 0, missingLeft: false, ...left }
}

const share = ({ gradient, hessian }: Pair, l2: number): number => (gradient * gradient) / (hessian + l2)
const without = (all: Pair, part: Pair): Pair => ({ gradient: all.gradient - part.gradient, hessian: all.hessian - part.hessian })
const pairIn = (histogram: Int32Array, bin: number): Pair => ({
  hessian: histogram[2 * bin],
  gradient: histogram[2 * bin + 1],
})

/** Fewest rows of a category that goes left, and the hessian that is added to that of each. */
const leastSupport = 10

/**
 * Categories by rising mean gradient, cut like values, from both ends to the middle; those of few rows go right.
 * @see Fisher, On grouping for maximum homogeneity, JASA 53, 1958
 */
function categorySplit(
  histogram: Int32Array,
  used: number,
  feature: number,
  leaf: SearchedLeaf,
  { l2, leastHessian, hessianUnit, minRows }: SearchLimits,
  counts?: Int32Array,
): Split {
  const rows = leaf.count / leaf.hessian
  const smooth = leastSupport * hessianUnit
  const some: (Pair & { readonly bin: number; readonly mean: number })[] = []
  for (let bin = 0; bin <= missingBin; bin = bin + 1 === used ? missingBin : bin + 1) {
    const [hessian, gradient] = [histogram[2 * bin], histogram[2 * bin + 1]]
    if (hessian * rows >= leastSupport) some.push({ bin, hessian, gradient, mean: gradient / (hessian + smooth) })
  }
  some.sort((a, b) => a.mean - b.mean)
  let best = noSplit
  let chosen = some
  for (const [order, most] of [
    [some, Math.floor((some.length + 1) / 2)],
    [some.toReversed(), Math.floor((some.length + 1) / 2) - 1],
  ] as const) {
    let left: Pair = { gradient: 0, hessian: 0 }
    let rowsLeft = 0
    for (let i = 0; i < most && some.length > 1; i++) {
      const { gradient, hessian, bin } = order[i]
      left = { gradient: left.gradient + gradient, hessian: left.hessian + hessian }
      rowsLeft += counts?.[2 * bin] ?? 0
      const right = without(leaf, left)
      if (left.hessian < leastHessian || (counts && rowsLeft < minRows)) continue
      if (right.hessian < leastHessian || right.hessian <= 0 || (counts && leaf.count - rowsLeft < minRows)) break
      const gain = share(left, l2) + share(right, l2) - share(leaf, l2)
      if (gain <= best.gain) continue
      best = { gain, feature, bin: 0, missingLeft: false, ...left }
      chosen = order.slice(0, i + 1)
    }
  }
  if (best === noSplit) return best
  const set = new Int32Array(8)
  for (const { bin } of chosen) set[bin >> 5] = set[bin >> 5] | (1 << (bin & 31))
  return { ...best, missingLeft: chosen.some(({ bin }) => bin === missingBin), set }
}

/**
 * Like the kernel's. With a `direction`, steps are held within the bounds of the leaf, and in the order that the column asks for; with `counts`, both sides have
 * enough rows.
 */
function orderedSplit(
  histogram: Int32Array,
  feature: number,
  leaf: SearchedLeaf,
  { leastHessian, step, stepUnit, l2, minRows }: SearchLimits,
  direction: number | undefined,
  counts?: Int32Array,
): Split {
  const missing = pairIn(histogram, missingBin)
  const hasMissing = missing.hessian !== 0 || missing.gradient !== 0
  const worth = (pair: Pair): number =>
    direction === undefined ? share(pair, l2) : -stepUnit * pair.gradient * held(step(pair), leaf.bounds)
  let best = noSplit
  for (const missingLeft of hasMissing ? [false, true] : [false]) {
    let left: Pair = missingLeft ? missing : { gradient: 0, hessian: 0 }
    let rows = missingLeft ? (counts?.[2 * missingBin] ?? 0) : 0
    for (let bin = 0; bin < missingBin; bin++) {
      const own = pairIn(histogram, bin)
      rows += counts?.[2 * bin] ?? 0
      if (own.hessian === 0) continue
      left = { gradient: left.gradient + own.gradient, hessian: left.hessian + own.hessian }
      const right = without(leaf, left)
      if (left.hessian < leastHessian || (counts && rows < minRows)) continue
      if (right.hessian < leastHessian || right.hessian <= 0 || (counts && leaf.count - rows < minRows)) break
      if (direction && direction * (held(step(right), leaf.bounds) - held(step(left), leaf.bounds)) < 0) continue
      const gain = worth(left) + worth(right) - worth(leaf)
      if (gain > best.gain) best = { gain, feature, bin, missingLeft, ...left }
    }
  }
  return best
}

/** A step within bounds. */
export function held(step: number, { low, high }: Bounds): number {
  return Math.min(Math.max(step, low), high)
}

/** Bounds of the children of a split: they meet in the middle where the answer may only rise or fall. */
export function boundsBelow(bounds: Bounds, direction: number, left: number, right: number): readonly [Bounds, Bounds] {
  if (direction === 0) return [bounds, bounds]
  const middle = (held(left, bounds) + held(right, bounds)) / 2
  const [below, above] = [
    { low: bounds.low, high: middle },
    { low: middle, high: bounds.high },
  ]
  return direction > 0 ? [below, above] : [above, below]
}
