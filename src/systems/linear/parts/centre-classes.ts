import type { F64 } from '../../../base/memory/dtype.ts'

/**
 * Subtracts from the weights of one column, one per class, the number that makes their penalty smallest. Softmax does not change with it,
 * and steps for single classes need hundreds of iterations to find it.
 * @see Friedman, Hastie, Tibshirani, Journal of Statistical Software 33, 2010, section 4.1
 */
export function centreClasses(weights: F64, l1: number, l2: number): void {
  if (weights.every((weight) => weight === 0)) return
  const shift = bestShift(weights.toSorted(), l1, l2)
  for (let k = 0; k < weights.length; k++) weights[k] -= shift
}

/** The c that minimises l1·Σ|w − c| + ½·l2·Σ(w − c)². */
function bestShift(sorted: Float64Array, l1: number, l2: number): number {
  const count = sorted.length
  // Any median is optimal, so the one nearest to 0 is taken.
  if (l2 === 0) return Math.min(Math.max(0, sorted[(count - 1) >> 1]), sorted[count >> 1])
  const mean = sorted.reduce((a, b) => a + b) / count
  for (let below = 1; below < count; below++) {
    const level = mean + (l1 * (count - 2 * below)) / (l2 * count)
    if (level <= sorted[below]) return Math.max(level, sorted[below - 1])
  }
  return sorted[count - 1]
}
