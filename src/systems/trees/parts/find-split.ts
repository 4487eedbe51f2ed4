/**
 * Finds the best split of a leaf among a worker's columns. A kernel searches numeric features. Categorical features and monotonic
 * constraints use a plain search.
 */
import { missingBin, numBins, type Pair, type SplitLimits, type TreeKernels } from '../../../base/kernels/trees.ts'
import { type BinEnds, between } from './bins.ts'
import { bestSplit, noSplit, type Split } from './best-split.ts'
import { categorySplit } from './category-split.ts'
import type { Values } from './value-kind.ts'

/** The range of steps that the monotonic constraints above a leaf allow. */
export interface Bounds {
  readonly low: number
  readonly high: number
}

export const unbounded: Bounds = { low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY }

/** The categorical and monotonic columns. */
export interface ColumnKinds {
  /** The columns whose values are categories 0 to 254, each with a bit set of the categories that no row has. */
  readonly categories: ReadonlyMap<number, Int32Array>
  /** 1 if the prediction may only rise with the column, −1 if it may only fall, and otherwise 0 (default: all 0). */
  readonly monotonic?: readonly number[]
}

/** The columns of a histogram that one worker searches. */
export interface SearchedColumns {
  /** The number of bins of each column. */
  readonly used: Int32Array
  /** Columns from this index on are shared by several features. */
  readonly alone: number
  /** `[columns, 256]`: the feature of each column, or, in a shared column, of each bin. */
  readonly owners: Int32Array
}

/** The limits of a split search, and the units of the loss. */
export interface SearchLimits extends SplitLimits {
  /** −G/(H + λ) */
  step(leaf: Pair): number
  /** The size of one step, in the units of the pairs. */
  readonly stepUnit: number
  /** A hessian of 1, in the units of the pairs. */
  readonly hessianUnit: number
  /** Fewest rows of a leaf. */
  readonly minRows: number
  /** Marks the features that may split a leaf (default: all). */
  readonly sampleFeatures?: ((slot: number) => Uint8Array) | undefined
}

/** A leaf to be split. */
export interface SearchedLeaf extends Pair {
  /** Its index in the `children` array of the tree. */
  readonly slot: number
  readonly bounds: Bounds
  /** The number of its rows over all workers. */
  readonly count: number
  /** For each column, bins outside of which a split is known to leave too few rows on a side; see `TreeKernels.findAllowed`. */
  readonly allowed?: Uint8Array | undefined
}

/**
 * The best split of a leaf.
 *
 * Histograms do not count rows, so a side of the split may have fewer than `minRows`. The caller counts them, and searches again with
 * `counts` if there are too few. This costs less than counting the rows of every leaf by bin.
 * @param histogram - `[columns, 256, 2]`
 * @param counts - A histogram with row counts instead of hessians. If given, only splits with enough rows on both sides are considered.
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
    const ofAll = start === 0 && end === used.length
    const found = ofAll
      ? bestSplit(kernels, histogram, used, leaf, limits, leaf.allowed)
      : bestSplit(
          kernels,
          histogram.subarray(2 * numBins * start),
          used.subarray(start, end),
          leaf,
          limits,
          leaf.allowed?.subarray(4 * start),
        )
    const { gain, feature, bin, missingLeft, gradient, hessian } = found
    return found === noSplit ? found : { gain, feature: owner(start + feature), bin, missingLeft, gradient, hessian }
  }
  const ofColumn = (sums: Int32Array, column: number): Int32Array => sums.subarray(2 * numBins * column, 2 * numBins * (column + 1))
  const sampled = limits.sampleFeatures?.(leaf.slot)
  let best = noSplit
  const consider = (split: Split): void => {
    if (split.gain > best.gain) best = split
  }
  for (let column = 0; column < alone; column++) {
    const ownCounts = counts && ofColumn(counts, column)
    const feature = owner(column)
    if (sampled?.[feature] === 0) continue
    if (categories.has(feature))
      consider(categorySplit(ofColumn(histogram, column), used[column], feature, leaf, limits, best.gain, ownCounts))
    else if (monotonic || counts)
      consider(orderedSplit(ofColumn(histogram, column), feature, leaf, limits, monotonic?.[feature], ownCounts))
    else {
      const start = column
      while (column + 1 < alone && !categories.has(owner(column + 1)) && sampled?.[owner(column + 1)] !== 0) column++
      consider(among(start, column + 1))
    }
  }
  const checksFlags = counts !== undefined || sampled !== undefined
  if (alone < used.length && !checksFlags) consider(flagSplit(kernels, histogram, { used, alone, owners }, leaf, limits))
  for (let column = alone; checksFlags && column < used.length; column++)
    for (let slot = column * numBins + 1; slot < column * numBins + used[column]; slot++) {
      if (sampled?.[owners[slot]] === 0) continue
      if (counts && Math.min(counts[2 * slot], leaf.count - counts[2 * slot]) < limits.minRows) continue
      const right = pairIn(histogram, slot)
      if (right.hessian < limits.leastHessian) continue
      const split = splitByFlag(right, owners[slot], leaf, limits.l2)
      if (split.hessian >= limits.leastHessian) consider(split)
    }
  return best
}

/**
 * Moves a split's cut midway between the leaf's nearest rows on both sides, as trees without bins do. This matters for rows that fall into
 * the gap: those that a round has not sampled, and new ones.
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
  // Keep the cut if the feature shares a column, because it has only one, or if one side has only missing values.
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

/** The split that sends the rows with the feature to the right. */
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

/**
 * The kernel's search, with constraints. With a `direction`, steps are clamped to the leaf's bounds and must be monotonic. With `counts`,
 * both sides must have enough rows.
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
    direction === undefined ? share(pair, l2) : -stepUnit * pair.gradient * clamp(step(pair), leaf.bounds)
  let best = noSplit
  for (const missingLeft of hasMissing ? [false, true] : [false]) {
    let left: Pair = missingLeft ? missing : { gradient: 0, hessian: 0 }
    let rows = missingLeft ? (counts?.[2 * missingBin] ?? 0) : 0
    for (let bin = 0; bin < missingBin; bin++) {
      const own = pairIn(histogram, bin)
      rows += counts?.[2 * bin] ?? 0
      // A hessian may be rounded to 0 while its gradient is not.
      if (own.hessian === 0 && own.gradient === 0) continue
      left = { gradient: left.gradient + own.gradient, hessian: left.hessian + own.hessian }
      if (own.hessian === 0) continue
      const right = without(leaf, left)
      if (left.hessian < leastHessian || (counts && rows < minRows)) continue
      if (right.hessian < leastHessian || right.hessian <= 0 || (counts && leaf.count - rows < minRows)) break
      if (direction && direction * (clamp(step(right), leaf.bounds) - clamp(step(left), leaf.bounds)) < 0) continue
      const gain = worth(left) + worth(right) - worth(leaf)
      if (gain > best.gain) best = { gain, feature, bin, missingLeft, ...left }
    }
  }
  return best
}

/** Clamps a step to the bounds. */
export function clamp(step: number, { low, high }: Bounds): number {
  return Math.min(Math.max(step, low), high)
}

/** The bounds of a split's children. With a monotonic constraint, the midpoint of their steps separates them. */
export function boundsBelow(bounds: Bounds, direction: number, left: number, right: number): readonly [Bounds, Bounds] {
  if (direction === 0) return [bounds, bounds]
  const middle = (clamp(left, bounds) + clamp(right, bounds)) / 2
  const [below, above] = [
    { low: bounds.low, high: middle },
    { low: middle, high: bounds.high },
  ]
  return direction > 0 ? [below, above] : [above, below]
}
