import { groupBy } from '../../base/group-by.ts'
import type { Holidays } from './holidays.ts'
import { dateIn, monthOf, weekdayOf } from './month-days.ts'
import { closedWeekdays } from './open-times.ts'
import type { Series } from './points.ts'
import { shareOf } from './spacing.ts'
import { dateOf, stepDays, timeAt } from './timeline.ts'

/**
 * Tells for a future position whether the series never has a value on that holiday, or on that day of the month or the year, as in the
 * summer of a ski lift. Such dates stay gaps on the timeline, because leaving them out would shift the weekdays.
 */
export function closedDates({ timeline, start, values }: Series, holidays: Holidays = {}): (position: number) => boolean {
  if (stepDays(timeline) > 1 || !values.includes(Number.NaN)) return () => false
  const hasValue = new Map<number, boolean>()
  for (const [at, value] of values.entries()) {
    const date = dateOf(timeAt(timeline, start + at))
    hasValue.set(date, hasValue.get(date) || !Number.isNaN(value))
  }
  const dates = [...hasValue.keys()]
  const valued = dates.filter((date) => hasValue.get(date))
  const firstOn = new Map(valued.toReversed().map((date) => [weekdayOf(date), date]))
  const couldHaveValue = (date: number): boolean => hasValue.has(date) && date >= (firstOn.get(weekdayOf(date)) ?? Infinity)
  const afterValue = dates.filter((date, at) => hasValue.get(dates[at - 1]) && couldHaveValue(date) && !holidays[date])
  const chance = shareOf(afterValue, (date) => !hasValue.get(date))
  const wereClosed = (earlier: readonly number[], least: number): boolean =>
    earlier.length >= least && chance ** earlier.length < 0.001 && !earlier.some((date) => hasValue.get(date))
  const isClosedYearly = (date: number): boolean => {
    const [month, day] = [monthOf(date), 1 + daysBefore(date)]
    return wereClosed([1, 2, 3, 4, 5].map((years) => dateIn(month - 12 * years, { day })).filter(couldHaveValue), 2)
  }
  // A season that is longer than ever before may continue.
  const keepsItsYear = valued.length > 0 && !isClosedYearly(valued.at(-1)!)
  const pastHolidays = dates.filter((date) => holidays[date] && couldHaveValue(date))
  const isClosedHoliday = (date: number): boolean => {
    if (!(date in holidays)) return false
    const same = pastHolidays.filter((each) => holidays[each] === holidays[date])
    return wereClosed(same, 1) || wereClosed(pastHolidays, 2)
  }
  const rules = [
    isClosedHoliday,
    closedWeekdays(valued, 1),
    ...monthlyRules(dates.slice(-366).filter(couldHaveValue), valued.slice(-366), (same) => wereClosed(same, 3)),
    ...(keepsItsYear ? [isClosedYearly] : []),
  ]
  return (position) => rules.some((isClosed) => isClosed(dateOf(timeAt(timeline, position))))
}

const daysBefore = (date: number): number => date - dateIn(monthOf(date), { day: 1 })
const daysAfter = (date: number): number => dateIn(monthOf(date), { day: 31 }) - date

/** The ways to name a day of the month: the 20th, the second Sunday, and the last Sunday. */
const placesInMonth = [
  daysBefore,
  ...[daysBefore, daysAfter].map((count) => (date: number) => 7 * Math.floor(count(date) / 7) + weekdayOf(date)),
]

/** A rule no longer applies if one of the latest values has broken it. Months without any value say nothing. */
function monthlyRules(
  dates: readonly number[],
  valued: readonly number[],
  wereClosed: (same: number[]) => boolean,
): ((date: number) => boolean)[] {
  const months = new Set(valued.map(monthOf))
  const inOpenMonths = dates.filter((date) => months.has(monthOf(date)))
  const withValue = new Set(valued)
  const missing = shareOf(inOpenMonths, (date) => !withValue.has(date))
  // Long random gaps may cover the same days of a few months.
  const areClosed = (same: number[]): boolean => missing ** same.length < 0.01 && wereClosed(same)
  return placesInMonth.flatMap((placeOf) => {
    const byPlace = new Map(groupBy(inOpenMonths, placeOf).map((same) => [placeOf(same[0]), same]))
    const isClosed = (date: number): boolean => areClosed(byPlace.get(placeOf(date))?.filter((each) => each < date) ?? [])
    return valued.slice(-7).some(isClosed) ? [] : [isClosed]
  })
}
