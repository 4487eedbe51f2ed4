/** Finds the few times at each end that are far from all others, such as 1900-01-01 or 9999-12-31 for an unknown date. */
import { gapsOf, middleOf } from './spacing.ts'

/** A stray time is more than 50 usual distances from the others. A weekend between single sales is never far. */
const limitOf = (gaps: readonly number[], areDays: boolean): number => Math.max(areDays ? 7 : 0, 50 * middleOf(gaps))

/** @param times - Distinct and ascending */
export function firstUsual(times: readonly number[], areDays: boolean): number {
  const gaps = gapsOf(times)
  const limit = limitOf(gaps, areDays)
  return times[1 + gaps.slice(0, Math.ceil(gaps.length / 20)).findLastIndex((gap, i) => gap > limit * (i + 1))]
}

/** Late times that follow each other are a new season or a reopening, so only single ones can be stray. */
export function lastUsual(times: readonly number[], areDays: boolean): number {
  const gaps = gapsOf(times)
  const limit = limitOf(gaps, areDays)
  const end = gaps.findLastIndex((gap) => gap <= limit) + 1
  const longest = gaps.slice(0, end).reduce((a, b) => Math.max(a, b), 0)
  // A mistyped year is about a year away.
  const pause = Math.max(2 * longest, Math.min(areDays ? 360 : Infinity, times[end] - times[0]))
  return times.find((_, at) => at >= end && gaps[at] > pause) ?? times.at(-1)!
}
