/**
 * Finds wild values. Such a value is far from the values before it and after it, both at its point of the season and among its neighbours.
 * So a peak that returns is not wild, and neither is a new level. It is also rare, unlike the sales of intermittent demand.
 */
import { noiseOver, quantileOver } from '../past.ts'

/** The least distance of a wild value, in standard deviations. */
const leastScore = 7
/** The noise is measured within this many steps on each side. */
const reach = 42

/** The indices of the wild values, in ascending order. */
export function wildValues(given: Float64Array, seasons: readonly number[]): number[] {
  const few = Math.max(3, given.filter(Boolean).length / 20)
  const [wild, values] = [hugeValues(given, seasons, few), given.slice()]
  for (const at of wild) values[at] = Number.NaN
  const [period = 1, longer] = seasons
  const scores = new Map(suspects(values, period).map((at) => [at, scoreOf(values, at, period)]))
  const far = new Set<number>()
  for (const [at, score] of scores) {
    if (!(Math.abs(score) > leastScore)) continue
    const isAlike = (other: number): boolean => (scores.get(other) ?? 0) / score > 1 / 3
    // Values in a row count once.
    const isRare = [...scores.keys()].filter((other) => isAlike(other) && !isAlike(other - 1)).length <= few
    if (isRare && !(longer && returnsAfter(values, at, period, longer))) far.add(at)
  }
  const isOrdinary = (at: number): boolean => hasManyAlike(values, at, period, far) || topsHill(values, at, period, far)
  return [...wild, ...[...far].filter((at) => !isOrdinary(at))].sort((a, b) => a - b)
}

/**
 * Whether more than a twentieth of the nearest values surprise at least half as much, in either direction. The scores miss that, because
 * frequent promotions raise the estimate of the noise in most places, but not in all.
 */
function hasManyAlike(values: Float64Array, at: number, period: number, far: ReadonlySet<number>): boolean {
  const sizeAt = (index: number): number => (far.has(index) ? 0 : Math.abs(surpriseOf(values, index, period)))
  const sizes = sidesOf(values, at, 1, 3 * reach, sizeAt).flat()
  const least = Math.abs(surpriseOf(values, at, period)) / 2
  return sizes.filter((size) => size > least).length > Math.max(3, sizes.length / 20)
}

/** Whether the values on both sides share most of the surprise, as in a busy afternoon. */
function topsHill(values: Float64Array, at: number, period: number, far: ReadonlySet<number>): boolean {
  return [-1, 1].every((step) => {
    let next = at + step
    while (far.has(next)) next += step
    return surpriseOf(values, next, period) / surpriseOf(values, at, period) > 1 / 2
  })
}

/** Values of another order of magnitude are wild even in a long run, unless the series ends at their level, or they return in most seasons. */
function hugeValues(values: Float64Array, seasons: readonly number[], few: number): number[] {
  const limit = 20 * quantileOver(values.length, 0.9, (at) => Math.abs(values[at]) || Number.NaN)
  const huge = [...values.keys()].filter((at) => Math.abs(values[at]) > limit)
  if (huge.filter((at, index) => huge[index - 1] !== at - 1).length > few) return []
  const lastLevel = quantileOver(7, 0.5, (ago) => Math.abs(values[values.length - 1 - ago]))
  const returns = (at: number, season: number): boolean => {
    const peers = sidesOf(values, at, season, 3).flat()
    return peers.filter((peer) => peer / values[at] > 0.1).length > peers.length / 2
  }
  return huge.filter((at) => !(lastLevel > 0.1 * Math.abs(values[at])) && !seasons.some((season) => returns(at, season)))
}

/** A quick test that clears most values. */
function suspects(values: Float64Array, period: number): number[] {
  const lag = period > 1 ? period : 4
  const limit = 4 * quantileOver(values.length - lag, 0.5, (at) => Math.abs(values[at + lag] - values[at]))
  return [...values.keys()].filter((at) => {
    const before = Math.abs(values[at] - values[at >= lag ? at - lag : at + 2 * lag])
    const after = Math.abs(values[at] - values[at + lag < values.length ? at + lag : at - 2 * lag])
    return !Number.isNaN(values[at]) && !(before <= limit && after <= limit)
  })
}

