import { basename } from 'node:path'
import { mostRowBytes } from '../../base/files/limits.ts'
import { ConfigError } from '../../base/errors.ts'
import { parseRows } from '../../base/files/parse-json.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { present } from '../../base/present.ts'
import type { Dataset } from '../dataset.ts'
import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { openByteStream } from '../files/byte-stream.ts'
import { excerpt, faultAt, fileFault, rowTooLong } from '../files/file-fault.ts'
import { currentParts } from '../files/part-files.ts'
import { changeDataset } from '../make-dataset.ts'
import { Letters, textBytes } from '../files/text-bytes.ts'
import { mostTextBytes } from '../files/whole-limit.ts'
import { fromBaskets, type ItemLists } from '../convert/from-baskets.ts'
import { type ReadContext, splitContext } from '../read-context.ts'
import { basketsOfFlags, type FoundBaskets } from './basket-flags.ts'
import type { CsvOptions } from './csv-options.ts'
import { Parts } from './parts.ts'
import { findReader } from './find-reader.ts'
import { readParts } from './read-file.ts'
import { emptyRowField, queryMark } from './source-types.ts'
import { columnIndex } from './table-columns.ts'
import { column, type SelectingOptions } from './table-options.ts'
import { warnOfUnused } from './unused-options.ts'

/** Options of {@link readBaskets}. Set both `basket` and `item` for a table with one row per item, and neither for a text file. */
export interface BasketFileOptions {
  /** The column that identifies the basket: a name, or a number from 0. */
  readonly basket?: string | number
  /** The column with the item: a name, or a number from 0. */
  readonly item?: string | number
  /** The character between items or columns; `' '` means any run of spaces (default: the first of tab, comma, semicolon and space that occurs). */
  readonly delimiter?: string
  /** The text encoding, such as `windows-1250` (default: detects UTF-8, UTF-16 or Windows-1252). */
  readonly encoding?: string
  /** For a table: the line with the column names, from 1 (default: detected). */
  readonly headerRow?: number
  /** For a workbook: the name of a sheet, or its number from 1 (default: the first with a table). */
  readonly sheet?: string | number
}

const delimiter = { expected: 'one character', fits: (value: unknown) => typeof value === 'string' && value.length === 1 }

/**
 * Reads baskets, as `fromBaskets` returns them. The file is a text with one basket per line, JSON lists, CSV with one column of flags per
 * item, or a table in any known format with one row per item. Empty lines and rows with an empty cell are skipped.
 * @throws {DataError} if the file cannot be read, or has no items
 * @throws {ConfigError} if a column is unknown
 */
export async function readBaskets(path: string, given: BasketFileOptions & ReadContext = {}, outer: ReadContext = {}): Promise<Dataset> {
  const [options, context] = splitContext<BasketFileOptions>('readBaskets', given, outer)
  requireOptions('readBaskets', options, {
    basket: column,
    item: column,
    delimiter,
    encoding: kinds.text,
    headerRow: column,
    sheet: column,
  })
  const { basket, item, ...syntax } = options
  if ((basket ?? item ?? syntax.headerRow ?? syntax.sheet) === undefined)
    return datasetOf(basketsOfText(path, await readText(path, options.encoding, context), options.delimiter), basename(path))
  if (basket === undefined || item === undefined) throw notTwoColumns(`no ${basket === undefined ? 'basket' : 'item'}`)
  return datasetOf(await readLongTable(path, [basket, item], syntax, context), basename(path))
}

function notTwoColumns(got: string): ConfigError {
  return new ConfigError(`baskets: a table needs two columns — expected different names as basket and item, got ${got}`)
}

function datasetOf({ baskets, notes = [] }: FoundBaskets, name: string): Dataset {
  const dataset = fromBaskets(baskets, name)
  return notes.length === 0
    ? dataset
    : changeDataset(dataset, { assumed: notes.map((text) => ({ kind: 'header', text: shownText(text) })) })
}

async function readText(path: string, encoding: string | undefined, context: ReadContext): Promise<string> {
  // A file of no known format gets its error from the text reader below.
  const id = (await findReader(path).catch(() => undefined))?.id
  if (id === 'parquet' || id === 'arrow' || id === 'xlsx') throw unnamedColumns(path, `a file in the format ${id}`)
  const pieces: Uint8Array[] = []
  let [length, lineBytes] = [0, 0]
  for await (const piece of textBytes(await openByteStream(path, context), path, 'baskets', encoding)) {
    pieces.push(piece)
    length += piece.length
    lineBytes = piece.includes(10) || piece.includes(13) ? 0 : lineBytes + piece.length
    // One JSON list may have all baskets in a single line.
    if (lineBytes > mostRowBytes && id !== 'json') throw rowTooLong('baskets', path)
    if (length <= mostTextBytes) continue
    const mend = 'save it as a table with one row per item'
    throw fileFault({ area: 'baskets', path, what: 'the text is too long', expected: 'at most 512 MiB', got: 'more', mend })
  }
  const text = new Letters(path, encoding !== undefined).decode(Buffer.concat(pieces))
  return text.startsWith(queryMark) ? text.slice(text.indexOf('\n') + 1).replaceAll(`"${emptyRowField}"`, '') : text
}

const isNumber = (name: string | number): boolean => /^-?\d+$/.test(String(name))

