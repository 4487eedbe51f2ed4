/** Reads the times of series: dates, periods, numbers, or several columns such as year and month. */
import { ConfigError, DataError } from '../../base/errors.ts'
import { brief, faultText } from '../../base/text/fault-text.ts'
import { cellFault } from '../cell-fault.ts'
import type { Dataset } from '../dataset.ts'
import { centuryShift } from '../dates/century.ts'
import { type DateOrder, daysOf, daysOfDigits } from '../dates/date-text.ts'
import { mayLackYears } from '../dates/month-names.ts'
import { columnPlaces } from '../preprocessing/column-places.ts'
import { type Column, isNumber, type Table, tableOf } from '../preprocessing/table.ts'
import { monthOf } from './month-days.ts'
import { cellText, exactColumn } from './series-columns.ts'
import { distinct, modulo } from './spacing.ts'
import { findCode, timeCodes } from './time-codes.ts'
import { firstDayOf, formatOf, type TimeFormat } from './time-format.ts'
import type { Timeline } from './timeline.ts'

/** The values are days in the zone of `format` if there is a `date`, and otherwise plain numbers. */
export interface TimeColumn extends Column {
  readonly format?: TimeFormat | undefined
}

/** The rules of a model for new rows, because a few of them may be ambiguous. */
export interface TrainedTimes {
  readonly timeline: Timeline
  readonly dates: DateOrder | undefined
}

/** The columns that the option `time` names. A comma separates them, unless it is part of a name. */
export function timeNames(table: Table, time: string): string[] {
  return columnPlaces(table.columns, [{ name: time }])[0] >= 0 ? [time] : time.split(',').map((name) => name.trim())
}

/** The default answer to times whose step is unclear. */
export function refuseTimes(text: string): void {
  throw new DataError(text)
}

export function timeColumn(dataset: Dataset, time: string, trained?: TrainedTimes, onDoubt = refuseTimes): TimeColumn {
  const table = tableOf(dataset)
  const parts = timeNames(table, time).map((name) => withNumbers(exactColumn(table, 'time', name)))
  const first = parts[0].words ? ofWords(parts[0], trained) : parts[0].date ? ofDates(dataset, parts[0], trained) : parts[0]
  const column =
    parts.length > 1
      ? joined(time, first.date ? first : ofNumbers(first), parts.slice(1))
      : first.date
        ? first
        : ofNumbers(first, trained, onDoubt)
  if (trained && (trained.timeline.unit === 'number') !== !column.date && column.values.some(Number.isFinite))
    throw new DataError(`time: column ${time} has another type than in the training rows — expected ${column.date ? 'numbers' : 'dates'}`)
  const { format }: TimeColumn = column
  // A text without a zone has the local time already.
  const offset = format?.zone === '' ? 0 : (trained ? trained.timeline.format : format)?.offset
  return offset ? { ...column, values: column.values.map((days) => days + offset) } : column
}

/** Requests and databases may give numbers as text. */
function withNumbers(column: Column): Column {
  const { name, words, values } = column
  return words?.every(isNumber) ? { name, values: values.map((code) => Number(words[code])) } : column
}

function ofDates(dataset: Dataset, column: Column, trained?: TrainedTimes): TimeColumn {
  const example = dataset.assumed?.find((each) => each.example && each.text.includes(`(${column.name})`))?.example
  const values = dataset.features.dtype !== 'float64' && column.date !== 'time' ? unrounded(column) : column.values
  const shift = centuryShift(column.date, trained?.dates)
  return { ...column, values: shift ? values.map(shift) : values, format: example ? formatOf(example, column.date!) : undefined }
}

/** float32 moves a date by more than a minute, so only multiples of five minutes can be restored. */
function unrounded({ name, values }: Column): Float64Array {
  const days = values.map((value) => Math.round(value * 288) / 288)
  if (new Set(days).size >= 0.9 * new Set(values).size) return days
  throw new DataError(`time: float32 cannot separate the times of column ${name} (read the rows with dtype: 'float64')`)
}

