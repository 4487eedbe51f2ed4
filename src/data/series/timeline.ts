/**
 * A timeline is a grid of equal steps, of which some may be closed. A *slot* counts all steps of the grid, and a *position* only the open
 * ones. So for business days, Friday and Monday are three slots and one position apart.
 */
import { counted } from '../../base/text/format.ts'
import { daysOf } from '../dates/date-text.ts'
import { textOfDays } from '../dates/day-count.ts'
import { dateIn, type MonthDay, monthOf } from './month-days.ts'
import { modulo, offStep } from './spacing.ts'
import { timeCodes } from './time-codes.ts'
import { type TimeFormat, textLike } from './time-format.ts'

export const daySeconds = 86_400

/** The regular times of a series, as plain data. Any integer is a position. */
export interface Timeline {
  readonly unit: 'number' | 'second' | 'month'
  /** The start of the count, in units. Seconds and months count from 1970. */
  readonly origin: number
  /** The length of a step, in units. */
  readonly step: number
  /** For months: the day of the month from 1, with the time as a fraction. Shorter months use their last day. */
  readonly day?: number
  /** For months: these replace the whole part of `day`. Each is a slot. */
  readonly days?: readonly MonthDay[]
  /** The slot of a row: that nearest to its `date`, or the last one to `start` before it (default: that nearest to its time). */
  readonly snap?: 'date' | 'start'
  /** The open slots of each `period` (default: a week). `perDay` is their number on each open day, or 1 if it varies. */
  readonly open?: { readonly steps: readonly number[]; readonly perDay: number; readonly period?: number } | undefined
  /** For a series that has changed its weekday: its dates up to `until` are `shift` days before those of the grid. */
  readonly earlier?: { readonly until: number; readonly shift: number } | undefined
  /** Whether the times have no date, such as `08:15`. */
  readonly isTime?: boolean
  /** The format of the times in the table. The timeline counts in its zone. */
  readonly format?: TimeFormat | undefined
}

/** A fraction of a step that covers rounding errors. */
const tiny = 1e-6

export const dateOf = (time: number): number => Math.floor(time + 1e-9)

const periodOf = ({ open, step }: Timeline): number => open?.period ?? (7 * daySeconds) / step

/** The time of a slot: days since 1970-01-01, or a plain number. */
export function timeOfSlot({ unit, origin, step, day = 1, days, earlier }: Timeline, slot: number): number {
  if (days) return dateIn(origin + step * Math.floor(slot / days.length), days[modulo(slot, days.length)]) + (day % 1)
  const count = origin + step * slot
  if (unit === 'number') return Number.isInteger(count) ? count : Number(count.toPrecision(13))
  if (unit === 'month') return dateIn(count, { day: Math.floor(day) }) + (day % 1)
  const time = count / daySeconds
  return earlier && dateOf(time) - earlier.shift <= earlier.until ? time - earlier.shift : time
}

function onCurrentWeekday({ earlier }: Timeline, time: number): number {
  if (!earlier) return time
  return dateOf(time) <= earlier.until ? time + earlier.shift : Math.max(time, earlier.until + earlier.shift)
}

/** The slot that a row with this time belongs to. */
export function slotOf(timeline: Timeline, given: number): number {
  const time = onCurrentWeekday(timeline, given)
  const { unit, origin, step, day = 1, days, snap } = timeline
  const whole = (steps: number): number => Math.floor(steps + (snap === 'start' ? tiny : 0.5))
  if (unit === 'number') return whole((time - origin) / step)
  if (unit === 'second')
    return whole((snap === 'date' ? (dateOf(time) - dateOf(origin / daySeconds)) * daySeconds : time * daySeconds - origin) / step)
  const date = snap ? dateOf(time) : Math.round(time - (day % 1))
  const steps = whole((monthOf(date) - origin) / step)
  if (!days || Number.isNaN(steps)) return steps
  const distance = (slot: number): number => Math.abs(dateOf(timeOfSlot(timeline, slot)) - date)
  const near = Array.from({ length: days.length + 2 }, (_, at) => steps * days.length - 1 + at)
  return near.reduce((a, b) => (distance(b) < distance(a) ? b : a))
}

export function slotAt(timeline: Timeline, position: number): number {
  const steps = timeline.open?.steps
  return steps ? Math.floor(position / steps.length) * periodOf(timeline) + steps[modulo(position, steps.length)] : position
}

/** The position of a slot, or of the last open one before it. */
export function positionUpTo(timeline: Timeline, slot: number): number {
  const steps = timeline.open?.steps
  if (!steps) return slot
  const period = periodOf(timeline)
  const place = modulo(slot, period)
  let at = Math.min(place, steps.length - 1)
  while (steps[at] > place) at--
  return Math.floor(slot / period) * steps.length + at
}

export const isOpen = (timeline: Timeline, slot: number): boolean => slotAt(timeline, positionUpTo(timeline, slot)) === slot

