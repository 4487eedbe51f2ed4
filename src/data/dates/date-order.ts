/** The rules by which the texts of a date column are read. Datasets and saved models store them as one short text. */

/**
 * Which part comes first in a date such as 03/04/2024. A date that starts with the year or contains a month name is unambiguous. `time`
 * marks times of day and durations.
 */
export type PlainOrder = 'year' | 'day' | 'month' | 'time'

/** An order, followed by the rules that differ from their defaults, such as `month 1927` or `year local`. */
export type DateOrder = PlainOrder | `${PlainOrder} ${string}`

export interface DateRules {
  readonly order: PlainOrder
  /** The earliest year that two digits can mean. */
  readonly firstYear: number
  /** Whether offsets such as `+01:00` are ignored, so that each time is that of its own clock. */
  readonly isLocal: boolean
}

/** That of POSIX and pandas. */
export const usualFirstYear = 1969

const parsed = new Map<DateOrder, DateRules>()

export function rulesOf(text: DateOrder): DateRules {
  if (!parsed.has(text)) {
    const [order, ...rules] = text.split(' ')
    parsed.set(text, { order: order as PlainOrder, firstYear: Number(rules[0]) || usualFirstYear, isLocal: rules.includes('local') })
  }
  return parsed.get(text)!
}

/** Changes some rules, and keeps the others. */
export function withRules(text: DateOrder, changes: Partial<DateRules>): DateOrder {
  const rules = { ...rulesOf(text), ...changes }
  return `${rules.order}${rules.firstYear === usualFirstYear ? '' : ` ${rules.firstYear}`}${rules.isLocal ? ' local' : ''}` as DateOrder
}

export const plainOrder = (text: DateOrder | undefined): PlainOrder | undefined => text && rulesOf(text).order

export const isLocal = (text: DateOrder | undefined): boolean => text !== undefined && rulesOf(text).isLocal

/** Whether two columns differ in more than the order of day and month. */
export function haveOtherRules(a: DateOrder | undefined, b: DateOrder | undefined): boolean {
  return a !== undefined && b !== undefined && withRules(a, { order: 'year' }) !== withRules(b, { order: 'year' })
}
