/** Generated shops, forecast by exponential smoothing with all effects. */
import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { median } from '../../base/quantile.ts'
import { u } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { wildOf } from './adjust.ts'
import { trainingRows } from './features.ts'
import { bandsOf, calibrate } from './intervals.ts'
import { sharedWeek } from './local/shared-week.ts'
import { forecastWith } from './members.ts'
import { effectNotes, wildNotes } from './notes.ts'
import { outlookOf } from './outlook.ts'
import { type Frame, pastUntil, type Series } from './past.ts'
import { errorsOf } from './scores.ts'
import { rollingFolds } from './windows.ts'

type Sales = (day: number) => number

const firstDay = Date.UTC(2019, 0, 1) / 864e5
const timeline = { unit: 'second', origin: firstDay * 86_400, step: 86_400 } as const
const frame: Frame = { timeline, seasons: [7, 364], horizon: 7 }
const dateOf = (day: number): string => new Date((firstDay + day) * 864e5).toISOString().slice(0, 10)
const chance = (day: number, seed = 1): number => u(seed, 2, day, 0)
const normal = (day: number, seed = 1): number =>
  Math.sqrt(-2 * Math.log(1 - u(seed, 0, day, 0))) * Math.cos(2 * Math.PI * u(seed, 1, day, 0))
const usual: Sales = (day) => [100, 105, 110, 105, 120, 140, 70][day % 7]
const noisy =
  (sales: Sales, seed = 1): Sales =>
  (day) =>
    sales(day) && sales(day) + 3 * normal(day, seed)
const smoothing = { name: 'exponential smoothing' }

function shop(days: number, sales: Sales, columns: readonly Sales[] = []): Series {
  const known = columns.map((column) => Float64Array.from(upTo(days + 7), column))
  return { key: [], start: 0, timeline, seasons: frame.seasons, known, values: Float64Array.from(upTo(days), sales) }
}

async function expectNextWeek(series: Series, sales: Sales, tolerance: number, own = frame): Promise<void> {
  const [path] = await forecastWith(smoothing, [pastUntil(series, Infinity)], own)
  for (const [step, forecast] of path.entries()) {
    const right = sales(series.values.length + step)
    expect(Math.abs(forecast - right), `${forecast} for ${right}`).toBeLessThanOrEqual(right === 0 ? 0 : tolerance)
  }
}

async function nextBands(series: Series, own = frame) {
  const windows = rollingFolds([series], 7).choice.flatMap((fold) => fold.windows.filter((_, at) => at % 4 === 0))
  const past = pastUntil(series, Infinity)
  const [path, ...paths] = await forecastWith(smoothing, [past, ...windows], own)
  return bandsOf(past, path, { ...own, ...calibrate(windows, paths, own) })
}

