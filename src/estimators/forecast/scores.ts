import { counted, formatNumber, formatShare } from '../../base/text/format.ts'
import { textAt } from '../../data/series/timeline.ts'
import { bandsOf, type Calibration, usualLevel } from './intervals.ts'
import { methods, seasonalNaive } from './members.ts'
import { type Frame, meanOver, usualChange } from './past.ts'
import type { Window } from './windows.ts'

export const metrics = ['mase', 'mae', 'rmse'] as const

/** The errors of forecasts. `mase` divides each absolute error by the mean change of its series over one season, before the window. */
export type Errors = Readonly<Record<(typeof metrics)[number], number>>

/** The scores of a model on windows that neither fitted nor chose it. */
export interface ForecastScores {
  /** `coverage` is the share of the true values within the 80 % intervals. */
  readonly testScores: Errors & { readonly coverage: number }
  /** The errors of the seasonal naive forecast on the same windows. */
  readonly baselineScores: Errors
  /** The number of windows of all series, and the first and last time in them. */
  readonly tested: { readonly windows: number; readonly from: string; readonly to: string }
  readonly verdict: { readonly code: 'better' | 'similar' | 'worse'; readonly headline: string; readonly text: string }
}

/** The mean of a term over all known values of all windows. */
function meanOfAll(windows: readonly Window[], term: (truth: number, window: number, step: number) => number): number {
  const terms = windows.flatMap(({ truth }, at) =>
    Array.from(truth, (value, step) => (Number.isNaN(value) ? value : term(value, at, step))),
  )
  return meanOver(terms.length, (at) => terms[at])
}

/** Scores one forecast for each window. Constant pasts have no MASE. If there are no others, it is the MAE. */
export function errorsOf(windows: readonly Window[], paths: readonly number[][], { seasons }: Frame): Errors {
  const units = windows.map(({ values }) => usualChange(values, seasons[0], 5000))
  const mae = meanOfAll(windows, (truth, at, step) => Math.abs(truth - paths[at][step]))
  const mase = meanOfAll(windows, (truth, at, step) => Math.abs(truth - paths[at][step]) / units[at])
  const rmse = Math.sqrt(meanOfAll(windows, (truth, at, step) => (truth - paths[at][step]) ** 2))
  return { mase: Number.isNaN(mase) ? mae : mase, mae, rmse }
}

export const whyNotFirst = 'The first model is not chosen if its lead may be luck, or if you named other estimators.'

const headlines = { better: 'Better than', similar: 'About as good as', worse: 'Worse than' }

function compared(own: number, other: number): { code: keyof typeof headlines; gain: number } {
  const gain = 1 - own / other || 0
  return { code: Math.abs(gain) < 0.03 ? 'similar' : gain > 0 ? 'better' : 'worse', gain }
}

/** Compares forecasts with the seasonal naive ones and with the last value, and checks their intervals. */
export function judge(
  windows: readonly Window[],
  paths: readonly number[][],
  frame: Frame & Calibration,
  metric: keyof Errors,
): ForecastScores {
  const naive = windows.map((window) => seasonalNaive(window, frame))
  const [own, baselineScores] = [errorsOf(windows, paths, frame), errorsOf(windows, naive, frame)]
  const bands = windows.map((window, at) => bandsOf(window, paths[at], frame))
  const coverage = meanOfAll(windows, (truth, at, step) => Number(truth >= bands[at][step].lower && truth <= bands[at][step].upper))
  const first = windows.reduce((least, { origin }) => Math.min(least, origin + 1), Number.POSITIVE_INFINITY)
  const last = windows.reduce((most, { origin, truth }) => Math.max(most, origin + truth.length), first)
  const tested = { windows: windows.length, from: textAt(frame.timeline, first), to: textAt(frame.timeline, last) }
  // For a series without a real season, such as a price, the last value is harder to beat.
  const flat = windows.map((window) => methods['last value'](window, frame))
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
    last - first < 2 * frame.horizon && 'The test covers at most two horizons, so these scores are uncertain.',
  ]
  const verdict = { code, headline, text: sentences.filter(Boolean).join(' ') } as const
  return { testScores: { ...own, coverage }, baselineScores, tested, verdict }
}
