/**
 * Finds values that lie far outside all others of their column, such as a sensor's error code. One of them would dominate the running
 * statistics for good. The test uses the range and not the standard deviation, so it accepts rare flags and long tails.
 */
import type { F64 } from '../../../base/memory/dtype.ts'
import { RecentRanges } from './recent-ranges.ts'
import { coarseRange } from '../../../data/preprocessing/private-values.ts'

/** A value is extreme if its distance from the range of its column exceeds this many widths of that range. */
const farWidths = 5
/** The first values of a column are compared with each other when there are this many. Up to `doubted` of them may be extreme. */
const [firstValues, doubted] = [20, 3]
/** Extreme values become normal if there are `frequent` ones within about `recentRows`. A repeated one may be an error code, so it counts less. */
const [frequent, recentRows, repeatedWeight] = [10, 2000, 0.05]
/** Accepted values have stopped if they are absent for this many of their usual gaps. */
const quietGaps = 30
/** A date within this many days of the range is never extreme, because records often pause for a season or longer. */
const nearDays = 3653
const msPerDay = 86_400_000

/** The positions in the record of a column. `gap` is the usual number of rows between extreme values. `first` holds the first values, each followed by its row. */
const [numFirst, numExtreme, weight, lastRow, lastValue, gap, first] = [0, 1, 2, 3, 4, 5, 6] as const
const recordWords = first + 2 * firstValues

/** An extreme value that the user should know about. */
export interface Extreme {
  /** The position of the feature. The target follows the last one. */
  readonly column: number
  readonly row: number
  readonly value: number
  readonly range: readonly [low: number, high: number]
  /** The number of extreme values in the column so far. */
  readonly count: number
  readonly action: keyof typeof actionTexts
}

const actionTexts = {
  clipped: 'it is clipped (the system option clip: false keeps it)',
  skipped: 'the row is scored, but not learned (the system option clip: false learns it)',
  forgotten: 'the statistics start again without it',
  narrowed: 'such values have stopped, so the statistics start again, with any model that they have distorted',
  accepted: "such values have become frequent, so they now count as normal (onDrift: 'reset' starts a new model after a change)",
} as const

/** Whether the statistics of the column already contain the value. */
export const needsRestart = ({ action }: Extreme): boolean => action === 'forgotten' || action === 'narrowed'

/** The note for an extreme value. */
export function extremeText({ value, range, count, action }: Extreme, name: string, row: number, isDate = false): string {
  const others = range.map((limit) => (isDate ? dateText(limit) : Number(limit.toPrecision(6)))).join(' to ')
  const own = isDate ? dateText(value) : value
  if (action === 'narrowed')
    return `${name} had extreme values such as ${own} before row ${row}, far outside ${others}: ${actionTexts[action]}`
  return `${name} has the extreme value ${own} in row ${row}, far outside ${others}${count > 1 ? ` (${count} so far)` : ''}: ${actionTexts[action]}`
}

const dateText = (days: number): string => new Date(days * msPerDay).toISOString().split('T')[0]

/** The ranges of the features and of the target. */
export class ExtremeValues {
  /** The first three of each column, and then the 10th, the 100th and so on. The caller empties the list. */
  readonly found: Extreme[] = []
  /** The lowest and highest normal value of each column. Until the first values are complete, it is empty or one frequent value. */
  readonly ranges: F64
  readonly recent: RecentRanges
  readonly #records: F64
  readonly #dates: ReadonlySet<number>

  /** The length of the state for this many features. */
  static words(width: number): number {
    return (width + 1) * (2 + recordWords) + RecentRanges.words(width + 1)
  }

  /** @param dates - The columns whose values are days */
  constructor(state: F64, width: number, dates: readonly number[]) {
    const end = (width + 1) * (2 + recordWords)
    this.ranges = state.subarray(0, 2 * (width + 1))
    this.#records = state.subarray(this.ranges.length, end)
    this.recent = new RecentRanges(state.subarray(end))
    this.#dates = new Set(dates)
    this.restart()
  }

  restart(): void {
    this.#records.fill(0)
    this.recent.restart()
    for (let at = 0; at < this.ranges.length; at++) this.ranges[at] = at % 2 === 0 ? 1 : -1
  }

  /** Keeps only the ranges, and rounds them. */
  forgetRows(): void {
    const { ranges } = this
    this.#records.fill(0)
    this.recent.restart()
    for (let at = 0; at < ranges.length; at += 2) ranges.set(coarseRange(ranges[at], ranges[at + 1]), at)
  }

