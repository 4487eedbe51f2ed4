import { ConfigError, DataError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { brief, faultText, listed } from '../../base/text/fault-text.ts'
import type { Dataset } from '../dataset.ts'
import { daysOfDigits } from '../dates/date-text.ts'
import { firstBlurred, hasBlurred } from '../needs-float64.ts'
import { columnPlaces } from '../preprocessing/column-places.ts'
import { type Column, isNumber, type Table } from '../preprocessing/table.ts'
import { firstDayOf } from './time-format.ts'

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

/** Reads a column of times. Weeks, quarters and numbers such as 20240131 or 202401 become dates, with an `example` of their format. */
export function timeColumn(table: Table, name: string): Column & { readonly example?: string } {
  const column = exactColumn(table, 'time', name)
  const { words, date, values } = column
  if (words) {
    const days = words.map(firstDayOf)
    const wrong = values.find((code) => Number.isNaN(days[code]))
    if (wrong === undefined) return { name, date: 'year', values: values.map((code) => days[code]), example: words[0] }
    const fix = "correct it, or set the order with dates: 'day' or 'month'"
    throw new DataError(
      faultText(
        `time: column ${name} has text`,
        'numbers or dates such as 2024-12-31, 2024-W05 or 2024-Q1',
        `'${brief(words[wrong])}'`,
        fix,
      ),
    )
  }
  if (date) return table.dtype === 'float32' && date !== 'time' ? { ...column, values: unrounded(column) } : column
  const areDates = column.declared !== 'numeric' && values.every((value) => Number.isNaN(value) || !Number.isNaN(daysOfPeriod(value)))
  return areDates ? { name, date: 'year', values: values.map(daysOfPeriod), example: String(values.find(Number.isFinite)) } : column
}

const daysOfPeriod = (value: number): number => daysOfDigits(value < 1e6 ? `${value}01` : String(value))

/** float32 moves a date by more than a minute, so only multiples of five minutes can be restored. */
function unrounded({ name, values }: Column): Float64Array {
  const days = values.map((value) => Math.round(value * 288) / 288)
  if (new Set(days).size >= 0.9 * new Set(values).size) return days
  throw new DataError(`time: float32 cannot separate the times of column ${name} (read the rows with dtype: 'float64')`)
}

/** The target as numbers. Readers take a target with few different integers for classes. */
export function targetValues({ name, rows, target, classes }: Dataset): ArrayLike<number> {
  const text = classes?.find((each) => !isNumber(each))
  if (target?.values.length === rows && text === undefined)
    return classes ? Float64Array.from(target.values, (label) => Number(classes[label])) : target.values
  const got = text === undefined ? `${target ? 'several targets' : 'no target'}` : `'${brief(text)}'`
  throw new DataError(faultText(`series: ${name} has no values to forecast`, 'one numeric target', got, 'set target to a numeric column'))
}
