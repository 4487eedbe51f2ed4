import { describe, expect, it, vi } from 'vitest'
import { u } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { fromRecords } from '../convert/from-records.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { split } from '../rows/split.ts'
import { windows } from './windows.ts'

const day = (count: number): string => new Date(Date.UTC(2024, 0, 1 + count)).toISOString().slice(0, 10)
const tableOf = (rows: readonly object[]): Dataset => fromRecords(rows, { target: 'units' })
const line = tableOf(upTo(10).map((i) => ({ day: day(i), units: 10 * i })))
const options = { time: 'day', horizon: 2, length: 3, test: 3 }

function rowOf({ values, shape }: Tensor, row: number): number[] {
  const width = values.length / shape[0]
  return [...values.subarray(row * width, (row + 1) * width)]
}

describe('windows', () => {
  it.each<[string, (i: number) => string | number]>([
    ["step: 'week'", (i) => day(7 * i + Math.floor(3 * u(1, 0, i, 0)))],
    ['set the step', (i) => 1000 * i + Math.floor(900 * u(1, 0, i, 0))],
    ['first date of each period', (i) => 202001 + 100 * Math.floor(i / 26) + (i % 26)],
  ])('only warns about irregular times: %s', (fix, timeAt) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    const { notes } = windows(tableOf(upTo(60).map((i) => ({ day: timeAt(i), units: i + 0.5 }))), { ...options, test: 0 })
    expect(notes[0]).toContain(fix)
    expect(warn).toHaveBeenCalledWith(notes[0], 'TuttiWarning')
  })

  it('has past values as features, and the next ones as targets', () => {
    const { train, next } = windows(line, { ...options, scale: false, calendar: false })
    expect([...train.features.values]).toEqual([0, 10, 20, 10, 20, 30, 20, 30, 40])
    expect([...train.target!.values]).toEqual([30, 40, 40, 50, 50, 60])
    expect([...train.test!.target!.values]).toEqual([70, 80, 80, 90])
    expect([...next.features.values]).toEqual([70, 80, 90])
    expect(windows(line, { ...options, test: 0 }).train.rows).toBe(6)
  })

  it('restores units and times', () => {
    const { train, channels, restore } = windows(line, options)
    expect(train.features.shape).toEqual([3, 3, channels.length])
    expect(restore('test', train.test!.target!.values)[3]).toEqual({ by: [], time: day(9), value: expect.closeTo(90, 4) })
    expect(restore('next', [0, 0])).toEqual([10, 11].map((i) => ({ by: [], time: day(i), value: 80 })))
    expect(() => restore('next', [0])).toThrow('expected 2 numbers')
  })

  it.each([1, 2])('never sees the future (seed %i)', (seed) => {
    // The shops have gaps and duplicates, and end on different days.
    const sales = upTo(200).map((i) => ({
      shop: 'ab'[i % 2],
      at: Math.floor((i % 2 ? 50 : 60) * u(seed, 0, i, 0)),
      units: u(seed, 1, i, 0),
    }))
    const changedFrom = (first: number) => {
      const rows = sales.map(({ shop, at, units }) => ({ shop, day: day(at), units: at < first ? units : 99 + units }))
      return windows(tableOf(rows), { ...options, by: 'shop', test: 20 })
    }
    const { train, restore } = changedFrom(Infinity)
    const before = { train, test: train.test! }
    const timesOf = (part: 'train' | 'test'): string[] => restore(part, before[part].target!.values).map(({ time }) => time)
    const times = { train: timesOf('train'), test: timesOf('test') }
    for (let first = 5; first < 55; first += 7) {
      const changed = changedFrom(first).train
      const after = { train: changed, test: changed.test! }
      for (const part of ['train', 'test'] as const) {
        const earlier = upTo(before[part].rows).filter((row) => times[part][2 * row] <= day(first))
        expect(earlier.map((row) => rowOf(after[part].features, row))).toEqual(earlier.map((row) => rowOf(before[part].features, row)))
      }
      if (day(first) >= times.test.toSorted()[0]) expect(changed.hash).toBe(train.hash)
      expect(after.test.hash).not.toBe(before.test.hash)
    }
  })

  it('says what is wrong', () => {
    expect(() => windows(line, { ...options, length: 1e9 })).toThrow('has no train windows')
    expect(() => windows(line, { ...options, test: 1 })).toThrow('has no test windows')
    expect(() => windows(line, { ...options, time: 'days' })).toThrow(/unknown column 'days'.*day/)
    expect(() => windows(line, { time: 'day' } as never)).toThrow('horizon')
    expect(() => windows(split(line)[0], options)).toThrow('already split')
  })
})
