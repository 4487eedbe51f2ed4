import { groupBy } from '../../base/group-by.ts'
import { mean } from '../../base/statistics.ts'
import { counted } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../dataset.ts'
import { tableOf } from '../preprocessing/table.ts'
import { isFar, movedBy } from './find-grid.ts'
import { type KnownColumn, readChannels } from './known-columns.ts'
import { weekdayOf } from './month-days.ts'
import type { Point } from './points.ts'
import { cellText, exactColumn } from './series-columns.ts'
import { distinct, shareOf } from './spacing.ts'
import { type TimeColumn, timeColumn, type TrainedTimes } from './time-column.ts'
import { dateOf, slotOf, stepDays, stepText, type Timeline, timeOfSlot } from './timeline.ts'
import { faultText } from '../../base/text/fault-text.ts'

export interface SeriesColumns {
  readonly time: string
  readonly by: readonly string[]
  readonly knownColumns?: readonly KnownColumn[] | undefined
  readonly duplicates?: 'mean' | 'sum' | undefined
  /** Receives the problem if the step of the times is unclear (default: it is an error). */
  readonly onDoubt?: ((text: string) => void) | undefined
}

/** The rows of one series, ordered by time. */
export interface Group {
  readonly key: readonly string[]
  readonly rows: readonly number[]
}

const averaged = 'averaged ROWS with others of the same time'
const rareShare = 0.01

/** The rows of a table on their way to series. It counts the repairs, for a fit and for the new rows of a model alike. */
export class SeriesRows {
  readonly time: TimeColumn
  readonly groups: readonly Group[]
  readonly #targets: ArrayLike<number>
  readonly #channels: readonly Float64Array[]
  readonly #duplicates: SeriesColumns['duplicates']
  readonly #notes: string[] = []
  readonly #repairs = new Map<string, { count: number; readonly time: number; readonly series: string }>()
  /** The rows that share their step with another value. */
  #mixedRows = 0
  #dates: readonly number[] | undefined
  #lastDay: ReturnType<typeof lastDayOf> | undefined

  /** For a model with known columns, a row without a target has their future values. */
  constructor(dataset: Dataset, targets: ArrayLike<number>, columns: SeriesColumns, trained?: TrainedTimes) {
    const table = tableOf(dataset)
    this.time = timeColumn(dataset, columns.time, trained, columns.onDoubt)
    this.#targets = targets
    this.#duplicates = columns.duplicates
    this.#channels = readChannels(table, columns.knownColumns ?? [], this.#notes)
    const times = this.time.values
    const by = columns.by.map((name) => exactColumn(table, 'by', name))
    const takesPlans = trained !== undefined && this.#channels.length > 0
    const used = upTo(table.rows).filter((row) => Number.isFinite(times[row]) && (takesPlans || this.hasValue(row)))
    if (used.length < table.rows) this.#notes.push(`left out ${counted(table.rows - used.length, 'row')} without a time or a value`)
    for (const { name, declared } of by.filter(({ values }) => used.some((row) => Number.isNaN(values[row])))) {
      const fix = declared || trained ? '' : ` (if a text such as NA is a name, read the rows with keys: ['${name}'])`
      this.#notes.push(`the rows without ${name} form a series with an empty name${fix}`)
    }
    used.sort((a, b) => times[a] - times[b])
    const groups = groupBy(used, (row) => by.map(({ values }) => values[row]).join())
    this.groups = groups.map((rows) => ({ key: by.map((column) => cellText(column, column.values[rows[0]])), rows }))
  }

