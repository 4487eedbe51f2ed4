/** Reads the cells of Parquet and Arrow files, with all digits of their integers, decimals and timestamps. */
import { type DataType, Type } from '@uwdata/flechette'
import {
  type AsyncBuffer,
  type ColumnMetaData,
  parquetMetadataAsync,
  parquetRead,
  parquetSchema,
  type SchemaElement,
  type SchemaTree,
} from 'hyparquet'
import { DEFAULT_PARSERS } from 'hyparquet/src/convert.js'
import { daysIn, textOfDays, type TimeUnit } from '../dates/day-count.ts'
import { openFileBytes } from '../files/file-bytes.ts'
import { dayUnit, valueType } from '../readers/arrow-columns.ts'
import { openArrow } from '../readers/arrow.ts'
import { checkedPages, startOf } from '../readers/parquet-pages.ts'
import { daysOfInterval, durationsIn, integerOfBytes, ParquetTable, timeUnit } from '../readers/parquet-table.ts'
import { unreadable } from '../readers/parquet.ts'
import type { CellBlock } from './cell-blocks.ts'
import { codedChunk } from './coded-chunk.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import type { Column } from './columns.ts'
import { type Cells, mapCells } from './cells.ts'
import { timestampText } from './timestamp-text.ts'
import type { FilePiece } from '../readers/splits/file-split.ts'
import { cutRange } from '../disk/lazy-tensor.ts'

/** The type of a column, and the conversion of its decoded values to cells. */
type Decoded = Omit<Column, 'name'> & { readonly convert?: (value: never) => unknown }

const blockRows = 2 ** 18

function blockOf(names: readonly string[], columns: readonly Decoded[], rows: number, storedAt: (at: number) => Cells): CellBlock {
  function cellsAt(at: number): Cells {
    const { convert } = columns[at]
    const cells = storedAt(at)
    return convert ? mapCells(cells, (value) => (value === null || value === undefined ? null : convert(value as never))) : cells
  }
  return { names, rows, cellsAt, typeAt: (at) => ({ type: columns[at].type, schema: columns[at].schema }) }
}

const parsers = {
  ...DEFAULT_PARSERS,
  timestampFromMilliseconds: (count: bigint) => timestampText(count, 3),
  timestampFromMicroseconds: (count: bigint) => timestampText(count, 6),
  timestampFromNanoseconds: (count: bigint) => timestampText(count, 9),
  dateFromDays: (days: number) => (Math.abs(days) > 1e8 ? days : textOfDays(days, false)),
}

const times = (unit: TimeUnit): Decoded => ({ type: 'text', convert: (count: bigint) => textOfDays(daysIn(count, unit), true) })

function timestamps(unit: 'MILLIS' | 'MICROS' | 'NANOS', isAdjustedToUTC: boolean, decode = (value: bigint): unknown => value): Decoded {
  const withZone = (text: unknown): unknown => (isAdjustedToUTC && typeof text === 'string' ? `${text}Z` : text)
  const schema = [{ name: '', type: 'INT64', logical_type: { type: 'TIMESTAMP', unit, isAdjustedToUTC } }] as const
  return { type: isAdjustedToUTC ? 'instant' : 'timestamp', schema, convert: (value: bigint) => withZone(decode(value)) }
}

function decimals({ precision = 38, scale = 0 }): Decoded {
  const withPoint = (digits: string): string => `${digits.slice(0, -scale) || 0}.${digits.slice(-scale).padStart(scale, '0')}`
  const convert = (value: unknown) => String(integerOfBytes(value)).replace(/\d+/, scale > 0 ? withPoint : String)
  const bytes = { type: 'FIXED_LEN_BYTE_ARRAY', type_length: precision > 38 ? 32 : 16 } as const
  return { type: 'number', schema: [{ name: '', ...bytes, converted_type: 'DECIMAL', precision, scale }], convert }
}

const elementsOf = ({ element, children }: SchemaTree): SchemaElement[] => [element, ...children.flatMap(elementsOf)]

/** Whether the writer takes the decoded values of this element. Other columns become text. */
const isCopied = ({ name, type, repetition_type: repetition, logical_type: logical, converted_type: converted }: SchemaElement): boolean =>
  /^(U?INT.*|UTF8|STRING|UUID|LIST|FLOAT16|)$/.test(converted ?? logical?.type ?? '') &&
  type !== 'INT96' &&
  (repetition !== 'REPEATED' || name === 'list')

function parquetColumn(tree: SchemaTree, unit: TimeUnit | undefined): Decoded {
  const { element } = tree
  const { type = '', converted_type: converted, logical_type: logical } = element
  if (unit) return times(unit)
  if (logical?.type === 'NULL') return { type: undefined }
  if (logical?.type === 'TIMESTAMP') return timestamps(logical.unit, logical.isAdjustedToUTC)
  if (type === 'INT96' || converted?.startsWith('TIMESTAMP')) return timestamps('MICROS', type !== 'INT96')
  if (converted === 'DATE') return { type: 'date' }
  if (converted === 'INTERVAL') {
    // hyparquet refuses this type.
    delete element.converted_type
    delete element.logical_type
    return { type: 'text', convert: (bytes: Uint8Array) => textOfDays(daysOfInterval(bytes) as number, true) }
  }
  if (converted === 'DECIMAL') {
    // hyparquet would round decimals to float64.
    delete element.converted_type
    delete element.logical_type
    return decimals(element)
  }
  const plain = type.startsWith('INT') ? 'integer' : /FLOAT|DOUBLE/.test(type) ? 'number' : type === 'BOOLEAN' ? 'boolean' : 'text'
  return { type: plain, schema: elementsOf(tree).every(isCopied) ? elementsOf(tree) : undefined }
}

