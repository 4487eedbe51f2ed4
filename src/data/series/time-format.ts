/** Reads weeks and quarters, and writes times like those of a table. */
import { type DateOrder, daysInColumn, daysOf } from '../dates/date-text.ts'
import { textOfDays } from '../dates/day-count.ts'

/** The way in which a table writes its latest time. */
export interface TimeFormat {
  /** The text without its zone, such as `2024-W05` or `31.01.2024 08:15`. */
  readonly example: string
  readonly order: DateOrder
  /** Such as `Z` or `+01:00`, or empty. */
  readonly zone: string
  /** The distance of the zone from UTC, in days. */
  readonly offset: number
}

export function formatOf(text: string, order: DateOrder): TimeFormat {
  const [, example = text, zone = ''] = /^(.*?:.*?)( ?(?:Z|UTC|GMT|[+-])[+\-\d:]*)(?: \(.*\))?$/i.exec(text) ?? []
  return { example, order, zone, offset: -daysOf(`1970-01-01 00:00${zone}`, 'year') }
}

const period = /^(\d{4})([- ]?[QW])(\d\d?)$/i
const newYear = (year: string): number => daysOf(`${year}-1-1`, 'year')

/** The first day of a quarter, an ISO week or a date. A week belongs to the year of its Thursday, and day 0 is a Thursday. */
export function firstDayOf(text: string): number {
  const [, year, mark, count] = period.exec(text) ?? []
  if (!year) return daysInColumn(text, 'year')
  if (/Q/i.test(mark)) return daysOf(`${year}-${3 * Number(count) - 2}-1`, 'year')
  const thursday = 7 * (Math.ceil(newYear(year) / 7) + Number(count) - 1)
  return textOfDays(thursday, false).startsWith(year) ? thursday - 3 : Number.NaN
}

/** Replaces the numbers of the example by those of a time. Undefined if the example has words, or too few parts for this time. */
export function textLike({ example, order }: TimeFormat, days: number): string | undefined {
  const [year, month, day, ...clock] = textOfDays(days, false).match(/\d+/g)!
  const [, , mark, count] = period.exec(example) ?? []
  if (mark) {
    if (/Q/i.test(mark)) return year + mark + Math.ceil(Number(month) / 3)
    const weekYear = textOfDays(days + 3, false).slice(0, 4)
    return weekYear + mark + String(1 + Math.floor((days + 3 - newYear(weekYear)) / 7)).padStart(count.length, '0')
  }
  if (/^\d+$/.test(example)) return (year + month + day).slice(0, example.length)
  if (/\p{L}{2}/u.test(example)) return undefined
  const date = /^\d{4}/.test(example) ? [year, month, day] : order === 'day' ? [day, month, year] : [month, day, year]
  const parts = [...date, ...clock]
  const text = example.replace(/\d+/g, (digits) => {
    const part = parts.shift() ?? '0'
    return part.length === 2 && digits.length === 1 ? String(Number(part)) : part.padEnd(digits.length, '0').slice(-digits.length)
  })
  return Math.abs(daysOf(text, order) - days) < 1e-8 ? text : undefined
}
