/** Fits the models that need only one series. */
import { meanOver } from '../past.ts'
import { type ErrorSizes, errorSizes } from './error-sizes.ts'
import { formOf, smoothing } from './smoothing.ts'
import { theta } from './theta.ts'

/** The forecasts of exponential smoothing and of the Theta method. */
export interface LocalFit extends ErrorSizes {
  readonly smoothed: number[]
  readonly theta: number[]
}

/**
 * Forecasts a series of any length and size.
 * @param seasons - The seasons to choose from. The last is a multiple of the others.
 * @param allWithWild - The same values with the wild ones, which may show that the noise has risen
 */
export function localFit(all: Float64Array, seasons: readonly number[], horizon: number, allWithWild?: Float64Array): LocalFit {
  const steps = recentSteps(all, seasons.at(-1) ?? 1, Math.max(200, 12 * (seasons[0] ?? 1), 5 * (seasons[1] ?? 1)))
  const recent = steps.map((at) => all[at])
  const known = recent.filter(Number.isFinite)
  if (known.length < 4 || known.every((value) => value === known[0])) return flatFit(known, horizon)
  const size = known.reduce((sum, value) => sum + Math.abs(value) / known.length, 0)
  const values = recent.map((value) => value / size)
  const periods = seasons.filter((season) => season > 1 && values.length >= 2 * season)
  const form = formOf(values, periods)
  const fit = smoothing(values, form, horizon)
  const withWild = allWithWild && steps.map((at) => allWithWild[at] / size)
  const { units, loudness } = errorSizes(values, fit, Math.max(form.terms.length, periods[0] ?? 1), form.terms.length, withWild)
  const resized = (path: ArrayLike<number>): number[] => Array.from(path, (value) => value * size)
  return {
    smoothed: resized(fit.predicted.subarray(-horizon)),
    theta: resized(theta(values, form, horizon)),
    units: resized(units),
    loudness,
  }
}

/** A few values say little about the noise, so their unit is a share of their size. */
function flatFit(known: Float64Array, horizon: number): LocalFit {
  const repeated = (value: number): number[] => Array.from({ length: horizon }, () => value)
  const last = known.at(-1) ?? 0
  const unit = known.length < 4 ? meanOver(known.length, (at) => Math.abs(known[at] - last) + Math.abs(last) / (2 * known.length)) : 0
  return { smoothed: repeated(last), theta: repeated(last), units: repeated(unit || 0), loudness: repeated(1) }
}

/** The indices of about the last `count` steps, from a known value on. Long gaps lose whole periods, because no trend lasts through them. */
function recentSteps(values: Float64Array, period: number, count: number): Float64Array {
  const reversed: number[] = []
  for (let at = values.length - 1, gap = 0; at >= 0 && reversed.length < count; at--) {
    if (Number.isNaN(values[at])) gap++
    else {
      if (gap > 30) gap %= period
      for (; gap > 0; gap--) reversed.push(at + gap)
      reversed.push(at)
    }
  }
  return new Float64Array(reversed).reverse()
}
