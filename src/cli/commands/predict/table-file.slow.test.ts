import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inflateRawSync } from 'node:zlib'
import { parquetWriteFile } from 'hyparquet-writer'
import { afterAll, expect, it } from 'vitest'
import { tutti } from '../../../../tests/cli/run-command.ts'
import { readSheet } from '../../../data/readers/xlsx.ts'
import * as nn from '../../../nn/index.ts'
import { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { OneHotEncoder } from '../../../data/preprocessing/one-hot-encoder.ts'
import { fromRecords } from '../../../data/convert/from-records.ts'
import { UnseenWords } from '../../../data/preprocessing/unseen-words.ts'
import { cellBlocks } from '../../../data/tables/cell-blocks.ts'
import type { Row } from '../../../data/tables/columns.ts'
import { xlsxEncoder } from '../../../data/tables/xlsx-encoder.ts'
import { ColumnTransformer } from '../../../data/preprocessing/column-transformer.ts'
import { matchedTable } from '../../../data/preprocessing/column-block.ts'
import { rowsOfCells } from '../../../data/tables/cells.ts'

const home = mkdtempSync(join(tmpdir(), 'tutti-tables-'))
afterAll(() => rmSync(home, { recursive: true }))
const at = (name: string): string => join(home, name)

function file(name: string, content: string | Uint8Array): string {
  writeFileSync(at(name), content)
  return at(name)
}

const [named, plain, classifier] = [at('named.onnx'), at('plain.onnx'), at('classifier.onnx')]
const same = { 'd1.weight': Float32Array.of(1), 'd1.bias': Float32Array.of(0) }
new TrainedModel(nn.mlp([1, 1]), same, { preparation: new ColumnTransformer([], { remainder: 'passthrough' }).fit([{ x: 1 }]) }).save(named)
new TrainedModel(nn.mlp([1, 1]), same).save(plain)
new TrainedModel(nn.mlp([1, 2]), { 'd1.weight': Float32Array.of(0, 1), 'd1.bias': new Float32Array(2) }).save(classifier)

async function keepAll(name: string, ...args: string[]): Promise<string> {
  const { exitCode, stderr } = await tutti('predict', named, ...args, '--keep-all', '-o', at(name))
  expect(exitCode, stderr).toBe(0)
  return at(name)
}
const recordsOf = async (...args: string[]): Promise<unknown> => JSON.parse(readFileSync(await keepAll('records.json', ...args), 'utf8'))

it.each(['csv', 'tsv.gz', 'json', 'jsonl.gz', 'parquet', 'xlsx'])('keeps all values on the way through .%s', async (ending) => {
  const note = '=1+1\t<é>\v\n_x0041_ '
  const rows = file('rows.csv', `x,zip,id,day,note\n1.5,007,12345678901234567890,2024-02-29,"${note}"\n2,12,1,,NA\n`)
  expect(await recordsOf(await keepAll(`kept.${ending}`, rows, '--exact'))).toEqual([
    { x: 1.5, zip: '007', id: '12345678901234567890', day: '2024-02-29', note, value: 1.5, predicted_value: 1.5 },
    { x: 2, zip: '12', id: '1', day: null, note: 'NA', value: 2, predicted_value: 2 },
  ])
})

it('finds the columns and their types in all files', async () => {
  expect(await recordsOf(file('a.csv', 'x;code\n1,5;7\n'), file('b.jsonl', '{"code":"A7","x":2,"tags":[1]}\n'))).toEqual([
    { x: 1.5, code: '7', tags: null, value: 1.5 },
    { x: 2, code: 'A7', tags: [1], value: 2 },
  ])
})

it.each([
  ['1.1 1.10', false],
  ['1.9 1.10', false],
  ['1 1.0', false],
  ['true TRUE', false],
  ['0.12345678901234567891 2', false],
  ['1.10 1.25 3 0 -0.00', true],
  ['1.0 0.30000000000000004 1e-05', true],
])('copies the fields %s as numbers: %s', async (line, areNumbers) => {
  const fields = line.split(' ')
  const records = await recordsOf(file('versions.csv', `x,kept\n${fields.map((field) => `1,${field}\n`).join('')}`))
  expect(records).toMatchObject(fields.map((field) => ({ kept: areNumbers ? Number(field) + 0 : field })))
})

it('only copies the columns that the model does not use', async () => {
  const columns = { x: [1, 2], huge: [1e308, null], endless: [Infinity, 0.5], comma: ['1,5', '2,5'], price: ['$1', '2 €'] }
  parquetWriteFile({
    filename: at('odd.parquet'),
    columnData: Object.entries(columns).map(([name, data]) => ({ name, data, ...(name === 'huge' && { type: 'DOUBLE' }) })),
  })
  expect(await recordsOf(at('odd.parquet'))).toEqual([
    { x: 1, huge: 1e308, endless: 'Infinity', comma: '1,5', price: '$1', value: 1 },
    { x: 2, huge: null, endless: 0.5, comma: '2,5', price: '2 €', value: 2 },
  ])
  expect((await tutti('predict', named, at('odd.parquet'), '--keep', 'huge')).stdout).toBe('1e+308,1\n,2\n')
})

it('gives the members of a workbook the same flags in both of their headers', () => {
  const bytes = Buffer.from(xlsxEncoder([{ name: 'x', type: 'text' }]).end(() => undefined))
  const entries = Array.from(bytes.toString('latin1').matchAll(/PK/g), ({ index }) => index).filter(
    (start) => bytes.readUInt16BE(start + 2) === 0x102,
  )
  const flags = entries.map((start) => [bytes.readUInt16LE(start + 8), bytes.readUInt16LE(bytes.readUInt32LE(start + 42) + 6)])
  expect(flags).toEqual(Array(6).fill([8, 8]))
})

it('keeps all digits of Parquet columns', async () => {
  const columns = [
    { name: 'x', type: 'INT64' },
    { name: 'price', type: 'INT64', converted_type: 'DECIMAL', precision: 18, scale: 2 },
    { name: 'time', type: 'INT64', logical_type: { type: 'TIMESTAMP', unit: 'NANOS', isAdjustedToUTC: true } },
  ] as const
  parquetWriteFile({
    filename: at('exact.parquet'),
    schema: [{ name: 'root', num_children: 3 }, ...columns.map((column) => ({ ...column, repetition_type: 'REQUIRED' as const }))],
    columnData: columns.map(({ name }) => ({ name, data: [100_000_000_000_000_001n] })),
  })
  const rows: Row[] = []
  for await (const block of cellBlocks(await keepAll('copy.parquet', at('exact.parquet')), {}))
    rows.push(...rowsOfCells(block.names.map((_, column) => block.cellsAt(column))))
  expect(rows).toEqual([[100_000_000_000_000_001n, '1000000000000000.01', '1973-03-03T09:46:40.000000001Z', 1e17]])
})

it('applies the reading flags to kept columns, and writes one gzip member', async () => {
  const rows = file('czech.csv', Buffer.from('a,b\nx,name\n1,\xe8aj\n', 'latin1'))
  const path = await keepAll('czech.csv.gz', rows, rows, '--header-row', '2', '--encoding', 'windows-1250')
  expect(String(inflateRawSync(readFileSync(path).subarray(10)))).toBe('x,name,value\n1,čaj,1\n1,čaj,1\n')
})

it('moves rows and texts beyond the limits of Excel to further sheets', async () => {
  const encoder = xlsxEncoder(
    [
      { name: 'x', type: 'integer' },
      { name: 'text', type: 'text' },
    ],
    2,
  )
  const pieces = [
    encoder.add([
      [1, 'a'.repeat(40_000)],
      [2, 'b'],
    ]),
    encoder.end(() => undefined),
  ]
  const path = file('long.xlsx', Buffer.concat(pieces as Uint8Array[]))
  expect(await recordsOf(path, '--sheet', '2')).toEqual([{ x: 2, text: 'b', value: 2 }])
  expect((await readSheet(path, 3, {})).fieldsAt(1).join('').replaceAll('"', '')).toBe(`Sheet1!B2${'a'.repeat(40_000)}`)
  expect(() => xlsxEncoder(Array(16_385).fill({ name: 'x' }))).toThrow('too many columns')
})

it('gives the probability of one class with enough digits to rank', async () => {
  const rows = file('sure.csv', 'x\n20\n-20\n')
  const { stdout } = await tutti('predict', classifier, rows, '--probability-of', '1')
  const found = stdout
    .trim()
    .split('\n')
    .map((line) => Number(line.split(',')[2]))
  expect(found).toEqual([20, -20].map((x) => expect.closeTo(1 / (1 + Math.exp(-x)), 14)))
  expect(Number(stdout.split(',')[1])).toBe(found[0])
  expect((await tutti('predict', classifier, rows, '--probability-of', 'maybe')).stderr).toContain('unknown class')
  expect((await tutti('predict', plain, rows, '--probability-of', '1')).stderr).toContain('does not apply')
})

it('gives a model without column names the right columns of a typed table', async () => {
  const rows = file('first.jsonl', '{"y":5,"x":1}\n{"y":7,"x":2}\n')
  expect((await tutti('predict', plain, rows, '--target', 'y')).stdout).toBe('1\n2\n')
  expect((await tutti('predict', plain, rows, '--keep', 'y', '--target', 'none')).stdout).toBe('5,1\n7,2\n')
  expect((await tutti('predict', plain, rows, '--keep', 'y')).stderr).toContain('may be a feature')
  expect((await tutti('predict', plain, rows, '--keep', 'y', '--target', 'last')).stdout).toBe('5,5\n7,7\n')
  expect((await tutti('predict', plain, rows)).stdout).toBe('5\n7\n')
  const scores = async (path: string) =>
    JSON.parse((await tutti('evaluate', plain, path, '--target', 'y', '--json', '--out', `${path}.html`)).stdout).scores
  expect(await scores(rows)).toMatchObject(await scores(file('first.csv', 'y,x\n5,1\n7,2\n')))
})

it('names the lines to label below a given header', async () => {
  const rows = file('some.csv', Buffer.from('a,b,c\nx,name,y\n1,a,yes\n2,a,yes\n3,\xe8aj,\n', 'latin1'))
  await tutti('label', '--data', rows, '--target', 'y', '--header-row', '2', '--encoding', 'windows-1250', '-o', at('next.json'))
  expect(JSON.parse(readFileSync(at('next.json'), 'utf8'))).toMatchObject([{ line: 5, x: 3, name: 'čaj', y: null }])
})

it('reports a new category that joins the rare ones', () => {
  const jobs = (...names: string[]) =>
    fromRecords(
      names.map((job) => ({ job })),
      { target: 'none' },
    )
  const { fitted } = new OneHotEncoder({ handleUnknown: 'infrequent_if_exist', minFrequency: 2 }).fit(jobs('a', 'a', 'b'))
  const unseen = new UnseenWords(fitted)
  unseen.count(matchedTable(jobs('a', 'b', 'c'), fitted), 0, 3)
  expect(unseen.notes()[0]!.message).toMatch(/^1 of 3 rows .* rare .* 'c'$/)
})
