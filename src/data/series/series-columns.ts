import { ConfigError, DataError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { brief, faultText, listed } from '../../base/text/fault-text.ts'
import type { Dataset } from '../dataset.ts'
import { textOfDays } from '../dates/day-count.ts'
import { firstBlurred, hasBlurred } from '../needs-float64.ts'
import { columnPlaces } from '../preprocessing/column-places.ts'
import { type Column, type ColumnInfo, isNumber, type Table } from '../preprocessing/table.ts'

/** Reads the column that an option names. */
export function namedColumn(table: Table, option: string, name: string): Column {
  const [place] = columnPlaces(table.columns, [{ name }])
  if (place >= 0) return { ...table.columns[place], values: table.read(place, 0, table.rows) }
  const names = table.columns.map((column) => column.name)
  throw new ConfigError(`${option}: unknown column '${brief(name)}'${didYouMean(name, names) || ` — expected one of ${listed(names)}`}`)
}

/** Reads a column whose values must keep all digits. @throws {DataError} if the dtype is too narrow for them */
export function exactColumn(table: Table, option: string, name: string): Column {
  const column = namedColumn(table, option, name)
  const isNarrow = table.dtype === 'float32' && !hasBlurred(column.values)
  const largest = isNarrow ? firstBlurred : option === 'by' ? Number.MAX_SAFE_INTEGER : Number.POSITIVE_INFINITY
  if (!column.values.some((value) => Math.abs(value) > largest)) return column
  const fix = isNarrow ? "dtype: 'float64'" : `categorical: ['${brief(column.name)}']`
  throw new DataError(`${option}: ${table.dtype} rounds the long integers of column ${brief(name)} (read the rows with ${fix})`)
}

/** The target as numbers. Readers take a target with few different integers for classes. */
export function targetValues({ name, rows, target, classes }: Dataset): ArrayLike<number> {
  const text = classes?.find((each) => !isNumber(each))
  if (target?.values.length === rows && text === undefined)
    return classes ? Float64Array.from(target.values, (label) => Number(classes[label])) : target.values
  const got = text === undefined ? `${target ? 'several targets' : 'no target'}` : `'${brief(text)}'`
  throw new DataError(faultText(`series: ${name} has no values to forecast`, 'one numeric target', got, 'set target to a numeric column'))
}

/** The text of a value of a column. That of a missing value is empty. */
export function cellText({ words, date }: ColumnInfo, value: number): string {
  if (Number.isNaN(value)) return ''
  return words?.[value] ?? (date ? textOfDays(value, date === 'time') : String(value))
}
