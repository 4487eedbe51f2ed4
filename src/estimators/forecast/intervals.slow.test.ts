import { expect, it } from 'vitest'
import { u } from '../../base/rng.ts'
import { mean } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'
import { bandsOf, calibrate } from './intervals.ts'
import { outlookOf } from './outlook.ts'
import { windowAt } from './windows.ts'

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
