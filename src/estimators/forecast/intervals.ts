/** Prediction intervals from the errors on rolling windows, as in split conformal prediction. */
import { floorOf } from './members.ts'
import { type Frame, meanOver, type Past, usualChange } from './past.ts'
import type { Window } from './windows.ts'

/** Half an interval is the unit of its series × step ^ `growth` × the percentile of its level. */
export interface Calibration {
  readonly growth: number
  readonly percentiles: readonly number[]
}

/** The share of the true values that an interval should contain, unless the user chooses another. */
export const usualLevel = 0.8

/** The size of recent changes. A few values say little about it, so a very short series also gets a share of its last value. */
function unitOf({ values }: Past, { seasons: [season = 1] }: Frame): number {
  const change = usualChange(values, season, Math.max(3 * season, 56)) || usualChange(values, season)
  return change + (values.length < 4 ? Math.abs(values.at(-1)!) / (2 * values.length) : 0)
}

/** Learns the widths from the forecasts `paths` for windows that their models had not seen. */
export function calibrate(windows: readonly Window[], paths: readonly number[][], frame: Frame): Calibration {
  const errors = windows.map((window, at) => {
    const unit = unitOf(window, frame)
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
  return { growth, percentiles: Array.from({ length: 100 }, (_, percent) => sorted[rank(percent) - 1] ?? 0) }
}

/** A forecast with its interval. */
export interface Band {
  readonly forecast: number
  readonly lower: number
  readonly upper: number
}

/** Adds intervals to the forecast after one past. @param level - Rounded up to a whole percentage */
export function bandsOf(past: Past, path: readonly number[], frame: Frame & Calibration, level = usualLevel): Band[] {
  const [width, floor] = [unitOf(past, frame) * frame.percentiles[Math.ceil(100 * level - 1e-9)], floorOf(past)]
  return path.map((forecast, step) => {
    const half = width * (step + 1) ** frame.growth
    return { forecast, lower: Math.max(floor, forecast - half), upper: forecast + half }
  })
}
