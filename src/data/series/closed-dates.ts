import type { Holidays } from './holidays.ts'
import { dateIn, monthOf, weekdayOf } from './month-days.ts'
import type { Series } from './points.ts'
import { shareOf } from './spacing.ts'
import { dateOf, stepDays, timeAt } from './timeline.ts'

/**
 * Tells for a future position whether the series never has a value on that holiday or that date of the year, as in the summer of a ski
 * lift. Such dates stay gaps on the timeline, because leaving them out would shift the weekdays.
 */
export function closedDates({ timeline, start, values }: Series, holidays: Holidays = {}): (position: number) => boolean {
  if (stepDays(timeline) > 1 || !values.includes(Number.NaN)) return () => false
  const hasValue = new Map<number, boolean>()
  for (const [at, value] of values.entries()) {
    const date = dateOf(timeAt(timeline, start + at))
    hasValue.set(date, hasValue.get(date) || !Number.isNaN(value))
  }
  const dates = [...hasValue.keys()]
  const firstOn = new Map(
    dates
      .filter((date) => hasValue.get(date))
      .reverse()
      .map((date) => [weekdayOf(date), date]),
  )
  const couldHaveValue = (date: number): boolean => hasValue.has(date) && date >= (firstOn.get(weekdayOf(date)) ?? Infinity)
  const afterValue = dates.filter((date, at) => hasValue.get(dates[at - 1]) && couldHaveValue(date) && !holidays[date])
  const chance = shareOf(afterValue, (date) => !hasValue.get(date))
  const wereClosed = (earlier: readonly number[], least: number): boolean =>
    earlier.length >= least && chance ** earlier.length < 0.001 && !earlier.some((date) => hasValue.get(date))
  const isClosedYearly = (date: number): boolean => {
    const [month, day] = [monthOf(date), 1 + date - dateIn(monthOf(date), { day: 1 })]
    return wereClosed([1, 2, 3, 4, 5].map((years) => dateIn(month - 12 * years, { day })).filter(couldHaveValue), 2)
  }
  // A season that is longer than ever before may continue.
  const keepsItsYear = !isClosedYearly(dates.at(-1)!)
  const pastHolidays = dates.filter((date) => holidays[date] && couldHaveValue(date))
  return (position) => {
    const date = dateOf(timeAt(timeline, position))
    const same = pastHolidays.filter((each) => holidays[each] === holidays[date])
    return (date in holidays && (wereClosed(same, 1) || wereClosed(pastHolidays, 2))) || (keepsItsYear && isClosedYearly(date))
  }
}
