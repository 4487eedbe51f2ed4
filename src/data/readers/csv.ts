import { basename } from 'node:path'
import { kinds, type KnownOptions, oneOf } from '../../option-checks.ts'
import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import { requireRoomToStore } from '../disk/row-writer.ts'
import { contentSample } from '../files/content-sample.ts'
import { totalBytes } from '../files/part-files.ts'
import { fileFault } from '../files/file-fault.ts'
import { isUtf16 } from '../files/text-bytes.ts'
import type { ReadContext } from '../read-context.ts'
import type { Texts } from './csv-cells.ts'
import type { CsvLayout } from './csv-layout.ts'
import { csvRecords } from './csv-records.ts'
import { extrapolate } from './estimate-lines.ts'
import { Parts } from './parts.ts'
import type { Reader } from './reader.ts'
import { Table } from './table.ts'
import { refusesNumbers } from './table-columns.ts'
import { type TableOptions, tableOptions } from './table-options.ts'

/** How a table of text is read. Everything has a default that fits most files. */
export interface CsvOptions extends TableOptions {
  /** Whether the first line names the columns (default `auto`: found by comparing it with the lines below). */
  readonly header?: boolean | 'auto'
  /** One character; `' '` stands for runs of blanks and tabs (default `auto`: comma, tab, semicolon, bar or blanks, whichever fits). */
  readonly delimiter?: string
  /** Names of all columns of the file, where it has no header. */
  readonly columns?: readonly string[]
  /** What stands before the fraction of a number (default: found by the first rows; the other one may set thousands apart). */
  readonly decimal?: '.' | ','
  /** What stands before the fraction if the first rows can be read in two ways, such as `1.200` (default: a comma in files parted by semicolons, else a point). */
  readonly usualDecimal?: '.' | ','
  /** What the text is written in, such as `windows-1250` or `shift_jis` (default: UTF-8, UTF-16 or Windows-1252, whichever fits). */
  readonly encoding?: string
}

/** {@link CsvOptions}, for `Reader.options`. */
export const csvOptions: KnownOptions = {
  ...tableOptions,
  header: { expected: "true, false or 'auto'", fits: (value) => typeof value === 'boolean' || value === 'auto' },
  delimiter: {
    expected: "one character, or 'auto'",
    fits: (value) => value === 'auto' || (typeof value === 'string' && /^[\t -~]$/.test(value)),
  },
  columns: kinds.array,
  decimal: oneOf('.', ','),
  usualDecimal: oneOf('.', ','),
  encoding: kinds.text,
}

/**
 * Reads comma-, tab-, semicolon-, bar- or blank-separated text. Categorical columns become codes whose names are kept in
 * `Dataset.categories`; text labels become class numbers whose names are kept in `Dataset.classes`, both in sorted order. What was assumed
 * where the text can be meant in two ways stands in `Dataset.assumed`.
 */
export const csv: Reader<CsvOptions> = {
  id: 'csv',
  title: 'separated text (comma, tab, semicolon, bar, blanks), with or without header',
  extensions: ['.csv', '.data', '.txt', '.dat'],
  options: csvOptions,
  detect: (head) => head.length > 0 && (!head.includes(0) || isUtf16(head)),
  joinsParts: true,
  read: readTable,
}

/** {@link csv} with a tab as delimiter, whatever the fields contain. */
export const tsv: Reader<CsvOptions> = {
  id: 'tsv',
  title: 'tab-separated text, with or without header',
  extensions: ['.tsv', '.tab'],
  options: csvOptions,
  detect: (head) => csv.detect(head) && head.includes(9),
  joinsParts: true,
  read: (path, options, context, parts) => readTable(path, { delimiter: '\t', ...options }, context, parts),
}

/** @param content - The text, where it is not that of the file */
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
  let checkedRows = 2 ** 16
  for await (const block of csvRecords(path, options, context, { content, parts })) {
    const { layout, columns, parser, first, end, at, share } = block
    texts = block.texts
    if (!table) {
      const rows = await expectedRows(parts.files, layout, options)
      table = new Table(columns, options, (number) => texts!.at(number), rows)
      settled = { ...layout, sample: [], assumed: [] }
      assumed = [...layout.assumed, ...columns.assumed]
      requireRows(path, rows, table.width, options, 1.5)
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
    if (table.rows >= checkedRows) {
      checkedRows = 2 * table.rows
      table.expectedRows = Math.min(limit, Math.floor(table.rows / share))
      requireRows(path, table.expectedRows, table.width, options, 1.1)
    }
  }
  if (!table || table.rows === 0) {
    const got = 'only a header, or rows that were all left out'
    const mend = 'check the path, header, label, skipRows and missing'
    throw fileFault({ area: 'csv', path, line: 1, what: 'there are no rows', expected: 'at least one', got, mend })
  }
  if (texts?.encoding === 'windows-1252')
    assumed = [
      ...assumed,
      { kind: 'encoding', text: 'letters beyond ASCII are read as Windows-1252, because they are no UTF-8: encoding names another' },
    ]
  const dataset = table.finish(assumed)
  parts.settled = { columns: table.settle(dataset), layout: settled! }
  return dataset
}

/**
 * Rows of the file, somewhat more than its first records let expect. They may be shorter than the others, so a
 * table is refused at once only where it needs far more than there is. What is closer shows as rows are read.
 */
async function expectedRows(files: readonly string[], { sample }: CsvLayout, options: CsvOptions): Promise<number> {
  if (sample.length === 0) return options.rows ?? 16
  const fileBytes = totalBytes(files)
  const size = fileBytes < 2 ** 22 ? fileBytes : await extrapolate(files, async (file) => (await contentSample(file)).contentBytes)
  const textBytes = sample.reduce((sum, { fields }) => sum + fields.reduce((bytes, field) => bytes + Buffer.byteLength(field) + 1, 0), 0)
  const rows = Math.ceil((size / Math.max(1, textBytes)) * sample.length * 1.03) + 16
  return Math.min(options.rows ?? Number.POSITIVE_INFINITY, rows)
}

function requireRows(path: string, rows: number, width: number, { dtype }: CsvOptions, slack: number): void {
  requireRoomToStore(
    rows,
    width * (dtype === 'float64' ? 8 : 4),
    `${basename(path)}, some ${rows.toLocaleString('en')} rows × ${width}`,
    slack,
  )
}
