import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { matchColumns, tableOf } from '../preprocessing/table.ts'
import { split } from '../index.ts'
import type { CsvOptions } from './csv-options.ts'
import { readCsv } from './read-file.ts'

const path = join(tempFolder('untidy'), 'table.csv')
const full = { detect: 'full' } as const
const times = (length: number, text: (i: number) => string): string[] => Array.from({ length }, (_, i) => text(i))
const days = (date: string): number => Date.parse(date) / 86_400_000

async function read(content: string | Uint8Array, options?: CsvOptions) {
  writeFileSync(path, content)
  const dataset = await readCsv(path, { delimiter: ',', ...options })
  return { ...dataset, values: [...dataset.features.values], notes: dataset.assumed?.map(({ text }) => text).join('\n') }
}
const column = (fields: readonly string[], options?: CsvOptions) =>
  read(`a,y\n${fields.map((field, i) => `${field},${i % 2}\n`).join('')}`, options)

describe('columns', () => {
  it.each([[['02134', '44106', 'No home']], [['0', '1', '3+', '1', '3+']]])('%j are categories', async (fields) => {
    const { categories, notes } = await column(fields)
    expect(categories).toEqual([[...new Set(fields)]])
    expect(notes).toContain("read as categories; numeric: ['a']")
  })

  it('markers among numbers are missing, also in new rows', async () => {
    const found = await column(['1.5', '--', '2.5'])
    expect(found).toMatchObject({ values: [1.5, NaN, 2.5], missingValues: 1, notes: expect.stringContaining("'--', first in line 3") })
    expect([...matchColumns(tableOf([{ a: '--' }]), tableOf(found)).read(0, 0, 1)]).toEqual([NaN])
  })

  it('a late word is missing, but a late number in another notation is an error', async () => {
    const numbers = times(1100, (i) => `${i}.5`)
    expect((await column([...numbers, 'oops'], full)).values.slice(-2)).toEqual([1099.5, NaN])
    await expect(column([...numbers, '12kg'], full)).rejects.toThrow('line 1102')
  })

  it('a column may begin after the sampled rows', async () => {
    expect((await column([...times(1100, () => ''), '7', 'late'])).categories).toEqual([['7', 'late']])
    expect((await column([...times(1100, () => ''), '2024-01-31'])).values.at(-1)).toBe(days('2024-01-31'))
  })

  it('postcodes keep their zeros, unless they are declared numeric', async () => {
    expect((await column(['02134', '44106'], full)).categories).toEqual([['02134', '44106']])
    expect((await column(['02134', '44106'], { ...full, numeric: ['a'] })).values).toEqual([2134, 44_106])
  })

  it('amounts of one currency are numbers', async () => {
    expect((await column(['"$4,000 "', '($5)', '0'])).values).toEqual([4000, -5, 0])
  })

  it('declared types add to the detected ones, and survive a split', async () => {
    const found = await read('a,b,c,y\n1,x,hi,0\n2,z,ho,1\n', { categorical: ['a'], text: ['c'] })
    expect(found.categories?.map(String)).toEqual(['1,2', 'x,z', 'hi,ho'])
    expect(split(found, { test: 0.5 })[1].declared).toEqual(['categorical', null, 'text'])
  })

  it.each([
    [['1/11/99', '1/13/99'], '1999-01-11'],
    [['1/11/99', '13/1/99', 'unknown'], '1999-11-01'],
    [times(24, (i) => `${12 - (i % 12)}/1/${i < 12 ? 2021 : 2020}`), '2021-12-01'],
    [['2021/01/01 00:47'], '2021-01-01T00:47Z'],
  ])('dates %# begin at the right moment', async (fields, first) => {
    expect((await column(fields, full)).values[0]).toBeCloseTo(days(first), 8)
  })

  it('a worker reads the same values from its range of rows', async () => {
    const text = 'shop,price,day,vague,y\n1,$5,2024-01-31,1/2/2024 8:01,0\n2,$6,2024-02-01,3/4/2024 8:02,1\n'
    const options = { ...full, categorical: ['shop'] }
    const { values, categories = [], dates = [], features } = await read(text, options)
    const range = await read(text, { ...options, categories, dates, skipRows: 1 })
    expect(range).toMatchObject({ values: values.slice(4), features: { dtype: features.dtype } })
  })

  it('new rows may have another order of dates and another case of names', () => {
    const matched = matchColumns(tableOf([{ DAY: '25/03/2024' }, { DAY: '05/03/2024' }]), tableOf([{ day: new Date(0) }]))
    expect(matched.read(0, 1, 2)[0]).toBe(days('2024-03-05'))
  })
})

describe('lines', () => {
  const table = 'a,b,c,y\n1,2,3,x\n4,5,6,z\n'
  it.each([
    [`Updated,,March 2024,\n${table}`, {}],
    [`1,2,3,4\n\n${table}`, { headerRow: 3 }],
    [`${table}Source: a survey, by post\n`, {}],
    [`${table},,,\nAll numbers are rounded,,,`, {}],
    [`${table.trim().replaceAll('\n', '\r')}\n`, {}],
  ])('%j has one table', async (text, options) => {
    expect(await read(text, options)).toMatchObject({ featureNames: ['a', 'b', 'c'], values: [1, 2, 3, 4, 5, 6] })
  })

  it('a sparse last row is no note', async () => {
    expect((await read('name,b,c\nAl,1,2\nBo,3,4\nCy Young,,\n', { target: 'none' })).rows).toBe(3)
  })

  it('years are names, even if a value looks like one', async () => {
    expect((await read('land,1990,1995,2000,2005\nx,1999,2,3,4\nz,5,1,7,8\n')).targetName).toBe('2005')
  })

  it('rows between two stray quotes get a note', async () => {
    const fields = times(300, (i) => (i === 10 ? '"tall' : i === 209 ? 'wide"' : 'plain'))
    expect((await column(fields)).notes).toContain('200 lines from line 12 on are read as one row')
  })

  it('a few damaged characters in a long file get a note', async () => {
    const found = await read(Buffer.from(`a,y\n${'plain text,0\n'.repeat(400)}x\xE5\xE5\xE5,1\n`, 'latin1'))
    expect(found).toMatchObject({ categories: [['plain text', 'xååå']], notes: expect.stringContaining('Windows-1252') })
  })
})
