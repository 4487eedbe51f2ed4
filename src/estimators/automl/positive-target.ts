import type { Dataset } from '../../data/dataset.ts'
import { storedValues } from '../../data/disk/blocks.ts'

/** A target with a higher skewness has a long tail. */
const leastSkewness = 0.5

/** Whether the target is never negative, and has counts, several zeros or a long tail. A negative prediction is then a clear mistake. */
export function isPositiveTarget({ target, classes, rows }: Dataset): boolean {
  if (classes || !target) return false
  const meanOf = (term: (value: number) => number): number => {
    let sum = 0
    for (const values of storedValues(target)) for (let at = 0; at < values.length; at++) sum += term(values[at])
    return sum / rows
  }
  if (meanOf((value) => Number(value < 0)) > 0) return false
  if (meanOf((value) => value % 1) === 0 || meanOf((value) => Number(value === 0)) > 1 / rows) return true
  const mean = meanOf((value) => value)
  return meanOf((value) => (value - mean) ** 3) > leastSkewness * meanOf((value) => (value - mean) ** 2) ** 1.5
}
