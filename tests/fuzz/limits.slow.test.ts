/** Input above a limit of docs/limits.md is rejected within the caps on memory and time. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, expect, it } from 'vitest'
import { file as onnxFile } from '../onnx-file.ts'
import { tempFolder } from '../temp-folder.ts'
import { CappedReader } from './capped-reader.ts'
import { type Change, npy, parquet, varint, workbook } from './writers.ts'

const folder = tempFolder('limits')
const reader = new CappedReader()
afterAll(() => reader.close())

/** A gzip file with 640 MiB of `filling` after `start`. */
const endless = (start: string, filling: string): Buffer =>
  Buffer.concat([gzipSync(start), ...new Array<Buffer>(640).fill(gzipSync(Buffer.alloc(2 ** 20, filling)))])
const nested = '['.repeat(200_000) + ']'.repeat(200_000)
/** Replaces the indices of a data page with one very long run. */
const longRun: Change = (page) => (page.length === 9 ? Buffer.concat([page.subarray(0, 7), varint(2 ** 31), Buffer.of(0)]) : page)
const tooLong = 'the line is too long — expected at most 64 MiB'

it.each<[string, () => string | Uint8Array, string]>([
  ['first.csv.gz', () => endless('', 'a'), `line 1: ${tooLong}`],
  ['late.csv.gz', () => endless('1,2\n'.repeat(5000), '7'), `line 5001: ${tooLong}`],
  ['quote.csv.gz', () => endless('a,b\n1,"', 'abc\n'), `line 2: ${tooLong}`],
  ['wide.csv.gz', () => endless('', '1,'), 'too many columns'],
  ['first.jsonl.gz', () => endless('{"a":"', 'a'), `line 1: ${tooLong}`],
  ['late.libsvm.gz', () => endless('1 1:2\n0 ', '1:2 '), `line 2: ${tooLong}`],
  ['deep.jsonl', () => `{"a":1,"y":2}\n{"a":${nested},"y":2}\n`, 'more than 1,000 levels'],
  ['deep.json', () => nested, 'more than 1,000 levels'],
  ['keys.jsonl', () => Array.from({ length: 100_000 }, (_, i) => `{"k${i}":1}\n`).join(''), 'too many keys'],
  ['row.xlsx', () => workbook('<row r="2000000000"><c><v>1</v></c></row>'), 'the row number 2000000000'],
  ['column.xlsx', () => workbook('<row><c r="ZZZZZZZ1"><v>1</v></c></row>'), 'the column number'],
  ['open.xlsx', () => workbook('<c>'.repeat(500_000)), 'does not end'],
  ['deep.npy', () => npy(nested, '(1,)', Buffer.alloc(8)), 'the header is damaged'],
  ['short.npy.gz', () => gzipSync(npy("'<f8'", '(1, 200000000)', Buffer.alloc(8))), 'ends too early'],
  ['line.basket.gz', () => endless('', 'a'), tooLong],
  ['deep.basket', () => nested, 'more than 1,000 levels'],
  [
    'constant.onnx',
    () => onnxFile({ inputs: { x: ['N', 1, 1] }, nodes: [['ConstantOfShape', ['size'], ['y']]], integers: { size: [2 ** 30] } }),
    'but the limit is',
  ],
  ['run.parquet', () => parquet({ int64: Buffer.alloc(16) }, longRun), 'a damaged page'],
])('rejects %s', async (name, content, reason) => {
  writeFileSync(join(folder, name), content())
  expect(await reader.open(join(folder, name))).toEqual({ kind: 'refusal', text: expect.stringContaining(reason) })
})
