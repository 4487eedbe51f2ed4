/** Exponential smoothing with the best rates of a fixed grid. Saved forecasters must keep their answers, so do not improve it. */
import { type Frame, meanOver, type Past } from '../past.ts'

/** The first seasonal terms, and whether they are factors instead of summands. */
interface Season {
  readonly terms: readonly number[]
  readonly isFactor: boolean
}

const trends = [
  { beta: 0, damping: 0 },
  { beta: 0.01, damping: 1 },
  { beta: 0.2, damping: 0.92 },
]
const rates = [0.02, 0.1, 0.2, 0.4, 0.7, 1].flatMap((alpha) => trends.map((trend) => ({ alpha, ...trend })))

/** Forecasts a series of any length. */
export function smoothing(past: Past, { seasons: [period = 1], horizon }: Frame): number[] {
  const recent = past.values.subarray(-Math.max(200, 12 * period))
  const values = recent.subarray(recent.findIndex(Number.isFinite))
  const seasons: Season[] = [{ terms: [0], isFactor: false }]
  if (period > 1 && values.length >= 2 * period) {
    seasons.push(seasonOf(values, period, false))
    if (!values.some((value) => value <= 0)) seasons.push(seasonOf(values, period, true))
  }
  const fits = seasons.flatMap((season, at) =>
    (at === 0 ? [0] : [0.02, 0.3]).flatMap((gamma) => rates.map((rate) => smooth(values, season, gamma, rate))),
  )
  const best = fits.reduce((a, b) => (b.aic < a.aic ? b : a))
  return best.forecast(horizon)
}

/** Compares each value with the moving average around it. */
function seasonOf(values: Float64Array, period: number, isFactor: boolean): Season {
  const distances = values.map((value, at) => {
    const first = at - Math.floor(period / 2)
    if (first < 0 || first + period > values.length) return Number.NaN
    const level = meanOver(period, (offset) => values[first + offset])
    return isFactor ? value / level : value - level
  })
  const term = (phase: number): number => meanOver(values.length / period, (cycle) => distances[phase + cycle * period])
  return { terms: Array.from({ length: period }, (_, phase) => term(phase) || Number(isFactor)), isFactor }
}

function smooth(values: Float64Array, { terms: first, isFactor }: Season, gamma: number, { alpha, beta, damping }: (typeof rates)[number]) {
  const terms = [...first]
  const without = (value: number, part: number): number => (isFactor ? value / part : value - part)
  const withSeason = (value: number, at: number): number => (isFactor ? value * terms[at % terms.length] : value + terms[at % terms.length])
  const adjusted = (at: number): number => without(values[at], terms[at % terms.length])
  const half = Math.floor(values.length / 2)
  let trend = damping * meanOver(half, (at) => (adjusted(at + half) - adjusted(at)) / half) || 0
  let level = meanOver(Math.min(values.length, 1 / alpha), (at) => adjusted(at) - (at + 1) * trend)
  let [squares, count] = [0, 0]
  for (let at = 0; at < values.length; at++) {
    trend *= damping
    level += trend
    if (Number.isNaN(values[at])) continue
    squares += (values[at] - withSeason(level, at)) ** 2
    count++
    const correction = alpha * (adjusted(at) - level)
    level += correction
    trend += beta * correction
    terms[at % terms.length] += gamma * (without(values[at], level) - terms[at % terms.length])
  }
  const parameters = 1 + terms.length + (damping > 0 ? 2 : 0)
  const forecast = (length: number): number[] =>
    Array.from({ length }, (_, step) => {
      trend *= damping
      level += trend
      return withSeason(level, values.length + step)
    })
  return { aic: count * Math.log(squares / count) + (2 * parameters * count) / Math.max(0, count - parameters - 1), forecast }
}
