/** A column of timestamps has too many texts for the driver. So a worker converts them, and sends only those that decide their format. */
import { hasShortYear } from '../../dates/century.ts'
import { type DateOrder, plainOrder } from '../../dates/date-order.ts'
import { daysOf } from '../../dates/date-text.ts'
import { dateColumn, textsByOffset } from '../date-column.ts'
import type { TableOptions } from '../table-options.ts'

export interface SplitDates {
  readonly order: DateOrder
  readonly days: Float64Array
}

const sampledTexts = 200

/** Converts texts in a given order. Undefined unless all are dates. */
export function datesInOrder(texts: readonly string[], order: DateOrder | undefined): SplitDates | undefined {
  if (!order) return undefined
  const days = new Float64Array(texts.length)
  for (let i = 0; i < days.length; i++) days[i] = daysOf(texts[i], order)
  return days.includes(Number.NaN) ? undefined : { order, days }
}

/** Converts texts in their likely order. If the whole table proves another one, the split is read again. */
export function guessDates(texts: readonly string[], options: TableOptions, name: string | undefined): SplitDates | undefined {
  const told: TableOptions = { ...options, dates: options.dates ?? (/^\d+\//.test(texts[0]) ? 'month' : 'day') }
  const step = Math.ceil(texts.length / sampledTexts)
  const sample = texts.filter((_, i) => i % step === 0)
  const { order } = dateColumn(sample, told, name)
  return order && (datesInOrder(texts, order) ?? datesInOrder(texts, dateColumn(texts, told, name).order))
}

/** The texts from which `dateColumn` concludes the same as from all of them. */
export function decisiveDates(texts: readonly string[], { order, days }: SplitDates): string[] {
  const isClear = order === 'time' || (plainOrder(order) === 'year' && !texts.some(hasShortYear))
  // Any day may decide the order or the century.
  const latest = new Map<number, number>()
  for (let i = 0; i < days.length; i++) {
    const day = isClear ? 0 : Math.floor(days[i])
    if (!latest.has(day) || days[i] > days[latest.get(day)!]) latest.set(day, i)
  }
  const places = [0, ...latest.values(), days.findIndex((value) => !Number.isInteger(value))]
  return [...new Set([...places.flatMap((i) => texts[i] ?? []), ...textsByOffset(texts).values()])]
}
