/** Files whose rows or values are easily changed without an error. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { columnFromArray, decimal, tableFromArrays, tableFromColumns, tableToIPC } from '@uwdata/flechette'
import { describe, expect, it } from 'vitest'
import { bytesOf, npy, parquet, workbook } from '../../../tests/fuzz/writers.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { parseRows } from '../../base/files/parse-json.ts'
import { pageCodecs } from '../files/page-codecs.ts'
import type { CsvOptions } from './csv-options.ts'
import { readFile } from './read-file.ts'

const folder = tempFolder('exact')

function read(name: string, content: string | Uint8Array, options: CsvOptions = {}) {
  writeFileSync(join(folder, name), content)
  return readFile(join(folder, name), options)
}

describe('a header that occurs again', () => {
  const words = 'red,big,yes\nblue,small,no\nred,small,no\n'
  const header = 'colour,size,sold\n'

  it.each([
    ['words', header, words, {}],
    ['a named target', header, words.repeat(20), { target: 'sold' }],
    ['a copy after the first rows', header, words.repeat(400), {}],
    ['numbers', header, '1,2,yes\n3,4,no\n', {}],
    ['a byte-order mark and quotes', '\uFEFF"colour","size","sold"\r\n', words, {}],
    ['an ignored column', header, words, { ignore: ['size'] }],
    ['skipped rows', header, words, { skipRows: 2, rows: 3 }],
  ])('is skipped with a note: %s', async (_, names, rows, options) => {
    const [joined, plain] = [
      await read('joined.csv', (names + rows).repeat(3), options),
      await read('plain.csv', names + rows.repeat(3), options),
    ]
    expect([joined.targetName, joined.classes]).toEqual(['sold', ['no', 'yes']])
    expect([joined.features.values, joined.target!.values]).toEqual([plain.features.values, plain.target!.values])
    expect(joined.assumed!.map(({ text }) => text).join()).toContain(`line ${rows.split('\n').length + 1} repeats the header`)
  })

  it.each([
    ['no header', words.repeat(2), {}, 6],
    ['no header, and two distinct rows', 'red,apple\nyellow,banana\n'.repeat(3), {}, 6],
    ['names that are values', 'a,b\na,a\nb,b\na,b\n', { header: true }, 3],
    ['a text that equals its name', 'id,text\n1,text\n2,b\n', { header: true, target: 'none', ignore: ['id'] }, 2],
  ])('is not confused with a row: %s', async (_, text, options, rows) => {
    expect((await read('rows.csv', text, options)).rows).toBe(rows)
  })

  it('is rejected in another order', async () => {
    await expect(read('order.csv', `${header}${words}size,sold,colour\n`)).rejects.toThrow(
      'line 5: the header occurs again in another order',
    )
  })
})

describe('long integers', () => {
  const ids = BigInt64Array.of(-1234567890123456789n, 1234567890123456790n)
  const arrow = (table: Parameters<typeof tableToIPC>[0]) => tableToIPC(table, {})!

  it.each([
    ['lines.jsonl', `{"id":${ids[0]}}\n{"id": ${ids[1]}}\n`],
    ['columns.json', `{"id":[${ids.join()}]}`],
    ['int64.parquet', parquet({ int64: bytesOf(ids) })],
    ['decimal.parquet', parquet({ decimal: bytesOf(ids.slice()).swap64() })],
    ['int64.arrow', arrow(tableFromArrays({ id: ids }))],
    ['decimal.arrow', arrow(tableFromColumns({ id: columnFromArray([...ids], decimal(38, 0)) }))],
    ['fields.npy', npy("[('id', '<i8')]", '(2,)', bytesOf(ids))],
  ])('of %s keep their digits as text, and still are numbers', async (name, content) => {
    expect((await read(name, content, { target: 'none', categorical: [0] })).categories).toEqual([Array.from(ids, String)])
    const { features } = await read(name, content, { target: 'none', dtype: 'float64' })
    expect([...features.values.slice(0, 2)]).toEqual(Array.from(ids, Number))
  })

  it.each(['', ', "list": []', ', "escape": "\\""'])('are exact in an object of JSON that ends with "%s"', (end) => {
    const [id, safe] = [ids[1], Number.MAX_SAFE_INTEGER]
    const text = `{"a": ": ${id}", "id" : ${id}, "b": ${id}.5, "c": ${safe}, "d": ${id}, "d": 1e30, "minus":-${id}${end}}`
    expect(parseRows(text)).toEqual({ ...JSON.parse(text), id, minus: -id })
  })

  it('are not found in the strings and fractions of JSON', () => {
    const text = `["a\\", ${ids[1]}", 0.${ids[1]}, ${ids[1]}.5, ${ids[1]}e-3, 9007199254740991]`
    expect(parseRows(text)).toEqual(JSON.parse(text))
  })
})

it.each([
  ['an empty first line', '\n{"a":1,"y":0}\n{"a":2,"y":1}'],
  ['the byte-order marks of joined files', '\uFEFF{"a":1,"y":0}\n\uFEFF{"a":2,"y":1}'],
  ['a very long first line', `{"a":1,${' '.repeat(2 ** 20)}"y":0}\n{"a":2,"y":1}`],
])('JSON Lines may have %s', async (_, text) => {
  expect([...(await read('rows.jsonl', text)).features.values]).toEqual([1, 2])
})

it('a date beyond the range of Date is read as days', async () => {
  const { features } = await read('never.npy', npy("[('end', '<M8[D]')]", '(2,)', bytesOf(BigInt64Array.of(1n, 2n ** 31n))), {
    target: 'none',
  })
  expect([...features.values]).toEqual([1, 2 ** 31])
})

it('Excel may have CDATA, single quotes and empty values', async () => {
  const cells = [`<c t='s'><v>1</v></c>`, '<c t="inlineStr"><is><t><![CDATA[a<&amp;]]></t></is></c>', '<c t="s"><v></v></c>']
  const { categories, features } = await read('a.xlsx', workbook(cells.map((cell) => `<row>${cell}<c r="B"><v>1</v></c></row>`).join('')))
  expect([categories, [...features.values]]).toEqual([[['a<&amp;', 'b']], [1, 0, Number.NaN]])
})

it('a Parquet page may have LZ4 with or without the sizes of Hadoop', () => {
  const block = [0x20, 7, 9]
  for (const page of [block, [0, 0, 0, 2, 0, 0, 0, 3, ...block]]) expect([...pageCodecs.LZ4!(Uint8Array.from(page), 2)]).toEqual([7, 9])
})
