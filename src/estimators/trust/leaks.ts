/**
 * Finds columns that predict the target nearly perfectly on their own. The rows are sorted by the column, and each row is predicted from
 * the other rows with the same value, or else from its two neighbours. No row predicts itself, so a column of unique values gains nothing.
 */
import { shellWord } from '../../base/text/shell-word.ts'
import type { Dataset } from '../../data/dataset.ts'
import { datePairs } from '../../data/dates/date-parts.ts'
import type { SampledColumn } from './sample.ts'
import { timeDirection } from './time-order.ts'
import type { Warning } from './warning.ts'
import { formatShare } from '../../base/text/format.ts'

/** A column is reported if its error is at most this fraction of the error of a constant prediction. */
const largestError = { classes: 0.07, values: 0.02 } as const
/** Below this number of rows, or of rows outside the largest class, a perfect prediction may be luck. */
const fewest = { rows: 20, others: 8 } as const
/** A column with fewer different values is not taken for the names of groups. */
const fewestGroups = 20
const mostWarnings = 3

/** Measures predictions of one kind of target. */
interface Errors {
  /** The error of the best constant prediction. */
  readonly baseline: number
  /** The total error if each of these rows is predicted from the others. */
  within(rows: Int32Array): number
  /** The error if a row is predicted from one or two other rows. */
  between(row: number, before: number, after: number): number
  /** The error of the constant prediction for one row. */
  alone(row: number): number
  isSmall(error: number): boolean
}

function classErrors(target: ArrayLike<number>, classes: number): Errors {
  const counts = new Int32Array(classes)
  const mostFrequent = (rows: Int32Array): { label: number; count: number } => {
    let label = target[rows[0]]
    for (const row of rows) if (++counts[target[row]] > counts[label]) label = target[row]
    const count = counts[label]
    for (const row of rows) counts[target[row]] = 0
    return { label, count }
  }
  const usual = mostFrequent(rowNumbers(target.length))
  const baseline = target.length - usual.count
  return {
    baseline,
    within(rows) {
      const { count } = mostFrequent(rows)
      return count === 1 ? rows.length : rows.length - count
    },
    between: (row, before, after) => Number(target[row] !== target[before] && target[row] !== target[after]),
    alone: (row) => Number(target[row] !== usual.label),
    // The upper end of the error's interval is used, so that small and easy tables are not reported.
    isSmall: (error) => (error === 0 ? baseline >= fewest.others : (Math.sqrt(error) + 1) ** 2 <= largestError.classes * baseline),
  }
}

/** The errors are squared differences of ranks, so that a few extreme targets do not decide the result. */
function valueErrors(target: ArrayLike<number>): Errors {
  const ranks = new Float64Array(target.length)
  let below = 0
  for (const rows of equalRows(Float64Array.from(target))) {
    for (const row of rows) ranks[row] = below + (rows.length - target.length) / 2
    below += rows.length
  }
  const baseline = ranks.reduce((sum, rank) => sum + rank ** 2, 0)
  return {
    baseline,
    within(rows) {
      const mean = rows.reduce((sum, row) => sum + ranks[row], 0) / rows.length
      return rows.reduce((sum, row) => sum + (ranks[row] - mean) ** 2, 0) * (rows.length / (rows.length - 1)) ** 2
    },
    between: (row, before, after) => (ranks[row] - (ranks[before] + ranks[after]) / 2) ** 2,
    alone: (row) => ranks[row] ** 2,
    isSmall: (error) => baseline > 0 && error <= largestError.values * baseline,
  }
}

const rowNumbers = (rows: number): Int32Array => new Int32Array(rows).map((_, row) => row)

/** Groups the rows by their value, in ascending order. The rows with a missing value come last, as one group. */
function equalRows(values: Float64Array): Int32Array[] {
  const keys = values.map((value) => (Number.isNaN(value) ? Number.POSITIVE_INFINITY : value))
  const order = rowNumbers(values.length).sort((a, b) => keys[a] - keys[b] || 0)
  const groups: Int32Array[] = []
  for (let start = 0, end = 1; start < order.length; end++) {
    if (end < order.length && keys[order[end]] === keys[order[start]]) continue
    groups.push(order.subarray(start, end))
    start = end
  }
  return groups
}

