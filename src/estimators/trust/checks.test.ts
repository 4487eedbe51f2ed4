import { describe, expect, it } from 'vitest'
import { fromRecords } from '../../data/convert/from-records.ts'
import { take } from '../../data/rows/take.ts'
import { holdOut } from '../model-selection/hold-out.ts'
import { parseSplit } from '../model-selection/split-rule.ts'
import { word } from '../../base/rng.ts'
import { DriftCheck, driftWarnings } from './drift.ts'
import { duplicateWarnings } from './duplicates.ts'
import { leakWarnings } from './leaks.ts'
import { profileOf } from './profile.ts'
import { sampleColumns } from './sample.ts'
import { timeOrderWarnings } from './time-order.ts'
import { extremeValueWarnings } from './extreme-values.ts'

const noise = (row: number, stream = 0): number => word(7, stream, row, 0) / 2 ** 32
const table = (record: (row: number) => object, length = 600) =>
  fromRecords(
    Array.from({ length }, (_, row) => ({ other: noise(row, 9), ...record(row) })),
    { target: 'y' },
  )
const classOf = (row: number): string => (noise(row) < 0.3 ? 'yes' : 'no')
const flipped = (row: number, share: number): boolean => (classOf(row) === 'yes') !== noise(row, 1) < share
const day = (days: number): string => new Date(Date.UTC(2020, 0, 1 + days)).toISOString().slice(0, 10)

describe('leaks', () => {
  it.each<[string, (row: number) => object, string?]>([
    ['a renamed class with 0.5 % errors', (row) => ({ x: flipped(row, 0.005) ? 'a' : 'b', y: classOf(row) }), 'leak'],
    ['a number whose threshold is the class', (row) => ({ x: noise(row), y: classOf(row) }), 'leak'],
    ['a value that is missing for one class', (row) => ({ x: classOf(row) === 'no' ? null : noise(row, 2), y: classOf(row) }), 'leak'],
    [
      'a text that only one class has',
      (row) => ({ x: classOf(row) === 'no' ? null : `left us after call ${row}`, y: classOf(row) }),
      'leak',
    ],
    [
      'the time since another date',
      (row) => ({ from: day((row * 37) % 500), x: day(((row * 37) % 500) + (row % 31)), y: row % 31 }),
      'leak',
    ],
    ['the logarithm of the value', (row) => ({ x: noise(row) + 0.02 * noise(row, 1), y: Math.exp(12 * noise(row)) }), 'leak'],
    ['the value in 12 categories', (row) => ({ x: `band ${Math.floor(12 * noise(row))}`, y: noise(row) }), 'leak'],
    ['names of groups with one class', (row) => ({ x: `c${row % 60}`, y: classOf(row % 60) }), 'groups'],
    ['numbers of groups with one value', (row) => ({ x: row % 60, y: noise(row % 60) }), 'groups'],
    ['a good predictor of the class', (row) => ({ x: flipped(row, 0.06) ? 'a' : 'b', y: classOf(row) })],
    ['a good predictor of the value', (row) => ({ x: noise(row) + 0.3 * noise(row, 1), y: noise(row) })],
    ['an id in a file that is sorted by class', (row) => ({ x: row, y: row < 300 ? 'a' : 'b' })],
    ['texts that are nearly all different', (row) => ({ x: `p${row % 590}`, y: classOf(row) })],
    ['noise, if one class has 99 % of the rows', (row) => ({ x: noise(row, 3), y: noise(row) < 0.01 ? 'a' : 'b' })],
  ])('%s', (_, record, code) => {
    const data = table(record)
    const { columns, target } = sampleColumns(data)
    expect(leakWarnings(data, columns, target!)).toMatchObject(code ? [{ code, column: 'x' }] : [])
  })
})

describe('the order of the rows', () => {
  const messages = (record: (row: number) => object, split = 'random'): string[] =>
    timeOrderWarnings(sampleColumns(table((row) => ({ ...record(row), y: classOf(row) }))).columns, parseSplit(split)).map(
      ({ message }) => message,
    )

  it.each<[string, (row: number) => object]>([
    ['dates with a few late rows', (row) => ({ x: day(row % 200 === 199 ? 0 : row) })],
    ['years', (row) => ({ x: 2020 + Math.floor(row / 250) })],
    ['timestamps', (row) => ({ x: 1.6e9 + 5000 * row })],
    ['months as text', (row) => ({ x: `${2010 + Math.floor(row / 120)}-Q${1 + (Math.floor(row / 30) % 4)}` })],
    ['a column called orderWeek', (row) => ({ orderWeek: Math.floor(row / 7) })],
  ])('is found in %s', (_, record) => {
    expect(messages(record)).toEqual([expect.stringContaining('use --split last:')])
    expect(messages(record, 'last')).toEqual([])
  })

  it('is not found in shuffled dates, in repeated series or in other sorted numbers', () => {
    expect(messages((row) => ({ a: day(Math.floor(900 * noise(row))), b: day(row % 100), price: row / 7 }))).toEqual([])
  })

  it('is reported for the split last if the oldest rows come last', () => {
    expect(messages((row) => ({ x: day(-row) }), 'last')).toEqual([expect.stringContaining('the oldest rows were held out')])
  })
})

