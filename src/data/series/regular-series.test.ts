import { describe, expect, it } from 'vitest'
import { u } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { fromRecords } from '../convert/from-records.ts'
import { calendarOf } from './calendar.ts'
import { regularSeries } from './regular-series.ts'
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

  it('says why times are unusable', () => {
    expect(() => seriesOf([1, 2, 3, 1e12, 1e12 + 1, 1e12 + 2])).toThrow('is not regular')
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