/** Returns undefined unless the column predicts the target. `areGroups` means that only equal values have equal targets. */
function judgeColumn({ values, words }: SampledColumn, errors: Errors): { error: number; areGroups: boolean } | undefined {
  const groups = equalRows(values)
  const fromNeighbours = (at: number): number =>
    errors.between(groups[at][0], (groups[at - 1] ?? groups[at + 1]).at(-1)!, (groups[at + 1] ?? groups[at - 1])[0])
  let error = 0
  for (const [at, rows] of groups.entries())
    error += rows.length > 1 ? errors.within(rows) : words ? errors.alone(rows[0]) : fromNeighbours(at)
  if (!errors.isSmall(error)) return undefined
  if (groups.length < fewestGroups) return { error, areGroups: false }
  // Numbers are names of groups if their order says little about the target.
  const total = (errorOf: (at: number) => number): number => groups.reduce((sum, _, at) => sum + errorOf(at), 0)
  return { error, areGroups: words !== undefined || total(fromNeighbours) > 0.25 * total((at) => errors.alone(groups[at][0])) }
}

/** A text that only some rows have, such as the reason for a cancellation, can give the target away although no value repeats. */
function judgeGaps(column: SampledColumn, errors: Errors): ReturnType<typeof judgeColumn> {
  return column.words && judgeColumn({ ...column, values: column.values.map((code) => Number(Number.isNaN(code))) }, errors)
}

/** Automatic preprocessing adds these columns. Their `key` is that of the later date, which is more likely to be unknown. */
function timesBetween(columns: readonly SampledColumn[]): SampledColumn[] {
  return datePairs(columns).map((pair) => {
    const [first, second] = pair.map((at) => columns[at])
    const values = second.values.map((days, row) => days - first.values[row])
    const { at, key } = values.reduce((sum, days) => sum + (days || 0), 0) < 0 ? first : second
    return { name: '', at, key, values, label: `The time between ${first.label} and ${second.label}` }
  })
}

/** Warns about the columns that give the target away. @param target - The targets of the sampled rows */
export function leakWarnings(data: Dataset, columns: readonly SampledColumn[], target: ArrayLike<number>): Warning[] {
  if (target.length < fewest.rows || columns.length < 2) return []
  const { classes, targetName = 'the target' } = data
  const errors = classes ? classErrors(target, classes.length) : valueErrors(target)
  const found = [...columns, ...timesBetween(columns)].flatMap((column) => {
    // A smooth series is predicted well by its time. The warning about the order of the rows covers that case.
    const judged = timeDirection(column) === 0 ? (judgeColumn(column, errors) ?? judgeGaps(column, errors)) : undefined
    return judged ? [{ ...column, ...judged }] : []
  })
  const distinct = found.filter((column, i) => found.findIndex(({ at }) => at === column.at) === i)
  const worst = distinct.sort((a, b) => a.error - b.error).slice(0, mostWarnings)
  return worst.map(({ at, label, key, words, error, areGroups }): Warning => {
    const ignore = `leave it out with --ignore ${shellWord(key)}`
    // A column with one category per class is a copy of the target under other names.
    if (areGroups && (words?.length ?? Number.POSITIVE_INFINITY) > (classes?.length ?? 0)) {
      const message = `Rows with the same ${label} nearly always have the same ${classes ? 'class' : 'target'}, so the model can memorise them. If new rows will have other values of ${label}, use --split ${shellWord(`by:${key}`)}.`
      return { code: 'groups', column: label, message }
    }
    const measure = classes
      ? `${formatShare(1 - error / target.length)} of the rows`
      : `R² of the ranks ${(1 - error / errors.baseline).toFixed(3)}`
    const message = `${label} alone predicts ${targetName} almost perfectly (${measure}), so it may contain the answer. If it is not known at the time of a prediction, ${ignore}.`
    return { code: 'leak', column: columns.find((column) => column.at === at)!.label, message }
  })
}
