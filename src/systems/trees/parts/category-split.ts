/** The best split of a categorical column. It runs for every such column in every leaf, so its loops allocate nothing. */
import { missingBin, numBins } from '../../../base/kernels/trees.ts'
import { noSplit, type Split } from './best-split.ts'
import type { SearchedLeaf, SearchLimits } from './find-split.ts'

/** Minimum number of rows of a category that goes left. Also added to each category's hessian, for smoothing. */
const leastSupport = 10

/** The result of {@link sortCategories}. */
const sortedBins = new Uint8Array(numBins)
const sortedMeans = new Float64Array(numBins)

/** Sorts the bins with enough rows by their mean gradient, and returns their number. */
function sortCategories(histogram: Int32Array, used: number, rowsPerHessian: number, smooth: number): number {
  let size = 0
  for (let bin = 0; bin <= missingBin; bin = bin + 1 === used ? missingBin : bin + 1) {
    if (!(histogram[2 * bin] * rowsPerHessian >= leastSupport)) continue
    const mean = histogram[2 * bin + 1] / (histogram[2 * bin] + smooth)
    let at = size++
    for (; at > 0 && sortedMeans[at - 1] > mean; at--) {
      sortedBins[at] = sortedBins[at - 1]
      sortedMeans[at] = sortedMeans[at - 1]
    }
    sortedBins[at] = bin
    sortedMeans[at] = mean
  }
  return size
}

/**
 * Sorts the categories by mean gradient and searches cuts from both ends to the middle. Rare categories go right.
 * @param leastGain - Only a split with a higher gain is returned
 * @see Fisher, On grouping for maximum homogeneity, JASA 53, 1958
 */
export function categorySplit(
  histogram: Int32Array,
  used: number,
  feature: number,
  leaf: SearchedLeaf,
  { l2, leastHessian, hessianUnit, minRows }: SearchLimits,
  leastGain: number,
  counts?: Int32Array,
): Split {
  const size = sortCategories(histogram, used, leaf.count / leaf.hessian, leastSupport * hessianUnit)
  if (size < 2) return noSplit
  const whole = (leaf.gradient * leaf.gradient) / (leaf.hessian + l2)
  // The sorted bins from `start` to `end` go left.
  const best = { gain: leastGain, gradient: 0, hessian: 0, start: 0, end: 0 }
  for (let side = 0; side < 2; side++) {
    let gradient = 0
    let hessian = 0
    let rows = 0
    for (let taken = 1; taken <= Math.ceil(size / 2) - side; taken++) {
      const bin = sortedBins[side === 0 ? taken - 1 : size - taken]
      hessian += histogram[2 * bin]
      gradient += histogram[2 * bin + 1]
      rows += counts?.[2 * bin] ?? 0
      const rightGradient = leaf.gradient - gradient
      const rightHessian = leaf.hessian - hessian
      if (hessian < leastHessian || (counts && rows < minRows)) continue
      if (rightHessian < leastHessian || rightHessian <= 0 || (counts && leaf.count - rows < minRows)) break
      const gain = (gradient * gradient) / (hessian + l2) + (rightGradient * rightGradient) / (rightHessian + l2) - whole
      if (gain <= best.gain) continue
      best.gain = gain
      best.gradient = gradient
      best.hessian = hessian
      best.start = side === 0 ? 0 : size - taken
      best.end = best.start + taken
    }
  }
  const { gain, gradient, hessian, start, end } = best
  if (start === end) return noSplit
  const left = sortedBins.subarray(start, end)
  const set = new Int32Array(8)
  for (const bin of left) set[bin >> 5] |= 1 << (bin & 31)
  return { gain, feature, bin: 0, missingLeft: left.includes(missingBin), gradient, hessian, set }
}
