/** Learns the days that differ from the weeks around them each time, such as holidays, 24 December or the last day of a month. */
import { groupBy } from '../../../base/group-by.ts'
import { median } from '../../../base/quantile.ts'
import { sumOf } from '../../../base/sums.ts'
import { stepDays, timeAt } from '../../../data/series/timeline.ts'
import { type Frame, meanOver, noiseOver, type Past, quantileOver, weekOf } from '../past.ts'
import { anyHoliday, dateLabels, holidayLabels, type OpenDay, paydayLabels, weekLabels } from './day-labels.ts'
import type { ColumnEffects } from './known-columns.ts'

/** The value of a special day is its usual value × `factor` + `shift`. */
export interface DayEffect {
  readonly factor: number
  readonly shift: number
  /** The typical error of that rule. */
  readonly error: number
  /** Whether the value of such a day says little about the usual value. */
  readonly hidesLevel: boolean
  /** The typical size of the values. */
  readonly size: number
}

/** The steps of one day, or one longer step. The numbers are means over these steps, and NaN in the future. */
interface Day {
  readonly indices: readonly number[]
  readonly labels: readonly string[]
  readonly value: number
  readonly usual: number
  noise: number
  effect?: DayEffect
}

const mostSteps = 60_000

/** Learns from a past, and returns the effects on `length` steps from its first value, by their index. */
export function specialDays(past: Past, columns: ColumnEffects, length: number, frame: Frame): Map<number, DayEffect> {
  if (stepDays(past.timeline) > (frame.holidays ? 31 : 7)) return new Map()
  const days = daysOf(past, columns, length, frame)
  const byLabel = new Map<string, Day[]>()
  for (const day of days)
    for (const label of day.labels) {
      if (!byLabel.has(label)) byLabel.set(label, [])
      byLabel.get(label)!.push(day)
    }
  const found = [...byLabel].flatMap(([label, own]) => ruleFor(label, own) ?? [])
  // Several labels fit the same days. The best goes first, and the others must explain what it leaves.
  for (const { label } of found.sort((a, b) => Number(b.label === anyHoliday) - Number(a.label === anyHoliday) || b.gain - a.gain)) {
    const rule = ruleFor(label, byLabel.get(label)!)
    if (rule) for (const day of byLabel.get(label)!) day.effect = rule.effect
  }
  // A single holiday may be an exception from the rule for all.
  for (const [label, own] of byLabel) {
    const rule = label.startsWith(`${anyHoliday} `) && ruleFor(label, own)
    if (rule) for (const day of own) day.effect = rule.effect
  }
  return new Map(days.flatMap(({ indices, effect }) => (effect ? indices.map((at) => [at, effect] as const) : [])))
}

function daysOf(past: Past, { factors, shifts }: ColumnEffects, length: number, frame: Frame): Day[] {
  const { values, timeline, origin } = past
  const isDaily = stepDays(timeline) < 7
  const stride = isDaily || stepDays(timeline) > 27 ? weekOf(past) : 1
  const plain = values.map((value, at) => (value - shifts[at]) / factors[at])
  // A median that includes the value itself follows a new level at once.
  const usualAt = (at: number): number => quantileOver(9, 0.5, (week) => plain[at + (week - 4) * stride]) * factors[at] + shifts[at]
  const dayAt = (at: number): number => Math.floor(timeAt(timeline, origin - values.length + 1 + at) + 1e-9)
  const first = Math.max(0, values.length - mostSteps)
  const steps = Array.from({ length: length - first }, (_, at) => first + at)
  const days = groupBy(steps, dayAt).map((indices): Day => {
    const day: OpenDay = [dayAt(indices[0] - 1), dayAt(indices[0]), dayAt(indices.at(-1)! + 1)]
    const dates = isDaily ? [...dateLabels(day), ...paydayLabels(day[1], frame)] : stepDays(timeline) === 7 ? weekLabels(day[1]) : []
    const labels = [...holidayLabels(day, isDaily ? 1 : day[2] - day[1], frame), ...dates]
    const known = indices.filter((at) => Number.isFinite(plain[at]))
    const usual = meanOver(known.length, (at) => usualAt(known[at]))
    return { indices, labels, value: meanOver(known.length, (at) => values[known[at]]), usual, noise: 0 }
  })
  for (const alike of groupBy(days, ({ indices }) => (isDaily ? dayAt(indices[0]) % 7 : 0))) {
    const noise = noiseOf(alike.filter(({ value }) => !Number.isNaN(value)))
    for (const day of alike) day.noise = noise
  }
  return days
}

