/** The part of a series that a forecast may use. Models and features get only a {@link Past}, so they cannot read later values. */
import type { Timeline } from '../../data/series/timeline.ts'

/** Values at regular steps, with NaN in gaps. `start` is the position of the first value on the timeline. */
export interface Series {
  readonly key: readonly string[]
  readonly start: number
  readonly values: Float64Array
}

/** The values of a series up to the position `origin`. The last value is known. */
export interface Past {
  readonly values: Float64Array
  readonly origin: number
}

/** The facts that all series of a table share. */
export interface Frame {
  readonly timeline: Timeline
  /** The lengths of the seasons in steps, with the main one first. */
  readonly seasons: readonly number[]
  readonly horizon: number
}

/** The position of the last value. */
export const endOf = ({ start, values }: Series): number => start + values.length - 1

export const latestEnd = (all: readonly Series[]): number => all.map(endOf).reduce((a, b) => Math.max(a, b))

/** Whether the series has a value at a position. */
export const isKnown = ({ start, values }: Series, position: number): boolean => Number.isFinite(values[position - start])

/** Cuts a series after a position at which it has a value. */
export const pastOf = ({ start, values }: Series, origin: number): Past => ({ values: values.subarray(0, origin - start + 1), origin })

/** The mean of the finite results of `term` for 0 to `count` − 1. It is NaN if there are none. */
export function meanOver(count: number, term: (at: number) => number): number {
  let [sum, known] = [0, 0]
  for (let at = 0; at < count; at++) {
    const value = term(at)
    if (!Number.isFinite(value)) continue
    sum += value
    known++
  }
  return sum / known
}

/** Whether there are enough values to measure the change over one season. */
export const hasSeason = (values: Float64Array, season: number): boolean => values.length > season + 3

/** The mean absolute change over one season, within the last `count` steps. Without such a change, it is that over one step, or 0. */
export function usualChange(values: Float64Array, season = 1, count = values.length): number {
  const last = values.length - 1
  const change = (lag: number): number =>
    meanOver(Math.min(count, values.length - lag), (ago) => Math.abs(values[last - ago] - values[last - ago - lag]))
  return (hasSeason(values, season) && change(season)) || change(1) || 0
}

/** Finds a season of up to 60 steps in the autocorrelation of the changes, for times whose calendar suggests none. */
export function detectSeasons(values: Float64Array): number[] {
  const changes = values.subarray(1).map((value, at) => value - values[at])
  const drift = meanOver(changes.length, (at) => changes[at])
  const moments = Array.from({ length: Math.min(62, changes.length / 3) }, (_, lag) =>
    meanOver(changes.length - lag, (at) => (changes[at] - drift) * (changes[at + lag] - drift)),
  )
  const peaks = moments.map((moment, lag) => (moment > moments[lag - 1] && moment > moments[lag + 1] ? moment / moments[0] : 0))
  const least = Math.max(0.2, 3.5 / Math.sqrt(changes.length), 0.8 * Math.max(...peaks))
  const season = peaks.findIndex((peak) => peak >= least)
  return season > 1 ? [season] : []
}
