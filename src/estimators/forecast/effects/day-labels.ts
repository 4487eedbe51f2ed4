/** The places in the calendar at which something may return. */
import { datePart } from '../../../data/dates/date-parts.ts'
import type { Frame } from '../past.ts'

/** A day with the open days before and after it, all in days since 1970. */
export type OpenDay = readonly [previous: number, day: number, next: number]

const labelsByDay = new Map<string, string[]>()

/** The places of a day in its month and its year. */
export function dateLabels(openDay: OpenDay): string[] {
  const key = openDay.join()
  if (labelsByDay.size > 50_000) labelsByDay.clear()
  if (!labelsByDay.has(key)) labelsByDay.set(key, labelsOf(openDay))
  return labelsByDay.get(key)!
}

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
