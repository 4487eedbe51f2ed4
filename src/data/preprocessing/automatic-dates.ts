/** Chooses the features of date columns. */
import { type DatePart, datePairs, datePart } from '../dates/date-parts.ts'
import type { Encodings } from './automatic.ts'
import { presentIn } from './column-kinds.ts'
import type { ColumnSteps } from './column-transformer.ts'
import { DateDifference, DateParts } from './derived-columns.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import type { Table } from './table.ts'

/** The features of one part of a date. */
interface Choice {
  readonly part: DatePart
  /** The days that the dates must span. In a shorter time, the part only repeats their order, and would mislead on later dates. */
  readonly span: number
  /** For models other than trees. */
  readonly cycle?: readonly DatePart[]
}

const choices: readonly Choice[] = [
  { part: 'minute', span: 0.1 },
  { part: 'hour', span: 1, cycle: ['daySin', 'dayCos'] },
  { part: 'weekday', span: 7 },
  { part: 'day', span: 60, cycle: ['monthSin', 'monthCos'] },
  { part: 'month', span: 365, cycle: ['yearSin', 'yearCos'] },
  { part: 'dayOfYear', span: 730 },
  { part: 'year', span: 365 },
]

/** A part is one-hot encoded only if each of its values has this many rows on average. */
const rowsPerValue = 3

/** The steps for the parts of all dates, and for the time between them. The dates themselves are also used as numbers. */
export function dateSteps(table: Table, encodings: Encodings): ColumnSteps[] {
  const isRounded = table.dtype === 'float32'
  const differences = datePairs(table.columns).map(
    (pair): ColumnSteps => [`time between ${pair.join(' and ')}`, [new DateDifference({ isRounded }), ...encodings.numbers], pair],
  )
  return [...table.columns.flatMap(({ date }, at) => (date ? partSteps(table, at, encodings) : [])), ...differences]
}

function partSteps(table: Table, at: number, { isForTrees, isWide, numbers }: Encodings): ColumnSteps[] {
  const isRounded = table.dtype === 'float32'
  const days = presentIn(table, at).sort()
  const span = table.columns[at].date === 'time' ? 1 : days[days.length - 1] - days[0]
  const varies = (part: DatePart): boolean => days.some((each) => datePart(each, part, isRounded) !== datePart(days[0], part, isRounded))
  const useful = choices.filter((choice) => span >= choice.span && varies(choice.part))
  const parts = useful.map(({ part }) => part)
  const entry = (name: string, own: readonly DatePart[], after: Encodings['numbers']): ColumnSteps[] =>
    own.length === 0 ? [] : [[`${name} ${at}`, [new DateParts({ parts: own, isRounded }), ...after], [at]]]
  if (isForTrees) return entry('date parts', parts, [])
  const oneHot = parts.filter((part) => part === 'hour' || part === 'weekday' || (isWide && part === 'month'))
  // A linear model cannot combine two columns, but Sunday morning differs from Monday morning.
  if (isWide && parts.includes('hour') && parts.includes('weekday')) oneHot.push('hourOfWeek')
  const isFrequent = (part: DatePart): boolean =>
    days.length >= rowsPerValue * new Set(days.map((each) => datePart(each, part, isRounded))).size
  const cycles = useful.flatMap(({ cycle = [] }) => cycle)
  return [...entry('date cycles', cycles, numbers), ...entry('date parts', oneHot.filter(isFrequent), [new OneHotEncoder()])]
}
