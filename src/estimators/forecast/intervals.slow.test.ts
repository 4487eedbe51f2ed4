import { describe, expect, it } from 'vitest'
import { rng, u } from '../../base/rng.ts'
import { mean } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'
import { bandsOf, calibrate } from './intervals.ts'
import { outlookOf } from './outlook.ts'
import { type Frame, pastUntil, type Series } from './past.ts'
import { judge } from './scores.ts'
import { rollingFolds, type Window, windowAt } from './windows.ts'

it('intervals from only three windows contain about 80 % of a random walk', () => {
  const frame = { timeline: { unit: 'number', origin: 0, step: 1 }, seasons: [], horizon: 12 } as const
  const hits = upTo(600).flatMap((seed) => {
    const values = new Float64Array(80).fill(100)
    for (let at = 1; at < values.length; at++) values[at] = values[at - 1] + u(seed, 0, at, 0) - 0.5
    const [next, ...earlier] = [67, 55, 43, 31].flatMap((origin) =>
      windowAt({ ...frame, known: [], key: [], start: 0, values }, origin, 12),
    )
    const paths = earlier.map((window) => outlookOf(window, frame).naive)
    const bands = bandsOf(next, outlookOf(next, frame).naive, { ...frame, ...calibrate(earlier, paths, frame) })
    return bands.map(({ lower, upper }, step) => Number(lower <= next.truth[step] && next.truth[step] <= upper))
  })
  expect(Math.abs(mean(hits) - 0.8)).toBeLessThan(0.03)
})

it('intervals keep their width when a series becomes longer than its season', () => {
  const frame = { timeline: { unit: 'number', origin: 0, step: 1 }, seasons: [52], horizon: 1 } as const
  const line = { ...frame, known: [], key: [], start: 0, values: Float64Array.from(upTo(70)) }
  const [next, ...earlier] = [60, 50, 40].flatMap((origin) => windowAt(line, origin, 1))
  const setup = { ...frame, ...calibrate(earlier, [[50], [40]], frame) }
  expect(bandsOf(next, [60], setup)[0].upper).toBeCloseTo(bandsOf(earlier[0], [60], setup)[0].upper, 0)
})

describe('a daily series', () => {
  const frame: Frame = { timeline: { unit: 'second', origin: 0, step: 86_400 }, seasons: [7], horizon: 7 }
  const pathOf = (window: Window): number[] => outlookOf(window, frame).paths['exponential smoothing']

  function shop(days: number, noise: (day: number) => number): Series {
    return { ...frame, known: [], key: [], start: 0, values: Float64Array.from(upTo(days), (day) => 300 + 10 * (day % 7) + noise(day)) }
  }

  /** The reported coverage of the week after `origin`. Only the days up to it set the widths. */
  function coverageAfter(series: Series, origin: number): number {
    const { choice, test } = rollingFolds([{ ...series, values: series.values.subarray(0, origin + 1) }], 7)
    const earlier = [...choice, ...test].flatMap(({ windows }) => windows.filter((_, at) => at % 7 === 2))
    const later = windowAt(series, origin, 7)
    return judge(later, later.map(pathOf), { ...frame, ...calibrate(earlier, earlier.map(pathOf), frame) }, 'mae').testScores.coverage
  }

  it('has about 80 % of its values in the intervals, two weeks after its noise grew tenfold', () => {
    const coverages = upTo(60).map((seed) => {
      const random = rng(seed, 1)
      return coverageAfter(
        shop(372, (day) => (day < 351 ? 3 : 30) * random.normal()),
        364,
      )
    })
    expect(Math.abs(mean(coverages) - 0.8)).toBeLessThan(0.06)
  })

  it('has no wild value in its intervals, and its coverage says so', () => {
    const random = rng(1, 1)
    const series = shop(140, () => random.normal())
    const withFault = { ...series, values: series.values.with(130, 1e300) }
    const windows = windowAt(withFault, 126, 7)
    const wide = { ...frame, growth: 0, percentiles: upTo(100).map(() => 20) }
    expect(judge(windows, windows.map(pathOf), wide, 'mae').testScores.coverage).toBe(6 / 7)
  })

  it('keeps its narrow intervals in a forecaster that assumes steady noise', () => {
    const random = rng(1, 1)
    const series = shop(365, (day) => (day < 351 ? 3 : 30) * random.normal())
    const [steady, risen] = [true, false].map((hasSteadyNoise) => outlookOf(pastUntil(series, Infinity), { ...frame, hasSteadyNoise }))
    expect(risen.paths).toEqual(steady.paths)
    expect(risen.units[0]).toBeGreaterThan(2 * steady.units[0])
  })
})
