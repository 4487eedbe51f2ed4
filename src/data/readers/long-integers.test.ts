import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Dataset } from '../dataset.ts'
import { matchedTable } from '../preprocessing/column-block.ts'
import { type TableRows, tableOf } from '../preprocessing/table.ts'
import { regularSeries } from '../series/regular-series.ts'
import { textAt } from '../series/timeline.ts'
import type { CsvOptions } from './csv-options.ts'
import { readCsv } from './read-file.ts'

const path = join(tempFolder('long-integers'), 'table.csv')
const list = <T>(length: number, each: (at: number) => T): T[] => Array.from({ length }, (_, at) => each(at))

function read(name: string, fields: readonly (string | number)[], options: CsvOptions = { detect: 'full' }): Promise<Dataset> {
  writeFileSync(path, `${name},y\n${fields.map((field, at) => `${field},${at / 2}\n`).join('')}`)
  return readCsv(path, options)
}

function firstCell(rows: TableRows, like: Dataset): string | number {
  const table = matchedTable(rows, tableOf(like))
  const [value] = table.read(0, 0, 1)
  return table.columns[0].words?.[value] ?? value
}

it('long codes are categories, and a near number is another code', async () => {
  const stores = await read('store_id', [100000001, 100000002, 100000001, 100000002])
  expect(stores.categories).toEqual([['100000001', '100000002']])
  expect(firstCell([{ store_id: 100000003 }], stores)).toBe('100000003')
})

it('ids keep their digits, and large measurements stay float32', async () => {
  expect([...(await read('order', [20240000001, 20240000002])).features.values]).toEqual([20240000001, 20240000002])
  expect((await read('people', [83000001, 331000001])).features.dtype).toBe('float32')
})

it('20240131 is a date, also in new rows', async () => {
  const days = await read('date', [20240131, 20240201])
  expect([...days.features.values]).toEqual([19753, 19754])
  for (const date of [20240131, '20240131', '2024-01-31', 19753]) expect(firstCell([{ date }], days)).toBe(19753)
  expect(firstCell(await read('date', [20240131], { dtype: 'float64' }), days)).toBe(19753)
})

it('a late number that is no date keeps the column numeric', async () => {
  const fields = [...list(1100, () => 20240131), 99999999]
  expect([...(await read('date', fields)).features.values]).toEqual(fields)
})

it.each(['2134', '2135'])('%s gets its leading zero back', async (zip) => {
  const known = await read('zip', ['02134', '60601'])
  for (const rows of [[{ zip }], await read('zip', [zip], {})]) expect(firstCell(rows, known)).toBe(`0${zip}`)
})

it('series refuse rounded times and keys', async () => {
  const rows = await read('long,step', ['20240101,1', '20240102,2'], {})
  expect(() => regularSeries(rows, { time: 'long' })).toThrow(/^time: .*dtype: 'float64'/)
  expect(() => regularSeries(rows, { time: 'step', by: 'long' })).toThrow(/^by: .*dtype: 'float64'/)
})

it('series keep the time zone', async () => {
  const { timeline, series } = regularSeries(await read('day', ['2024-01-02 00:00+01:00', '2024-01-03 00:00+01:00']), { time: 'day' })
  expect(textAt(timeline, series[0].start)).toBe('2024-01-02 00:00+01:00')
})
