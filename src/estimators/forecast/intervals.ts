/** Prediction intervals from the errors on rolling windows, as in split conformal prediction. */
import { normalQuantile } from '../../data/preprocessing/distributions.ts'
import { floorOf } from './members.ts'
import { type Frame, hasSeason, meanOver, type Past, usualChange } from './past.ts'
import type { Window } from './windows.ts'

/** Half an interval is the unit of its series × step ^ `growth` × the percentile of its level. */
export interface Calibration {
  /** The unit is the usual change over this many steps. It must be the same for the windows and for later forecasts. */
  readonly lag: number
  readonly growth: number
  readonly percentiles: readonly number[]
}

/** The share of the true values that an interval should contain, unless the user chooses another. */
export const usualLevel = 0.8

/** The size of recent changes. A few values say little about it, so a very short series also gets a share of its last value. */
function unitOf({ values }: Past, lag: number): number {
  const change = usualChange(values, lag, Math.max(3 * lag, 56)) || usualChange(values, lag)
  return change + (values.length < 4 ? Math.abs(values.at(-1)!) / (2 * values.length) : 0)
}

/** A width from `count` samples is uncertain itself. This is the ratio of Student's quantile to the normal one, to first order. */
const widening = (percent: number, count: number): number => 1 + (1 + normalQuantile(0.5 + percent / 200) ** 2) / (4 * count)

/** Learns the widths from the forecasts `paths` for windows that their models had not seen. */
export function calibrate(windows: readonly Window[], paths: readonly number[][], frame: Frame): Calibration {
  const [season = 1] = frame.seasons
  const lag = meanOver(windows.length, (at) => Number(hasSeason(windows[at].values, season))) > 0.9 ? season : 1
  const errors = windows.map((window, at) => {
    const unit = unitOf(window, lag)
    return Array.from(window.truth, (value, step) => Math.abs(value - paths[at][step]) / unit)
  })
  // The growth is the slope of the mean error over the step, on logarithmic scales.
  const logErrors = Array.from({ length: frame.horizon }, (_, step) => Math.log(meanOver(errors.length, (at) => errors[at][step])))
  const points = logErrors.map((y, step) => ({ x: Math.log(step + 1), y })).filter(({ y }) => Number.isFinite(y))
  const mean = (term: (point: (typeof points)[number]) => number): number => meanOver(points.length, (at) => term(points[at]))
  const centre = mean(({ x }) => x)
  const growth = Math.max(0, Math.min(1, mean(({ x, y }) => (x - centre) * y) / mean(({ x }) => (x - centre) ** 2))) || 0
  const scaled = errors.flatMap((own) => own.map((error, step) => error / (step + 1) ** growth))
  const sorted = Float64Array.from(scaled.filter(Number.isFinite)).sort()
  const rank = (percent: number): number => Math.min(sorted.length, Math.ceil(((sorted.length + 1) * percent) / 100))
  // One surprise moves all steps of a window, and often all series. So only periods that do not overlap count as independent.
  const times = new Set(windows.flatMap(({ origin, truth }) => Array.from(truth, (_, step) => origin + step)))
  const periods = times.size / windows.reduce((most, { truth }) => Math.max(most, truth.length), 1)
  const width = (percent: number): number => (sorted[rank(percent) - 1] ?? 0) * widening(percent, periods)
  return { lag, growth, percentiles: Array.from({ length: 100 }, (_, percent) => width(percent)) }
}

/** A forecast with its interval. */
export interface Band {
  readonly forecast: number
  readonly lower: number
  readonly upper: number
}

/** Adds intervals to the forecast after one past. @param level - Rounded up to a whole percentage */
export function bandsOf(past: Past, path: readonly number[], frame: Frame & Calibration, level = usualLevel): Band[] {
  const [width, floor] = [unitOf(past, frame.lag) * frame.percentiles[Math.ceil(100 * level - 1e-9)], floorOf(past)]
  return path.map((forecast, step) => {
    const half = width * (step + 1) ** frame.growth
    return { forecast, lower: Math.max(floor, forecast - half), upper: forecast + half }
  })
}