async function readLongTable(
  path: string,
  wanted: readonly (string | number)[],
  syntax: BasketFileOptions,
  context: ReadContext,
): Promise<FoundBaskets> {
  const reader = await findReader(path)
  let places: readonly number[] = []
  const select: SelectingOptions['select'] = (width, names) => {
    const unknown = wanted.find((name) => !isNumber(name) && !names?.includes(String(name).normalize()))
    if (names && unknown !== undefined)
      throw new ConfigError(
        faultText(`baskets: unknown column in ${basename(path)}`, `one of ${listed(names)}`, unknown, 'correct the name'),
      )
    places = wanted.map((name) => columnIndex('baskets', name, width, names))
    if (places[0] === places[1]) throw notTwoColumns(`${wanted[0]} for both`)
    return places
  }
  requireOptions(reader.id, present(syntax), reader.options)
  const files = await currentParts(path)
  // Only empty cells are missing, because an item may be called `None` or `NA`.
  const options: SelectingOptions = { ...present(syntax), target: 'none', select, categorical: wanted, missingValues: [''] }
  const read = (more: CsvOptions): Promise<Dataset> => readParts(reader, path, { ...options, ...more }, context, files && new Parts(files))
  // A text such as '0' is a name if the first line has it, and otherwise a position.
  const areNames = async (): Promise<boolean> => {
    if (!wanted.every(isNumber)) return true
    const { featureNames = [] } = await read({ header: true, rows: 1 })
    return wanted.every((name) => featureNames.includes(name as string))
  }
  const hasHeader = 'header' in reader.options && (await areNames().catch(() => false))
  const { features, categories = [], rows, assumed = [] } = await read(hasHeader ? { header: true } : {})
  if (places.length === 0)
    throw new ConfigError(faultText(`baskets: ${basename(path)} has no columns`, 'a table', `the format ${reader.id}`, 'save it as CSV'))
  const [ofBasket, ofItem] = places[0] < places[1] ? [0, 1] : [1, 0]
  const { values } = features
  const baskets = (categories[ofBasket] ?? []).map((): string[] => [])
  for (let row = 0; row < rows; row++) {
    const item = categories[ofItem]?.[values[2 * row + ofItem]]
    if (item !== undefined) baskets[values[2 * row + ofBasket]]?.push(item)
  }
  const notes = assumed.filter(({ kind }) => kind === 'header' || kind === 'rows').map(({ text }) => text)
  return { baskets: baskets.filter((items) => items.length > 0), notes }
}

/** The error for a table whose columns the user has not named. */
function unnamedColumns(path: string, got: string): ConfigError {
  return new ConfigError(
    faultText(`baskets: ${path} is a table`, 'the names of two columns', got, 'name them with the options basket and item'),
  )
}

/** @throws {DataError} for invalid JSON; {@link ConfigError} for JSON objects, which are the rows of a table */
function basketsOfText(path: string, text: string, delimiter: string | undefined): FoundBaskets {
  if (/^\s*(\[\s*)?\{\s*"/.test(text)) throw unnamedColumns(path, 'JSON objects')
  const lines = text.split(/\r\n?|\n/).filter((line) => line.trim() !== '' || line.includes('\t'))
  const lists = jsonLists(
    path,
    text,
    lines.filter((line) => line.trim() !== ''),
  )
  if (lists) {
    warnOfUnused('baskets', { delimiter }, ['delimiter'], `${path} is JSON`)
    return { baskets: lists }
  }
  // Excel reads the delimiter from such a first line.
  const declared = /^sep=(.)$/.exec(lines[0] ?? '')?.[1]
  const rows = splitLines(declared ? lines.slice(1) : lines, delimiter ?? declared)
  return basketsOfFlags(path, rows) ?? { baskets: rows.map(withoutEmpty).filter((items) => items.length > 0) }
}

const withoutEmpty = (cells: string[]): string[] => (cells.includes('') ? cells.filter((cell) => cell !== '') : cells)

function jsonLists(path: string, text: string, lines: readonly string[]): ItemLists | undefined {
  if (/^\s*\[\s*\[/.test(text)) return parsed(path, text) as ItemLists
  return /^\s*\[(\s*".*|[\d\s,.-]*)\]\s*$/.test(lines[0] ?? '') ? (lines.map((line) => parsed(path, line)) as ItemLists) : undefined
}

function parsed(path: string, text: string): unknown {
  try {
    return parseRows(text, String)
  } catch (error) {
    const got = error instanceof RangeError ? error.message : excerpt(text)
    const mend = 'write one list per line, or one list of all lists'
    throw faultAt({ area: 'baskets', path }, 'the JSON is invalid', 'lists of items', got, mend, error)
  }
}

/** Splits lines into cells, which may be empty. As in CSV, a cell in double quotes may contain the delimiter. */
function splitLines(lines: readonly string[], given: string | undefined): string[][] {
  const occurs = (each: string): boolean => lines.some((line) => line.trim().includes(each))
  const between = given ?? ['\t', ',', ';'].find(occurs) ?? ' '
  const mark = `\\u{${between.charCodeAt(0).toString(16)}}`
  const field = new RegExp(`${mark}(?: *"([^"]*(?:""[^"]*)*)" *?(?=${mark}|$)|([^${mark}]*))`, 'gu')
  const fieldsOf = (line: string): string[] =>
    line.includes('"')
      ? Array.from(`${between}${line}`.matchAll(field), ([, quoted, plain]) => quoted?.replaceAll('""', '"') ?? plain)
      : line.split(between)
  const rows = lines.map((line) => fieldsOf(line).map((text) => text.trim()))
  return between === ' ' ? rows.map(withoutEmpty) : rows
}
