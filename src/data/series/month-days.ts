/**
 * Days that return each month, such as the 15th, the last business day or the third Friday.
 * The months are counted with `Date`, because `Temporal` makes the fit of 500 monthly series take 1.5 times as long.
 */
import { upTo } from '../../base/up-to.ts'
import { distinct, modulo } from './spacing.ts'

export interface MonthDay {
  /** From 1. Shorter months use their last day. */
  readonly day: number
  /** If the day is none of these weekdays, it moves in this direction until it is. Monday is 0. */
  readonly roll?: { readonly weekdays: readonly number[]; readonly by: 1 | -1 }
}

const dayMs = 86_400_000

/** Day 0 is a Thursday. */
export const weekdayOf = (date: number): number => modulo(date + 3, 7)

/** The months from January 1970 to a date. */
export function monthOf(date: number): number {
  const found = new Date(date * dayMs)
  return 12 * (found.getUTCFullYear() - 1970) + found.getUTCMonth()
}

export function dateIn(month: number, { day, roll }: MonthDay): number {
  const date = Math.min(Date.UTC(1970, month, day), Date.UTC(1970, month + 1, 0)) / dayMs
  if (roll)
    for (let moved = 0; moved < 7; moved++) if (roll.weekdays.includes(weekdayOf(date + moved * roll.by))) return date + moved * roll.by
  return date
}

/** Simpler rules come first, so that they win a tie. */
function allRules(): MonthDay[] {
  const days = [31, ...upTo(30).map((at) => at + 1)]
  const rolled = (day: number, weekdays: number[], by: 1 | -1): MonthDay => ({ day, roll: { weekdays, by } })
  return [
    ...days.map((day) => ({ day })),
    ...days.flatMap((day) => [rolled(day, upTo(5), -1), rolled(day, upTo(5), 1)]),
    ...upTo(7).flatMap((weekday) => [1, 8, 15, 22, 31].map((day) => rolled(day, [weekday], day === 31 ? -1 : 1))),
  ]
}

/** Finds at most `most` rules that give nearly all recent dates. The others may have moved for a holiday. */
export function findMonthDays(dates: readonly number[], most: number): MonthDay[] | undefined {
  const recent = distinct(dates).slice(-36 * most)
  const months = distinct(recent.map(monthOf))
  const around = distinct(months.flatMap((month) => [month - 1, month, month + 1]))
  const candidates = allRules().map((rule) => ({ rule, own: around.map((month) => dateIn(month, rule)) }))
  const left = new Set(recent)
  const found: MonthDay[] = []
  while (found.length < most && left.size > 0.15 * recent.length) {
    const hits = candidates.map(({ own }) => own.filter((date) => left.has(date)).length)
    const best = hits.indexOf(Math.max(...hits))
    if (hits[best] < Math.max(3, 0.7 * months.length)) return undefined
    found.push(candidates[best].rule)
    for (const date of candidates[best].own) left.delete(date)
  }
  return left.size > 0.15 * recent.length ? undefined : found.sort((a, b) => a.day - b.day)
}
