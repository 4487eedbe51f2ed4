/** Reads weeks and quarters, and writes times like those of a table. */
import { type DateOrder, daysInColumn, daysOf } from '../dates/date-text.ts'
import { plainOrder } from '../dates/date-order.ts'
import { textOfDays } from '../dates/day-count.ts'
import type { CodeName } from './time-codes.ts'

/** The way in which a table writes its latest time. */
export interface TimeFormat {
  /** The text without its zone, such as `2024-W05` or `31.01.2024 08:15`. */
  readonly example: string
  readonly order: DateOrder
  /** Such as `Z` or `+01:00`, or empty. */
  readonly zone: string
  /** The distance of the zone from UTC, in days. */
  readonly offset: number
  /** Present if the times are numbers that encode a calendar. */
  readonly code?: CodeName
}

export function formatOf(text: string, order: DateOrder): TimeFormat {
  const [, example = text, zone = ''] = /^(.*?:.*?)( ?(?:Z|UTC|GMT|[+-])[+\-\d:]*)(?: \(.*\))?$/i.exec(text) ?? []
  return { example, order, zone, offset: -daysOf(`1970-01-01 00:00${zone}`, 'year') }
}

const period = /^(\d{4})([- ]?[QW])(\d\d?)$/i
const newYear = (year: string): number => daysOf(`${year}-1-1`, 'year')

/**
 * The first day of a quarter, an ISO week or a date. `Temporal` cannot make a date from a week.
 * A week belongs to the year of its Thursday, and day 0 is a Thursday.
 */
export function firstDayOf(text: string, order: DateOrder = 'year'): number {
  const [, year, mark, count] = period.exec(text) ?? []
  if (!year) return daysInColumn(text, order)
  if (/Q/i.test(mark)) return daysOf(`${year}-${3 * Number(count) - 2}-1`, 'year')
  const thursday = 7 * (Math.ceil(newYear(year) / 7) + Number(count) - 1)
  return textOfDays(thursday, false).startsWith(year) ? thursday - 3 : Number.NaN
}

/** The ISO week of a day. */
export function weekOf(days: number): { year: number; week: number } {
  const date = new Temporal.PlainDate(1970, 1, 1).add({ days: Math.floor(days) })
  return { year: date.yearOfWeek!, week: date.weekOfYear! }
}

const monthNames = 'January February March April May June July August September October November December'.split(' ')

/** Writes a month like `01/2020`, `Jan-20` or `2020 January`. Undefined for other examples, and for names in other languages. */
function monthLike(example: string, year: string, month: string): string | undefined {
  const [, digits, mark] = /^(\d\d?)(\D)\d{4}$/.exec(example) ?? []
  if (mark) return String(Number(month)).padStart(digits.length, '0') + mark + year
  const [word = ''] = /\p{L}{3,}/u.exec(example) ?? []
  const names = monthNames.map((name) => (word.length === 3 ? name.slice(0, 3) : name))
  const spelled = [names, names.map((name) => name.toUpperCase()), names.map((name) => name.toLowerCase())].find((all) =>
    all.includes(word),
  )
  if (!spelled || example.match(/\d+/g)?.length !== 1) return undefined
  return example.replace(word, spelled[Number(month) - 1]).replace(/\d+/, ({ length }) => year.slice(-length))
}

/** Replaces the numbers of the example by those of a time. Undefined if the example has words, or too few parts for this time. */
export function textLike({ example, order }: TimeFormat, days: number): string | undefined {
  const [year, month, day, ...clock] = textOfDays(days, false).match(/\d+/g)!
  const [, , mark, count] = period.exec(example) ?? []
  if (mark) {
    if (/Q/i.test(mark)) return year + mark + Math.ceil(Number(month) / 3)
    return weekOf(days).year + mark + String(weekOf(days).week).padStart(count.length, '0')
  }
  if (/^\d+$/.test(example)) return (year + month + day).slice(0, example.length)
  const asMonth = day === '01' && monthLike(example, year, month)
  if (asMonth) return asMonth
  if (/\p{L}{2}/u.test(example)) return undefined
  const date = /^\d{4}/.test(example) ? [year, month, day] : plainOrder(order) === 'day' ? [day, month, year] : [month, day, year]
  const parts = [...date, ...clock]
  const text = example.replace(/\d+/g, (digits) => {
    const part = parts.shift() ?? '0'
    return part.length === 2 && digits.length === 1 ? String(Number(part)) : part.padEnd(digits.length, '0').slice(-digits.length)
  })
  return Math.abs(daysOf(text, order) - days) < 1e-8 ? text : undefined
}
