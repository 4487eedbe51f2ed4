import { DataError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { sumOf } from '../../base/sums.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../dataset.ts'
import { textOfDays } from '../dates/day-count.ts'
import { type Column, tableOf } from '../preprocessing/table.ts'
import { findTimeline, gapsOf, middleOf } from './find-timeline.ts'
import { exactColumn, targetValues, timeColumn } from './series-columns.ts'
import { formatOf } from './time-format.ts'
import { positionOf, stepText, timeAt, type Timeline } from './timeline.ts'

/** The columns that make series of a table. */
export interface SeriesOptions {
  /** The column with the dates or numbers that order the rows. */
  readonly time: string
  /** The columns that identify a series, such as the shop (default: all rows are one series). */
  readonly by?: string | readonly string[] | undefined
  /** How rows of one series with the same time are combined (default: `mean`). */
  readonly duplicates?: 'mean' | 'sum' | undefined
}

/** One value for each step. */
export interface Series {
  /** The text of each `by` column. */
  readonly key: string[]
  /** The position of the first value. */
  readonly start: number
  /** NaN in gaps. The first and the last value are known. */
  readonly values: Float64Array
  /** A row of the dataset for each value, or −1 in gaps. */
  readonly rows: Int32Array
}

/** Series with a common timeline. The notes tell the user about each repair. */
export interface RegularSeries {
  readonly timeline: Timeline
  readonly series: Series[]
  readonly notes: string[]
}

/** The most steps that series may have per row. This limits their memory. */
const maxStepsPerRow = 50

/** Sorts the targets of a table into series with equal steps. New rows for a model need the `timeline` of that model. */
export function regularSeries(dataset: Dataset, options: SeriesOptions & { readonly timeline?: Timeline | undefined }): RegularSeries {
  const table = tableOf(dataset)
  const [given, targets] = [timeColumn(table, options.time), targetValues(dataset)]
  const example = given.example ?? dataset.assumed?.find((each) => each.example && each.text.includes(`(${given.name})`))?.example
  const format = options.timeline ? options.timeline.format : example && given.date && formatOf(example, given.date)
  const time = format ? { ...given, values: given.values.map((days) => days + format.offset) } : given
  const by = [options.by ?? []].flat().map((name) => exactColumn(table, 'by', name))
  const notes: string[] = []
  const note = (rows: readonly number[], text: (count: string) => string): void => {
    if (rows.length > 0) notes.push(`${text(counted(rows.length, 'row'))}, for example at ${cellText(time, rows[0])}`)
  }
  const known = [...time.values.keys()].filter((row) => Number.isFinite(time.values[row] + targets[row]))
  if (known.length < table.rows) notes.push(`left out ${counted(table.rows - known.length, 'row')} without a time or a value`)
  known.sort((a, b) => time.values[a] - time.values[b])
  const groups = groupBy(known, (row) => by.map(({ values }) => values[row]).join())
  const times = groups.map((rows) => withoutStrays([...new Set(rows.map((row) => time.values[row]))]))
  const timeline = { ...timelineFor(time, times, options.timeline), ...(format && { format }) }
  const positions = time.values.map((each) => positionOf(timeline, each))
  for (const [i, rows] of groups.entries())
    for (const row of rows) if (time.values[row] < times[i][0] || time.values[row] > times[i].at(-1)!) positions[row] = Number.NaN
  const isStray = (row: number): boolean => Number.isNaN(positions[row])
  note(known.filter(isStray), (count) => `left out ${count} outside the usual times`)
  const kept = groups.map((rows) => rows.filter((row) => !isStray(row))).filter((rows) => rows.length > 0)
  const lengths = kept.map((rows) => positions[rows.at(-1)!] - positions[rows[0]] + 1)
  const steps = sumOf(lengths)
  if (steps === 0 || steps > maxStepsPerRow * known.length + 1000) {
    const got = `${counted(kept.flat().length, 'row')} in ${counted(steps, 'step')}`
    const fix = 'correct wrong times, or round the times to hours or days'
    throw new DataError(faultText(`time: column ${time.name} is not regular`, `a value every ${stepText(timeline)}`, got, fix))
  }
  const repeated: number[] = []
  const series = kept.map((members, i): Series => {
    const start = positions[members[0]]
    const [sums, counts, rows] = [new Float64Array(lengths[i]), new Int32Array(lengths[i]), new Int32Array(lengths[i]).fill(-1)]
    for (const row of members) {
      const at = positions[row] - start
      sums[at] += targets[row]
      rows[at] = row
      if (++counts[at] > 1) repeated.push(row)
    }
    const values = sums.map((sum, at) => (options.duplicates === 'sum' && counts[at] > 0 ? sum : sum / counts[at]))
    return { key: by.map((column) => cellText(column, members[0])), start, values, rows }
  })
  const tolerance = (timeAt(timeline, 1) - timeAt(timeline, 0)) / 8
  const moved = known.filter((row) => Math.abs(timeAt(timeline, positions[row]) - time.values[row]) > tolerance)
  note(moved, (count) => `moved ${count} to the nearest ${stepText(timeline)}`)
  if (!options.duplicates) note(repeated, (count) => `averaged ${count} with others of the same time`)
  const gaps = steps - kept.flat().length + repeated.length
  if (gaps > 0) notes.push(`found no value for ${counted(gaps, 'step')} of ${steps.toLocaleString('en')}`)
  return { timeline, series, notes }
}

function cellText({ values, words, date }: Column, row: number): string {
  if (Number.isNaN(values[row])) return ''
  return words?.[values[row]] ?? (date ? textOfDays(values[row], date === 'time') : String(values[row]))
}

/** Removes the few times at each end that are far from all others, such as 1900-01-01 for an unknown date. */
function withoutStrays(times: readonly number[]): readonly number[] {
  const gaps = gapsOf(times)
  const far = maxStepsPerRow * middleOf(gaps)
  const [early, late] = [gaps, gaps.toReversed()].map(
    (fromEnd) => 1 + fromEnd.slice(0, Math.ceil(gaps.length / 20)).findLastIndex((gap, i) => gap > far * (i + 1)),
  )
  return times.slice(early, times.length - late)
}

function timelineFor({ name, date }: Column, times: readonly (readonly number[])[], given: Timeline | undefined): Timeline {
  if (given && (given.unit === 'number') === !date) return given
  if (given) throw new DataError(`time: column ${name} has another type than in the training rows — expected ${date ? 'numbers' : 'dates'}`)
  if (times.every(({ length }) => length < 2))
    throw new DataError(`time: no series has values at two different times in column ${name} (check the options time and by)`)
  return { ...findTimeline(times, date !== undefined), ...(date === 'time' && { isTime: true }) }
}

/** Fills each gap with the last value before it. Interpolation would reveal the value after the gap. */
export function filledForward(values: Float64Array): Float64Array {
  const filled = values.slice()
  for (let at = 1; at < filled.length; at++) if (Number.isNaN(filled[at])) filled[at] = filled[at - 1]
  return filled
}
