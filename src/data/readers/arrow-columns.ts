import { type Column, type DataType, TimeUnit, Type } from '@uwdata/flechette'
import type { DateOrder } from '../dates/date-text.ts'
import { withOwnFields } from '../conversation.ts'
import { dayColumn, type TimeUnit as Unit } from '../dates/day-count.ts'
import { textOfBytes } from '../files/text-bytes.ts'

/** The options of `tableFromIPC` that {@link arrowColumn} needs. They keep 64-bit integers exact. */
export const extraction = { useBigInt: true, useBigIntTimestamp: true, useDecimalInt: true } as const

const units: Readonly<Record<number, Unit>> = {
  [TimeUnit.SECOND]: 's',
  [TimeUnit.MILLISECOND]: 'ms',
  [TimeUnit.MICROSECOND]: 'us',
  [TimeUnit.NANOSECOND]: 'ns',
}
const binary: readonly number[] = [Type.Binary, Type.LargeBinary, Type.BinaryView, Type.FixedSizeBinary]
const texts: readonly number[] = [Type.Utf8, Type.LargeUtf8, Type.Utf8View, ...binary]

export const isText = (type: DataType): boolean => texts.includes(valueType(type).typeId)

/** The type of the values behind a dictionary or run-end encoding. */
export function valueType(type: DataType): DataType {
  if (type.typeId === Type.Dictionary) return valueType(type.dictionary)
  return type.typeId === Type.RunEndEncoded ? valueType(type.children[1].type) : type
}

/** The kind and unit of a column of dates, times or durations; undefined for other columns. */
export function dayUnit(columnType: DataType): { readonly order: DateOrder; readonly unit: Unit } | undefined {
  const type = valueType(columnType)
  if (type.typeId === Type.Date) return { order: 'year', unit: 'ms' }
  if (type.typeId === Type.Timestamp) return { order: 'year', unit: units[type.unit] }
  return type.typeId === Type.Time || type.typeId === Type.Duration ? { order: 'time', unit: units[type.unit] } : undefined
}

/** Converts a column to values that tables accept: numbers and texts. Dates and times become days. */
export function arrowColumn(column: Column<unknown>, name: string): ArrayLike<unknown> {
  requireValues(column)
  const values: ArrayLike<unknown> = column.toArray()
  const days = dayUnit(column.type)
  if (days) return dayColumn(values, days.unit)
  const type = valueType(column.type)
  if (type.typeId === Type.Decimal) return decimalColumn(values as ArrayLike<bigint | number | null>, type.scale)
  if ('children' in type) return withOwnFields(values, name)
  return binary.includes(type.typeId) ? Array.from(values, textOfBytes) : values
}

/** The decoder trusts the number of rows in a file, so a damaged number could fill the memory. Each row needs at least one bit. */
function requireValues({ data }: Column<unknown>): void {
  for (const { length, offsets, values } of data) {
    const stored = offsets ?? values
    if (stored && length > 8 * stored.length) throw new Error('a column with too few values')
  }
}

/** Decimals without a fraction stay exact, because databases export their ids in this way. */
function decimalColumn(counts: ArrayLike<bigint | number | null>, scale: number): ArrayLike<unknown> {
  if (scale === 0) return counts
  const unit = 10n ** BigInt(Math.min(scale, 400))
  const scaled = (count: bigint): number => Number(count / unit) + Number(count % unit) / Number(unit)
  return Array.from(counts, (count) => (count === null ? null : typeof count === 'number' ? count / 10 ** scale : scaled(count)))
}
