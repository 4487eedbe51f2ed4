/** The part of the pooled summary that `tutti group describe` shows. It has no extreme value, and no category with few rows. */
import { sumOf } from '../../base/sums.ts'
import type { ValueRange } from '../../systems/shared/pooled-quantiles.ts'
import type { AgreedColumn } from '../shared/selection.ts'
import type { ColumnSummary } from '../shared/summary.ts'

/** Dates are days since 1970, and times are fractions of a day. */
export interface ColumnStatistics {
  readonly name: string
  readonly type: 'number' | 'date' | 'time' | 'category'
  /** The rows with a value. Rare categories count as missing, and so do the numbers of a nearly empty column. */
  readonly count: number
  readonly missing: number
  readonly mean?: number | undefined
  /** They are rounded towards 0 where the values are sparse. */
  readonly quartiles?: readonly number[] | undefined
  readonly categories?: readonly { readonly name: string; readonly count: number }[]
}

/** If a few extreme values cause more than this share of the variance, the mean would reveal their sum. */
const dominantShare = 0.9

export function columnStatistics(
  { name, words, date }: AgreedColumn,
  summary: ColumnSummary,
  rows: number,
  leastCount: number,
): ColumnStatistics {
  const { counts, ranges = [] } = summary
  const count = sumOf(counts.filter((each) => each >= leastCount))
  const common = { name, count, missing: rows - count }
  if (words) {
    const categories = words.map((word, at) => ({ name: word, count: counts[at]! })).filter((each) => each.count >= leastCount)
    return { ...common, type: 'category', categories: categories.sort((a, b) => b.count - a.count) }
  }
  const type = date === undefined ? 'number' : date === 'time' ? 'time' : 'date'
  // Each quartile needs `leastCount` rows on both sides.
  if (count < 4 * leastCount) return { ...common, type }
  const quartiles = [1, 2, 3].map((quarter) => valueAt(ranges, Math.ceil((quarter * count) / 4)))
  return { ...common, type, mean: isDominated(summary, leastCount) ? undefined : summary.mean, quartiles }
}

/** @param rank - From 1 */
function valueAt(ranges: readonly ValueRange[], rank: number): number {
  let seen = 0
  for (const { value, count } of ranges) {
    seen += count
    if (seen >= rank) return value
  }
  return Number.NaN
}

/** Compares the variance with that of the values after clipping the extreme ones. */
function isDominated({ counts: [rows = 0], deviation, ranges = [] }: ColumnSummary, leastCount: number): boolean {
  const [low, high] = [valueAt(ranges, leastCount), valueAt(ranges, rows - leastCount + 1)]
  const meanOf = (change: (value: number) => number): number =>
    sumOf(ranges.map(({ value, count }) => count * change(Math.min(high, Math.max(low, value))))) / rows
  const centre = meanOf((value) => value)
  return ranges.length > 1 && meanOf((value) => (value - centre) ** 2) < (1 - dominantShare) * deviation ** 2
}
