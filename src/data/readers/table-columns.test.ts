/** Tests of column detection in all table formats. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { dateDay, tableFromArrays, tableToIPC, timestamp } from '@uwdata/flechette'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Dataset } from '../dataset.ts'
import { readFile, type ReadFileOptions } from './read-file.ts'

const folder = tempFolder('columns')

type Cell = string | number | boolean | null

const writers = {
  csv: (names: readonly string[], rows: readonly (readonly Cell[])[]) =>
    [names, ...rows].map((row) => row.map((cell) => cell ?? '').join(',')).join('\n'),
  jsonl: (names: readonly string[], rows: readonly (readonly Cell[])[]) =>
    rows.map((row) => JSON.stringify(Object.fromEntries(names.map((name, at) => [name, row[at]])))).join('\n'),
}
type Format = keyof typeof writers
const formats = Object.keys(writers) as Format[]

async function read(format: Format, names: string, rows: readonly (readonly Cell[])[], options?: ReadFileOptions): Promise<Dataset> {
  const path = join(folder, `x.${format}`)
  writeFileSync(path, writers[format](names.split(' '), rows))
  return readFile(path, options)
}

const notes = ({ assumed = [] }: Dataset, kind: string): string[] => assumed.filter((each) => each.kind === kind).map(({ text }) => text)

describe.each(formats)('rows without a target in %s', (format) => {
  const rows = [
    [1, null, 'x'],
    [2, 5, null],
    [3, 6, 'z'],
    [4, 7, 'NA'],
  ]

  it('are rejected with advice', async () => {
    await expect(read(format, 'a b y', rows)).rejects.toThrow(
      /line \d: column 2 \(y\) cannot be used as the target .* \(unlabelled: 'drop' /,
    )
  })

  it("are dropped and counted with unlabelled: 'drop'", async () => {
    const dataset = await read(format, 'a b y', rows, { unlabelled: 'drop' })
    expect([...dataset.features.values]).toEqual([1, Number.NaN, 3, 6])
    expect(dataset.classes).toEqual(['x', 'z'])
    expect(notes(dataset, 'unlabelled')).toEqual(['2 rows were left out: the target, column 2 (y), has no value there'])
  })

  it('include rows with None in a regression target', async () => {
    const prices = rows.map(([a, b], i) => [a!, b!, i === 1 ? 'None' : i + 0.5])
    const dataset = await read(format, 'a b y', prices, { unlabelled: 'drop', task: 'regression' })
    expect([...dataset.target!.values]).toEqual([0.5, 2.5, 3.5])
  })
})

describe.each(formats)('dates in %s', (format) => {
  const day = (text: string): number => Date.parse(text) / 86_400_000
  const rows = (...dates: readonly Cell[]) => dates.map((date, i) => [date, i % 2 === 0 ? 'a' : 'b', i + 0.5])

  it('are numbers, with and without time', async () => {
    const dates = ['2024-01-31', null, '2024-02-01T06:00', '2024-02-01 12:00:00+06:00']
    const dataset = await read(format, 'when kind y', rows(...dates), { target: 'y' })
    expect([...dataset.features.values]).toEqual([day('2024-01-31'), 0, Number.NaN, 1, 19_754.25, 0, 19_754.25, 1])
    expect(dataset).toMatchObject({ categories: [null, ['a', 'b']], dates: ['year', null], missingValues: 1 })
    expect(notes(dataset, 'dates')).toEqual([
      'column 0 (when) has dates: they are read as days since 1970-01-01, after their time zones are converted to UTC',
    ])
    expect(notes(dataset, 'precision')).toEqual([
      "column 0 (when) has times that float32 rounds to about three minutes: dtype: 'float64' keeps seconds",
    ])
  })

  it('stay text only if categorical lists their column', async () => {
    const table = rows('2024-01-31', '2024-02-01')
    expect((await read(format, 'when kind y', table, { categorical: ['kind'] })).dates).toEqual(['year', null])
    const dataset = await read(format, 'when kind y', table, { categorical: ['when', 'kind'] })
    expect(dataset).toMatchObject({
      categories: [
        ['2024-01-31', '2024-02-01'],
        ['a', 'b'],
      ],
    })
    expect(dataset.dates).toBeUndefined()
  })

  it('with the day or month first become numbers, even if only a late row shows the order', async () => {
    const early = Array.from({ length: 1200 }, (_, i) => `${1 + (i % 12)}/2/2024`)
    for (const [late, order, first] of [
      ['13/2/2024', 'day', '2024-02-01'],
      ['2/13/2024', 'month', '2024-01-02'],
    ] as const) {
      const dataset = await read(format, 'when kind y', rows(...early, late), { target: 'y' })
      expect(dataset.dates).toEqual([order, null])
      expect([dataset.features.values[0], dataset.features.values[2400]]).toEqual([day(first), day('2024-02-13')])
    }
  })

  it('stay text if the order is ambiguous, unless the option dates gives it', async () => {
    const table = rows('03/04/2024', '05/06/2024')
    const dataset = await read(format, 'when kind y', table, { target: 'y' })
    expect(dataset.categories?.[0]).toEqual(['03/04/2024', '05/06/2024'])
    expect(notes(dataset, 'dates')).toEqual([
      "column 0 (when) has ambiguous dates such as '03/04/2024': it is read as text; write them as 2024-12-31, or set the order with dates: 'day' or 'month'",
    ])
    const told = await read(format, 'when kind y', table, { target: 'y', dates: 'day' })
    expect(told.features.values[0]).toBe(day('2024-04-03'))
    const short = await read(format, 'when kind y', rows('31/01/24', '05/06/24'), { target: 'y', dates: 'day' })
    expect(short.features.values[2]).toBe(day('2024-06-05'))
    expect(notes(short, 'dates')).toHaveLength(1)
  })

  it('are reported if the option dates has no effect', async () => {
    for (const table of [rows('2024-01-31', '2024-02-01'), rows('soon', 'late')])
      expect(notes(await read(format, 'when kind y', table, { target: 'y', dates: 'month' }), 'dates').at(-1)).toBe(
        'the option dates changed nothing: no column has only dates such as 03/04/2024',
      )
  })

  it('stay text if the column has other values, and the note names one', async () => {
    const dataset = await read(format, 'when kind y', rows('2024-01-31', '2024-02-01', 'soon'), { target: 'y' })
    expect(dataset.categories?.[0]).toEqual(['2024-01-31', '2024-02-01', 'soon'])
    expect(notes(dataset, 'dates')).toEqual([
      "column 0 (when) has dates, but also 'soon': it is read as text; list values that are not dates in missingValues",
    ])
  })

  it('are regression values as the target, unless the task is classification', async () => {
    const table = ['2024-01-31', '2024-02-01', '2024-01-31'].map((date, i) => [i / 2, date])
    const dataset = await read(format, 'x y', table)
    expect([...dataset.target!.values]).toEqual([19_753, 19_754, 19_753])
    expect(dataset.classes).toBeUndefined()
    expect(notes(dataset, 'dates')).toHaveLength(1)
    expect((await read(format, 'x y', table, { task: 'classification' })).classes).toEqual(['2024-01-31', '2024-02-01'])
    const unclear = await read(format, 'x y', [
      [1, '03/04/2024'],
      [2, '05/06/2024'],
    ])
    expect(unclear.classes).toHaveLength(2)
    expect(notes(unclear, 'dates')[0]).toContain('has ambiguous dates')
  })
})

/** Columns `day`, `time`, `zoned` and `y` as pyarrow writes them. */
const datesInParquet = [
  'UEFSMRUAFRwVLiwVBBUAFQYVBhwAAAAotS/9IA5xAAACAAAABAEpTQAA/////xUAFSwVPiwVBBUAFQYVBhwAAAAotS/9IBaxAAACAAAABAEAONSWNxAGAAB4',
  'nunw////FQAVLBU+LBUEFQAVBhUGHAAAACi1L/0gFrEAAAIAAAAEAQA41JY3EAYAAHie6fD///8VABUsFT4sFQQVABUGFQYcAAAAKLUv/SAWsQAAAgAAAAQB',
  'AAAAAAAA4D8AAAAAAADgPxUEGVw1ABgGc2NoZW1hFQgAFQIlAhgDZGF5JQxMbAAAABUEJQIYBHRpbWUlFEyMEhwsAAAAAAAVBCUCGAV6b25lZCUUTIwRHCwA',
  'AAAAABUKJQIYAXkAFgQZHBlMJgAcFQIZJQYAGRgDZGF5FQwWBBZCFlQmCEkcFQAVABUCADwpBhkmAAQAAAAmABwVBBklBgAZGAR0aW1lFQwWBBZSFmQmXEkc',
  'FQAVABUCADwpBhkmAAQAAAAmABwVBBklBgAZGAV6b25lZBUMFgQWUhZkJsABSRwVABUAFQIAPCkGGSYABAAAACYAHBUKGSUGABkYAXkVDBYEFlIWZCakAkkc',
  'FQAVABUCADwpBhkmAAQAAAAWuAIWBCYIFoADACggcGFycXVldC1jcHAtYXJyb3cgdmVyc2lvbiAyNi4wLjEZTBwAABwAABwAABwAAABLAQAAUEFSMQ==',
].join('')