  isNear(column: number, value: number): boolean {
    const low = this.ranges[2 * column]
    const high = this.ranges[2 * column + 1]
    const distance = Math.max(low - value, value - high)
    return distance <= farWidths * (high - low) || (distance <= nearDays && this.#dates.has(column))
  }

  /** Judges a value outside the range of its column. @returns the value to learn from, which is NaN for an extreme target */
  admit(column: number, value: number, row: number): number {
    const record = this.#records.subarray(column * recordWords, (column + 1) * recordWords)
    if (record[numFirst] < firstValues) return this.#collect(column, record, value, row)
    const [low, high] = this.#rangeOf(column)
    if (this.isNear(column, value)) return this.#widen(column, value)
    record[weight] = record[weight] * Math.exp((record[lastRow] - row) / recentRows) + (value === record[lastValue] ? repeatedWeight : 1)
    record[gap] = (record[gap] + Math.min(row - record[lastRow], recentRows)) / 2
    record[lastRow] = row
    record[lastValue] = value
    const isTarget = 2 * (column + 1) === this.ranges.length
    const action = record[weight] >= frequent ? 'accepted' : isTarget ? 'skipped' : 'clipped'
    const count = ++record[numExtreme]
    if (action === 'accepted' || count <= 3 || Number.isInteger(Math.log10(count)))
      this.found.push({ column, row, value, range: [low, high], count, action })
    if (action === 'skipped') return Number.NaN
    if (action === 'clipped') return value > high ? high + (high - low) / 2 : low - (high - low) / 2
    record[weight] = 0
    this.#widen(column, value)
    this.#doubtRange(column, quietGaps * record[gap])
    return value
  }

  /** Takes an admitted value of a row that `recent` wants, and narrows the range of its column if the extreme values have stopped. */
  review(column: number, value: number, row: number): void {
    const range = this.recent.add(column, value)
    if (range === undefined) return
    const [low, high] = this.#rangeOf(column)
    const count = this.#records[column * recordWords + numExtreme]
    this.found.push({ column, row, value: value - low > high - value ? low : high, range, count, action: 'narrowed' })
    this.ranges.set(range, 2 * column)
    this.#doubtRange(column)
  }

  #doubtRange(column: number, quietRows?: number): void {
    const [low, high] = this.#rangeOf(column)
    this.recent.doubt(column, this.#dates.has(column) && high - low <= nearDays ? 0 : high - low, quietRows)
  }

  #rangeOf(column: number): [low: number, high: number] {
    return [this.ranges[2 * column], this.ranges[2 * column + 1]]
  }

  #widen(column: number, value: number): number {
    const [low, high] = this.#rangeOf(column)
    if (low > high || value < low) this.ranges[2 * column] = value
    if (low > high || value > high) this.ranges[2 * column + 1] = value
    return value
  }

  /** One frequent value, such as the 0 of a sparse column, is no longer collected, because it says nothing about the range. */
  #collect(column: number, record: F64, value: number, row: number): number {
    const end = first + 2 * record[numFirst]++
    record[end] = value
    record[end + 1] = row
    let repeats = 0
    for (let at = first; at <= end; at += 2) if (record[at] === value) repeats++
    const [low, high] = this.#rangeOf(column)
    if (low > high && repeats > doubted) this.#widen(column, value)
    if (record[numFirst] === firstValues) this.#judgeFirst(column, record)
    return value
  }

  /** Widens the range from the median outwards, until a value is far from it. */
  #judgeFirst(column: number, record: F64): void {
    const sorted = Array.from({ length: firstValues }, (_, i) => ({ value: record[first + 2 * i], row: record[first + 2 * i + 1] }))
    record.fill(0, first)
    const median = sorted.sort((a, b) => a.value - b.value)[firstValues / 2].value
    sorted.sort((a, b) => Math.abs(a.value - median) - Math.abs(b.value - median))
    for (const [rank, { value, row }] of sorted.entries()) {
      const range = this.#rangeOf(column)
      if (rank < firstValues - doubted || range[0] === range[1] || this.isNear(column, value)) this.#widen(column, value)
      else this.found.push({ column, row, value, range, count: ++record[numExtreme], action: 'forgotten' })
    }
    this.#doubtRange(column)
  }
}