describe('wild values', () => {
  it('are found at any place, among gaps and closed days', async () => {
    const places = fc.uniqueArray(fc.integer({ min: 0, max: 199 }), { minLength: 1, maxLength: 3 })
    const property = fc.property(places, fc.constantFrom(35_000, 400, 0, -9999, 1e300), fc.nat(999), async (days, spike, seed) => {
      const sales: Sales = (day) => (seed % 2 === 0 && day % 7 === 6 ? 0 : usual(day))
      const wild = days.filter(sales)
      const hasGap = (day: number): boolean => day % 199 > 0 && chance(day, seed) < 0.05
      const series = shop(200, (day) => (wild.includes(day) ? spike : hasGap(day) ? Number.NaN : noisy(sales, seed)(day)))
      expect(wildOf(series, frame)).toEqual(new Set(wild))
      await expectNextWeek(series, sales, 6)
    })
    await fc.assert(property, { numRuns: 40 })
  })

  it.each([[197, 198, 199], upTo(10).map((at) => 170 + at), [192, 199]])('widen no interval from day %d on', async (...days) => {
    const series = shop(200, (day) => (days.includes(day) ? 35_000 : noisy(usual)(day)))
    for (const [step, { upper }] of (await nextBands(series)).entries()) expect(upper).toBeLessThan(usual(200 + step) + 9)
    for (const day of days) expect(wildNotes([series], frame)[0]).toContain(`35,000 at ${dateOf(day)}`)
  })

  it.each([4, 9, 16, 40])('are not a level that has lasted for %d days', async (days) => {
    for (const change of [(value: number) => 2 * value, (value: number) => value + 200, (value: number) => value / 3]) {
      const sales: Sales = (day) => (day < 202 - days ? usual(day) : change(usual(day)))
      const series = shop(202, noisy(sales))
      expect(wildNotes([series], frame)).toEqual([])
      expect(Math.max(...outlookOf(pastUntil(series, Infinity), frame).trust)).toBe(0)
      await expectNextWeek(series, sales, 18)
    }
  })

  it.each([0.01, 0.05, 0.25, 0.6])('are not the sales on a share %d of the days', (share) => {
    expect(wildNotes([shop(800, (day) => (chance(day) < share ? Math.ceil(9 * chance(day, 2)) : 0))], frame)).toEqual([])
  })

  it('are neither frequent promotions nor the usual days between them', () => {
    for (const seed of upTo(10)) {
      const sales: Sales = (day) => usual(day) * (chance(day, seed) < 0.2 ? 1.5 : 1)
      expect(wildOf(shop(400, noisy(sales, seed)), frame), `seed ${seed}`).toEqual(new Set())
      const withFault = shop(400, (day) => (day === 200 ? 900 : noisy(sales, seed)(day)))
      expect(wildOf(withFault, frame), `seed ${seed}`).toEqual(new Set([200]))
    }
  })

  it('are not the top of a hill', () => {
    const hill = [20, 32, 20]
    const sales: Sales = (day) => noisy(usual, 2)(day) + (hill[day - 100] ?? 0)
    expect(wildOf(shop(200, sales), frame)).toEqual(new Set())
  })

  it('do not move the level from which a regressor starts', async () => {
    const past = pastUntil(
      shop(70, (day) => (day === 69 ? 9999 : usual(day))),
      Infinity,
    )
    const learner = { predict: (rows: number[][]) => rows.map(() => 0), toBytes: () => new Uint8Array() }
    expect((await forecastWith({ name: 'level', learner }, [past], frame))[0][5]).toBeCloseTo(750 / 7)
  })

  it('are found in two seasons, but a growing peak is not', () => {
    const wildIn = (...values: number[]) => [...wildOf({ ...shop(values.length, (at) => values[at]), seasons: [4] }, frame)]
    expect(wildIn(10, 20, 30, 40, 11, 3000, 31, 41, 12)).toEqual([5])
    expect(wildIn(...upTo(20).map((at) => (at === 11 || at === 19 ? 9000 : 100 + (at % 4))))).toEqual([11, 19])
    expect(wildIn(10, 11, 10, 100, 12, 13, 12, 125, 15, 16, 14, 160)).toEqual([])
  })
})

describe('quiet times and pauses', () => {
  it.each(['exponential smoothing', 'theta'] as const)('do not let a few more sales multiply the busy days of %s', (name) => {
    const sales: Sales = (day) => (day % 7 === 6 ? 0.02 : 1) * (300 + 100 * Math.sin(day / 9)) * (1 + 0.02 * normal(day))
    const series = shop(140, (day) => sales(day) + (day === 139 ? 4 : 0))
    expect(wildOf(series, frame).size).toBe(0)
    expect(Math.abs(outlookOf(pastUntil(series, Infinity), frame).paths[name][0] / sales(140) - 1)).toBeLessThan(0.15)
  })

  it('are no new opening times', () => {
    const series = shop(210, (day) => (day >= 90 && day < 189 ? Number.NaN : noisy(usual)(day)))
    expect(outlookOf(pastUntil(series, Infinity), frame).trust).toEqual([1, 1, 1, 1, 1, 1, 1])
  })
})

