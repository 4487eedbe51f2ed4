import { missingBin, numBins, type Pair, type SplitLimits, type TreeKernels } from '../../../base/kernels/trees.ts'
import type { F64 } from '../../../base/memory/dtype.ts'

/** A split of a leaf. `gradient` and `hessian` are the sums of its left side. */
export interface Split extends Pair {
  /** By how much G²/(H + λ) grows. */
  readonly gain: number
  readonly feature: number
  /** Highest bin that goes left. */
  readonly bin: number
  /** Whether missing values go left. False if the leaf has none. */
  readonly missingLeft: boolean
  /** For a categorical feature: a bit set of the bins that go left. */
  readonly set?: Int32Array
  /** The threshold, if it is not the upper cut of `bin`. */
  readonly threshold?: number | undefined
}

/** Stands for no split. Every real split has a higher gain. */
export const noSplit: Split = { gain: 0, feature: 0, bin: 0, missingLeft: false, gradient: 0, hessian: 0 }

/** The split with the highest gain. The first wins a tie, which is the lowest feature if the splits are in rank order. */
export function bestOf(splits: readonly Split[]): Split {
  return splits.reduce((best, split) => (split.gain > best.gain ? split : best), noSplit)
}

/**
 * Maximises G_L²/(H_L+λ) + G_R²/(H_R+λ) − G²/(H+λ) over features and bins. Missing values are tried on both sides.
 * @param histogram - `[features, 256, 2]`: hessian, gradient
 * @param used - The number of bins of each feature
 * @param all - The sums of the whole leaf
 * @param allowed - The bins to try (default: all)
 */
export function bestSplit(
  kernels: Pick<TreeKernels, 'bestBin'>,
  histogram: Int32Array,
  used: Int32Array,
  all: Pair,
  limits: SplitLimits,
  allowed?: Uint8Array,
): Split {
  const { at, missingLeft } = kernels.bestBin(histogram, used, all, limits, allowed)
  if (at < 0) return noSplit
  const feature = Math.floor(at / numBins)
  const bin = at % numBins
  const start = 2 * numBins * feature
  const missing = start + 2 * missingBin
  let hessian = missingLeft ? histogram[missing] : 0
  let gradient = missingLeft ? histogram[missing + 1] : 0
  for (let slot = start; slot <= start + 2 * bin; slot += 2) {
    hessian += histogram[slot]
    gradient += histogram[slot + 1]
  }
  const share = (g: number, h: number): number => (g * g) / (h + limits.l2)
  const gain = share(gradient, hessian) + share(all.gradient - gradient, all.hessian - hessian) - share(all.gradient, all.hessian)
  return { gain, feature, bin, missingLeft, gradient, hessian }
}

/** Length of an encoded split. Eight of the numbers are for `set`. */
const width = 16

/** Encodes splits as numbers, to send them to other workers. */
export function encodeSplits(splits: readonly Split[]): F64 {
  const numbers = new Float64Array(splits.length * width)
  for (const [i, { gain, feature, bin, missingLeft, gradient, hessian, threshold = Number.NaN, set }] of splits.entries())
    numbers.set([gain, feature, bin, Number(missingLeft), gradient, hessian, threshold, set ? 1 : 0, ...(set ?? [])], i * width)
  return numbers
}

export function decodeSplits(numbers: Float64Array): Split[] {
  return Array.from({ length: numbers.length / width }, (_, at) => {
    const own = numbers.subarray(at * width, (at + 1) * width)
    const [gain, feature, bin, missingLeft, gradient, hessian, threshold, hasSet] = own
    return {
      gain,
      feature,
      bin,
      missingLeft: missingLeft === 1,
      gradient,
      hessian,
      ...(!Number.isNaN(threshold) && { threshold }),
      ...(hasSet === 1 && { set: Int32Array.from(own.subarray(8)) }),
    }
  })
}