/** The time of a position: days since 1970-01-01, or a plain number. */
export const timeAt = (timeline: Timeline, position: number): number => timeOfSlot(timeline, slotAt(timeline, position))

/** The position of a row with this time. NaN for a closed time, such as a Sunday among business days. */
export function positionOf(timeline: Timeline, time: number): number {
  const slot = slotOf(timeline, time)
  return isOpen(timeline, slot) ? positionUpTo(timeline, slot) : Number.NaN
}

/** The last position that is not after a time. */
export function lastPositionAt(timeline: Timeline, time: number): number {
  if (!Number.isFinite(time)) return time
  const position = positionUpTo(timeline, slotOf(timeline, time))
  return timeAt(timeline, position) > time ? position - 1 : position
}

/** The usual length of a slot in days. It is infinite for plain numbers. */
export function stepDays({ unit, step, days }: Timeline): number {
  if (unit === 'number') return Number.POSITIVE_INFINITY
  return unit === 'second' ? step / daySeconds : ((365.2425 / 12) * step) / (days?.length ?? 1)
}

/** The time of a position as text, in the format of the table if possible, and otherwise in ISO format. */
export function textAt(timeline: Timeline, position: number): string {
  const { unit, step, isTime = false, snap } = timeline
  let { format } = timeline
  let time = timeAt(timeline, position)
  if (unit === 'number') return String(time)
  if (format?.code) return String(timeCodes[format.code].numberOf(time))
  const areDays = unit === 'month' || step % daySeconds === 0
  // If the rows have any time of day, a step is a whole date.
  if (format && areDays && snap && Number.isInteger(time) && Math.abs(daysOf(format.example, format.order) % 1) > 0)
    format = { ...format, example: format.example.replace(/,?(T| +)\d+:.*/, ''), zone: '' }
  // Steps of whole days keep the latest local time, even if most rows are from before a clock change.
  const latest = areDays && format?.zone && daysOf(format.example, format.order)
  if (latest && (!snap || offStep(time - latest, 1) < 0.1)) time = latest + Math.round(time - latest)
  const iso = textOfDays(time, isTime).replace(/(\.000)?Z$/, '')
  const own = format && (areDays || format.example.includes(':')) && textLike(format, time)
  return (own || (iso.includes(':') || (areDays && !latest) ? iso : `${iso}T00:00:00`)) + (format?.zone ?? '')
}

const unitLengths = {
  month: { year: 12, quarter: 3, month: 1 },
  second: { week: 7 * daySeconds, day: daySeconds, hour: 3600, minute: 60, second: 1 },
}

export type Step = Pick<Timeline, 'unit' | 'step'>

/** Whether the steps divide quarters of 13 weeks, such as months of 4, 4 and 5 weeks. */
const isFiscal = ({ step, open }: Pick<Timeline, 'step' | 'open'>): boolean => step === 7 * daySeconds && open?.period === 13

/** The name of a step, such as `day` or `15 minutes`. */
export function stepText({ unit, step, open, days = [] }: Timeline): string {
  if (unit === 'number') return 'step'
  if (days.length > 1) return `1/${days.length} month`
  if (isFiscal({ step, open })) return 'fiscal period'
  if (open && step === daySeconds) return 'business day'
  const [name, length] = Object.entries(unitLengths[unit]).find(([, each]) => step % each === 0) ?? ['millisecond', 0.001]
  return step === length ? name : counted(Math.round(step / length), name)
}

/** Reads a step such as `day`, `15 minutes`, `2h` or `5`. A unit may be shortened as long as it is unambiguous. */
export function parseStep(given: string | number): Step | undefined {
  if (Number(given) > 0 && Number.isFinite(Number(given))) return { unit: 'number', step: Number(given) }
  const [, count = '1', word] = /^([1-9]\d{0,5})?[ -]?([a-z]+)$/.exec(String(given).toLowerCase()) ?? []
  const fitting = (['month', 'second'] as const).flatMap((unit) =>
    Object.entries(unitLengths[unit]).flatMap(([name, length]) =>
      `${name}s`.startsWith(word) ? { unit, step: Number(count) * length } : [],
    ),
  )
  return fitting.length === 1 ? fitting[0] : undefined
}

/** The usual seasons of a timeline, in steps. The main one is first. */
export function seasonsOf({ unit, step, open, days }: Timeline): number[] {
  const [perMonth, seconds] = [days?.length ?? 1, step < 60 ? [60, 3600] : [1, 7, 364].map((count) => count * daySeconds)]
  const lengths = { number: [], month: [perMonth, 12 * perMonth], second: seconds }[unit]
  const seasons = open ? [open.perDay, open.steps.length] : lengths.map((length) => length / step)
  if (isFiscal({ step, open })) seasons.unshift(4 * open!.steps.length)
  return [...new Set(seasons)].filter((season) => season > 1 && Number.isInteger(season)).slice(0, 2)
}