describe('a new shop', () => {
  const week = sharedWeek([1, 2, 3].map((seed) => pastUntil(shop(60 + seed, noisy(usual, seed)), Infinity)))

  it.each([1, 3, 7, 13])('borrows the week of the others after %d days', async (days) => {
    const sales: Sales = (day) => 2 * usual(day)
    await expectNextWeek(shop(days, noisy(sales)), sales, 15, { ...frame, week })
  })

  it('borrows no week that its own values contradict', async () => {
    const sales: Sales = () => 100
    await expectNextWeek(shop(10, noisy(sales)), sales, 6, { ...frame, week })
  })
})

describe('effects', () => {
  it.each<[string, number, Sales]>([
    ['Christmas', 1814, (day) => (dateOf(day).endsWith('12-25') ? 0 : usual(day) + (dateOf(day).endsWith('12-24') ? 300 : 0))],
    ['a date after two years', 772, (day) => usual(day) * (dateOf(day).endsWith('02-14') ? 3 : 1)],
    ['the 15th', 192, (day) => usual(day) + (dateOf(day).endsWith('-15') ? 80 : 0)],
    ['the last day of a month', 420, (day) => usual(day) + (dateOf(day + 1).endsWith('-01') ? 500 : 0)],
    ['the first Saturday', 365, (day) => usual(day) + (day % 7 === 4 && dateOf(day).slice(8) < '08' ? 60 : 0)],
    ['a day that has closed', 200, (day) => (day > 178 && day % 7 === 6 ? 0 : usual(day))],
    ['a day that has opened', 200, (day) => (day < 186 && day % 7 === 6 ? Number.NaN : usual(day))],
  ])('include %s', async (_, days, sales) => {
    const series = shop(days, noisy(sales))
    await expectNextWeek(series, sales, 12)
    expect(wildNotes([series], frame)).toEqual([])
  })

  it('last through a gap that is longer than the memory of the models', () =>
    expectNextWeek({ ...shop(900, (day) => (day < 100 ? noisy(usual)(day) : Number.NaN)), seasons: [7] }, usual, 6))

  it('include the week in which a month starts', async () => {
    const sales: Sales = (week) => (dateOf(7 * week + 6).slice(8) < '08' ? 180 : 100)
    await expectNextWeek({ ...shop(80, noisy(sales)), timeline: { ...timeline, step: 7 * 86_400 }, seasons: [52] }, sales, 8)
  })

  it('include each holiday, and a common one for a new holiday', async () => {
    const names: Record<number, string> = { 20: 'a', 45: 'fair', 81: 'b', 130: 'c', 160: 'd', 202: 'new', 205: 'fair' }
    const holidays = Object.fromEntries(Object.entries(names).map(([day, name]) => [firstDay + Number(day), name]))
    const sales: Sales = (day) => usual(day) * (names[day] === 'fair' ? 2 : names[day] ? 0 : 1)
    await expectNextWeek(shop(200, noisy(sales)), sales, 12, { ...frame, holidays })
  })

  const price: Sales = (day) => 8 + Math.floor(5 * chance(Math.floor(day / 5), 3))
  const promotion: Sales = (day) => Number(day === 202 || chance(day, 4) < 0.05)
  const open: Sales = (day) => Number(day % 29 !== 1)
  it.each<[string, Sales]>([
    ['add', (day) => open(day) * (usual(day) + day / 4 - 8 * (price(day) - 10) + 200 * promotion(day))],
    ['multiply', (day) => open(day) * usual(day) * (price(day) / 10) ** -1.5 * 2 ** promotion(day)],
  ])('of known columns %s, despite a wild value', async (_, sales) => {
    const series = shop(200, (day) => (day === 150 ? 1e300 : noisy(sales)(day)), [price, promotion, open, () => 3])
    await expectNextWeek(series, sales, 8)
    expect([...wildOf(series, frame)]).toEqual([150])
    expect(effectNotes([series], { ...frame, known: ['price', 'promotion', 'open', 'tax'] })[0]).toMatch(/learned: tax$/)
  })
})

