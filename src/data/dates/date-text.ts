import { fullYear } from './century.ts'
import { type DateOrder, type PlainOrder, rulesOf, withRules } from './date-order.ts'
import { daysAnd } from './day-count.ts'
import { withMonthNumber } from './month-names.ts'
import { daysOfKnownTime, daysOfTime, microsOf } from './time-text.ts'

export type { DateOrder } from './date-order.ts'

const daysOf400Years = 146_097
const monthDays = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
const time = String.raw`(?:,?(?:T| +)(\d{1,2}):(\d\d)(?::(\d\d(?:[.,]\d+)?))?\s?([AP]M)? ?(?:Z|UTC|GMT)?(?:([+-]\d\d):?(\d\d)?)?(?: \(.*\))?)?`
const yearFirst = new RegExp(String.raw`^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})${time}$`, 'i')
/** A year and a month. The range of years is limited, because part numbers look similar. */
const yearAndMonth = /^((?:1[5-9]|20)\d\d)(?:[-/](?=\d\d)|[- ]?M)(\d\d?)$/i
const monthAndYear = /^(\d\d?)[-/]((?:19|20)\d\d)$/
const withFirstDay = (text: string): string =>
  text.length > 8 ? text : text.replace(yearAndMonth, '$1-$2-1').replace(monthAndYear, '$2-$1-1')
const yearLast = new RegExp(String.raw`^(\d{1,2})([-/.])(\d{1,2})\2(\d{4}|\d\d)${time}$`, 'i')
/** A date with a two-digit year is ambiguous: the year could come first, or the text could be a version or a code. */
const shortYear = /^(\d{1,2}\/\d{1,2}\/|\d\d([-.])\d\d\2)\d\d\b/

/**
 * Converts a date to days since 1970-01-01, with the time as a fraction. Returns NaN for any other text.
 *
 * Accepts `2024-01-31`, `2024-01-31T08:15:00+01:00`, `2024-01`, `Jan 31, 2024` and, depending on the order, `31/01/2024 8:15 PM`. A time
 * without a time zone is in UTC. If the order is `time`, the text must be a time of day or a duration.
 */
export function daysOf(text: string, rules: DateOrder): number {
  const { order, firstYear, isLocal } = rulesOf(rules)
  if (order === 'time') return daysOfTime(text)
  const usual = daysOfUsual(text)
  if (!Number.isNaN(usual)) return usual
  const numbered = withMonthNumber(text, firstYear)
  const found = yearFirst.exec(withFirstDay(numbered))
  const match = found ?? (order === 'year' ? null : yearLast.exec(numbered))
  if (!match || (match !== found && match[4].length === 2 && !shortYear.test(text))) return Number.NaN
  const [first, middle, last] = [Number(match[1]), Number(match[3]), found ? Number(match[4]) : fullYear(match[4], firstYear)]
  const [year, month, day] = found ? [first, middle, last] : order === 'day' ? [last, middle, first] : [last, first, middle]
  const isLeap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  if (day < 1 || !(day <= (isLeap && month === 2 ? 29 : monthDays[month - 1]))) return Number.NaN
  // `Date.UTC` maps the years 0 to 99 to the 20th century, so the year is shifted by 400 and the result shifted back.
  const days = Date.UTC(year + 400, month - 1, day) / 86_400_000 - daysOf400Years
  return match[5] === undefined ? days : daysAnd(days, microsOfDay(match, isLocal))
}

const usualStamp = /^[12]\d{3}-\d\d-\d\d[T ](?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{3})?Z?$/
const twoDigits = (text: string, at: number): number => 10 * (text.charCodeAt(at) & 15) + (text.charCodeAt(at + 1) & 15)

/** The fast path, for timestamps such as `2024-01-31 08:15:00`. It returns NaN for all other texts, and for leap days. */
function daysOfUsual(text: string): number {
  if (!usualStamp.test(text)) return Number.NaN
  const month = twoDigits(text, 5) - 1
  const day = twoDigits(text, 8)
  if (day < 1 || !(day <= monthDays[month])) return Number.NaN
  const seconds = 3600 * twoDigits(text, 11) + 60 * twoDigits(text, 14) + twoDigits(text, 17)
  const millis = text.length > 20 ? Number(text.slice(20, 23)) : 0
  return daysAnd(Date.UTC(100 * twoDigits(text, 0) + twoDigits(text, 2), month, day) / 86_400_000, 1e6 * seconds + 1e3 * millis)
}

/**
 * The days of a date in a column whose order is known. A column of dates such as `2024-01-31` also accepts `31.01.2024`, because only one order is possible, but not
 * `03/04/2024`.
 */
