import { describe, expect, it } from 'vitest'
import { u } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { fromRecords } from '../convert/from-records.ts'
import { calendarOf } from './calendar.ts'
import { closedDates } from './closed-dates.ts'
import { extendSeries } from './extend-series.ts'
import type { Series } from './points.ts'
import { regularSeries, type SeriesOptions } from './regular-series.ts'
import { SeriesRows } from './series-rows.ts'
import { positionOf, seasonsOf, stepText, textAt, timeAt } from './timeline.ts'

type Times = readonly (string | number)[]

function seriesOf(times: Times, dtype: 'float32' | 'float64' = 'float64') {
  const rows = times.map((time, i) => ({ time, units: i + 0.5 })).reverse()
  return regularSeries(fromRecords(rows, { target: 'units', dtype }), { time: 'time' })
}

/** 2024-01-01 is a Monday. */
const minute = (count: number): string => new Date(Date.UTC(2024, 0, 1) + count * 60_000).toISOString().slice(0, 19)
const hour = (count: number): string => minute(60 * count)
const day = (count: number): string => hour(24 * count).slice(0, 10)
const every = (step: number, count: number): number[] => upTo(count).map((i) => i * step)
const businessDays = (count: number): number[] => upTo(count).filter((i) => i % 7 < 5)
const openHours = businessDays(21).flatMap((date) => upTo(8).map((i) => 24 * date + 9 + i))

const date = (year: number, month: number, own: number): string => new Date(Date.UTC(year, month, own)).toISOString().slice(0, 10)
const nextOf = ({ timeline, start, values }: Series, count = 1): string =>
  upTo(count)
    .map((i) => textAt(timeline, start + values.length + i))
    .join(' ')

/** Each row sells 2.5. */
function shopsOf(shops: readonly Times[], options: Partial<SeriesOptions> = {}) {
  const rows = shops.flatMap((times, shop) => times.map((time) => ({ shop, time, units: 2.5 })))
  return regularSeries(fromRecords(rows, { target: 'units', dtype: 'float64' }), { time: 'time', by: 'shop', ...options })
}

