/** Learns from the errors of exponential smoothing how the noise of a series depends on its level and on the point of its season. */
import { sumOf } from '../../../base/sums.ts'
import { meanOver, quantileOver, usualChange } from '../past.ts'
import { errorsSinceRise } from './risen-noise.ts'
import type { Smoothed } from './smoothing.ts'

/** The expected errors of each future step. */
export interface ErrorSizes {
  /** The mean absolute error. */
  readonly units: number[]
  /** The noise, as a multiple of the mean noise in the last season. */
  readonly loudness: number[]
}

/**
 * @param values - Near 1 in size
 * @param terms - The number of seasonal terms that were fitted to these values
 * @param withWild - The same values with the wild ones. Without them, the noise counts as steady.
 */
export function errorSizes(values: Float64Array, fit: Smoothed, period: number, terms: number, withWild?: Float64Array): ErrorSizes {
  const { predicted, alpha, beta } = fit
  const { length } = values
  const errors = withoutShocks(
    values.map((value, at) => Math.abs(value - predicted[at])),
    period,
  )
  // A forecast that falls towards 0 does not become certain.
  const least = (at: number): number => (at < length ? 0 : predicted[length - period + ((at - length) % period)] / 2 || 0)
  const levels = predicted.map((value, at) => Math.max(value, least(at), 0.02))
  const byLevel = values.some((value) => value < 0) ? levels.map(() => 1) : likeliestSizes(errors, levels)
  const factors = seasonFactors(
    errors.map((error, at) => error / byLevel[at]),
    levels,
    period,
  )
  const sizes = byLevel.map((size, at) => size * factors[at % period])
  const tame = errors.map((error, at) => error / sizes[at])
  const full = withWild?.map((value, at) => Math.abs(value - predicted[at]) / sizes[at])
  const current = (full && errorsSinceRise(tame, full)) ?? tame
  const recent = (count: number): number => meanOver(Math.min(current.length, count), (ago) => current[current.length - 1 - ago])
  const memories = [Math.max(period, 14), Math.max(3 * period, 56), length]
  // Errors on the fitted values are too small, most of all in short series.
  const noise = meanOver(memories.length, (at) => recent(memories[at])) * Math.sqrt(length / Math.max(1, length - terms - 2))
  const doubt = usualChange(values, terms) / length
  const usual = meanOver(Math.min(length, period), (ago) => sizes[length - 1 - ago])
  const future = Array.from(sizes.subarray(length))
  let variance = 0
  const units = future.map((size, step) => {
    variance += step === 0 ? 1 : (alpha * (1 + beta * Math.min(step, 6))) ** 2
    // The trend is uncertain, too, if the history is short for this step.
    return size * Math.hypot(noise, doubt / usual) * Math.sqrt(variance) * (1 + step / length)
  })
  return { units, loudness: future.map((size) => size / usual) }
}

/** A jump of the level happens at one point of the season, and says nothing about the noise there. */
function withoutShocks(errors: Float64Array, period: number): Float64Array {
  const common = quantileOver(errors.length, 0.75, (at) => errors[at])
  const limits = Array.from({ length: period }, (_, phase) => {
    const own = quantileOver((errors.length - phase) / period, 0.75, (cycle) => errors[phase + cycle * period])
    return 5 * Math.max(common, own) || Infinity
  })
  return errors.map((error, at) => Math.min(error, limits[at % period]))
}

/** Errors may be constant, grow with the root of the level as those of counts do, or grow with the level. */
function likeliestSizes(errors: Float64Array, levels: Float64Array): Float64Array {
  const logLevel = meanOver(errors.length, (at) => (Number.isNaN(errors[at]) ? Number.NaN : Math.log(levels[at])))
  const kinds = [levels.map(() => 1), levels.map(Math.sqrt), levels].map((sizes, halves) => {
    return { sizes, cost: Math.log(meanOver(errors.length, (at) => errors[at] / sizes[at])) + (halves / 2) * logLevel }
  })
  return kinds.reduce((a, b) => (b.cost < a.cost ? b : a)).sizes
}

/** The relative error at each point of the season. Differences that chance explains are shrunk away. */
function seasonFactors(errors: Float64Array, levels: Float64Array, period: number): number[] {
  if (period === 1) return [1]
  const mean = meanOver(errors.length, (at) => errors[at])
  const points = Array.from({ length: period }, (_, phase) => {
    const own: number[] = []
    for (let at = phase; at < errors.length; at += period) if (!Number.isNaN(errors[at])) own.push(errors[at])
    const ratio = own.length < 3 ? Number.NaN : meanOver(own.length, (at) => own[at]) / mean
    const level = Math.log(meanOver((errors.length - phase) / period, (cycle) => levels[phase + cycle * period]))
    return { logarithm: Math.log(Math.max(0.01, ratio)), chance: 1 / (own.length - 1), level }
  })
  const shared = sharedByLevel(points)
  const real = meanOver(period, (phase) => (points[phase].logarithm - shared[phase]) ** 2 - points[phase].chance)
  return points.map(({ logarithm, chance }, phase) => {
    const kept = real > 0 ? real / (real + chance) : 0
    return Math.exp(shared[phase] + kept * (logarithm - shared[phase])) || 1
  })
}

/** A point of the season: the logarithm of its relative error, the variance of that logarithm, and the logarithm of its level. */
interface Point {
  readonly logarithm: number
  readonly chance: number
  readonly level: number
}

/** The powers of the level in {@link likeliestSizes} are 1/2 apart, so the true power may be about this far from the chosen one. */
const powerDoubt = 0.25

/** The part of each logarithm that its level explains. If busy times sell 50 times as much, even a slightly wrong power matters. */
function sharedByLevel(points: readonly Point[]): number[] {
  const seen = points.filter(({ logarithm }) => Number.isFinite(logarithm))
  const total = (term: (point: Point) => number): number => sumOf(seen.map((point) => term(point) / point.chance))
  const centre = total(({ level }) => level) / total(() => 1)
  const precision = total(({ level }) => (level - centre) ** 2) + 1 / powerDoubt ** 2
  const power = total(({ level, logarithm }) => (level - centre) * logarithm) / precision
  return points.map(({ level }) => power * (level - centre))
}