export function daysInColumn(text: string, order: DateOrder): number {
  if (order === 'time') return daysOfKnownTime(text)
  const days = daysOf(text, order)
  if (!Number.isNaN(days) || rulesOf(order).order !== 'year' || shortYear.test(text)) return days
  if (digitDate.test(text)) return daysOfDigits(text)
  const [dayFirst, monthFirst] = (['day', 'month'] as const).map((first) => daysOf(text, withRules(order, { order: first })))
  if (Number.isNaN(dayFirst)) return monthFirst
  return Number.isNaN(monthFirst) || dayFirst === monthFirst ? dayFirst : Number.NaN
}

const digitDate = /^((?:19|20)\d\d)(\d\d)(\d\d)(?:\.0)?$/

/** The days of a date such as `20240131`, or NaN. */
export const daysOfDigits = (text: string): number =>
  digitDate.test(text) ? daysOf(text.replace(digitDate, '$1-$2-$3'), 'year') : Number.NaN

/** The days of a number in a column of dates. It is a date such as 20240131, or it counts days already. */
export const daysOfNumber = (value: number): number => (value > 19e6 && value < 21e6 ? daysOfDigits(String(value)) : value)

/** An example of a valid text, for error messages. */
export const dateExample = (order: DateOrder): string => examples[rulesOf(order).order]

const examples: Readonly<Record<PlainOrder, string>> = {
  year: 'a date such as 2024-12-31',
  day: 'a date such as 31/12/2024 or 2024-12-31',
  month: 'a date such as 12/31/2024 or 2024-12-31',
  time: 'a time such as 08:15',
}

/** The time of day of a matched date, in microseconds. */
function microsOfDay(match: readonly (string | undefined)[], isLocal: boolean): number {
  const micros = microsOf(match[5]!, match[6]!, match[7], match[8])
  if (micros > 86_400_000_000) return Number.NaN
  if (isLocal) return micros
  const [zone = '+00', zoneMinutes = '0'] = [match[9], match[10]]
  const offset = 60 * Number(zone) + (zone.startsWith('-') ? -1 : 1) * Number(zoneMinutes)
  return micros - offset * 60e6
}

/** Converts a `Date` to days since 1970-01-01. */
export function daysOfDate(date: Date): number {
  return date.getTime() / 86_400_000
}

/**
 * Converts texts that are all dates, or all times, to days. `told` decides the order if no day is above 12, or if years have two digits.
 * @returns undefined if a text is neither a date nor a time, or if the order is ambiguous
 */
export function readDates(
  texts: readonly string[],
  told?: PlainOrder,
): { readonly order: PlainOrder; readonly days: Float64Array } | undefined {
  const inOrder = (order: PlainOrder) => {
    const days = new Float64Array(texts.length)
    for (const [i, text] of texts.entries()) {
      days[i] = daysOf(text, order)
      if (Number.isNaN(days[i])) return undefined
    }
    return texts.length === 0 ? undefined : { order, days }
  }
  const plain = inOrder('year') ?? inOrder('time')
  if (plain) return plain
  const fitting = [inOrder('day'), inOrder('month')].filter((each) => each !== undefined)
  const isSure = fitting.length === 1 && (told !== undefined || !texts.some((text) => shortYear.test(text)))
  return isSure ? fitting[0] : fitting.find(({ order }) => order === told)
}

/** Guesses the order of dates that {@link readDates} finds ambiguous: those with two-digit years, and the first days of months. */
export function likelyOrder(texts: readonly string[]): 'day' | 'month' | undefined {
  const matches = texts.map((text) => yearLast.exec(text)).filter((match) => match !== null)
  const [first, middle, last] = [1, 3, 4].map((part) => [...new Set(matches.map((match) => Number(match[part])))])
  if (middle.some((part) => part > 12)) return 'month'
  // In 24/03/15, the year could come first. But a table has more different days than years, and a year has two digits.
  const isYearLast = first.length > last.length || matches.some((match) => match[1].length === 1 || Number(match[4]) > 31)
  if (first.some((part) => part > 12)) return isYearLast ? 'day' : undefined
  if (last.length < 2 || matches.length <= 12) return undefined
  return middle.join() === '1' ? 'month' : first.join() === '1' ? 'day' : undefined
}

/** The order that a column of new rows proves or suggests. Undefined if it is ambiguous, or if a text is not a date. */
export function orderIn(texts: readonly string[]): PlainOrder | undefined {
  const order = readDates(texts, likelyOrder(texts))?.order
  return order === 'time' ? undefined : order
}

const number = /^[+-]?\d*\.?\d*$/

/** Whether a text is a date in any order, or a time. */
export function isDate(text: string): boolean {
  if (!/\d/.test(text) || number.test(text)) return false
  return (['day', 'month', 'time'] as const).some((order) => !Number.isNaN(daysOf(text, order)))
}
