/** The part of a series that a forecast may use. Models and features get only a {@link Past}, so they cannot read later values. */
import { lastPositionAt, stepDays, timeAt, type Timeline } from '../../data/series/timeline.ts'

/** Values at regular steps, with NaN in gaps. */
interface Steps {
  readonly values: Float64Array
  /** Each series has its own timeline, so compare the times of two series, and not their positions. */
  readonly timeline: Timeline
  /** The lengths of the seasons in steps, with the main one first. */
  readonly seasons: readonly number[]
  /** The columns that are known in advance. They start with `values`, have no gaps, and reach at least one horizon further. */
  readonly known: readonly Float64Array[]
}

/** A whole series. `start` is the position of the first value on its timeline. */
export interface Series extends Steps {
  readonly key: readonly string[]
  readonly start: number
}

/** The values of a series up to the position `origin`. */
export interface Past extends Steps {
  readonly origin: number
}

/** The facts that all series of a table share. */
export interface Frame {
  /** The timeline and the seasons of most series. They decide which features the regressors get. */
  readonly timeline: Timeline
  readonly seasons: readonly number[]
  readonly horizon: number
  /** The share of each weekday in most daily series, from Monday on. Young series use it. */
  readonly week?: readonly number[] | undefined
  /** The names of the known columns. */
  readonly known?: readonly string[] | undefined
  /** The names of the public holidays, by their day since 1970. */
  readonly holidays?: Readonly<Record<number, string>> | undefined
  readonly bounds?: { readonly min?: number | undefined; readonly max?: number | undefined } | undefined
  /** If present, the models continue the values as they are, with all effects and wild values. See `unadjustedOutlook`. */
  readonly unadjusted?: { readonly lag: number }
  /** If true, the intervals do not look for a rise of the noise. */
  readonly hasSteadyNoise?: boolean
}

/** The position of the last value. */
export const endOf = ({ start, values }: Series): number => start + values.length - 1

/** Whether the series has a value at a position. */
export const isKnown = ({ start, values }: Series, position: number): boolean => Number.isFinite(values[position - start])

/** Cuts a series after a position. */
export function pastOf({ start, values, timeline, seasons, known }: Series, origin: number): Past {
  return { values: values.subarray(0, Math.max(0, origin - start + 1)), origin, timeline, seasons, known }
}

/** Cuts a series after a time. The result has no values if the series starts later. */
export const pastUntil = (series: Series, time: number): Past =>
  pastOf(series, Math.min(endOf(series), lastPositionAt(series.timeline, time)))

/** The steps of a week if that is a season, and otherwise those of the main season. */
export function weekOf({ timeline, seasons }: Past): number {
  const isWeek = (season: number): boolean => Math.round(timeAt(timeline, season) - timeAt(timeline, 0)) === 7
  return (stepDays(timeline) < 7 && seasons.find(isWeek)) || (seasons[0] ?? 1)
}

/** The mean of the finite results of `term` for 0 to `count` − 1. It is NaN if there are none. */
export function meanOver(count: number, term: (at: number) => number): number {
  let sum = 0
  let known = 0
  for (let at = 0; at < count; at++) {
    const value = term(at)
    if (!Number.isFinite(value)) continue
    sum += value
    known++
  }
  return sum / known
}

/** Like {@link meanOver}, for a quantile. It takes the lower of two terms, because even a small share of a huge term would be huge. */
export function quantileOver(count: number, share: number, term: (at: number) => number): number {
  const terms: number[] = []
  for (let at = 0; at < count; at++) {
    const value = term(at)
    if (Number.isFinite(value)) terms.push(value)
  }
  return new Float64Array(terms).sort()[Math.floor(share * (terms.length - 1))] ?? Number.NaN
}

/** Estimates the standard deviation of noise from differences between two values, of which a quarter may be wild. */
export const noiseOver = (count: number, difference: (at: number) => number): number =>
  quantileOver(count, 0.75, (at) => Math.abs(difference(at))) / 1.63

/** Whether there are enough values to measure the change over one season. */
export const hasSeason = (values: Float64Array, season: number): boolean => values.length > season + 3

/** The mean absolute change over one season, within the last `count` steps. Without such a change, it is that over one step, or 0. */
export function usualChange(values: Float64Array, season = 1, count = values.length): number {
  const last = values.length - 1
  const change = (lag: number): number =>
    meanOver(Math.min(count, values.length - lag), (ago) => Math.abs(values[last - ago] - values[last - ago - lag]))
  return (hasSeason(values, season) && change(season)) || change(1) || 0
}

/** Finds a common season of up to 60 steps in the autocorrelation of the changes, for times whose calendar suggests none. */
export function detectSeasons(all: readonly Float64Array[]): number[] {
  const longest = all.toSorted((a, b) => b.length - a.length).slice(0, 400)
  const each = longest.map(correlationsOf)
  const pooled = (each[0] ?? []).map((_, lag) => meanOver(each.length, (at) => each[at][lag]))
  const peaks = pooled.map((value, lag) => {
    const count = longest.reduce((sum, { length }, at) => sum + (lag < each[at].length ? length : 0), 0)
    return value > Math.max(pooled[lag - 1], pooled[lag + 1], 0.2, 3.5 / Math.sqrt(count)) ? value : 0
  })
  const season = peaks.findIndex((peak) => peak > 0.8 * Math.max(...peaks))
  return season > 1 ? [season] : []
}

/** The largest changes are limited, so that a wild value cannot hide the season. */
function correlationsOf(values: Float64Array): number[] {
  const limit = 3 * quantileOver(values.length, 0.9, (at) => Math.abs(values[at + 1] - values[at])) || Infinity
  const changes = values.subarray(1).map((value, at) => Math.max(-limit, Math.min(limit, value - values[at])))
  const drift = meanOver(changes.length, (at) => changes[at])
  const moments = Array.from({ length: Math.min(62, changes.length / 3) }, (_, lag) =>
    meanOver(changes.length - lag, (at) => (changes[at] - drift) * (changes[at + lag] - drift)),
  )
  return moments.map((moment) => moment / moments[0])
}
