import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tableFromArrays, tableToIPC } from '@uwdata/flechette'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Dataset } from '../dataset.ts'
import { readFile } from './read-file.ts'
import { queryMark } from './source-types.ts'

type Columns = Record<string, (string | null)[]>

const folder = tempFolder('source-types')

function saved(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

const arrow = (columns: Columns) => tableToIPC(tableFromArrays(columns), {})!
const parquet = (columns: Columns) =>
  new Uint8Array(parquetWriteBuffer({ columnData: Object.entries(columns).map(([name, data]) => ({ name, data, type: 'STRING' })) }))
const textsOf = ({ features, categories }: Dataset) => Array.from(features.values, (code) => categories![0]![code] ?? null)
const many = (text: string | null) => Array<string | null>(1500).fill(text)

const cases = Object.entries({
  'words for missing values': ['NA', 'None', 'nan', '?', null],
  numbers: ['007', '7', '1.1', '1.10', '1234567890123456789', '1234567890123456790'],
  integers: ['1', '1.0', '+1'],
  booleans: ['true', 'TRUE', '1'],
  lists: ['3,4', '5,6'],
  'late words': [...many('1'), 'one'],
  'late digits': [...many(null), '07', '7'],
})

describe.each(Object.entries({ arrow, parquet }))('the text of %s', (ending, write) => {
  it.each(cases)('keeps %s', async (_, texts) => {
    const rows = await readFile(saved(`a.${ending}`, write({ x: texts, y: texts })), {
      detect: 'full',
      unlabelled: 'keep',
      categorical: ['y'],
    })
    expect(textsOf(rows)).toEqual(texts)
    expect(Array.from(rows.target!.values, (label) => rows.classes![label] ?? null)).toEqual(texts)
  })

  it.each([1, 1500])('gets a note for values that are read as one, after %i rows', async (rows) => {
    const start = many('a').slice(0, rows)
    const columns = { gaps: [...start, '', null], clean: [...start, ' b', ''], y: [...start, 'a ', 'b'] }
    const { assumed, missingValues } = await readFile(saved(`d.${ending}`, write(columns)), { target: 'y' }, { isForUser: true })
    expect(assumed!.map(({ text }) => text).join()).toMatch(/gaps.* has both "" and NULL.* has both "a" and "a "/)
    expect([assumed!.length, missingValues]).toEqual([2, 2])
  })

  it('becomes numbers or missing values on request', async () => {
    const path = saved(`b.${ending}`, write({ x: ['1.5', 'NA'], y: ['0.5', '2'] }))
    expect((await readFile(path, { target: 'y' })).assumed![0].text).toContain("numeric: ['x'] reads numbers")
    expect(textsOf(await readFile(path, { missingValues: ['NA'] }))).toEqual(['1.5', null])
    for (const options of [{ guessTypes: true }, { numeric: ['x', 'y'] }]) {
      const { features, target } = await readFile(path, options)
      expect([...features.values, ...target!.values]).toEqual([1.5, NaN, 0.5, 2])
    }
  })

  it.each([0, 1500])('may have dates after %i gaps', async (gaps) => {
    const path = saved(`c.${ending}`, write({ x: [...many(null).slice(0, gaps), '1970-01-03'] }))
    expect((await readFile(path, { target: 'none' })).features.values[gaps]).toBe(2)
  })
})

it('notes texts of a query that differ only in their outer spaces', async () => {
  const path = saved('query.csv', `${queryMark} text text\nx,y\n"\r",\n,"7"\n"a"," 7"\n`)
  const { assumed } = await readFile(path, { target: 'none' })
  expect(assumed!.filter(({ kind }) => kind === 'encoding')).toMatchObject([{ column: 1, text: expect.stringContaining('"7" and " 7"') }])
})

it('takes the type of a column from the first part that has values', async () => {
  saved('part-0.arrow', arrow({ x: [null] }))
  saved('part-1.arrow', arrow({ x: ['07', '7', 'NA'] }))
  expect(textsOf(await readFile(join(folder, 'part-*.arrow'), { target: 'none' }))).toEqual([null, '07', '7', 'NA'])
})

it.each(cases)('keeps %s in the keys of a CSV file', async (_, texts) => {
  const path = saved('keys.csv', `x,y\n${texts.map((text) => `"${text ?? ''}",0.5\n`).join('')}`)
  expect(textsOf(await readFile(path, { keys: ['x'], missingValues: ['NA', '7'] }))).toEqual(texts)
})
