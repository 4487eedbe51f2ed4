/** The classical decomposition of a series into its level and its season. */
import { meanOver } from '../past.ts'

/** One term for each point of the season, and whether the terms are factors instead of summands. */
export interface Season {
  readonly terms: readonly number[]
  readonly isFactor: boolean
}

export const noSeason: Season = { terms: [0], isFactor: false }

/** How much a value at one point of the season may move the level. A few more sales in a quiet night would otherwise multiply the next day. */
export const influenceOf = (term: number, isFactor: boolean): number => (isFactor ? Math.min(1, 2 * term) : 1)

export const withoutSeason = (values: Float64Array, { terms, isFactor }: Season): Float64Array =>
  values.map((value, at) => (isFactor ? value / terms[at % terms.length] : value - terms[at % terms.length]))

export const withSeason = (values: Float64Array, { terms, isFactor }: Season): Float64Array =>
  values.map((value, at) => (isFactor ? value * terms[at % terms.length] : value + terms[at % terms.length]))

/** Compares each value with the moving average around it. A season that is mostly noise is shrunk, as by James and Stein. */
export function seasonOf(values: Float64Array, period: number, isFactor: boolean): Season {
  const neutral = Number(isFactor)
  let season = noSeason
  let distances = values
  // An average over gaps still contains a part of the season, which further rounds remove.
  for (let round = values.some(Number.isNaN) ? 3 : 1; round > 0; round--) {
    const levels = movingAverage(withoutSeason(values, season), period)
    distances = values.map((value, at) => (isFactor ? value / levels[at] : value - levels[at]))
    season = { terms: termsOf(distances, period, neutral), isFactor }
  }
  const { terms } = season
  const cycles = values.length / period
  const noise = meanOver(values.length, (at) => (distances[at] - terms[at % period]) ** 2) / (cycles - 1)
  const kept = Math.max(0, 1 - noise / meanOver(period, (phase) => (terms[phase] - neutral) ** 2)) || 0
  return { terms: terms.map((term) => (isFactor ? term ** kept : term * kept)), isFactor }
}

/** The averages near the ends are not centred, so they count only for points of the season without other values. */
function termsOf(distances: Float64Array, period: number, neutral: number): number[] {
  const half = Math.floor(period / 2)
  const inner = distances.slice(0, -half).fill(Number.NaN, 0, half)
  const meanAt = (all: Float64Array, phase: number): number =>
    meanOver((all.length - phase) / period, (cycle) => all[phase + cycle * period])
  return Array.from({ length: period }, (_, phase) => [meanAt(inner, phase), meanAt(distances, phase)].find(Number.isFinite) ?? neutral)
}

function movingAverage(values: Float64Array, period: number): Float64Array {
  const [sums, counts] = [[0], [0]]
  for (let at = 0; at < values.length; at++) {
    sums.push(sums[at] + (values[at] || 0))
    counts.push(counts[at] + Number(!Number.isNaN(values[at])))
  }
  const meanFrom = (wanted: number): number => {
    const first = Math.max(0, Math.min(values.length - period, wanted))
    return (sums[first + period] - sums[first]) / (counts[first + period] - counts[first])
  }
  // An even period has two windows around each value.
  return values.map((_, at) => (meanFrom(at - (period >> 1)) + meanFrom(at - ((period - 1) >> 1))) / 2)
}

/** The least-squares line through the values. `level` is its value one step before the first. */
export function lineOf(values: Float64Array): { level: number; slope: number } {
  const meanOf = (term: (at: number) => number): number =>
    meanOver(values.length, (at) => (Number.isNaN(values[at]) ? Number.NaN : term(at)))
  const [centre, mean] = [meanOf((at) => at), meanOf((at) => values[at])]
  const slope = meanOf((at) => (at - centre) * (values[at] - mean)) / meanOf((at) => (at - centre) ** 2) || 0
  return { level: mean - (centre + 1) * slope, slope }
}