/** The signed distance of a value in standard deviations, or 0 if its season or its neighbours explain it. */
function scoreOf(values: Float64Array, at: number, period: number): number {
  const amongNeighbours = (valueAt: (index: number) => number): number => {
    const width = values.length < 60 ? 5 : 7
    return excessOf(valueAt(at), sidesOf(values, at, 1, 2 * width, valueAt), width)
  }
  const sides = period > 1 ? sidesOf(values, at, period, 4) : []
  const peers = sides.flat()
  if (peers.length >= 2) {
    const excess = excessOf(values[at], sides, values.length < 12 * period ? 3 : 5)
    const score = excess && excess / noiseAround(values, at, period, values[at] - excess)
    const isShared = Math.abs(score) > leastScore && amongNeighbours((index) => surpriseOf(values, index, period)) / excess < 0.5
    return isShared ? 0 : score
  }
  const excess = amongNeighbours((index) => values[index])
  if (excess === 0) return 0
  // The only value at its point of the season may be a peak, unless it has another order of magnitude.
  const mayBeSeason = peers.length > 0 ? (values[at] - peers[0]) / excess < 0.75 : Math.abs(values[at]) < 10 * sizeAround(values, at)
  return period > 1 && mayBeSeason ? 0 : excess / noiseAround(values, at, 3, values[at] - excess)
}

/** Up to `count` known values before an index, and as many after it. The nearest come first. */
function sidesOf(values: Float64Array, at: number, stride: number, count: number, valueAt = (index: number) => values[index]): number[][] {
  return [-stride, stride].map((step) => {
    const side: number[] = []
    for (let index = at + step; index >= 0 && index < values.length && side.length < count; index += step)
      if (!Number.isNaN(values[index])) side.push(valueAt(index))
    return side
  })
}

/** How far a value is beyond the medians of both sides. Near an end, a side is filled up to `width` values from the other side. */
function excessOf(value: number, [before, after]: readonly number[][], width: number): number {
  const medianOf = (own: number[], other: number[]): number => {
    const all = [value, ...own, ...other]
    const count = Math.min(all.length, Math.max(width, own.length + 1))
    return quantileOver(count % 2 === 0 ? count - 1 : count, 0.5, (at) => all[at])
  }
  const medians = [medianOf(before, after), medianOf(after, before)]
  return Math.max(0, value - Math.max(...medians)) + Math.min(0, value - Math.min(...medians))
}

/** The distance of a value from those at the same point of the nearest seasons. */
function surpriseOf(values: Float64Array, at: number, period: number): number {
  const peers = sidesOf(values, at, period, 3).flat()
  return values[at] - quantileOver(peers.length, 0.5, (peer) => peers[peer])
}

/** The typical size of the nearest values other than 0. */
function sizeAround(values: Float64Array, at: number): number {
  const sizeOf = (part: Float64Array): number => quantileOver(part.length, 0.5, (index) => Math.abs(part[index]) || Number.NaN)
  const near = values.subarray(Math.max(0, at - reach), at + reach)
  return sizeOf(near.filter(Boolean).length < 5 ? values : near)
}

/** The largest of several estimates of the noise, without the value itself. */
function noiseAround(values: Float64Array, at: number, lag: number, expected: number): number {
  const change = (index: number): number => (index === at || index - lag === at ? Number.NaN : values[index] - values[index - lag])
  const first = Math.max(lag, at - reach)
  const nearby = noiseOver(Math.min(2 * reach, values.length - first), (offset) => change(first + offset))
  const inSeason = values.length < 8 * lag ? 0 : quantileOver(17, 0.5, (cycle) => Math.abs(change(at + (cycle - 8) * lag))) || 0
  const size = sizeAround(values, at)
  // A moderate jump in the last values is more often a new level than a fault.
  const least = expected === 0 ? size : Math.abs(expected) * (at < values.length - 3 ? 0.005 : 0.05)
  return Math.max(nearby * Math.max(1, Math.abs(expected) / size), inSeason, least)
}

/** Whether at least half of the nearest long seasons have a similar surprise, as the Saturday nights of hourly values do. */
function returnsAfter(values: Float64Array, at: number, period: number, longer: number): boolean {
  const others = sidesOf(values, at, longer, 2, (index) => surpriseOf(values, index, period)).flat()
  const own = surpriseOf(values, at, period)
  return others.length > 0 && others.filter((other) => other / own > 1 / 3).length >= others.length / 2
}
