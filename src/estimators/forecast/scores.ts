import { counted, formatNumber, formatShare } from '../../base/text/format.ts'
import { lastPositionAt, textAt, timeAt } from '../../data/series/timeline.ts'
import { truthOf } from './adjust.ts'
import { bandsOf, type Calibration, usualLevel } from './intervals.ts'
import { outlookOf } from './outlook.ts'
import { type Frame, meanOver } from './past.ts'
import type { Window } from './windows.ts'

export const metrics = ['mase', 'mae', 'rmse'] as const

/** The errors of forecasts. `mase` divides each absolute error by the mean change of its series over one season, before the window. */
export type Errors = Readonly<Record<(typeof metrics)[number], number>>

/** The scores of a model on windows that neither fitted nor chose it. */
export interface ForecastScores {
  /** `coverage` is the share of the true values within the 80 % intervals. Unlike the errors, it counts wild values. */
  readonly testScores: Errors & { readonly coverage: number }
  /** The errors of the seasonal naive forecast on the same windows. */
  readonly baselineScores: Errors
  /** The number of windows of all series, and the first and last time in them. */
  readonly tested: { readonly windows: number; readonly from: string; readonly to: string }
  readonly verdict: { readonly code: 'better' | 'similar' | 'worse'; readonly headline: string; readonly text: string }
}

/** The mean of a term over all values of all windows, except gaps and wild values. */
function meanOfAll(windows: readonly Window[], frame: Frame, term: (truth: number, window: number, step: number) => number): number {
  const terms: number[] = []
  for (const [at, window] of windows.entries()) {
    const truth = truthOf(window, frame)
    for (let step = 0; step < truth.length; step++) if (!Number.isNaN(truth[step])) terms.push(term(truth[step], at, step))
  }
  return meanOver(terms.length, (at) => terms[at])
}

/** The highest MASE of the baseline in one window, for each season that it looks ahead. */
const highestMase = 5

/** The divisor of MASE. It has a lower limit, because a series that hardly changed before the window would make up the whole score. */
function unitOf(window: Window, frame: Frame): number {
  const [{ change, naive }, truth] = [outlookOf(window, frame), truthOf(window, frame)]
  const later = meanOver(truth.length, (step) => Math.abs(truth[step] - naive[step]) / Math.ceil((step + 1) / (window.seasons[0] ?? 1)))
  return change && Math.max(change, later / highestMase)
}

/** Scores one forecast for each window. Constant pasts have no MASE. If there are no others, it is the MAE. */
export function errorsOf(windows: readonly Window[], paths: readonly number[][], frame: Frame): Errors {
  const units = windows.map((window) => unitOf(window, frame))
  const mae = meanOfAll(windows, frame, (truth, at, step) => Math.abs(truth - paths[at][step]))
  const mase = meanOfAll(windows, frame, (truth, at, step) => Math.abs(truth - paths[at][step]) / units[at])
  // The squares of very large errors would overflow.
  const size = 2 ** Math.floor(Math.log2(mae || 1))
  const rmse = size * Math.sqrt(meanOfAll(windows, frame, (truth, at, step) => ((truth - paths[at][step]) / size) ** 2))
  return { mase: Number.isNaN(mase) ? mae : mase, mae, rmse }
}

export const whyNotFirst = 'The first model is not chosen if its lead may be luck, or if you named other estimators.'

const headlines = { better: 'Better than', similar: 'About as good as', worse: 'Worse than' }

function compared(own: number, other: number): { code: keyof typeof headlines; gain: number } {
  const gain = 1 - own / other || 0
  return { code: Math.abs(gain) < 0.03 ? 'similar' : gain > 0 ? 'better' : 'worse', gain }
}

/** The first and the last time in the windows, and the number of steps from one to the other. */
function periodOf(windows: readonly Window[]): { from: string; to: string; steps: number } {
  const startTime = ({ timeline, origin }: Window): number => timeAt(timeline, origin + 1)
  const endTime = ({ timeline, origin, truth }: Window): number => timeAt(timeline, origin + truth.length)
  const first = windows.reduce((a, b) => (startTime(b) < startTime(a) ? b : a))
  const last = windows.reduce((a, b) => (endTime(b) > endTime(a) ? b : a))
  const steps = lastPositionAt(first.timeline, endTime(last)) - first.origin
  return { from: textAt(first.timeline, first.origin + 1), to: textAt(last.timeline, last.origin + last.truth.length), steps }
}

/** The share of all true values, including the wild ones, that are within their intervals. */
function coverageOf(windows: readonly Window[], paths: readonly number[][], frame: Frame & Calibration): number {
  const hits = windows.flatMap((window, at) => {
    const bands = bandsOf(window, paths[at], frame)
    return Array.from(window.truth, (truth, step) =>
      Number.isNaN(truth) ? truth : Number(truth >= bands[step].lower && truth <= bands[step].upper),
    )
  })
  return meanOver(hits.length, (at) => hits[at])
}

/** Compares forecasts with the seasonal naive ones and with the last value, and checks their intervals. */
export function judge(
  windows: readonly Window[],
  paths: readonly number[][],
  frame: Frame & Calibration,
  metric: keyof Errors,
): ForecastScores {
  const naive = windows.map((window) => outlookOf(window, frame).naive)
  const [own, baselineScores] = [errorsOf(windows, paths, frame), errorsOf(windows, naive, frame)]
  const coverage = coverageOf(windows, paths, frame)
  const { from, to, steps } = periodOf(windows)
  const tested = { windows: windows.length, from, to }
  // For a series without a real season, such as a price, the last value is harder to beat.
  const flat = windows.map((window) => outlookOf(window, frame).flat)
  const flatScores = errorsOf(windows, flat, frame)
  const isFlatBetter = flatScores[metric] < baselineScores[metric]
  const seasonal = compared(own[metric], baselineScores[metric])
  const { code, gain } = isFlatBetter ? compared(own[metric], flatScores[metric]) : seasonal
  const but = code === seasonal.code ? '' : `, but ${headlines[code].toLowerCase()} repeating the last value`
  const headline = `${headlines[seasonal.code]} the seasonal naive forecast${but}.`
  const repeated = frame.seasons.length > 0 ? `the last ${frame.seasons[0]} values` : 'the last value'
  const sentences = [
    `In ${counted(windows.length, 'window')} from ${tested.from} to ${tested.to}, the forecasts were off by ${formatNumber(own.mae)} on average.`,
    `Repeating ${repeated} was off by ${formatNumber(baselineScores.mae)}.`,
    isFlatBetter && `Repeating the last value was off by ${formatNumber(flatScores.mae)}.`,
    code !== 'similar' &&
      Number.isFinite(gain) &&
      `The model's ${metric.toUpperCase()} is ${formatShare(Math.abs(gain))} ${gain > 0 ? 'lower' : 'higher'}${isFlatBetter ? ' than that of the last value' : ''}.`,
    `The ${formatShare(usualLevel)} intervals contained ${formatShare(coverage)} of the true values${coverage < usualLevel - 0.1 ? ', so they were too narrow' : ''}.`,
    steps <= 2 * frame.horizon && 'The test covers at most two horizons, so these scores are uncertain.',
  ]
  const verdict = { code, headline, text: sentences.filter(Boolean).join(' ') } as const
  return { testScores: { ...own, coverage }, baselineScores, tested, verdict }
}

/** A row of the leaderboard. */
export interface Ranked extends Errors {
  readonly name: string
  readonly isChosen: boolean
}
