/** Generated shops with closed days, gaps and new opening hours. */
import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { u } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { fromRecords } from '../convert/from-records.ts'
import { extendSeries } from './extend-series.ts'
import type { Series } from './points.ts'
import { regularSeries } from './regular-series.ts'
import { targetValues } from './series-columns.ts'
import { SeriesRows } from './series-rows.ts'
import { textAt } from './timeline.ts'

const hours = fc.record({
  weekdays: fc.subarray(upTo(7), { minLength: 3 }),
  from: fc.integer({ min: 7, max: 10 }),
  to: fc.integer({ min: 14, max: 17 }),
})
const shop = fc.record({ before: hours, after: fc.option(hours, { freq: 2 }), seed: fc.nat(999) })
type Shop = typeof shop extends fc.Arbitrary<infer Value> ? Value : never

/** The opening hours may change after 12 of 17 weeks. */
const [change, end] = [84, 119]
const columns = { time: 'time', by: ['shop'] }
const tableOf = (rows: readonly object[]) => fromRecords(rows, { target: 'units', dtype: 'float64' })

describe.each(['daily', 'hourly'])('%s shops', (kind) => {
  function timesOn({ before, after }: Shop, day: number): string[] {
    const { weekdays, from, to } = (day >= change && after) || before
    const text = (hour: number): string => new Date(Date.UTC(2024, 0, 1 + day, hour)).toISOString().slice(0, kind === 'daily' ? 10 : 16)
    return weekdays.includes(day % 7) ? upTo(kind === 'daily' ? 1 : to - from).map((hour) => text(from + hour)) : []
  }

  /** One in 30 days before the last week is missing. */
  function salesOf(each: Shop, at: number, first: number, last: number) {
    const days = upTo(last).filter((day) => day >= first && (day >= end - 7 || u(each.seed, 0, day, 0) > 1 / 30))
    return days.flatMap((day) => timesOn(each, day).map((time, hour) => ({ shop: `s${at}`, time, units: day + hour / 100 + 0.5 })))
  }

  function expectRight(all: readonly Series[], shops: readonly Shop[]): void {
    for (const [at, each] of shops.entries()) {
      const { timeline, start, values } = all.find(({ key }) => key[0] === `s${at}`)!
      const nextWeek = upTo(7).flatMap((day) => timesOn(each, end + day))
      expect(nextWeek.map((_, step) => textAt(timeline, start + values.length + step))).toEqual(nextWeek)
      const byTime = new Map(Array.from(values, (value, step) => [textAt(timeline, start + step), value]))
      expect(salesOf(each, at, change, end).filter(({ time, units }) => byTime.get(time) !== units)).toEqual([])
    }
  }

  it('keep all recent rows, and continue at their current opening hours, in a fit and after newer rows', async () => {
    const property = fc.property(fc.array(shop, { minLength: 1, maxLength: 3 }), (shops) => {
      const between = (first: number, last: number) => tableOf(shops.flatMap((each, at) => salesOf(each, at, first, last)))
      expectRight(regularSeries(between(0, end), columns).series, shops)
      const [{ series, timeline }, newer] = [regularSeries(between(0, change), columns), between(change, end)]
      const rows = new SeriesRows(newer, targetValues(newer), columns, { timeline, dates: 'year' })
      expectRight(extendSeries(series, rows, { timeline, gaps: 'unknown' }).series, shops)
    })
    await fc.assert(property, { numRuns: kind === 'daily' ? 12 : 2 })
  })
})