function ofWords({ name, words = [], values, date: order }: Column, trained?: TrainedTimes): TimeColumn {
  if (!trained && mayLackYears(words))
    throw new DataError(faultText(`time: column ${name} may lack its years`, 'dates', `'${words[0]}'`, 'write the year with four digits'))
  const date = order ?? trained?.dates ?? 'year'
  const days = words.map((word) => firstDayOf(word, date))
  const row = values.findIndex((code) => Number.isNaN(days[code]))
  if (row < 0) return { name, date, values: values.map((code) => days[code]), format: formatOf(words[0], date) }
  const expected = 'numbers or dates such as 2024-12-31, 2024-W05 or 2024-Q1'
  const mayNeedOrder = /^\d+\D\d+\D\d+/.test(words[values[row]])
  const other = mayNeedOrder ? "set the order with dates: 'day' or 'month'" : 'write the first date of each period'
  const fix = trained ? 'write it as in training' : `correct it, or ${other}`
  throw cellFault(row, name, `time: column ${name} has text`, expected, `'${brief(words[values[row]])}'`, fix)
}

const daysOfPeriod = (value: number): number => daysOfDigits(value < 1e6 ? `${value}01` : String(value))

function ofNumbers(column: Column, trained?: TrainedTimes, onDoubt = refuseTimes): TimeColumn {
  const { name, values } = column
  if (trained ? trained.timeline.unit === 'number' : column.declared === 'numeric') return column
  const numbers = distinct(values.filter(Number.isFinite))
  const format = formatOf(String(numbers.at(-1)), 'year')
  const trainedCode = trained?.timeline.format?.code
  if (!trainedCode && numbers.every((value) => !Number.isNaN(daysOfPeriod(value))))
    return { name, date: 'year', values: values.map(daysOfPeriod), format }
  const code = trained ? trainedCode : findCode(name, numbers, onDoubt)
  if (!code) return column
  const days = values.map((value) => timeCodes[code].daysOf(value))
  const row = values.findIndex((value, at) => Number.isFinite(value) && Number.isNaN(days[at]))
  if (row >= 0) throw cellFault(row, name, `time: column ${name} has an impossible time`, timeCodes[code].title, values[row], 'correct it')
  return { name, date: 'year', values: days, format: { ...format, code } }
}

const partsOfDay = [24, 1440, 86_400]

/** Joins a year or a date with its smaller parts. A name tells weeks and quarters from months. */
function joined(name: string, first: TimeColumn, others: readonly Column[]): TimeColumn {
  const mark = /week|woche|semaine|semana|^(k?w|wk)$/i.test(others[0].name)
    ? 'W'
    : /quart|trimest|^(q|qtr)$/i.test(others[0].name)
      ? 'Q'
      : ''
  const ofDate = first.date ? [] : others.slice(0, mark ? 1 : 2)
  const ofClock = others.slice(ofDate.length)
  const expected = 'year,month,day,hour,minute or its first parts, year,week, year,quarter, or date,hour'
  if (ofClock.length > (mark ? 0 : partsOfDay.length)) throw new ConfigError(`time: ${name} cannot be joined — expected ${expected}`)
  const dateText = (row: number): string => {
    const [period, ...day] = ofDate.map((part) => numberIn(part, row))
    return [first.values[row], mark + String(period).padStart(mark === 'Q' ? 1 : 2, '0'), ...day].join('-')
  }
  const values = first.values.map((value, row) => {
    if ([first, ...others].some((part) => Number.isNaN(part.values[row]))) return Number.NaN
    const days = ofClock.reduce((sum, part, at) => sum + clockIn(part, row, partsOfDay[at]), first.date ? value : firstDayOf(dateText(row)))
    if (!Number.isNaN(days)) return days
    const got = brief([first, ...others].map((part) => cellText(part, part.values[row])).join())
    throw cellFault(row, name, `time: the columns ${name} give no time`, expected, got, 'correct the row, or name them in this order')
  })
  const format = ofDate.length === 1 ? formatOf(dateText(values.findIndex(Number.isFinite)), 'year') : undefined
  return { name, date: first.date ?? 'year', values, format }
}

/** The number of a month such as `March`, or of a period such as `Q1`. */
function numberIn({ words, values }: Column, row: number): number {
  const word = words?.[values[row]]
  return word === undefined ? values[row] : Number(word.replace(/^[QWM]/i, '')) || 1 + modulo(monthOf(daysOf(`${word} 2000`, 'year')), 12)
}

function clockIn({ words, date, values }: Column, row: number, perDay: number): number {
  if (words) return daysOf(words[values[row]], 'time')
  return date === 'time' ? values[row] : values[row] <= Math.min(perDay, 60) ? values[row] / perDay : Number.NaN
}