describe('regular series', () => {
  it.each<[string, Times, number[], string]>([
    ['day', upTo(59).map(day), [7, 364], '2024-02-29'],
    ['day', [20231230, 20231231, 20240101], [7, 364], '20240102'],
    ['day', ['2024-03-30T12:00+01:00', '2024-03-31T12:00+02:00', '2024-04-01T12:00+02:00'], [7, 364], '2024-04-02T12:00+02:00'],
    ['business day', businessDays(21).map(day), [5], '2024-01-22'],
    ['business day', every(7, 4).flatMap((i) => [i, i + 2, i + 4].map(day)), [3], '2024-01-29'],
    ['business day', upTo(26).flatMap((i) => (i % 7 === 5 ? [] : day(i))), [6], '2024-01-28'],
    ['business day', businessDays(21).map((i) => hour(24 * i + (i < 7 ? 4 : 5))), [5], '2024-01-22T05:00:00'],
    ['hour', businessDays(14).flatMap((date) => upTo(24).map((i) => hour(24 * date + i))), [24, 120], '2024-01-15T00:00:00'],
    ['hour', upTo(48).map(hour), [24, 168], '2024-01-03T00:00:00'],
    ['hour', openHours.map(hour), [8, 40], '2024-01-22T09:00:00'],
    ['hour', ['2024-10-27T01:00+02:00', '2024-10-27T02:00+02:00', '2024-10-27T02:00+01:00'], [24, 168], '2024-10-27T03:00+01:00'],
    ['15 minutes', every(15, 9).map(minute), [96, 672], '2024-01-01T02:15:00'],
    ['week', every(7, 5).map(day), [52], '2024-02-05'],
    ['4 weeks', every(28, 4).map(day), [13], '2024-04-22'],
    ['month', ['1949-10', '1949-11', '1949-12'], [12], '1950-01'],
    ['month', [202311, 202312, 202401], [12], '202402'],
    ['month', ['2023-10-31', '2023-11-30', '2023-12-29', '2024-01-31'], [12], '2024-02-29'],
    ['quarter', ['2023-03-31', '2023-06-30', '2023-09-30'], [4], '2023-12-31'],
    ['quarter', ['2023Q3', '2023-Q4', '2024 Q1'], [4], '2024-Q2'],
    ['quarter', ['2021Q2', '2021Q3', '2021Q4'], [4], '2022Q1'],
    ['week', ['2020-W50', '2020-W51', '2020-W52'], [52], '2020-W53'],
    ['week', ['2020-W52', '2020-W53', '2021-W01'], [52], '2021-W02'],
    ['week', ['2024W50', '2024W51', '2024W52'], [52], '2025W01'],
    ['day', ['29.01.2024', '30.01.2024', '31.01.2024'], [7, 364], '01.02.2024'],
    ['day', ['1/13/2024', '1/14/2024', '1/15/2024'], [7, 364], '1/16/2024'],
    ['day', ['Jan 1, 2024', 'Jan 2, 2024'], [7, 364], '2024-01-03'],
    ['day', ['2024-10-26 00:00+02:00', '2024-10-27 00:00+02:00', '2024-10-28 00:00+01:00'], [7, 364], '2024-10-29 00:00+01:00'],
    ['month', ['2024-08-31 00:00+02:00', '2024-09-30 00:00+02:00', '2024-10-31 00:00+01:00'], [12], '2024-11-30 00:00+01:00'],
    ['hour', ['2024-01-01 22:00:00-0330', '2024-01-01 23:00:00-0330'], [24, 168], '2024-01-02 00:00:00-0330'],
    ['hour', ['2024-01-01T22:00:00.000Z', '2024-01-01T23:00:00.000Z'], [24, 168], '2024-01-02T00:00:00.000Z'],
    ['month', ['Oct-20', 'Nov-20', 'Dec-20'], [12], 'Jan-21'],
    ['month', ['October 2020', 'November 2020', 'December 2020'], [12], 'January 2021'],
    ['month', ['10/2020', '11/2020', '12/2020'], [12], '01/2021'],
    ['month', ['2020M10', '2020M11', '2020M12'], [12], '2021M01'],
    ['month', ['2024-02-29', '2024-03-29', '2024-04-30', '2024-05-31'], [12], '2024-06-28'],
    ['month', ['2024-01-19', '2024-02-16', '2024-03-15', '2024-04-19', '2024-05-17'], [12], '2024-06-21'],
    ['month', upTo(21).map((i) => date(2020 + Math.floor(i / 7), 3 + (i % 7), 1)), [7], '2023-04-01'],
    ['1/2 month', upTo(96).map((i) => date(2020, i >> 1, i % 2 ? 15 : 1)), [2, 24], '2024-01-01'],
    ['1/2 month', upTo(27).map((i) => date(2023, (i + 1) >> 1, i % 2 ? 0 : 15)), [2, 24], '2024-02-29'],
    ['1/5 month', upTo(30).map((i) => date(2023, Math.floor(i / 5), 1 + (i % 5))), [5, 60], '2023-07-01'],
    ['month', upTo(13).map((i) => date(2019 + Math.floor(i / 3), [0, 3, 8][i % 3], 1)), [3], '2023-04-01'],
    ['1/3 month', upTo(36).map((i) => date(2023, Math.floor(i / 3), 1 + 10 * (i % 3))), [3, 36], '2024-01-01'],
    ['business day', upTo(48).flatMap((i) => (i % 8 < 4 ? day(i) : [])), [4], day(48)],
    ['day', upTo(140).map((i) => minute(1440 * i + (u(1, 0, i, 0) < 0.6 ? 450 : 1260) + (i % 9))), [7, 364], day(140)],
    ['hour', every(24, 20).flatMap((i) => [hour(i + 8), hour(i + 18)]), [2, 14], hour(488)],
    ['fiscal period', upTo(39).map((i) => day(28 * i + 7 * Math.floor(i / 3))), [12, 3], day(13 * 91)],
    ['year', ['2021-07-01', '2022-07-01', '2023-07-01'], [], '2024-07-01'],
    ['step', [1952, 1957, 1962], [], '1967'],
    ['step', [0.1, 0.2, 0.3, 0.4], [], '0.5'],
  ])('continues steps of a %s (%#)', (step, times, seasons, next) => {
    const { timeline, series, notes } = seriesOf(times)
    expect([stepText(timeline), seasonsOf(timeline), notes]).toEqual([step, seasons, []])
    expect([...series[0].values]).toEqual(times.map((_, i) => i + 0.5))
    expect(textAt(timeline, series[0].start + times.length)).toBe(next)
    for (const position of [-101, -1, 3, 500]) expect(positionOf(timeline, timeAt(timeline, position))).toBe(position)
  })

  it('accepts unpunctual and rounded times', () => {
    const late = upTo(300).map((i) => minute(60 * i + 2 * u(1, 0, i, 0) - 1))
    const years = upTo(300).map((i) => Number((1949 + i / 12).toFixed(3)))
    for (const { series, notes } of [seriesOf(late), seriesOf(years), seriesOf(every(5, 300).map(minute), 'float32')])
      expect([series[0].values.length, notes]).toEqual([300, []])
  })

  it('averages a repeated hour, and leaves a gap for a skipped one', () => {
    const { series, notes } = seriesOf([0, 1, 1, 2, 4].map(hour))
    expect([...series[0].values]).toEqual([0.5, 2, 3.5, Number.NaN, 4.5])
    expect(notes).toEqual([expect.stringContaining('averaged 1 row'), 'found no value for 1 step of 5'])
  })

  it('leaves out stray dates', () => {
    const { series, notes } = seriesOf(['1900-01-01', ...upTo(30).map(minute), '9999-12-31'])
    expect(series[0].values).toHaveLength(30)
    expect(notes).toEqual(['left out 2 rows outside the usual times, for example at 1900-01-01'])
  })

  it('separates series, and sums duplicates on request', () => {
    const rows = [...'aabbb'].map((shop, i) => ({ shop, day: day([0, 1, 1, 2, 2][i]), units: 10 * i }))
    const { series } = regularSeries(fromRecords(rows, { target: 'units' }), { time: 'day', by: 'shop', duplicates: 'sum' })
    expect(series.map(({ key, start, values }) => `${key} ${start}: ${values}`)).toEqual(['a 0: 0,10', 'b 1: 20,70'])
  })

  it.each<[string, number[], string]>([
    ['ISO weeks', upTo(154).map((i) => 202101 + 100 * Math.floor(i / 52) + (i % 52)), '202351 202352 202401'],
    ['half-years', [20102, 20111, 20112, 20121], '20122 20131 20132'],
    ['half-years', [2010.1, 2010.2, 2011.1], '2011.2 2012.1 2012.2'],
    ['quarters', [20223, 20224, 20231, 20232], '20233 20234 20241'],
    ['months', [2022.11, 2022.12, ...upTo(10).map((i) => (202301 + i) / 100)], '2023.11 2023.12 2024.01'],
    ['days of the year', [2023362, 2023363, 2023364], '2023365 2024001 2024002'],
    ['hours', [2024013120, 2024013121, 2024013122], '2024013123 2024020100 2024020101'],
    ['spreadsheet', businessDays(18).map((i) => 45_292 + i), '45310 45313 45314'],
    ['seconds since 1970', upTo(4).map((i) => Date.UTC(2024, i) / 1000), [4, 5, 6].map((i) => Date.UTC(2024, i) / 1000).join(' ')],
  ])('continues numbers that encode a calendar: %s', (title, times, next) => {
    const { series, notes } = seriesOf(times)
    expect([nextOf(series[0], 3), notes]).toEqual([next, [expect.stringContaining(title)]])
  })

  it.each<[string, (at: number) => object, string]>([
    ['year,month,day', (i) => ({ year: 2024, month: 1, day: 29 + i }), '2024-02-01'],
    ['year,month', (i) => ({ year: 2023, month: ['October', 'Nov', 'Dezember'][i] }), '2024-01'],
    ['year,week', (i) => ({ year: 2023, week: 50 + i }), '2024-W01'],
    ['year,quarter', (i) => ({ year: 2023, quarter: `Q${2 + i}` }), '2024-Q1'],
    ['date,hr', (i) => ({ date: day(0), hr: 21 + i }), hour(24)],
    ['date,clock', (i) => ({ date: day(0), clock: `${21 + i}:00` }), hour(24)],
  ])('joins the columns %s', (time, partsAt, next) => {
    const table = fromRecords(
      upTo(3).map((i) => ({ ...partsAt(i), units: 0.5 })),
      { dtype: 'float64' },
    )
    expect(nextOf(regularSeries(table, { time }).series[0])).toBe(next)
  })

  it('gives each series its own weekdays and step', () => {
    const weekly = shopsOf([0, 0, 4].map((first) => every(7, 9).map((i) => day(first + i))))
    expect(weekly.series.map((each) => nextOf(each))).toEqual([63, 63, 67].map(day))
    const sixDays = upTo(69).flatMap((i) => (i % 7 < 6 ? day(i) : []))
    const { series, notes } = shopsOf([...upTo(24).map(() => sixDays), upTo(69).map(day), upTo(8).map((i) => date(2024, i, 5))])
    expect(series.slice(23).map((each) => nextOf(each))).toEqual([day(70), day(69), '2024-09-05'])
    expect(notes).toEqual([expect.stringMatching(/own pattern.*: 24, 25$/)])
  })

  it.each([1, 4])('keeps the first %i days of a new winter, and knows that the summer is closed', (count) => {
    const [own] = seriesOf(upTo(5).flatMap((year) => upTo(year < 4 ? 90 : count).map((i) => date(2019 + year, 11, 1 + i)))).series
    expect(nextOf(own)).toBe(date(2023, 11, 1 + count))
    expect([0, 50, 150].map((step) => closedDates(own)(own.start + own.values.length + step))).toEqual([false, false, true])
  })

  it.each([-6, -4, -1, 1, 4, 6])('keeps the dates of a weekly series whose weekday changes by %i days', (shift) => {
    const times = every(7, 20).map((i) => day(i < 112 ? i : i + shift))
    for (const others of [[], [upTo(140).map(day)], upTo(3).map(() => every(7, 20).map(day))]) {
      const { series, notes } = shopsOf([times, ...others])
      const { timeline, start, values } = series.find(({ key }) => key[0] === '0')!
      expect(upTo(values.length + 1).map((i) => textAt(timeline, start + i))).toEqual([...times, day(140 + shift)])
      expect(notes.filter((note) => !note.includes('own pattern'))).toEqual([])
    }
    const { series, timeline } = seriesOf(times.slice(0, 16))
    const newer = fromRecords(times.slice(16).map((time) => ({ time, units: 0.5 })))
    const rows = new SeriesRows(newer, [1, 2, 3, 4], { time: 'time', by: [] }, { timeline, dates: 'year' })
    const {
      series: [longer],
      notes,
    } = extendSeries(series, rows, { timeline, gaps: 'unknown' })
    expect([longer.values.length, nextOf(longer), notes]).toEqual([20, day(140 + shift), []])
  })

  it.each<[string, (i: number) => boolean]>([
    ['one recent Sunday', (i) => i % 7 < 6 || i === 188],
    ['first Sundays', (i) => i % 7 < 6 || day(i).slice(8) < '08'],
    ['last Sundays', (i) => i % 7 < 6 || day(i + 7).slice(8) < '08'],
    ['first Sundays, and then all', (i) => i % 7 < 6 || day(i).slice(8) < '08' || i > 190],
    ['days 1 to 19', (i) => day(i).slice(8) < '20'],
  ])('keeps all rows and continues the open days: %s', (_, isOpen) => {
    const times = upTo(200).filter(isOpen).map(day)
    const [own] = seriesOf(times).series
    expect(own.values.filter(Number.isFinite)).toHaveLength(times.length)
    const [next, isClosed] = [upTo(40).map((i) => 200 + i), closedDates(own)]
    expect(next.filter((i) => !isClosed(own.start + i))).toEqual(next.filter(isOpen))
  })

  it.each([1, 6])('hardly ever takes random gaps of %i days for closed days', (run) => {
    const timeline = { unit: 'second', step: 86_400, origin: 0 } as const
    const closed = upTo(30).flatMap((seed) => {
      const values = Float64Array.from({ length: 240 }, (_, i) => (u(seed, 0, Math.floor(i / run), 0) < (seed + 1) / 31 ? 1 : Number.NaN))
      return upTo(30)
        .map((i) => 240 + i)
        .filter(closedDates({ key: [], timeline, start: 0, values, known: [] }))
    })
    expect(closed.length / 900).toBeLessThan(0.02)
  })

  it.each([1, 8])('keeps a rare Sunday with %i rows until three are missing, but does not continue it', (perDay) => {
    for (const missed of [1, 2, 3]) {
      const dates = upTo(73 + 7 * missed).filter((i) => i % 7 < 6 || i === 69)
      const [own] = seriesOf(dates.flatMap((i) => upTo(perDay).map((at) => hour(24 * i + 9 + at)))).series
      expect(own.values.filter(Number.isFinite)).toHaveLength(perDay * (dates.length - Number(missed === 3)))
      const isClosed = closedDates(own)
      const next = upTo(7 * perDay).map((i) => own.start + own.values.length + i)
      expect(next.filter((at) => !isClosed(at) && textAt(own.timeline, at).startsWith(day(76 + 7 * missed)))).toEqual([])
    }
  })

  it('continues 13 periods a year once they have repeated, and names them before that', () => {
    const periods = upTo(51).map((i) => 202001 + 100 * Math.floor(i / 13) + (i % 13))
    const { series, timeline } = seriesOf(periods)
    expect([nextOf(series[0], 3), seasonsOf(timeline)]).toEqual(['202313 202401 202402', [13]])
    expect(() => seriesOf(periods.slice(0, 20))).toThrow('got periods 1 to 13')
  })

  it('follows new opening hours after seven open days', () => {
    const times = businessDays(37).flatMap((i) => upTo(5).map((at) => hour(24 * i + at + (i < 28 ? 9 : 10))))
    expect(nextOf(seriesOf(times).series[0])).toBe(hour(24 * 37 + 10))
  })

  it('scales up the sum of a last day that ends early', () => {
    const { series, notes } = shopsOf([upTo(24 * 21 + 9).map(hour)], { step: 'day', duplicates: 'sum' })
    expect([new Set(series[0].values), notes]).toEqual([new Set([60]), [expect.stringContaining('scaled up')]])
  })

  it('asks for the step of single sales, and sums them', () => {
    const sales = upTo(24 * 40).map((i) => minute(1440 * Math.floor(i / 40) + 480 + Math.floor(720 * u(1, 0, i, 0))))
    expect(() => shopsOf([sales], { duplicates: 'sum' })).toThrow("step: 'day'")
    const [days, weeks] = ['day', 'week'].map((step) => shopsOf([sales], { duplicates: 'sum', step }).series[0])
    expect([new Set(days.values), nextOf(days)]).toEqual([new Set([100]), day(24)])
    expect([...weeks.values, nextOf(weeks)]).toEqual([700, 700, 700, expect.closeTo(700), day(28)])
  })

  it('counts steps without a row as 0 on request, up to the end of the table', () => {
    const { series } = shopsOf([[0, 3].map(day), upTo(6).map(day)], { gaps: 'zero' })
    expect([...series[0].values]).toEqual([2.5, 0, 0, 2.5, 0, 0])
  })

  it('says why times are unusable', () => {
    expect(() => seriesOf([1, 2, 3, 1e12, 1e12 + 1, 1e12 + 2])).toThrow('is not regular')
    expect(() => seriesOf([202251, 202252, 202253, 202301])).toThrow('expected months or ISO weeks, got 202253')
    expect(() => seriesOf(every(7, 60).map((i) => day(i + Math.floor(3 * u(1, 0, i, 0)))))).toThrow('most rows between two steps')
    expect(() => seriesOf([day(0), day(0)])).toThrow('two different times')
    expect(() => seriesOf([day(0), day(1), 'soon'])).toThrow("got 'soon'")
    expect(() => seriesOf(['2021-W52', '2021-W53'])).toThrow("got '2021-W53'")
    expect(() => seriesOf(upTo(99).map(minute), 'float32')).toThrow("dtype: 'float64'")
  })

  it('gives the calendar of future positions', () => {
    const { names, at } = calendarOf(seriesOf(businessDays(21).map(day)).timeline)
    expect([19, 20].map((position) => at(position)[names.indexOf('weekday')])).toEqual([4 / 6, 0])
    expect(calendarOf(seriesOf(['1949-01', '1949-02']).timeline).names).toEqual(['yearSin', 'yearCos'])
  })
})