it('duplicates are reported unless chance explains them', () => {
  const found = (record: (row: number) => object) => {
    const { train, test } = holdOut(table(record), { split: 'random' })
    return duplicateWarnings(train, test!, [1, 2])
  }
  expect(found((row) => ({ a: noise(row >> 1), b: noise(row >> 1, 1), y: classOf(row >> 1) }))).toMatchObject([{ code: 'duplicates' }])
  expect(found((row) => ({ a: noise(row), b: noise(row, 1), y: classOf(row) }))).toEqual([])
  expect(found((row) => ({ a: row % 3, b: row % 5, y: classOf(row) }))).toEqual([])
})

describe('new rows', () => {
  const person = (row: number) => ({ other: noise(row, 9), day: day(row), age: 20 + 40 * noise(row), job: row % 4 ? 'cook' : 'clerk' })
  const profile = JSON.parse(JSON.stringify(profileOf(table((row) => ({ ...person(row), y: classOf(row) }))))) as ReturnType<
    typeof profileOf
  >
  const later = (change: (row: number) => object, length = 100) =>
    Array.from({ length }, (_, row) => ({ ...person(row + 5000), ...change(row) }))

  it.each([1, 5, 20, 100])('like the training rows give no warning (%i rows)', (length) => {
    const rows = later(() => ({}), length)
    expect(driftWarnings(profile, rows)).toEqual([])
  })

  it.each<[string, (row: number) => object, number]>([
    ['age is 400, which is far outside the training range of 20', () => ({ age: 400 }), 1],
    ['age is above', (row) => ({ age: 45 + 15 * noise(row) }), 100],
    ['age is missing in 100 % of the rows, but in 0 %', () => ({ age: null }), 100],
    ['job is clerk in 100 % of the rows, but in 25 %', () => ({ job: 'clerk' }), 100],
    ['job is a new or rare category', () => ({ job: 'pilot' }), 100],
  ])('are reported if %s', (text, change, length) => {
    expect(driftWarnings(profile, later(change, length))).toMatchObject([{ code: 'drift', message: expect.stringContaining(text) }])
  })

  it('are reported for their gaps, and not for their values, if only the training rows had gaps', () => {
    const withGaps = profileOf(table((row) => ({ ...person(row), ...(row % 2 && { age: null }), y: classOf(row) })))
    const rows = later(() => ({}), 500)
    expect(driftWarnings(withGaps, rows)[0]?.message).toContain('age is missing in 0 % of the rows, but in 50 %')
  })

  it('are counted over all blocks, of which large ones are sampled', () => {
    const rows = table((row) => ({ ...person(row), ...(row >= 3000 && { age: 900 }), y: 1 }), 4000)
    const check = new DriftCheck(profile).add(take(rows, 3000))
    expect(check.warnings()).toEqual([])
    check.add(
      take(
        rows,
        Int32Array.from({ length: 1000 }, (_, row) => 3000 + row),
      ),
    )
    expect(check.warnings()[0]?.message).toContain('in 25 % of the rows, with values such as 900')
  })
})

it('expects new rows to have new texts', () => {
  const texts = (first: number) => table((row) => ({ x: `a new comment ${first + row}`, y: classOf(row) }), 25)
  expect(profileOf(texts(0)).columns.map(({ name }) => name)).toEqual(['other'])
  expect(driftWarnings(profileOf(texts(0)), texts(100))).toEqual([])
})

describe('extreme values', () => {
  it.each<[string, (row: number) => object, string?]>([
    ['one typing error', (row) => ({ x: row === 170 ? 35_000 : 100 * noise(row) }), 'x has the extreme value 35000 in 1 row'],
    ['a frequent marker', (row) => ({ x: row % 10 ? 30 * noise(row) : -999 }), '-999 in 60 rows'],
    ['both ends', (row) => ({ x: [-1e6, 999][row] ?? noise(row) }), '-1000000, 999 in 2 rows'],
    ['a flag', (row) => ({ x: row ? Number(noise(row) < 0.1) : 99 }), '99 in 1 row, far outside the 0 to 1'],
    ['a date for never', (row) => ({ x: row % 200 ? day(row) : '9999-12-31' }), '9999-12-31 in 3 rows'],
    ['a date for unknown', (row) => ({ x: row ? day(row) : '1970-01-01' }), '1970-01-01 in 1 row'],
    ['the target', (row) => ({ y: row ? noise(row) : 500 }), 'y has the extreme value 500'],
    ['a long tail', (row) => ({ x: Math.exp(20 * noise(row)) })],
    ['mostly zeros', (row) => ({ x: row % 30 ? 0 : 1000 + row })],
    ['a rare flag', (row) => ({ x: Number(row < 2) })],
    ['a pause', (row) => ({ x: day(row ? row % 7 : 900) })],
    ['codes', (row) => ({ shop_id: row ? row % 9 : 9000 })],
  ])('%s', (_, record, text) => {
    const warnings = extremeValueWarnings(table((row) => ({ y: noise(row, 5), ...record(row) })))
    expect(warnings.map(({ message }) => message)).toEqual(text ? [expect.stringContaining(text)] : [])
  })

  it('finds one outside the sample', () => {
    expect(extremeValueWarnings(table((row) => ({ x: row === 7 ? 99 : noise(row), y: 'a' }), 30_000))).toMatchObject([{ column: 'x' }])
  })

  it.each([{ x: 999 }, { on: '9999-12-31' }])('names %j among many new rows', (odd) => {
    const usual = (row: number) => ({ x: noise(row), on: day(row), y: classOf(row) })
    const rows = table((row) => ({ ...usual(row + 2000), ...(row === 3 && odd) }))
    expect(driftWarnings(profileOf(table(usual)), rows)[0].message).toContain(`in 1 row, with values such as ${Object.values(odd)[0]}. The`)
  })
})