describe('intervals', () => {
  it.each([1000, 20])('have the width of each weekday, if the restless ones sell %d', async (busy) => {
    const deviation: Sales = (day) => (day % 7 > 4 ? 0.15 * busy : 0.5)
    const bands = await nextBands(shop(301, (day) => (day % 7 > 4 ? busy : 20) + deviation(day) * normal(day)))
    // An interval of 80 % spans 2.56 standard deviations.
    for (const [day, { lower, upper }] of bands.entries())
      expect(Math.abs(Math.log((upper - lower) / deviation(day) / 2.56))).toBeLessThan(0.45)
  })

  it('stay within the bounds', async () => {
    const bands = await nextBands(
      shop(100, (day) => day + normal(day) / 3),
      { ...frame, bounds: { max: 100 } },
    )
    expect(bands[6]).toMatchObject({ forecast: 100, upper: 100 })
  })
})

describe('scores', () => {
  it('depend neither on a nearly constant series nor on a wild value', async () => {
    const still = shop(100, (day) => (day >= 92 ? 55 : day === 30 ? 50.001 : 50))
    const all = [shop(100, noisy(usual)), shop(100, (day) => (day === 95 ? 1e300 : noisy(usual, 2)(day))), still]
    const windows = rollingFolds(all, 7).test.flatMap((fold) => fold.windows)
    const { mase, rmse } = errorsOf(windows, await forecastWith(smoothing, windows, frame), frame)
    expect([mase < 2, rmse < 4]).toEqual([true, true])
  })

  it('come from the recent days of the series that go on', () => {
    const all = [60, 60, 330, 400, 398].map((days) => shop(days, usual))
    const { choice, test } = rollingFolds(all, 7)
    expect(new Set([...choice, ...test].flatMap(({ windows }) => windows.map(({ series }) => series)))).toEqual(new Set(all.slice(3)))
    expect(test.map(({ cutoff }) => cutoff - firstDay)).toEqual([320, 359])
  })
})

it('busy and quiet days get intervals in proportion to their noise', () => {
  const ratios = upTo(21).map((seed) => {
    const series = shop(301, (day) => (day % 7 < 2 ? 1000 + 150 * normal(day, seed) : 20 + 2 * normal(day, seed)))
    const { units } = outlookOf(pastUntil(series, Infinity), frame)
    return units[1] / 150 / (units[2] / 2)
  })
  expect(Math.abs(median(ratios) - 1)).toBeLessThan(0.1)
})

describe('a shop that opens only in summer', () => {
  const series = shop(853, (day) => (day % 365 < 123 ? usual(day) : Number.NaN))

  it('gets shorter windows if the long ones are all in winter', () => {
    const { choice, test, steps } = rollingFolds([series], 247)
    expect([choice.length > 0, test.length > 0, steps]).toEqual([true, true, 62])
  })

  it('gives the regressors no huge targets from the first days of a summer', () => {
    const { y } = trainingRows([pastUntil(series, Infinity)], frame)
    expect(Math.max(...y.map(Math.abs))).toBeLessThan(3)
  })
})

it.each([
  ['opened', (day: number) => day < 180, 0],
  ['closed', (day: number) => day > 180, 0],
  ['opened long ago', (day: number) => day < 100, 1],
  ['is missing once', (day: number) => day > 203, 1],
])('regressors are trusted only with settled opening times: a weekday %s', (_, isClosed, trust) => {
  const series = shop(210, (day) => (day % 7 === 6 && isClosed(day) ? Number.NaN : noisy(usual)(day)))
  expect(outlookOf(pastUntil(series, Infinity), frame).trust[0]).toBe(trust)
})
