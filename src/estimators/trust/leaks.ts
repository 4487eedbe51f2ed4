/**
 * Finds columns that predict the target nearly perfectly on their own. The rows are sorted by the column, and each row is predicted from
 * the other rows with the same value, or else from its two neighbours. No row predicts itself, so a column of unique values gains nothing.
 */
import { shellWord } from '../../base/text/shell-word.ts'
import type { Dataset } from '../../data/dataset.ts'
import { datePairs } from '../../data/dates/date-parts.ts'
import type { Column } from '../../data/preprocessing/table.ts'
import { EqualRows } from './equal-rows.ts'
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
  }
}

/** The errors are squared differences of ranks, so that a few extreme targets do not decide the result. */
function valueErrors(target: ArrayLike<number>): Errors {
  const ranks = new Float64Array(target.length)
  let below = 0
  const groups = new EqualRows(Float64Array.from(target))
  for (let at = 0; at < groups.length; at++) {
    const rows = groups.rowsOf(at)
    for (const row of rows) ranks[row] = (below + rows.length / 2) / target.length - 0.5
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
  }
}

const rowNumbers = (rows: number): Int32Array => new Int32Array(rows).map((_, row) => row)

/** How well a column predicts the target. The measures of several tables can be added. */
export interface LeakMeasure {
  readonly rows: number
  readonly error: number
  /** The error of the best constant prediction. */
  readonly baseline: number
  /** 1 if the error is small, but only equal values have equal targets. */
  readonly groups: number
  /** For the time between two dates: −1 if the first is usually the later one, and otherwise 1. */
  readonly sign: number
}

interface Target {
  readonly classes?: readonly string[] | undefined
  readonly targetName?: string | undefined
}

function isSmall(error: number, baseline: number, { classes }: Target): boolean {
  if (!classes) return baseline > 0 && error <= largestError.values * baseline
  // The upper end of the error's interval is used, so that small and easy tables are not reported.
  return error === 0 ? baseline >= fewest.others : (Math.sqrt(error) + 1) ** 2 <= largestError.classes * baseline
}

/** Whether a column predicts the target nearly perfectly. */
export const predictsTarget = ({ rows, error, baseline }: LeakMeasure, data: Target): boolean =>
  rows >= fewest.rows && isSmall(error, baseline, data)

function judgeColumn({ values, words }: Column, errors: Errors, data: Target): { error: number; areGroups: boolean } {
  const groups = new EqualRows(values)
  const fromNeighbours = (at: number): number =>
    errors.between(groups.firstOf(at), groups.lastOf(at > 0 ? at - 1 : at + 1), groups.firstOf(at + 1 < groups.length ? at + 1 : at - 1))
  const total = (errorOf: (at: number) => number): number => groups.sum(errorOf)
  const alone = (at: number): number => errors.alone(groups.firstOf(at))
  const error = total((at) => (groups.sizeOf(at) > 1 ? errors.within(groups.rowsOf(at)) : words ? alone(at) : fromNeighbours(at)))
  if (!isSmall(error, errors.baseline, data))
    return { error: words ? Math.min(error, errorOfGaps(values, errors)) : error, areGroups: false }
  if (groups.length < fewestGroups) return { error, areGroups: false }
  // A column with one category per class is a copy of the target under other names.
  if (words) return { error, areGroups: words.length > (data.classes?.length ?? 0) }
  // Numbers are names of groups if their order says little about the target.
  return { error, areGroups: total(fromNeighbours) > 0.25 * total(alone) }
}

/** A text that only some rows have, such as the reason for a cancellation, can give the target away although no value repeats. */
function errorOfGaps(codes: Float64Array, errors: Errors): number {
  const groups = new EqualRows(codes.map((code) => Number(Number.isNaN(code))))
  return groups.sum((at) => (groups.sizeOf(at) > 1 ? errors.within(groups.rowsOf(at)) : errors.alone(groups.firstOf(at))))
}

/** Measures each column, and then the times between dates, which automatic preprocessing adds. */
export function measureLeaks(data: Target, columns: readonly Column[], target: ArrayLike<number>): LeakMeasure[] {
  const errors = data.classes ? classErrors(target, data.classes.length) : valueErrors(target)
  const { baseline } = errors
  function measure(column: Column, sign = 1): LeakMeasure {
    // A smooth series is predicted well by its time. The warning about the order of the rows covers that case.
    const judged = baseline > 0 && timeDirection(column) === 0 ? judgeColumn(column, errors, data) : undefined
    return { rows: target.length, baseline, error: judged?.error ?? baseline, groups: judged?.areGroups ? 1 : 0, sign }
  }
  const ofTimes = datePairs(columns).map(([first, second]) => {
    const values = columns[second].values.map((days, row) => days - columns[first].values[row])
    return measure({ name: '', values }, values.reduce((sum, days) => sum + (days || 0), 0) < 0 ? -1 : 1)
  })
  return [...columns.map((column) => measure(column)), ...ofTimes]
}

/** @param fix - A sentence */
export const groupsMessage = (label: string, { classes }: Target, fix: string): string =>
  `Rows with the same ${label} nearly always have the same ${classes ? 'class' : 'target'}, so the model can memorise them. ${fix}`

/**
 * Warns about the columns that give the target away.
 * @param groupsFix - Replaces the advice to use `--split`
 */
export function warningsOfLeaks(
  data: Target,
  columns: readonly Pick<SampledColumn, 'label' | 'key' | 'date'>[],
  measures: readonly LeakMeasure[],
  groupsFix?: string,
): Warning[] {
  if (columns.length < 2) return []
  const pairs = datePairs(columns)
  const found = measures.flatMap((measure, at) => {
    if (!predictsTarget(measure, data)) return []
    if (at < columns.length) return { ...measure, column: columns[at], label: columns[at].label }
    // The later date is more likely to be unknown.
    const [first, second] = pairs[at - columns.length].map((each) => columns[each])
    return { ...measure, column: measure.sign < 0 ? first : second, label: `The time between ${first.label} and ${second.label}` }
  })
  const distinct = found.filter((each, i) => found.findIndex(({ column }) => column === each.column) === i)
  const worst = distinct.sort((a, b) => a.error - b.error).slice(0, mostWarnings)
  return worst.map(({ column, label, rows, error, baseline, groups }): Warning => {
    if (groups > 0) {
      const fix = groupsFix ?? `If new rows will have other values of ${label}, use --split ${shellWord(`by:${column.key}`)}.`
      return { code: 'groups', column: label, message: groupsMessage(label, data, fix) }
    }
    const { classes, targetName = 'the target' } = data
    const measure = classes ? `${formatShare(1 - error / rows)} of the rows` : `R² of the ranks ${(1 - error / baseline).toFixed(3)}`
    const message = `${label} alone predicts ${targetName} almost perfectly (${measure}), so it may contain the answer. If it is not known at the time of a prediction, leave it out with --ignore ${shellWord(column.key)}.`
    return { code: 'leak', column: column.label, message }
  })
}

/** {@link warningsOfLeaks} for one table. @param target - The targets of the sampled rows */
export function leakWarnings(data: Dataset, columns: readonly SampledColumn[], target: ArrayLike<number>): Warning[] {
  return warningsOfLeaks(data, columns, measureLeaks(data, columns, target))
}