/** The first block has no rows, so that a file without rows shows its columns. @param needed - The columns to decode (default: all) */
export async function* parquetCells(path: string, needed?: readonly string[], piece?: FilePiece): AsyncGenerator<CellBlock> {
  const file = await openFileBytes(path)
  try {
    const metadata = await parquetMetadataAsync(file, { geoparquet: false, initialFetchSize: 2 ** 13 })
    const [schema, durations] = [parquetSchema(metadata), await durationsIn(metadata)]
    const names = schema.children.map(({ element }) => element.name)
    const columns = schema.children.map((tree) => parquetColumn(tree, timeUnit(tree.element) ?? durations.get(tree.element.name)))
    yield blockOf(names, columns, 0, () => ({ values: [] }))
    const range = piece ? (await ParquetTable.open(file)).rowsOf(piece) : { start: 0, end: Number.POSITIVE_INFINITY }
    const wanted = names.filter((name) => needed?.includes(name) !== false)
    let first = 0
    for (const group of metadata.row_groups) {
      const chunks = group.columns.map(({ meta_data: chunk }) => chunk!)
      const own = { start: Math.max(first, range.start), end: Math.min(first + Number(group.num_rows), range.end) }
      for (const { start, end } of cutRange(own, blockRows)) {
        const coded = await codedColumns(file, chunks, schema, wanted, { start: start - first, end: end - first })
        const reading = { metadata, parsers, utf8: false, columns: wanted.filter((name) => !coded.has(name)) }
        const values = await decodedColumns({ ...checkedPages(file, chunks, schema), ...reading }, start, end)
        yield blockOf(names, columns, end - start, (at) => coded.get(names[at]) ?? { values: values.get(names[at])! })
      }
      first += Number(group.num_rows)
    }
  } catch (error) {
    throw unreadable(path, error)
  } finally {
    await file.close()
  }
}

/** Decodes those of the wanted columns that have a dictionary and are not nested. @param range - Rows of the row group */
async function codedColumns(
  file: AsyncBuffer,
  chunks: readonly ColumnMetaData[],
  schema: SchemaTree,
  wanted: readonly string[],
  range: RowRange,
): Promise<Map<string, Cells>> {
  const { file: checked, compressors } = checkedPages(file, chunks, schema)
  const coded = new Map<string, Cells>()
  const byName = new Map(chunks.map((chunk) => [chunk.path_in_schema[0], chunk]))
  async function decode(tree: SchemaTree): Promise<void> {
    const { element, children, path } = tree
    const chunk = byName.get(element.name)
    if (children.length > 0 || element.repetition_type === 'REPEATED' || !chunk?.encodings.some((name) => name.endsWith('_DICTIONARY')))
      return
    const bytes = await checked.slice(startOf(chunk), startOf(chunk) + Number(chunk.total_compressed_size))
    const decoder = { ...chunk, element, pathInSchema: path, schemaPath: [schema, tree], parsers, compressors, utf8: false }
    coded.set(element.name, codedChunk(bytes, decoder, range))
  }
  await Promise.all(schema.children.filter(({ element }) => wanted.includes(element.name)).map(decode))
  return coded
}

async function decodedColumns(options: Parameters<typeof parquetRead>[0], start: number, end: number): Promise<Map<string, unknown[]>> {
  const all = new Map(options.columns!.map((name) => [name, new Array<unknown>(end - start)]))
  // Whole pages are decoded, so they may have rows outside the range.
  const onChunk: typeof options.onChunk = ({ columnName, columnData, rowStart, rowEnd }) => {
    const values = all.get(columnName)!
    for (let row = Math.max(start, rowStart); row < Math.min(end, rowEnd); row++) values[row - start] = columnData[row - rowStart]
  }
  if (all.size > 0) await parquetRead({ ...options, rowStart: start, rowEnd: end, onChunk })
  return all
}

function arrowColumn(type: DataType): Decoded {
  switch (type.typeId) {
    case Type.Timestamp:
      return timestamps(type.unit === 3 ? 'NANOS' : 'MICROS', Boolean(type.timezone), (count) => timestampText(count, 3 * type.unit))
    case Type.Date:
      return { type: 'date', convert: (millis: number) => parsers.dateFromDays(daysIn(millis, 'ms')) }
    case Type.Decimal:
      return decimals(type)
    case Type.Int:
      return { type: 'integer', schema: type.signed ? undefined : [{ name: '', type: 'INT64', converted_type: 'UINT_64' }] }
    default:
      if (dayUnit(type)) return times(dayUnit(type)!.unit)
      return { type: type.typeId === Type.Float ? 'number' : type.typeId === Type.Bool ? 'boolean' : 'text' }
  }
}

export async function* arrowCells(path: string): AsyncGenerator<CellBlock> {
  const { table, rows } = await openArrow(path, {}, {})
  const columns = table.children.map(({ type }) => arrowColumn(valueType(type)))
  for (const { start, end } of cutRange({ start: 0, end: rows }, blockRows)) {
    const valuesAt = (at: number): unknown[] => Array.from({ length: end - start }, (_, row) => table.children[at].at(start + row))
    yield blockOf(table.names as string[], columns, end - start, (at) => ({ values: valuesAt(at) }))
  }
}
