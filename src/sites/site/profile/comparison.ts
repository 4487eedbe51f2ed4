/**
 * The sites compare their columns by votes, and each site has one. A pooled mean would not do: a single site with ages in days moves it
 * so far that all sites would differ from it.
 */
import type { DifferenceKind } from '../../shared/profile.ts'
import type { Sum } from '../site-attempt.ts'

export interface Comparison {
  readonly sum: Sum
  /** A site casts no vote about fewer rows. */
  readonly leastCount: number
}

export interface Difference {
  readonly column: string
  readonly kind: DifferenceKind
  /** For the owner. It quotes the site's own numbers, so it must not leave. */
  readonly text: string
}

/** Adds lists of integers over all sites, in one masked sum. */
export async function sumVotes(sum: Sum, lists: readonly (readonly (number | boolean)[])[]): Promise<number[][]> {
  const total = await sum(Int32Array.from(lists.flat(), Number))
  let end = 0
  return lists.map(({ length }) => {
    end += length
    return [...total.subarray(end - length, end)]
  })
}

/** The number of rows with each value, including NaN. */
export function countValues(values: Float64Array): Map<number, number> {
  const counts = new Map<number, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  return counts
}

export const withoutGaps = (values: Float64Array): Float64Array => values.filter((value) => !Number.isNaN(value))
