import { expect, test } from 'vitest'
import { datePairs, datePart } from './date-parts.ts'

test.each([false, true])('the parts equal those of the calendar (rounded to float32: %s)', (isRounded) => {
  const edges = ['1900-02-28', '1900-03-01', '1969-12-31T23:00Z', '1970-01-01', '2000-02-29', '2024-12-31T23:55Z', '2025-01-01']
  const spread = Array.from({ length: 2000 }, (_, i) => (i - 900) * 6007 * 300_000)
  const dates = [...edges, ...spread].map((time) => new Date(time))
  const parts = ['year', 'month', 'day', 'weekday', 'hour', 'minute'] as const
  expect(dates.map((date) => parts.map((part) => datePart(date.getTime() / 86_400_000, part, isRounded)).join())).toEqual(
    dates.map((d) =>
      [d.getUTCFullYear(), d.getUTCMonth(), d.getUTCDate() - 1, (d.getUTCDay() + 6) % 7, d.getUTCHours(), d.getUTCMinutes()].join(),
    ),
  )
})

test('dates pair with dates and times with times, up to a limit', () => {
  expect(datePairs([{ date: 'year' }, { date: 'time' }, {}, { date: 'day' }, { date: 'time' }]).join(' ')).toBe('0,3 1,4')
  expect(datePairs(Array(500).fill({ date: 'year' }))).toHaveLength(15)
})
