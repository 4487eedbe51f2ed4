import { basename } from 'node:path'
import { grouped } from '../../base/text/format.ts'
import { type Assumption, requireCertain } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import { requireRoomToStore } from '../disk/row-writer.ts'
import { contentSample } from '../files/content-sample.ts'
import { totalBytes } from '../files/part-files.ts'
import { noRows } from '../files/file-fault.ts'
import { isUtf16 } from '../files/text-bytes.ts'
import type { ReadContext } from '../read-context.ts'
import type { Texts } from './csv-cells.ts'
import type { CsvLayout } from './detected.ts'
import { type CsvOptions, csvOptions } from './csv-options.ts'
import { csvRecords } from './csv-records.ts'
import { extrapolate } from './estimate-lines.ts'
import { MergedTexts } from './merged-texts.ts'
import { emptyRowField } from './source-types.ts'
import { Parts } from './parts.ts'
import type { Reader } from './reader.ts'
import { Table } from './table.ts'
import { refusesNumbers } from './table-columns.ts'
import { type LineNotes, listNotes } from './line-notes.ts'
import { plainColumns } from './table-dataset.ts'
import { openByteStream } from '../files/byte-stream.ts'

/**
 * Reads text separated by commas, tabs, semicolons, bars or spaces. Categories become codes, with their sorted names in
 * `Dataset.categories`. A text target becomes class numbers, with their sorted names in `Dataset.classes`. `Dataset.assumed` lists the
 * reader's assumptions about an ambiguous file.
 */
export const csv: Reader<CsvOptions> = {
  id: 'csv',
  title: 'delimited text (comma, tab, semicolon, bar, spaces), with or without header',
  extensions: ['.csv', '.data', '.txt', '.dat'],
  options: csvOptions,
  detect: (head) => head.length > 0 && (!head.includes(0) || isUtf16(head)),
  joinsParts: true,
  read: readTable,
}

/** {@link csv} with a tab as the delimiter, regardless of the content. */
export const tsv: Reader<CsvOptions> = {
  id: 'tsv',
  title: 'tab-separated text, with or without header',
  extensions: ['.tsv', '.tab'],
  options: csvOptions,
  detect: (head) => csv.detect(head) && head.includes(9),
  joinsParts: true,
  read: (path, options, context, parts) => readTable(path, { delimiter: '\t', ...options }, context, parts),
}

/** @param content - The text to parse instead of the content of the file */
export async function readTable(
  path: string,
  options: CsvOptions = {},
  context: ReadContext = {},
  parts = new Parts([path]),
  content?: Uint8Array,
): Promise<Dataset> {
  const limit = options.rows ?? Number.POSITIVE_INFINITY
  let skip = options.skipRows ?? 0
  let table: Table | undefined
  let assumed: readonly Assumption[] = []
  let texts: Texts | undefined
  let settled: CsvLayout | undefined
  let lineNotes: LineNotes = {}
  let checkedRows = 2 ** 16
  for await (const block of csvRecords(path, options, context, { content, parts })) {
    const { layout, columns, parser, first, end, at, share } = block
    texts = block.texts
    lineNotes = block.lineNotes
    if (!table) {
      const rows = parts.split?.expectedRows ?? (await expectedRows(parts.files, layout, options))
      table = new Table(columns, options, (number) => texts!.at(number), rows, parts.split?.room)
      table.merged = new MergedTexts(columns, (number) => queryText(texts!.unchanged(number)))
      settled = { ...layout, sample: [], assumed: [] }
      assumed = [...layout.assumed, ...columns.assumed]
      requireCertain(assumed, options)
      if (parts.needsRoom) requireRows(path, rows, table.width, options, 1.5)
      parts.split?.begin(table)
      const fromWorkers = await parts.workers?.read({ columns, options, assumed, rows, layout: settled, encoding: texts.encoding })
      if (fromWorkers) return fromWorkers
    }
    const from = first + Math.min(skip, end - first)
    skip -= from - first
    const { width } = layout
    const before = table.rows
    table.enter(block.path)
    table.add(parser.block, at + (from - first) * width, width, end - from, (r) => parser.records[2 * (from + r) + 1], limit)
    parts.count(block.path, table.rows - before, from - first)
    if (table.rows >= limit) break
    if (table.labelColumn >= 0 && !table.label.wantsText && !refusesNumbers(columns, table.labelColumn))
      block.readAsNumbers(table.labelColumn)
    if (table.rows >= checkedRows && !parts.split) {
      checkedRows = 2 * table.rows
      table.expectedRows = Math.min(limit, Math.floor(table.rows / share))
      requireRows(path, table.expectedRows, table.width, options, 1.1)
    }
  }
  const notes = { ...lineNotes, encoding: texts?.encoding }
  if (parts.split) return parts.split.finish(table!, notes)
  if (!table || table.rows === 0) {
    const got = 'only a header, or rows that were all left out'
    throw noRows({ area: 'csv', path, line: 1 }, got, 'check the path, header, target, skipRows and missing')
  }
  const dataset = table.finish([...assumed, ...listNotes(notes)])
  parts.settled = { columns: plainColumns(table.findings, dataset), layout: settled! }
  return dataset
}

/** The parser does not tell the empty text of a query from NULL. */
const queryText = (field: string): string | null => (field === '' || field === emptyRowField ? null : field)

/**
 * Estimates the number of rows from the first records, with a small margin. These records may be shorter than the rest, so the caller
 * rejects a table at once only if it is far too large. Closer cases are detected during reading.
 */
async function expectedRows(files: readonly string[], { sample }: CsvLayout, options: CsvOptions): Promise<number> {
  if (sample.length === 0) return options.rows ?? 16
  const fileBytes = totalBytes(files)
  const size = fileBytes < 2 ** 22 ? fileBytes : await extrapolate(files, contentBytes)
  const textBytes = sample.reduce((sum, { fields }) => sum + Buffer.byteLength(fields.join()) + 1, 0)
  const rows = Math.ceil((size / Math.max(1, textBytes)) * sample.length * 1.03) + 16
  return Math.min(options.rows ?? Number.POSITIVE_INFINITY, rows)
}

async function contentBytes(file: string): Promise<number> {
  const { isPacked, fileBytes, close } = await openByteStream(file)
  await close()
  return isPacked ? (await contentSample(file)).contentBytes : fileBytes
}

function requireRows(path: string, rows: number, width: number, { dtype }: CsvOptions, slack: number): void {
  requireRoomToStore(rows, width * (dtype === 'float64' ? 8 : 4), `${basename(path)}, about ${grouped(rows)} rows × ${width}`, slack)
}