it('dates in Parquet and Arrow equal dates in text', async () => {
  const path = join(folder, 'dates')
  writeFileSync(`${path}.parquet`, Buffer.from(datesInParquet, 'base64'))
  const times = [new Date('2024-01-31T06:00Z'), new Date('1969-12-31T06:00Z')]
  const table = tableFromArrays(
    { day: times, time: times, zoned: times, y: [0.5, 0.5] },
    { types: { day: dateDay(), time: timestamp(), zoned: timestamp(3, 'Europe/Berlin') } },
  )
  writeFileSync(`${path}.arrow`, tableToIPC(table, { format: 'file' })!)
  for (const format of ['parquet', 'arrow']) {
    const dataset = await readFile(`${path}.${format}`)
    expect([...dataset.features.values]).toEqual([19_753, 19_753.25, 19_753.25, -1, -0.75, -0.75])
    expect(dataset.dates).toEqual(['year', 'year', 'year'])
    expect((await readFile(`${path}.${format}`, { categorical: ['day'] })).categories?.[0]).toEqual(['1969-12-31', '2024-01-31'])
  }
})

it('id columns are detected from all rows, not only the sample', async () => {
  const rows = Array.from({ length: 1500 }, (_, i) => [100 + i, `n${i % 1400}`, `m${i}`, i % 7, 0.5])
  const dataset = await read('csv', 'number name code kind y', rows)
  expect(dataset.assumed?.filter(({ kind }) => kind === 'id').map(({ column }) => column)).toEqual([0, 2])
})

it('true and false get the same codes in files of different formats', async () => {
  const asked = [
    [true, 1, false],
    [false, 2, true],
  ]
  const options = { classes: ['False', 'True'], categories: [['False', 'True'], null], categorical: ['a'] }
  const dataset = await read('jsonl', 'a b y', asked, options)
  expect([...dataset.features.values, ...dataset.target!.values]).toEqual([1, 1, 0, 2, 0, 1])
})

it('reads the negative numbers of accounting', async () => {
  const rows = ['3', '(1.5)', '2.5-'].map((cell, row) => [cell, row])
  for (const options of [{}, { numeric: ['net'] }])
    expect([...(await read('csv', 'net y', rows, options)).features.values]).toEqual([3, -1.5, -2.5])
})
