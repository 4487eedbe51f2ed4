/** The places in the calendar at which something may return. */
import { datePart } from '../../../data/dates/date-parts.ts'
import { weekdayOf } from '../../../data/series/month-days.ts'
import type { Frame } from '../past.ts'

/** A day with the open days before and after it, all in days since 1970. */
export type OpenDay = readonly [previous: number, day: number, next: number]

const labelsByDay = new Map<string, string[]>()

function cached(key: string, compute: () => string[]): string[] {
  if (labelsByDay.size > 50_000) labelsByDay.clear()
  return labelsByDay.getOrInsertComputed(key, compute)
}

/** The places of a day in its month and its year. */
export const dateLabels = (openDay: OpenDay): string[] => cached(openDay.join(), () => labelsOf(openDay))

function labelsOf([previous, day, next]: OpenDay): string[] {
  const [month, date, weekday] = (['month', 'day', 'weekday'] as const).map((part) => datePart(day, part))
  const isOutside = (other: number): boolean => datePart(other, 'month') !== month
  const daysLeft = [1, 2, 3, 4, 5, 6, 7].find((days) => isOutside(day + days))
  const monthly = [
    `day ${date}`,
    `weekday ${weekday} of week ${Math.floor(date / 7)}`,
    ...(daysLeft ? [`day ${daysLeft} from the end`, `last weekday ${weekday}`] : []),
    ...(isOutside(previous) ? ['first open day'] : []),
    ...(isOutside(next) ? ['last open day'] : []),
  ]
  return [...monthly, ...monthly.map((label) => `${label} in month ${month}`)]
}

/** The days of the month that a business day stands for, because a payday on a weekend or a holiday moves to the day before or after. */
export function paydayLabels(day: number, { holidays }: Frame): string[] {
  const isFree = (other: number): boolean => weekdayOf(other) > 4 || Boolean(holidays?.[other])
  if (isFree(day)) return []
  let [first, last] = [day, day]
  while (isFree(first - 1)) first--
  while (isFree(last + 1)) last++
  return cached(`payday ${first} ${day} ${last}`, () => [
    ...datesBetween(day, last).map((date) => `last business day up to ${date}`),
    ...datesBetween(first, day).map((date) => `first business day from ${date}`),
  ])
}

/** The days of the month, counted from 0. Every month counts as 31 days, so its last day also stands for those that it lacks. */
function datesBetween(first: number, last: number): number[] {
  const [start, end] = [datePart(first, 'day'), datePart(last + 1, 'day')]
  return Array.from({ length: (end - start + 31) % 31 }, (_, at) => (start + at) % 31)
}

/** The dates within the week from a day. */
export function weekLabels(first: number): string[] {
  const labels = [0, 1, 2, 3, 4, 5, 6].flatMap((at) => dateLabels([first + at - 1, first + at, first + at + 1]))
  return labels.filter((label) => label.startsWith('day '))
}

/** The label that all holidays share. It serves those that a series has not seen yet. */
export const anyHoliday = 'holiday'

/** The holidays within `days` days from a day. Without one, the labels name the holidays just after and before these days. */
export function holidayLabels([previous, day, next]: OpenDay, days: number, { holidays }: Frame): string[] {
  if (!holidays) return []
  const labels = (kind: string, first: number, end: number): string[] => {
    const names = Array.from({ length: end - first }, (_, at) => holidays[first + at]).filter(Boolean)
    return names.length > 0 ? [kind, ...new Set(names.map((name) => `${kind} ${name}`))] : []
  }
  const own = labels(anyHoliday, day, day + days)
  return own.length > 0 ? own : [...labels('before', day + days, next + days), ...labels('after', previous, day)]
}
