import { counted } from '../../base/text/format.ts'
import { daysOf } from '../dates/date-text.ts'
import { textOfDays } from '../dates/day-count.ts'
import { type TimeFormat, textLike } from './time-format.ts'

export const daySeconds = 86_400

/** The regular times of a series, as plain data. A position counts steps, and any integer is a position. */
export interface Timeline {
  readonly unit: 'number' | 'second' | 'month'
  /** The start of the count, in units. Seconds and months count from 1970. */
  readonly origin: number
  /** The length of a step, in units. */
  readonly step: number
  /** For months: the day of the month from 1, with the time as a fraction. Shorter months use their last day. */
  readonly day?: number
  /** For business days and opening hours: the steps of the week after `origin` that are positions, and their number per day. */
  readonly open?: { readonly steps: readonly number[]; readonly perDay: number }
  /** Whether the times have no date, such as `08:15`. */
  readonly isTime?: boolean
  /** The format of the times in the table. The timeline counts in its zone. */
  readonly format?: TimeFormat | undefined
}

/** The remainder of a division, which is never negative. */
export const modulo = (value: number, divisor: number): number => value - Math.floor(value / divisor) * divisor

/** The time of a position: days since 1970-01-01, or a plain number. */
export function timeAt({ unit, origin, step, day = 1, open }: Timeline, position: number): number {
  const weeks = open ? Math.floor(position / open.steps.length) : 0
  const count = origin + weeks * 7 * daySeconds + step * (open ? open.steps[modulo(position, open.steps.length)] : position)
  if (unit === 'number') return Number.isInteger(count) ? count : Number(count.toPrecision(13))
  if (unit === 'second') return count / daySeconds
  return Math.min(Date.UTC(1970, count, Math.floor(day)), Date.UTC(1970, count + 1, 0)) / (1000 * daySeconds) + (day % 1)
}

/** The position that is nearest to a time. NaN for a time that the timeline skips, such as a Sunday among business days. */
export function positionOf({ unit, origin, step, day = 1, open }: Timeline, time: number): number {
  if (unit === 'month') {
    const date = new Date(Math.round(time - (day % 1)) * 1000 * daySeconds)
    return Math.round((12 * (date.getUTCFullYear() - 1970) + date.getUTCMonth() - origin) / step)
  }
  const steps = Math.round(((unit === 'second' ? time * daySeconds : time) - origin) / step)
  if (!open) return steps
  const week = (7 * daySeconds) / step
  const place = open.steps.indexOf(modulo(steps, week))
  return place < 0 ? Number.NaN : Math.floor(steps / week) * open.steps.length + place
}

/** The time of a position as text, in the format of the table if possible, and otherwise in ISO format. */
export function textAt(timeline: Timeline, position: number): string {
  const { unit, step, isTime = false, format } = timeline
  let time = timeAt(timeline, position)
  if (unit === 'number') return String(time)
  const areDays = unit === 'month' || step % daySeconds === 0
  // Steps of whole days keep the latest local time, even if most rows are from before a clock change.
  const latest = areDays && format?.zone && daysOf(format.example, format.order)
  if (latest) time = latest + Math.round(time - latest)
  const iso = textOfDays(time, isTime).replace(/(\.000)?Z$/, '')
  const own = format && (areDays || format.example.includes(':')) && textLike(format, time)
  return (own || (iso.includes(':') || (areDays && !latest) ? iso : `${iso}T00:00:00`)) + (format?.zone ?? '')
}

const unitLengths = {
  month: { year: 12, quarter: 3, month: 1 },
  second: { week: 7 * daySeconds, day: daySeconds, hour: 3600, minute: 60, second: 1 },
}

/** The name of a step, such as `day` or `15 minutes`. */
export function stepText({ unit, step, open }: Timeline): string {
  if (unit === 'number') return 'step'
  if (open && step === daySeconds) return 'business day'
  const [name, length] = Object.entries(unitLengths[unit]).find(([, each]) => step % each === 0) ?? ['millisecond', 0.001]
  return step === length ? name : counted(Math.round(step / length), name)
}

/** The usual seasons of a timeline, in steps. The main one is first. */
export function seasonsOf({ unit, step, open }: Timeline): number[] {
  if (unit === 'number') return []
  const seconds = step < 60 ? [60, 3600] : [1, 7, 364].map((days) => days * daySeconds)
  const seasons = open ? [open.perDay, open.steps.length] : (unit === 'month' ? [12] : seconds).map((length) => length / step)
  return seasons.filter((season) => season > 1 && Number.isInteger(season)).slice(0, 2)
}