/** The standard deviation of the days around their usual values. Quantiles would underrate that of intermittent demand. */
function noiseOf(days: readonly Day[]): number {
  const surprises = days.map(({ value, usual }) => value - usual)
  const isSparse = days.filter(({ value }) => value === 0).length > days.length / 4
  if (isSparse) return 2 * Math.sqrt(meanOver(days.length, (at) => surprises[at] ** 2)) || Number.MIN_VALUE
  const least = 0.005 * quantileOver(days.length, 0.5, (at) => Math.abs(days[at].value))
  const noise = noiseOver(days.length - 1, (at) => surprises[at + 1] - surprises[at])
  // Paydays that move to Fridays can be too frequent for that estimate, so the median limits it.
  const most = 6 * quantileOver(days.length, 0.5, (at) => Math.abs(surprises[at]) || Number.NaN) || Infinity
  return Math.max(least, Math.min(most, noise))
}

const errorOf = ({ value, usual }: Day, { factor, shift } = { factor: 1, shift: 0 }): number => value - usual * factor - shift

/** The effect of a label, if its days differ clearly and in the same way from what is expected so far. */
function ruleFor(label: string, all: readonly Day[]): { label: string; effect: DayEffect; gain: number } | undefined {
  const days = all.filter(({ value, noise }) => Number.isFinite(value + noise))
  // There are about a thousand dates, so some of them differ at random. Holidays are expected to differ.
  const [fewest, leastScore] = label.startsWith(anyHoliday)
    ? [1, 3]
    : [label.includes(' in month ') || /^(before|after)/.test(label) ? 2 : 3, 4.5]
  if (days.length < fewest) return undefined
  const scores = days.map((day) => Math.max(-1e6, Math.min(1e6, errorOf(day, day.effect) / day.noise)))
  // This is the score that two thirds of the days reach.
  const agreed = Math.max(...[1, -1].map((sign) => quantileOver(days.length, 1 / 3, (at) => sign * scores[at])))
  if (agreed * Math.sqrt(days.length) < leastScore) return undefined
  const effect = effectOf(days)
  const gains = days.map(
    (day, at) => Math.log1p(Math.abs(scores[at])) - Math.log1p(Math.min(1e6, Math.abs(errorOf(day, effect)) / day.noise)),
  )
  return sumOf(gains) > 0 ? { label, effect, gain: sumOf(gains) } : undefined
}

/** A special day multiplies the usual value, adds to it, or has the same value on any weekday. The last 12 times count. */
function effectOf(all: readonly Day[]): DayEffect {
  const days = all.slice(-12)
  const typical = (term: (day: Day) => number): number => median(days.map(term).filter(Number.isFinite))
  const multiplied = { factor: typical(({ value, usual }) => value / usual), shift: 0 }
  const added = { factor: 1, shift: typical(({ value, usual }) => value - usual) }
  const fixed = { factor: 0, shift: typical(({ value }) => value) }
  const mayMultiply = multiplied.factor >= 0 && days.every(({ usual }) => usual >= 0)
  const hasHours = days.some(({ indices }) => indices.length > 1)
  // Only a factor keeps the quiet hours of a day quiet.
  const rules = hasHours
    ? [mayMultiply ? multiplied : added]
    : [...(mayMultiply ? [multiplied] : []), added, ...(days.length > 2 ? [fixed] : [])]
  const size = typical(({ value, usual }) => Math.abs(value) + Math.abs(usual))
  const fits = rules.map((rule) => {
    const errors = days.map((day) => Math.abs(errorOf(day, rule))).filter((error) => error <= 3 * size)
    return { ...rule, error: sumOf(errors) / Math.max(1, errors.length - 1) }
  })
  const best = fits.reduce((a, b) => (b.error < a.error - 1e-9 * size ? b : a))
  return { ...best, size, hidesLevel: best.factor < 0.5 || best.error > 2 * best.factor * typical(({ noise }) => noise) }
}
