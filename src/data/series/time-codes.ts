/** Numbers that encode a calendar, such as the week 202352 or seconds since 1970. */
import { faultText } from '../../base/text/fault-text.ts'
import { daysOf, daysOfDigits } from '../dates/date-text.ts'
import { textOfDays } from '../dates/day-count.ts'
import { cycleOf, distinct, gapsOf } from './spacing.ts'
import { firstDayOf, weekOf } from './time-format.ts'

interface TimeCode {
  readonly title: string
  /** NaN for a number that the code does not have. */
  daysOf(value: number): number
  numberOf(days: number): number
  /** Whether a plain counter may look the same, unless the numbers jump at the end of a year or a month. */
  readonly needsJump?: boolean
}

/** A time as `20240131081500`. */
const digitsOf = (days: number): string =>
  textOfDays(Math.round(days * 86_400) / 86_400, false)
    .replaceAll(/\D/g, '')
    .padEnd(14, '0')

/** The digits `[start, end)` of {@link digitsOf}. */
function someDigits(title: string, start: number, end: number): TimeCode {
  const whole = (value: number): string => '20'.slice(0, start) + value + '20000101000000'.slice(end)
  return {
    title,
    needsJump: start > 0,
    daysOf: (value) => daysOf(whole(value).replace(/^((?:19|20)\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/, '$1-$2-$3 $4:$5:$6'), 'year'),
    numberOf: (days) => Number(digitsOf(days).slice(start, end)),
  }
}

/** The same code with its last digits after the point. */
const decimal = (code: TimeCode, scale: number): TimeCode => ({
  title: code.title,
  needsJump: true,
  daysOf: (value) => (Math.abs(value * scale - Math.round(value * scale)) < 0.02 ? code.daysOf(Math.round(value * scale)) : Number.NaN),
  numberOf: (days) => code.numberOf(days) / scale,
})

/** A count since a day. Only times from 1980 to 2079 are plausible. */
const since = (title: string, perDay: number, first = 0): TimeCode => ({
  title,
  daysOf: (value) => (value / perDay + first >= 3652 && value / perDay + first < 40_000 ? value / perDay + first : Number.NaN),
  numberOf: (days) => Number(((days - first) * perDay).toPrecision(13)),
})

const week: TimeCode = {
  title: 'years and ISO weeks',
  daysOf: (value) => (/^(19|20)\d{4}$/.test(String(value)) ? firstDayOf(String(value).replace(/^\d{4}/, '$&W')) : Number.NaN),
  numberOf: (days) => 100 * weekOf(days).year + weekOf(days).week,
}

/** A year and one digit, which counts periods of several months. */
const partOfYear = (title: string, months: number): TimeCode => ({
  title,
  needsJump: true,
  daysOf: (value) =>
    /^(19|20)\d\d[1-4]$/.test(String(value))
      ? daysOf(`${Math.floor(value / 10)}-${months * ((value % 10) - 1) + 1}-1`, 'year')
      : Number.NaN,
  numberOf: (days) => 10 * Number(digitsOf(days).slice(0, 4)) + Math.ceil(Number(digitsOf(days).slice(4, 6)) / months),
})

const halfYear = partOfYear('years and half-years', 6)
const quarter = partOfYear('years and quarters', 3)

const dayOfYear: TimeCode = {
  title: 'years and days of the year',
  daysOf: (value) =>
    value % 1000 >= 1 && value % 1000 <= 366 ? daysOfDigits(`${Math.floor(value / 1000)}0101`) + (value % 1000) - 1 : Number.NaN,
  numberOf(days) {
    const year = Number(digitsOf(days).slice(0, 4))
    return 1000 * year + 1 + days - daysOfDigits(`${year}0101`)
  },
}

/** The first code that fits is used. Saved models name them. */
export const timeCodes = {
  shortDate: someDigits('dates with two-digit years', 2, 8),
  week,
  halfYear,
  quarter,
  dayOfYear,
  shortMonth: someDigits('years and months', 2, 6),
  decimalHalfYear: decimal(halfYear, 10),
  decimalQuarter: decimal(quarter, 10),
  decimalMonth: decimal(someDigits('years and months', 0, 6), 100),
  decimalWeek: decimal(week, 100),
  hour: someDigits('dates with hours', 0, 10),
  minute: someDigits('dates with minutes', 0, 12),
  second: someDigits('dates with seconds', 0, 14),
  spreadsheet: since('the day numbers of a spreadsheet', 1, -25_569),
  epochSeconds: since('seconds since 1970', 86_400),
  epochMs: since('milliseconds since 1970', 86_400e3),
  epochMicros: since('microseconds since 1970', 86_400e6),
  epochNanos: since('nanoseconds since 1970', 86_400e9),
} as const

export type CodeName = keyof typeof timeCodes

/** @param values - Distinct and ascending @param onDoubt - Called if they count other periods of years than ISO weeks */
export function findCode(name: string, values: readonly number[], onDoubt: (text: string) => void): CodeName | undefined {
  const gaps = gapsOf(values)
  // Every second gap of half-years is a jump, so the median may be one.
  const usual = gaps.toSorted((a, b) => a - b)[Math.floor((gaps.length - 1) / 3)]
  const hasJump = gaps.some((gap) => gap > 5 * usual)
  const fits = ({ needsJump, daysOf }: TimeCode): boolean =>
    (hasJump || !needsJump) && values.every((value) => !Number.isNaN(daysOf(value)))
  const code = (Object.keys(timeCodes) as CodeName[]).find((each) => fits(timeCodes[each]))
  const arePeriods = hasJump && values.every((value) => /^(19|20)\d\d([0-4]\d|5[0-4])$/.test(String(value)))
  if (!arePeriods || (code && values.some((value) => value % 100 > 26))) return code
  // Plain numbers continue an exact cycle, such as 13 periods in each year.
  if (cycleOf(values)?.period === 100) return undefined
  const periods = distinct(values.map((value) => value % 100))
  const got = values.find((value) => Number.isNaN(week.daysOf(value))) ?? `periods ${periods[0]} to ${periods.at(-1)}`
  const what = `time: column ${name} counts the periods of each year`
  onDoubt(faultText(what, 'months or ISO weeks', got, 'write the first date of each period instead'))
  return undefined
}
