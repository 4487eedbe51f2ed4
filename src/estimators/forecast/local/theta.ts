/**
 * The dynamic optimised Theta method: simple smoothing, plus a share of the straight line through all earlier values.
 * @see Fiorucci et al., Models for optimising the theta method, International Journal of Forecasting 32, 2016
 */
import { usualChange } from '../past.ts'
import { between, minimise } from './minimise.ts'
import { influenceOf, type Season, withoutSeason, withSeason } from './season.ts'

/** Values without their season, and the weight of each. */
type Plain = Readonly<Record<'values' | 'influences', Float64Array>>

/** Returns the deviance, and fills `predicted`. Predictions replace gaps and future values. @param share - 1 − 1/θ */
function follow({ values, influences }: Plain, alpha: number, share: number, first: number, predicted?: Float64Array): number {
  const { length } = predicted ?? values
  let level = first
  let mean = values[0]
  let slope = 0
  let faded = 1
  let squares = 0
  for (let at = 0; at < length; at++) {
    const intercept = mean - ((at + 1) / 2) * slope
    const expected = level + share * (faded * intercept + ((1 - faded * (1 - alpha)) / alpha) * slope)
    if (predicted) predicted[at] = expected
    const value = at >= values.length || Number.isNaN(values[at]) ? expected : values[at] + (1 - influences[at]) * (expected - values[at])
    // The line needs two values.
    if (at > 1) squares += (value - expected) * (value - expected)
    level += alpha * (value - level)
    if (at > 0) slope = ((at - 1) * slope + (6 * (value - mean)) / (at + 1)) / (at + 2)
    mean += (value - mean) / (at + 1)
    faded = faded < 1e-30 ? 0 : faded * (1 - alpha)
  }
  return values.length * Math.log(squares + 1e-24)
}

/** Forecasts a series whose first value is known. */
export function theta(values: Float64Array, season: Season, horizon: number): Float64Array {
  const plain = withoutSeason(values, season)
  const influences = plain.map((_, at) => influenceOf(season.terms[at % season.terms.length], season.isFactor))
  const change = usualChange(plain)
  const run = (point: readonly number[], predicted?: Float64Array): number => {
    const share = between(0, 1, point[1])
    return follow({ values: plain, influences }, between(0.1, 0.99, point[0]), share, (1 - share) * plain[0] + point[2] * change, predicted)
  }
  const predicted = new Float64Array(values.length + horizon)
  run(minimise(run, [-0.1, 0, 0]).point, predicted)
  return withSeason(predicted, season).subarray(values.length)
}
