import { daysAnd } from './day-count.ts'

const clock = /^([+-])?(?:(\d+) days?,? *([+-])?)?(\d+):(\d\d)(?::(\d\d(?:[.,]\d+)?))?\s?([AP]M)?$/i
const wholeDays = /^([+-]?\d+) days?$/i
/** ISO 8601. pandas writes a sign before each part. */
const iso = /^([+-])?P(?=[\dT+-])(?:([+-]?\d+)D)?(?:T(?=[\d+-])(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+(?:[.,]\d+)?)S)?)?$/i

/** Converts the parts of a time, such as `8`, `15` and `30,25`, to microseconds. */
export function microsOf(hours: string, minutes: string, seconds: string | undefined, half: string | undefined): number {
  const [hour, minute, second] = [Number(hours), Number(minutes), Number((seconds ?? '0').replace(',', '.'))]
  if (minute > 59 || second > 60 || (half !== undefined && hour > 12)) return Number.NaN
  const hour24 = half === undefined ? hour : (hour % 12) + (half.toUpperCase() === 'PM' ? 12 : 0)
  return (3600 * hour24 + 60 * minute) * 1e6 + microsOfSeconds(second)
}

/** Rounds to nanoseconds, because 30.123456 · 10⁶ has a small rounding error. */
const microsOfSeconds = (seconds: number): number => Math.round(seconds * 1e9) / 1000

/**
 * Converts a time of day or a duration to days: `08:15`, `8:15:30 PM`, `36:00:00`, `-1 days +23:00:00` (pandas), `1 day, 2:00:00` (Python)
 * or `P1DT2H` (ISO 8601). Returns NaN for any other text.
 */
export function daysOfTime(text: string): number {
  const days = wholeDays.exec(text)
  if (days) return Number(days[1])
  const time = clock.exec(text)
  if (time) {
    const micros = microsOf(time[4], time[5], time[6], time[7])
    // If there are days, the leading sign applies only to them: −1 days +23:00 is minus one hour.
    if (time[2] === undefined) return time[1] === '-' ? -daysAnd(0, micros) : daysAnd(0, micros)
    return daysAnd(time[1] === '-' ? -Number(time[2]) : Number(time[2]), time[3] === '-' ? -micros : micros)
  }
  const parts = iso.exec(text)
  if (!parts) return Number.NaN
  const [whole, hours, minutes, seconds] = parts.slice(2).map((part) => Number((part ?? '0').replace(',', '.')))
  const all = daysAnd(whole, (3600 * hours + 60 * minutes) * 1e6 + microsOfSeconds(seconds))
  return parts[1] === '-' ? -all : all
}

const withMonths = /^(?=[+-]?\d+ (?:year|mon))(?:([+-]?\d+) years? ?)?(?:([+-]?\d+) mons? ?)?(.*)$/
const withZone = /^(\d\d:\d\d:[\d.]+)([+-]\d\d)(:[\d:]+)?$/

/**
 * A column that is known to have times also accepts the forms of PostgreSQL: `1 year 2 mons 3 days`, and `08:00:00+02`, which is converted
 * to UTC. In other columns, `1 year` is more often the name of a category.
 */
export function daysOfKnownTime(text: string): number {
  const plain = daysOfTime(text)
  if (!Number.isNaN(plain)) return plain
  const [interval, years = 0, months = 0, rest] = withMonths.exec(text) ?? []
  if (interval) return 365.25 * Number(years) + 30 * Number(months) + (rest ? daysOfTime(rest) : 0)
  const [, time, hours, minutes = ':00'] = withZone.exec(text) ?? []
  if (!time) return Number.NaN
  const micros = Math.round((1 + daysOfTime(time) - daysOfTime(`${hours}${minutes}`)) * 86_400e6)
  return daysAnd(0, micros % 86_400e6)
}
