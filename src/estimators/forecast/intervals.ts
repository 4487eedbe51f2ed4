/** Prediction intervals from the errors on rolling windows, as in split conformal prediction. */
import { groupBy } from '../../base/group-by.ts'
import { sumOf } from '../../base/sums.ts'
import { normalQuantile } from '../../data/preprocessing/distributions.ts'
import { truthOf, wildOf } from './adjust.ts'
import { outlookOf, withinBounds } from './outlook.ts'
import { type Frame, meanOver, type Past, quantileOver } from './past.ts'
import type { Window } from './windows.ts'

/** Half an interval is the unit of its series and step × step ^ `growth` × the percentile of its level. */
export interface Calibration {
  readonly growth: number
  readonly percentiles: readonly number[]
}

/** The share of the true values that an interval should contain, unless the user chooses another. */
export const usualLevel = 0.8

/** The width in units if the errors are normal, and as large as those of exponential smoothing in the past. */
const normalWidth = (percent: number): number => Math.sqrt(Math.PI / 2) * normalQuantile(0.5 + percent / 200)
/** That width counts like this many errors on windows. */
const priorCount = 4

/** A width from `count` samples is uncertain itself. This is the ratio of Student's quantile to the normal one, to first order. */
const widening = (percent: number, count: number): number => 1 + (1 + normalQuantile(0.5 + percent / 200) ** 2) / (4 * count)

/** Learns the widths from the forecasts `paths` for windows that their models had not seen. */
export function calibrate(windows: readonly Window[], paths: readonly number[][], frame: Frame): Calibration {
  const errors = windows.map((window, at) => {
    const { units } = outlookOf(window, frame)
    return Array.from(truthOf(window, frame), (value, step) => Math.abs(value - paths[at][step]) / units[step])
  })
  const growth = growthOf(errors, frame.horizon)
  const scaled = windows.flatMap(({ values, series }, at) => {
    const wild = wildOf(series, frame)
    // Early windows count less, because their models had less history, and the noise may have changed since.
    const weight = (values.length / series.values.length) ** 3
    return errors[at].map((error, step) => ({ error: error / (step + 1) ** growth, weight, isWild: wild.has(values.length + step) }))
  })
  const percentiles = percentilesOf(scaled)
  const count = independentErrors(windows, paths, frame)
  const width = (percent: number): number => {
    const seen = percentiles[percent] ?? normalWidth(percent)
    return ((count * seen + priorCount * normalWidth(percent)) / (count + priorCount)) * widening(percent, count + priorCount)
  }
  return { growth, percentiles: Array.from({ length: 100 }, (_, percent) => width(percent)) }
}

/** The weighted percentiles from 0 on. A wild value counts as the largest of the other errors, because its own size may be a fault. */
function percentilesOf(all: readonly { error: number; weight: number; isWild: boolean }[]): number[] {
  const tame = all.filter(({ error }) => Number.isFinite(error)).sort((a, b) => a.error - b.error)
  if (tame.length === 0) return []
  const errors = [...tame, ...all.filter(({ isWild }) => isWild).map(({ weight }) => ({ error: tame.at(-1)!.error, weight }))]
  const total = sumOf(errors.map(({ weight }) => weight))
  const percentiles: number[] = []
  let below = 0
  for (const { error, weight } of errors) {
    below += weight
    while (percentiles.length < (100 * below) / total) percentiles.push(error)
  }
  return percentiles
}

/** The slope of the typical error over the step, on logarithmic scales. */
function growthOf(errors: readonly number[][], horizon: number): number {
  const typical = Array.from({ length: horizon }, (_, step) => quantileOver(errors.length, usualLevel, (at) => errors[at][step]))
  const points = typical.map((error, step) => ({ x: Math.log(step + 1), y: Math.log(error) })).filter(({ y }) => Number.isFinite(y))
  const mean = (term: (point: (typeof points)[number]) => number): number => meanOver(points.length, (at) => term(points[at]))
  const centre = mean(({ x }) => x)
  const slope = mean(({ x, y }) => (x - centre) * y) / mean(({ x }) => (x - centre) ** 2)
  // The units already grow with the step, and a few windows are no reason to correct them.
  return Math.max(-0.25, Math.min(1, (slope * errors.length) / (errors.length + priorCount))) || 0
}

/** The number of independent errors that the windows are worth. One surprise may move all steps of a window, and many series. */
function independentErrors(windows: readonly Window[], paths: readonly number[][], frame: Frame): number {
  const bySeries = groupBy(windows, ({ series }) => series)
  const positions = bySeries.map((own) => new Set(own.flatMap(({ origin, truth }) => Array.from(truth, (_, step) => origin + step))))
  // This is 1 if the signs of the errors are independent, and the number of steps if they are equal.
  const stepsAlike = meanOver(windows.length, (at) => {
    const signs = truthOf(windows[at], frame).map((value, step) => Math.sign(value - paths[at][step]) || 0)
    return sumOf(signs) ** 2 / signs.length
  })
  return sumOf(positions.map(({ size }) => size)) / Math.sqrt(bySeries.length) / Math.max(1, stepsAlike)
}

/** A forecast with its interval. */
export interface Band {
  readonly forecast: number
  readonly lower: number
  readonly upper: number
}

/** Adds intervals to the forecast after one past. @param level - Rounded up to a whole percentage */
export function bandsOf(past: Past, path: readonly number[], frame: Frame & Calibration, level = usualLevel): Band[] {
  const [outlook, width] = [outlookOf(past, frame), frame.percentiles[Math.ceil(100 * level - 1e-9)]]
  return path.map((forecast, step) => {
    const half = outlook.units[step] * width * (step + 1) ** frame.growth
    return { forecast, lower: withinBounds(forecast - half, outlook), upper: withinBounds(forecast + half, outlook) }
  })
}
