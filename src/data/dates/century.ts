/** Chooses the century of two-digit years. */
import { type DateOrder, rulesOf, usualFirstYear } from './date-order.ts'

/** The year with the same last two digits among the hundred that begin with `firstYear`. */
export const yearFrom = (firstYear: number, year: number): number => firstYear + ((((year - firstYear) % 100) + 100) % 100)

export const fullYear = (digits: string, firstYear: number): number =>
  digits.length > 2 ? Number(digits) : yearFrom(firstYear, Number(digits))

/** Whether the text of a date has only two digits of its year. */
export const hasShortYear = (text: string): boolean => !/^[^:]*\d{4}| \d{4}$/.test(text)

/** Any date may be `near` years ahead. The middle of a column, such as the ends of mortgages, may be `far` years ahead. */
const ahead = { near: 10, far: 20 } as const

const isBirthName = (name: string): boolean => /birth|(^|[^a-z])(dob|born)([^a-z]|$)|geburt|geboorte|naissance|nacimiento|nasci/i.test(name)
const isDueName = (name: string): boolean => /matur|expir|(^|[^a-z])(due|until)([^a-z]|$)/i.test(name)

/**
 * The earliest year that the two digits of a column mean. Births are in the past, and other years lie as close together as possible.
 * @param years - As they are with {@link usualFirstYear}
 */
export function firstYearOf(years: readonly number[], name: string, now = new Date().getUTCFullYear()): number {
  const earliestBirth = now - 99
  if (years.length > 0 && isBirthName(name) && !isDueName(name)) return earliestBirth
  if (years.every((year) => year <= now + ahead.near)) return usualFirstYear
  const distinct = [...new Set(years.map((year) => yearFrom(earliestBirth, year)))].sort((a, b) => a - b)
  const gaps = distinct.map((year, at) => year - (distinct[at - 1] ?? distinct.at(-1)! - 100))
  const gap = Math.max(...gaps)
  // The years begin after the widest gap. They move to the next century if they are plausible there.
  const past = distinct[gaps.indexOf(gap)]
  const middle = Float64Array.from(years, (year) => yearFrom(past, year)).sort()[years.length >> 1]
  const latestMiddle = now + (isDueName(name) ? 2 : 1) * ahead.far
  const first = past + yearFrom(latestMiddle - 99, middle) - middle
  if (years.every((year) => yearFrom(first, year) === year)) return usualFirstYear
  // New rows may be somewhat earlier, and as late as today.
  return Math.max(first - Math.floor(gap / 2), Math.min(first, earliestBirth + ahead.near / 2))
}

/** Moves days that were read with the century of `own` to that of `trained`. Undefined if nothing can move. */
export function centuryShift(own: DateOrder | undefined, trained: DateOrder | undefined): ((days: number) => number) | undefined {
  if (!own || !trained) return undefined
  const [from, to] = [rulesOf(own).firstYear, rulesOf(trained).firstYear]
  // Dates such as 1945-06-15 have their century, and say nothing about that of 6/15/45. But 15-Jun-45 has their order, and may be as in training.
  if (from === to || own === 'year' || (trained === 'year' && rulesOf(own).order !== 'year')) return undefined
  return (days) => {
    const date = new Date(Math.floor(days) * 86_400_000)
    const year = date.getUTCFullYear()
    if (yearFrom(from, year) !== year) return days
    return days - Math.floor(days) + date.setUTCFullYear(yearFrom(to, year)) / 86_400_000
  }
}