  hasValue(row: number): boolean {
    return Number.isFinite(this.#targets[row])
  }

  /** The distinct times at which some series have a value. */
  timesOf(groups: readonly Group[]): number[] {
    return distinct(groups.flatMap(({ rows }) => rows.filter((row) => this.hasValue(row))).map((row) => this.time.values[row]))
  }

  /** Leaves out the values before and after two times. */
  between({ key, rows }: Group, first: number, last: number): Group {
    const isStray = (row: number): boolean => this.hasValue(row) && (this.time.values[row] < first || this.time.values[row] > last)
    for (const row of rows.filter(isStray)) this.repair('left out ROWS outside the usual times', this.time.values[row])
    return { key, rows: rows.filter((row) => !isStray(row)) }
  }

  /** Combines the rows of each slot. */
  pointsOf({ rows }: Group, grid: Timeline): Point[] {
    const times = this.time.values
    for (const row of rows) if (isFar(movedBy(grid, times[row]))) this.repair(`moved ROWS to the nearest ${stepText(grid)}`, times[row])
    return groupBy(rows, (row) => slotOf(grid, times[row])).map((same) => {
      const slot = slotOf(grid, times[same[0]])
      const valued = same.filter((row) => this.hasValue(row))
      if (!this.#duplicates) for (const row of same.slice(1)) this.repair(averaged, times[row])
      if (valued.some((row) => this.#targets[row] !== this.#targets[valued[0]])) this.#mixedRows += valued.length - 1
      const isSum = this.#duplicates === 'sum' && valued.length > 0
      const value = sumAt(this.#targets, valued) / (isSum ? this.#coveredShare(grid, slot) : valued.length)
      return { slot, value, known: this.#channels.map((channel) => meanAt(channel, same)) }
    })
  }

  /** The problem if rows share their steps, and the user has not said what they mean. A change of the clocks repeats only a few times. */
  doubtAboutDuplicates(): string | undefined {
    const { count = 0, time = 0 } = this.#repairs.get(averaged) ?? {}
    if (count === 0 || this.#mixedRows <= Math.max(1, rareShare * this.time.values.length)) return undefined
    const got = `${counted(count, 'more row')}, for example at ${cellText(this.time, time)}`
    const fix = 'separate several series with --by COLUMN, or combine the rows with --duplicates sum or mean'
    return faultText('series: several rows have the same time', 'one for each step', got, fix)
  }

  /** Counts one row for a note, in which `ROWS` stands for their number. */
  repair(text: string, time: number, series = ''): void {
    const found = this.#repairs.get(text)
    if (found) found.count++
    else this.#repairs.set(text, { count: 1, time, series })
  }

  notes(): string[] {
    const repairs = [...this.#repairs].map(
      ([text, { count, time, series }]) =>
        `${text.replace('ROWS', counted(count, 'row'))}, for example at ${cellText(this.time, time)}${series && ` in ${series}`}`,
    )
    return [...this.#notes, ...repairs]
  }

  /** The rows may begin or end within a step, whose sum would then look like a collapse. */
  #coveredShare(grid: Timeline, slot: number): number {
    if (grid.snap !== 'start' || grid.unit === 'number' || stepDays(grid) < 1) return 1
    const start = timeOfSlot(grid, slot)
    const share = stepDays(grid) < 2 ? this.#shareOfDay(start) : this.#shareOfDates(start, timeOfSlot(grid, slot + 1))
    if (share < 1) this.repair(`scaled up the sum of each ${stepText(grid)} that the rows cover only in part`, start)
    return share
  }

  #shareOfDay(date: number): number {
    this.#lastDay ??= lastDayOf(this.timesOf(this.groups))
    return date === this.#lastDay.date ? this.#lastDay.share : 1
  }

  #shareOfDates(start: number, end: number): number {
    this.#dates ??= distinct(this.timesOf(this.groups).map(dateOf))
    const dates = this.#dates
    const [first, last] = [dates[0], dates.at(-1)!]
    const areDaily = 2 * dates.length > last - first && this.groups.some(({ rows }) => rows.length > 1)
    if (!areDaily || (first <= start && last >= end - 1)) return 1
    const weekdays = new Set(last - first < 4 ? upTo(7) : dates.map(weekdayOf))
    const open = Array.from({ length: end - start }, (_, at) => dateOf(start) + at).filter((date) => weekdays.has(weekdayOf(date)))
    return shareOf(open, (date) => date >= first && date <= last) || 1
  }
}

/** The share of the last day that the times cover. It is below 1 if that weekday always had at least five later times. */
function lastDayOf(times: readonly number[]): { date: number; share: number } {
  const last = times.at(-1)!
  const date = dateOf(last)
  const days = groupBy(
    times.filter((time) => weekdayOf(dateOf(time)) === weekdayOf(date)),
    dateOf,
  ).slice(-5)
  const { length: seen } = days.pop()!
  const later = days.map((day) => day.filter((time) => time - dateOf(time) > last - date + 1e-6).length)
  return { date, share: later.length > 1 && Math.min(...later) >= 5 ? seen / (seen + mean(later)) : 1 }
}

const sumAt = (values: ArrayLike<number>, rows: readonly number[]): number => rows.reduce((sum, row) => sum + values[row], 0)

function meanAt(values: Float64Array, rows: readonly number[]): number {
  const given = rows.filter((row) => Number.isFinite(values[row]))
  return sumAt(values, given) / given.length
}
