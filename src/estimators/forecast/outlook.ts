/**
 * All that one past says about its future. Models, intervals and scores share it.
 *
 *   past ── adjust ──▶ plain values ── any model ──▶ plain path ── × factors + shifts, within the bounds ──▶ forecast
 */
import { upTo } from '../../base/up-to.ts'
import { type Adjusted, adjust, type Effects, effectsOf } from './adjust.ts'
import { hasNewLevel, hasNewTimes, withoutPauses } from './effects/changes.ts'
import { localFit } from './local/local-fit.ts'
import { seasonalNaive } from './local/naive.ts'
import { fitWithSharedWeek } from './local/shared-week.ts'
import { type Frame, meanOver, type Past, usualChange, weekOf } from './past.ts'
import { unadjustedOutlook } from './unadjusted/outlook.ts'

/** The models that need only the past of one series. */
export const methods = ['seasonal naive', 'last value', 'exponential smoothing', 'theta'] as const
export type Method = (typeof methods)[number]

/** Plain data, so that a worker can compute it. Each list has one number for each step of the horizon. */
export interface Outlook {
  /** The last adjusted values, and their continuation by each method. */
  readonly values: Float64Array
  readonly paths: Readonly<Record<Method, number[]>>
  /** The weight of a regressor, 0 to 1. Exponential smoothing gets the rest. */
  readonly trust: readonly number[]
  readonly factors: readonly number[]
  readonly shifts: readonly number[]
  /** The expected size of the errors. */
  readonly units: readonly number[]
  readonly min: number
  readonly max: number
  /** The baselines repeat the last season and the last value. They skip wild values, but know no effects. */
  readonly naive: number[]
  readonly flat: number[]
  /** The mean absolute change over one season. */
  readonly change: number
}

export const withinBounds = (value: number, { min, max }: Outlook): number => Math.min(max, Math.max(min, value))

/** The outlooks that were computed so far. A past belongs to one frame. */
export const outlooks = new WeakMap<Past, Outlook>()

export function outlookOf(past: Past, frame: Frame): Outlook {
  const { unadjusted } = frame
  return outlooks.getOrInsertComputed(past, () =>
    unadjusted ? unadjustedOutlook(past, frame, unadjusted.lag) : lookAhead(past, effectsOf(past, frame), frame),
  )
}

/** Computes an outlook. The effects may come from an earlier part of the past. */
export function lookAhead(past: Past, effects: Effects, frame: Frame): Outlook {
  const { horizon, bounds } = frame
  const [season = 1, longer = 1] = past.seasons
  // No model and no feature looks further back.
  const first = Math.max(0, past.values.findLastIndex(Number.isFinite) + 1 - Math.max(600, 12 * season, 9 * longer) - 2 * horizon)
  const adjusted = adjust(past, effects, first)
  const { values, wild } = adjusted
  const tame = past.values.subarray(first).map((value, at) => (wild.has(at) ? Number.NaN : value))
  const borrowed = fitWithSharedWeek(past, values, frame)
  const withWild = frame.hasSteadyNoise ? undefined : adjusted.withWild
  const fit = borrowed ?? localFit(values, [...new Set([season, weekOf(past)])], horizon, withWild)
  const trust = borrowed ? fit.loudness.map(() => 0) : trustIn(values, past, fit.loudness)
  const steps = upTo(horizon).map((step) => effectAt(step, past, effects, adjusted))
  return {
    // A regressor starts from the mean of the last season, which a gap at a quiet or a busy time would move.
    values: values.map((value, at) => (Number.isNaN(value) && at >= values.length - season ? (values[at - season] ?? value) : value)),
    paths: {
      'seasonal naive': seasonalNaive(values, season, horizon),
      'last value': seasonalNaive(values, 1, horizon),
      'exponential smoothing': fit.smoothed,
      theta: fit.theta,
    },
    trust,
    factors: steps.map(({ factor }) => factor),
    shifts: steps.map(({ shift }) => shift),
    units: steps.map(({ factor, error }, step) => Math.max(factor * fit.units[step] || 0, error)),
    min: bounds?.min ?? (tame.some((value) => value < 0) ? -Number.MAX_VALUE : 0),
    max: bounds?.max ?? Number.MAX_VALUE,
    naive: seasonalNaive(tame, season, horizon),
    flat: seasonalNaive(tame, 1, horizon),
    change: usualChange(tame, season),
  }
}

/** All effects on one future step, which counts from 0. */
function effectAt(step: number, past: Past, { factors, shifts, days }: Effects, { values, closed }: Adjusted) {
  const [at, week] = [past.values.length + step, weekOf(past)]
  let latest = past.values.length - week + (step % week)
  while (Number.isNaN(past.values[latest])) latest -= week
  // If a known column closed the series, then that column also says when it opens.
  const staysClosed = closed.has(latest - past.values.length + values.length) && factors[latest] !== 0
  if (factors[at] === 0) return { factor: 0, shift: 0, error: 0 }
  const { factor, shift, error } = days.get(at) ?? { factor: 1, shift: 0, error: 0 }
  return staysClosed ? { factor: 0, shift: 0, error: 0 } : { factor: factors[at] * factor, shift: shifts[at] * factor + shift, error }
}

/**
 * A regressor would return from a new level to the old one, and knows little about times that have just opened. Its errors also have one
 * size for the whole season, which is too large for quiet times.
 */
function trustIn(values: Float64Array, { seasons }: Past, loudness: readonly number[]): number[] {
  const [season = 1] = seasons
  const joined = withoutPauses(values, season)
  // New opening times move the mean of a season, from which a regressor measures all distances.
  if (hasNewLevel(values, seasons) || hasNewTimes(joined, season)) return loudness.map(() => 0)
  return loudness.map((share, step) => {
    const latest = joined.length - season + (step % season)
    const gaps = meanOver(8, (cycle) => Number(Number.isNaN(joined[latest - cycle * season])))
    return gaps > 0.5 ? 0 : Math.min(1, 2 * share) || 0
  })
}
