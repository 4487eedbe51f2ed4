import { upTo } from '../../base/up-to.ts'
import { cachedByValue } from '../readers/cached-by-value.ts'

const daySeconds = 86_400
/** A `Date` is at most this far from 1970. */
const mostSeconds = 1e8 * daySeconds
const units = upTo(10).map((digits) => 10n ** BigInt(digits))
const twoDigits = upTo(60).map((value) => String(value).padStart(2, '0'))

/** `toJSON` is slow, and the days of a table repeat. */
const dayText = cachedByValue((day: number) => new Date(1000 * daySeconds * day).toJSON().split('T')[0], 2 ** 14)

/**
 * Writes a timestamp in ISO 8601, without a zone. Databases write "never" as a count that no date can show, so such a count stays as it is.
 * @param digits - The number of its digits that are a fraction of a second
 */
export function timestampText(count: bigint, digits: number): string | bigint {
  const unit = units[digits]
  const fraction = count < 0n ? ((count % unit) + unit) % unit : count % unit
  const seconds = Number((count - fraction) / unit)
  if (Math.abs(seconds) > mostSeconds) return count
  const day = Math.floor(seconds / daySeconds)
  const inDay = seconds - day * daySeconds
  const time = `${twoDigits[Math.floor(inDay / 3600)]}:${twoDigits[Math.floor(inDay / 60) % 60]}:${twoDigits[inDay % 60]}`
  return `${dayText(day)}T${time}${fraction === 0n ? '' : `.${String(fraction).padStart(digits, '0')}`}`
}
