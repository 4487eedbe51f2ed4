import { mean } from '../../base/statistics.ts'
import { upTo } from '../../base/up-to.ts'
import { datePart } from '../dates/date-parts.ts'
import { daySeconds, modulo, positionOf, type Timeline } from './timeline.ts'

const monthSeconds = (365.2425 / 12) * daySeconds

/** The differences between neighbours. */
export const gapsOf = (sorted: readonly number[]): number[] => sorted.slice(1).map((value, i) => value - sorted[i])

/** The lower median, which is always one of the values. */
export const middleOf = (values: readonly number[]): number => Float64Array.from(values).sort()[(values.length - 1) >> 1]

/** Finds the step of some series. Each has distinct times in ascending order, and at least one has two. */
export function findTimeline(series: readonly (readonly number[])[], areDays: boolean): Timeline {
  const [times, gaps] = [series.flat(), series.flatMap(gapsOf)]
  if (!areDays) {
    const usual = mostFrequent(gaps)
    // Fractions such as 1949.083 are rounded, so the mean is more exact than any single gap.
    const step = Number.isInteger(usual) ? usual : mean(gaps.filter((gap) => Math.abs(gap - usual) < usual / 4))
    return { unit: 'number', step, origin: Number.isInteger(step) ? originOf(times, step) : middleOf(times) }
  }
  const areWholeDays = middleOf(gaps) > 0.9
  const rounded = gaps.map((gap) => (areWholeDays ? Math.max(1, Math.round(gap)) * daySeconds : roundSeconds(gap * daySeconds)))
  const usual = mostFrequent(rounded)
  const uneven = rounded.filter((gap) => gap % usual !== 0).length / gaps.length
  const monthly = monthsOf(times, usual, uneven === 0)
  if (monthly) return monthly
  // Mondays, Wednesdays and Fridays are days with gaps, and not steps of two days.
  const step = areWholeDays && usual < 7 * daySeconds && uneven > 0.2 ? daySeconds : usual
  const seconds = times.map((time) => Math.round(time * daySeconds * 1000) / 1000)
  return withoutClosedTimes({ unit: 'second', step, origin: originOf(seconds, step) }, times)
}

function countsOf(values: readonly number[]): [value: number, count: number][] {
  const counts = new Map<number, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  return [...counts].sort((a, b) => b[1] - a[1] || a[0] - b[0])
}

const mostFrequent = (values: readonly number[]): number => countsOf(values)[0][0]

/** Rounds to the largest unit that is within 4 %, because loggers are not punctual. */
function roundSeconds(seconds: number): number {
  const candidates = [3600, 300, 60, 1].map((unit) => Math.round(seconds / unit) * unit)
  return candidates.find((each) => Math.abs(each - seconds) <= 0.04 * seconds) ?? Math.max(1, Math.round(seconds * 1000)) / 1000
}

/** A time near the first one, from which most times are whole steps away. */
function originOf(counts: readonly number[], step: number): number {
  const phase = middleOf(counts.map((count) => modulo(count, step)))
  return phase + Math.round((counts[0] - phase) / step) * step
}

function monthsOf(times: readonly number[], usualSeconds: number, isEven: boolean): Timeline | undefined {
  const step = Math.round(usualSeconds / monthSeconds)
  if (step < 1 || Math.abs(usualSeconds - step * monthSeconds) > 3 * daySeconds) return undefined
  // A clock change may move most midnights to the day before, but not the latest one.
  const clock = Number.isInteger(times.at(-1)) ? 0 : middleOf(times.map((time) => modulo(time, 1)))
  const dates = times.map((time) => Math.round(time - clock))
  const days = dates.map((date) => (datePart(date + 1, 'day') === 0 ? 31 : datePart(date, 'day') + 1))
  // Steps of exactly 28 or 30 days move through the month.
  if (isEven && new Set(days).size > 1) return undefined
  const timeline = { unit: 'month', origin: 0, step: 1, day: mostFrequent(days) + clock } as const
  const months = times.map((time) => positionOf(timeline, time)).filter(Number.isFinite)
  return { ...timeline, step, origin: originOf(months, step) }
}

/** Skips the weekdays and times of day that almost never have a value. This needs values on ten days. */
function withoutClosedTimes(timeline: Timeline, times: readonly number[]): Timeline {
  const { origin, step } = timeline
  const perDay = daySeconds / step
  if (step < 60 || !Number.isInteger(perDay) || new Set(times.map(Math.floor)).size < 10) return timeline
  const positions = times.map((time) => positionOf(timeline, time))
  const weekdayOf = (position: number): number => modulo(Math.floor((origin + position * step) / daySeconds), 7)
  const clockOf = (position: number): number => modulo(position, perDay)
  const [weekdays, clocks] = [weekdayOf, clockOf].map((partOf) => {
    const counts = countsOf(positions.map(partOf))
    return new Set(counts.filter(([, count]) => count > counts[0][1] / 20).map(([part]) => part))
  })
  const steps = upTo(7 * perDay).filter((position) => weekdays.has(weekdayOf(position)) && clocks.has(clockOf(position)))
  return steps.length === 7 * perDay ? timeline : { ...timeline, open: { steps, perDay: clocks.size } }
}
