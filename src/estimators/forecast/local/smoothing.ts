/**
 * Exponential smoothing (ETS) by maximum likelihood. The corrected AIC chooses the season and the kind of errors, and weighs three trends.
 * @see Hyndman et al., A state space framework for automatic forecasting, International Journal of Forecasting 18, 2002
 * @see Kolassa, Combining exponential smoothing forecasts using Akaike weights, International Journal of Forecasting 27, 2011
 */
import { sumOf } from '../../../base/sums.ts'
import { meanOver, usualChange } from '../past.ts'
import { between, minimise } from './minimise.ts'
import { influenceOf, lineOf, noSeason, type Season, seasonOf, withoutSeason } from './season.ts'

/** The season of a series, and whether its errors grow with its values. */
export interface Form extends Season {
  readonly isRelative: boolean
}

/** The rates of the level, the trend and the season, and the first states. */
interface Parameters {
  readonly alpha: number
  readonly beta: number
  readonly gamma: number
  readonly damping: number
  readonly level: number
  readonly slope: number
}

/** A fitted series. */
export interface Smoothed {
  /** The prediction of each value from those before it, followed by the forecast. */
  readonly predicted: Float64Array
  readonly alpha: number
  readonly beta: number
}

/** The number of parameters of each kind of trend. */
const trends = { none: 0, linear: 2, damped: 3 }

/** Returns the deviance, and fills `predicted`. The values must be near 1 in size. */
function smooth(values: Float64Array, form: Form, parameters: Parameters, predicted?: Float64Array): number {
  const { isFactor, isRelative } = form
  const { alpha, beta, gamma, damping } = parameters
  let { level, slope } = parameters
  const terms = form.terms.slice()
  const { length } = predicted ?? values
  let squares = 0
  let count = 0
  let product = 1
  let logarithms = 0
  for (let at = 0, phase = 0; at < length; at++, phase = phase + 1 < terms.length ? phase + 1 : 0) {
    slope *= damping
    level += slope
    const expected = isFactor ? level * terms[phase] : level + terms[phase]
    if (predicted) predicted[at] = expected
    if (at >= values.length || Number.isNaN(values[at])) continue
    const error = values[at] - expected
    const size = isRelative ? Math.max(expected, 1e-9) : 1
    squares += (error * error) / (size * size)
    count++
    // A logarithm costs more than the rest of a step, so 16 steps share one.
    product *= size
    if (count % 16 === 0) {
      logarithms += Math.log(product)
      product = 1
    }
    const correction = error * (isFactor ? alpha / terms[phase] : alpha) * influenceOf(terms[phase], isFactor)
    level += correction
    slope += beta * correction
    terms[phase] += gamma * ((isFactor ? values[at] / level : values[at] - level) - terms[phase])
  }
  return count * Math.log(squares / count + 1e-24) + 2 * (logarithms + Math.log(product))
}

/** At a steady level, factors fit as well as summands. They get this lead in AIC, because most seasons grow with the level. */
const factorLead = 3

/** The penalty of the corrected AIC. */
const penalty = (parameters: number, count: number): number => (2 * parameters * count) / Math.max(1e-3, count - parameters - 1)

const countKnown = (values: Float64Array): number => values.reduce((count, value) => count + Number(Number.isFinite(value)), 0)

/** Chooses the form with a few fixed rates, because optimising each form would take several times as long. */
export function formOf(values: Float64Array, periods: readonly number[]): Form {
  const kinds = values.some((value) => value <= 0) ? [false] : [false, true]
  const seasons = [noSeason, ...periods.flatMap((period) => kinds.map((isFactor) => seasonOf(values, period, isFactor)))]
  const count = countKnown(values)
  const fits = seasons.flatMap((season) => {
    const plain = withoutSeason(values, season)
    const { slope } = lineOf(plain)
    const phases = new Set(values.map((value, at) => (Number.isNaN(value) ? 0 : at % season.terms.length))).size
    const tries = [0.05, 0.2, 0.5, 0.95].map((alpha) => {
      const level = meanOver(Math.min(plain.length, 1 / alpha), (at) => plain[at] - (at + 1) * slope)
      return { alpha, beta: 0.02, gamma: season === noSeason ? 0 : 0.02, damping: 1, level, slope }
    })
    return kinds.map((isRelative) => {
      const form = { terms: season.terms, isFactor: season.isFactor, isRelative }
      return {
        form,
        aic: Math.min(...tries.map((each) => smooth(values, form, each))) + penalty(1 + phases, count) - (form.isFactor ? factorLead : 0),
      }
    })
  })
  return fits.reduce((a, b) => (b.aic < a.aic ? b : a)).form
}

/** @param plain - The values without their season */
function fitTrend(values: Float64Array, plain: Float64Array, form: Form, trend: number): { parameters: Parameters; aic: number } {
  const first = plain.subarray(0, 10)
  const line = trend === trends.none ? { level: meanOver(3, (at) => first[at]), slope: 0 } : lineOf(first)
  const slope = trend === trends.none ? 0 : lineOf(plain).slope
  const [change, hasSeason] = [usualChange(first) || usualChange(plain), form.terms.length > 1]
  const parametersAt = (point: readonly number[]): Parameters => ({
    alpha: between(0.01, 1, point[0]),
    beta: trend === trends.none ? 0 : between(0, 0.7, point[2]),
    gamma: hasSeason ? between(0.05, 0.8, point[2 + trend]) : 0,
    damping: trend === trends.damped ? between(0.8, 0.98, point[4]) : 1,
    level: line.level + point[1] * change,
    slope: trend === trends.none ? 0 : slope + (point[3] * change) / 4,
  })
  const start = [-0.3, 0, ...[-1.2, 0, 0.5].slice(0, trend), ...(hasSeason ? [-1.2] : [])]
  const { point, cost } = minimise((each) => smooth(values, form, parametersAt(each)), start)
  return { parameters: parametersAt(point), aic: cost + penalty(2 + trend, countKnown(values)) }
}

/** Fits a series whose first value is known, and continues it. */
export function smoothing(values: Float64Array, form: Form, horizon: number): Smoothed {
  const plain = withoutSeason(values, form)
  const fits = Object.values(trends).map((trend) => fitTrend(values, plain, form, trend))
  const least = Math.min(...fits.map(({ aic }) => aic))
  const weights = fits.map(({ aic }) => Math.exp((least - aic) / 4))
  const average = { predicted: new Float64Array(values.length + horizon), alpha: 0, beta: 0 }
  const own = average.predicted.slice()
  for (const [index, { parameters }] of fits.entries()) {
    const share = weights[index] / sumOf(weights)
    if (share === 0) continue
    smooth(values, form, parameters, own)
    for (let at = 0; at < own.length; at++) average.predicted[at] += share * own[at]
    average.alpha += share * parameters.alpha
    average.beta += share * parameters.beta
  }
  return average
}
