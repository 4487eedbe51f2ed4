import { type DateOrder, daysInColumn, daysOf, isDate, likelyOrder, readDates } from '../dates/date-text.ts'
import { textOfDays } from '../dates/day-count.ts'
import { excerpt } from '../files/file-fault.ts'
import { cachedByValue } from './cached-by-value.ts'
import type { TableOptions } from './table-options.ts'
import { firstYearOf, hasShortYear, yearFrom } from '../dates/century.ts'
import { usualFirstYear, withRules } from '../dates/date-order.ts'
import { datePart } from '../dates/date-parts.ts'
import { mayLackYears } from '../dates/month-names.ts'

/** The result of parsing a column that looks like dates. `order` and `days` are absent if the column stays categorical. */
export interface DateColumn {
  readonly order?: DateOrder
  readonly days?: Float64Array
  /** The text of the latest date. */
  readonly latest?: string
  /** A note for the user about how the column is read. */
  readonly note: string
}

/** The forms of months that `findsMonths` decides about: `Jan-20`, `Jan2020`, `2020 Jan`, `2020/01`, `2020M01` and `01/2020`. */
const monthForms = /^(\D+\d\d|[\p{L}\p{M}]+\d{4}|\d{4}\D+|\d{4}(\/|[- ]?M)\d\d?|\d\d?[-/]\d{4})$/iu

const isExcluded = (text: string, { findsMonths = true }: TableOptions): boolean => !findsMonths && monthForms.test(text)

/** Whether more than half of some texts are dates. */
export function areMostlyDates(texts: readonly string[], options: TableOptions): boolean {
  let others = 0
  const isKnownDate = cachedByValue((text: string) => isDate(text) && !isExcluded(text, options))
  return texts.length > 0 && texts.every((text) => isKnownDate(text) || 2 * ++others < texts.length)
}

/** Whether a text is a date with a time other than midnight. */
export const hasTime = (text: string): boolean => text.includes(':') && Math.abs((daysOf(text, 'day') || daysOf(text, 'month')) % 1) > 0

/** Converts a column to days if every text is a date or time, and the order of day and month is known. */
export function dateColumn(texts: readonly string[], options: TableOptions, name = ''): DateColumn {
  const { dates, detect, firstYear } = options
  const told = typeof dates === 'string' ? dates : detect === 'full' ? likelyOrder(texts) : undefined
  const excluded = texts.find((text) => isExcluded(text, options))
  const found = excluded === undefined ? readDates(texts, told) : undefined
  if (found?.order === 'time') return { ...found, ...timeColumn(texts) }
  if (found && mayLackYears(texts))
    return { note: `has days or months such as ${excerpt(texts[0])}: it is read as text; write their years with four digits` }
  if (found) {
    const century = firstYear === undefined ? centuryOf(texts, found.days, name) : { firstYear, note: '' }
    const zones = zonesOf(texts, options)
    const order = withRules(found.order, { firstYear: century.firstYear, isLocal: zones.isLocal })
    const days = order === found.order ? found.days : Float64Array.from(texts, (text) => daysOf(text, order))
    const isOther = typeof dates === 'string' && found.order !== 'year' && found.order !== dates
    const first = isOther ? ` with the ${found.order} first, because the ${dates} cannot come first` : ''
    const isGuess = detect === 'full' && dates === undefined && found.order !== 'year' && !readDates(texts)
    const guess = isGuess ? `, and ${texts[0]} is ${textOfDays(days[0], false)}; dates: 'day' or 'month' sets the order` : ''
    const latest = texts[days.indexOf(days.reduce((a, b) => Math.max(a, b)))]
    return { order, days, latest, note: `has dates${first}: they are read as days since 1970-01-01${zones.note}${guess}${century.note}` }
  }
  const isTime = (text: string): boolean => !Number.isNaN(daysOf(text, 'time'))
  const other = excluded ?? texts.find((text) => !isDate(text) || isTime(text) !== isTime(texts[0]))
  if (other !== undefined)
    return { note: `has dates, but also ${excerpt(other)}: it is read as text; list values that are not dates in missingValues` }
  const example = excerpt(texts.find((text) => Number.isNaN(daysOf(text, 'year')))!)
  const way = "write them as 2024-12-31, or set the order with dates: 'day' or 'month'"
  return { note: `has ambiguous dates such as ${example}: it is read as text; ${way}` }
}

/** Describes a column of times or durations, which has at least one text. */
export function timeColumn([first]: readonly string[]): DateColumn {
  const days = Number(daysInColumn(first, 'time').toPrecision(4))
  return { order: 'time', note: `has times: they are read as days, so ${excerpt(first)} is ${days}` }
}

function centuryOf(texts: readonly string[], days: Float64Array, name: string): { readonly firstYear: number; readonly note: string } {
  const years = Array.from(
    days.filter((_, at) => hasShortYear(texts[at])),
    (day) => datePart(day, 'year'),
  )
  const firstYear = firstYearOf(years, name)
  const meant = [...new Set(years)].map((year) => yearFrom(firstYear, year))
  const isPlain = firstYear === usualFirstYear && meant.every((year) => year <= new Date().getUTCFullYear())
  const note = `; its two-digit years mean ${Math.min(...meant)} to ${Math.max(...meant)} (for another century, write four digits)`
  return { firstYear, note: isPlain ? '' : note }
}

/** The note of a column has this advice if the hour in UTC does not tell the local hour. */
export const localAdvice = "zones: 'local' keeps the local hours"

/** One text for each offset from UTC, such as 100 for `+01:00`. */
export function textsByOffset(texts: readonly string[]): Map<number, string> {
  const offsets = new Map<number, string>()
  for (const text of texts) {
    if (offsets.has(0) && !/:.*[+-]/.test(text)) continue
    const [time, hours = '0', minutes = '00'] = /:[^+-]*(?:([+-]\d\d):?(\d\d)?)?/.exec(text) ?? []
    if (time) offsets.set(Number(hours + minutes), text)
  }
  return offsets
}

function zonesOf(texts: readonly string[], { zones, detect }: TableOptions): { readonly isLocal: boolean; readonly note: string } {
  const offsets = textsByOffset(texts)
  if (![...offsets.keys()].some(Boolean)) return { isLocal: false, note: '' }
  if (zones === 'local') return { isLocal: true, note: ", each in its local time (zones: 'utc' converts them to UTC)" }
  const advice = offsets.size > 1 && zones === undefined && detect === 'full' ? ` (${localAdvice})` : ''
  return { isLocal: false, note: `, after their time zones are converted to UTC${advice}` }
}
