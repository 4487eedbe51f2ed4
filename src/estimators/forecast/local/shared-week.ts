/** A new shop has too few days to show its week, so it borrows the week of the older series. */
import { upTo } from '../../../base/up-to.ts'
import { weekdayOf } from '../../../data/series/month-days.ts'
import { dateOf, stepDays, timeAt } from '../../../data/series/timeline.ts'
import { type Frame, meanOver, type Past, quantileOver, usualChange, weekOf } from '../past.ts'
import { type LocalFit, localFit } from './local-fit.ts'

const comparedWeeks = 8
/** Dividing by a smaller share would make a huge level of a single sale. */
const leastShare = 0.1

/** The weekday of a step, where step 0 has the last value. */
const weekdayAt = ({ timeline, origin }: Past, step: number): number => weekdayOf(dateOf(timeAt(timeline, origin + step)))

const isDailyAmount = ({ timeline, values }: Past): boolean => stepDays(timeline) === 1 && !values.some((value) => value < 0)
const isYoung = (past: Past): boolean => past.values.length < 2 * weekOf(past)

/** The usual value of each weekday from Monday on, as a share of the mean day. It needs two daily series that are not young. */
export function sharedWeek(pasts: readonly Past[]): number[] | undefined {
  const weeks = pasts.filter((past) => isDailyAmount(past) && !isYoung(past)).map(ownWeek)
  if (weeks.length < 2) return undefined
  const shares = upTo(7).map((weekday) => quantileOver(weeks.length, 0.5, (at) => weeks[at][weekday]))
  return shares.map((share) => Math.max(leastShare, share) || 1)
}

function ownWeek(past: Past): number[] {
  const recent = past.values.slice(-comparedWeeks * weekOf(past)).reverse()
  const usual = upTo(7).map((weekday) =>
    quantileOver(recent.length, 0.5, (ago) => (weekdayAt(past, -ago) === weekday ? recent[ago] : Number.NaN)),
  )
  const mean = meanOver(7, (weekday) => usual[weekday])
  return usual.map((value) => value / mean)
}

/** Fits a young series with the shared week. Undefined for other series, and if that week makes the adjusted `values` less even. */
export function fitWithSharedWeek(past: Past, values: Float64Array, { week, horizon }: Frame): LocalFit | undefined {
  if (!week || !isYoung(past) || !isDailyAmount(past)) return undefined
  const even = values.map((value, at) => value / week[weekdayAt(past, at + 1 - values.length)])
  if (usualChange(even) > usualChange(values)) return undefined
  const { smoothed, theta, units, loudness } = localFit(even, [], horizon)
  const withWeek = (path: number[]): number[] => path.map((value, step) => value * week[weekdayAt(past, step + 1)])
  return { smoothed: withWeek(smoothed), theta: withWeek(theta), units: withWeek(units), loudness }
}
