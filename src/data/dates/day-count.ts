/**
 * Dates, times of day and durations are stored as days, regardless of the file format. A date counts from 1970-01-01 UTC, 08:00 is 1/3, and
 * 36 hours are 1.5.
 */

const dayMicros = 86_400_000_000

/** The time units of file formats, in microseconds. */
const unitMicros = { s: 1e6, ms: 1e3, us: 1, ns: 1e-3 } as const

/** A time unit of a file format. */
export type TimeUnit = keyof typeof unitMicros

/** Converts days and microseconds to days. They are added before the division, so that equal times give equal numbers. */
export function daysAnd(days: number, micros: number): number {
  return (days * dayMicros + micros) / dayMicros
}

/** Converts a count of `unit` to days. */
export function daysIn(count: number | bigint, unit: TimeUnit): number {
  // Nanoseconds since 1970 have more digits than a float64 can store.
  if (typeof count === 'bigint' && unit === 'ns') return daysAnd(0, Number(count / 1000n) + Number(count % 1000n) / 1000)
  return daysAnd(0, unit === 'ns' ? Number(count) / 1000 : Number(count) * unitMicros[unit])
}

/** Converts a column of counts to days. Other values become missing values. */
export function dayColumn(counts: ArrayLike<unknown>, unit: TimeUnit): Float64Array {
  const days = new Float64Array(counts.length)
  for (let i = 0; i < days.length; i++) {
    const count = counts[i]
    days[i] = typeof count === 'number' || typeof count === 'bigint' ? daysIn(count, unit) : Number.NaN
  }
  return days
}

/** Formats days as a date such as `2024-01-31T08:15:00.000Z`, or as a time such as `08:15:00`. {@link daysOf} is the inverse. */
export function textOfDays(days: number, isTime: boolean): string {
  // A `Date` ends 100 million days from 1970. Databases write later dates for "never".
  if (!isTime && !(Math.abs(days) <= 1e8)) return String(days)
  const micros = Math.round(days * dayMicros)
  if (!isTime) {
    const text = new Date(Math.floor(micros / 1000)).toISOString().replace('T00:00:00.000Z', '')
    const rest = ((micros % 1000) + 1000) % 1000
    return rest === 0 ? text : new Date(Math.floor(micros / 1000)).toISOString().replace('Z', `${String(rest).padStart(3, '0')}Z`)
  }
  const seconds = Math.abs(micros) / 1e6
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60]
  const rest = (Math.abs(micros) % 60e6) / 1e6
  const two = (part: number): string => (part < 10 ? `0${part}` : String(part))
  return `${micros < 0 ? '-' : ''}${two(hours)}:${two(minutes)}:${two(Number(rest.toFixed(6)))}`
}
