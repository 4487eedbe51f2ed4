/** Reads the cells of Parquet and Arrow files, with all digits of their integers, decimals and timestamps. */
import { type DataType, Type } from '@uwdata/flechette'
import { parquetMetadataAsync, parquetReadObjects, parquetSchema, type SchemaElement, type SchemaTree } from 'hyparquet'
import { daysIn, textOfDays, type TimeUnit } from '../../data/dates/day-count.ts'
import { openFileBytes } from '../../data/files/file-bytes.ts'
import { dayUnit, valueType } from '../../data/readers/arrow-columns.ts'
import { openArrow } from '../../data/readers/arrow.ts'
import { checkedPages } from '../../data/readers/parquet-pages.ts'
import { durationsIn, integerOfBytes, timeUnit } from '../../data/readers/parquet-table.ts'
import { unreadable } from '../../data/readers/parquet.ts'
import type { CellBlock } from './cell-blocks.ts'
import type { Column } from './columns.ts'

/** The type of a column, and the conversion of its decoded values to cells. */
type Decoded = Omit<Column, 'name'> & { readonly convert?: (value: never) => unknown }

const blockRows = 2 ** 17

function blockOf(names: readonly string[], columns: readonly Decoded[], length: number, valueAt: (row: number, at: number) => unknown) {
  const cellOf = (value: unknown, { convert }: Decoded): unknown => (convert && value !== null ? convert(value as never) : value)
  const rows = Array.from({ length }, (_, row) => columns.map((column, at) => cellOf(valueAt(row, at) ?? null, column)))
  return { names, rows, typeAt: (at: number) => columns[at]! }
}

/** Databases write "never" as a count that no date can show, so such a count stays as it is. */
function timestampText(count: bigint, digits: number): string | bigint {
  const unit = 10n ** BigInt(digits)
  const fraction = ((count % unit) + unit) % unit
  const seconds = new Date(1000 * Number((count - fraction) / unit)).toJSON() as string | null
  return seconds?.replace('.000Z', fraction === 0n ? '' : `.${String(fraction).padStart(digits, '0')}`) ?? count
}

const parsers = {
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
  if (converted === 'DECIMAL') {
    // hyparquet would round decimals to float64.
    delete element.converted_type
    delete element.logical_type
    return decimals(element)
  }
  const plain = type.startsWith('INT') ? 'integer' : /FLOAT|DOUBLE/.test(type) ? 'number' : type === 'BOOLEAN' ? 'boolean' : 'text'
  return { type: plain, schema: elementsOf(tree).every(isCopied) ? elementsOf(tree) : undefined }
}

/** The first block has no rows, so that a caller who needs only the columns decodes nothing. */
export async function* parquetCells(path: string): AsyncGenerator<CellBlock> {
  const file = await openFileBytes(path)
  try {
    const metadata = await parquetMetadataAsync(file, { geoparquet: false })
    const [schema, durations] = [parquetSchema(metadata), await durationsIn(metadata)]
    const names = schema.children.map(({ element }) => element.name)
    const columns = schema.children.map((tree) => parquetColumn(tree, timeUnit(tree.element) ?? durations.get(tree.element.name)))
    yield blockOf(names, columns, 0, () => null)
    let rowStart = 0
    for (const group of metadata.row_groups) {
      const chunks = group.columns.map(({ meta_data: chunk }) => chunk!)
      for (const end = rowStart + Number(group.num_rows); rowStart < end; ) {
        const range = { rowStart, rowEnd: Math.min(end, rowStart + blockRows), columns: names }
        const records = await parquetReadObjects({ ...checkedPages(file, chunks, schema), ...range, metadata, parsers, utf8: false })
        yield blockOf(names, columns, records.length, (row, at) => records[row]![names[at]!])
        rowStart = range.rowEnd
      }
    }
  } catch (error) {
    throw unreadable(path, error)
  } finally {
    await file.close()
  }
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
  for (let start = 0; start < rows; start += blockRows)
    yield blockOf(table.names as string[], columns, Math.min(blockRows, rows - start), (row, at) => table.children[at]!.at(start + row))
}
