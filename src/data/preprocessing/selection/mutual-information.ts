/** The mutual information between each column and the target. Columns of integers in sparse rows are categories, and others are numbers. */
import { faultText } from '../../../base/text/fault-text.ts'
import { DataError } from '../../../base/errors.ts'
import { z } from '../../../base/rng.ts'
import type { NumberedLabels } from '../../rows/number-labels.ts'
import { countRows, valuesOf } from '../row-block.ts'
import type { LearnedRows } from '../row-rule.ts'
import { informationOfGroups, informationOfPairs } from './neighbour-information.ts'
import type { ColumnScores } from './scores.ts'
import { centredTarget, classesOf } from './targets.ts'

/** Maximum number of values that are stored, or that are searched for neighbours. */
const mostValues = 2 ** 26

/** The stored values of a column, and their rows. All other rows have 0. */
interface StoredColumn {
  readonly rows: Int32Array
  readonly values: Float64Array
  readonly isDiscrete: boolean
}

export function classInformation(rows: LearnedRows): ColumnScores {
  const who = 'mutualInfoClassif'
  const [classes, columns, noise] = [classesOf(who, rows), columnsOf(who, rows), noiseOf(rows.count, 0)]
  requireFew(who, rows.count * columns.filter(({ isDiscrete }) => !isDiscrete).length)
  const scoreOf = (column: StoredColumn): number => {
    if (column.isDiscrete) return informationOfCounts(column, classes)
    const [x, labels] = presentPairs(column, classes.labels)
    return informationOfGroups(withoutTies(x, noise), labels)
  }
  return { scores: columns.map(scoreOf) }
}

export function valueInformation(rows: LearnedRows): ColumnScores {
  const who = 'mutualInfoRegression'
  requireFew(who, rows.count * rows.columns.length)
  const [target, noise] = [withoutTies(centredTarget(who, rows), noiseOf(rows.count, 1)), noiseOf(rows.count, 0)]
  const scoreOf = (column: StoredColumn): number => {
    const [x, y] = presentPairs(column, target)
    return column.isDiscrete ? informationOfGroups(y, x) : informationOfPairs(withoutTies(x, noise), y)
  }
  return { scores: columnsOf(who, rows).map(scoreOf) }
}

function requireFew(who: string, values: number): void {
  if (values <= mostValues) return
  const fix = 'use fewer rows, or a score function such as fClassif, chi2 or fRegression'
  throw new DataError(faultText(`${who}: the table is too large`, `at most ${mostValues} values`, values, fix))
}

/** Sorts the stored values by column, in two passes. */
function columnsOf(who: string, { columns: { length: width }, blocks }: LearnedRows): StoredColumn[] {
  const ends = new Int32Array(width + 1)
  let [total, isSparse] = [0, false]
  for (const block of blocks()) {
    isSparse = block.starts !== undefined
    total += valuesOf(block).length
    requireFew(who, total)
    if (block.starts) for (const column of block.columns) ends[column + 1]++
    else for (let column = 0; column < width; column++) ends[column + 1] += countRows(block)
  }
  for (let column = 0; column < width; column++) ends[column + 1] += ends[column]
  const [rows, values, next] = [new Int32Array(total), new Float64Array(total), ends.slice()]
  let first = 0
  for (const block of blocks()) {
    const [stored, count] = [valuesOf(block), countRows(block)]
    for (let row = 0, at = 0; row < count; row++)
      for (const end = block.starts ? block.starts[row + 1] : at + width; at < end; at++) {
        const to = next[block.starts ? block.columns[at] : at - row * width]++
        rows[to] = first + row
        values[to] = stored[at]
      }
    first += count
  }
  return Array.from({ length: width }, (_, column) => {
    const own = values.subarray(ends[column], ends[column + 1])
    return { rows: rows.subarray(ends[column], ends[column + 1]), values: own, isDiscrete: isSparse && own.every(Number.isInteger) }
  })
}

/** The values of a column that are not missing, and their targets. */
function presentPairs({ rows, values }: StoredColumn, target: ArrayLike<number>): readonly [Float64Array, Float64Array] {
  const [x, y] = [new Float64Array(target.length), new Float64Array(target.length)]
  for (let at = 0; at < rows.length; at++) x[rows[at]] = values[at]
  let count = 0
  for (let row = 0; row < x.length; row++) {
    if (Number.isNaN(x[row])) continue
    x[count] = x[row]
    y[count++] = target[row]
  }
  return [x.subarray(0, count), y.subarray(0, count)]
}

/** The seed is fixed, so the scores are the same in every fit. */
const noiseOf = (rows: number, stream: number): Float64Array => new Float64Array(rows).map((_, row) => 1e-10 * z(0, stream, row, 0))

/** Standardises the values, and adds tiny noise to separate equal ones. */
function withoutTies(values: Float64Array, noise: Float64Array): Float64Array {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  const deviation = Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length) || 1
  return values.map((value, row) => (value - mean) / deviation + noise[row])
}

/** The exact mutual information of a table of counts, with one row per value and one column per class. */
function informationOfCounts({ rows, values }: StoredColumn, { labels, sizes }: NumberedLabels): number {
  const zeros = [...sizes]
  const table = new Map([[0, zeros]])
  for (let at = 0; at < rows.length; at++) {
    const counts = table.get(values[at]) ?? sizes.map(() => 0)
    table.set(values[at], counts)
    counts[labels[rows[at]]]++
    zeros[labels[rows[at]]]--
  }
  let sum = 0
  for (const counts of table.values()) {
    const total = counts.reduce((a, b) => a + b)
    for (const [label, count] of counts.entries()) if (count > 0) sum += count * Math.log((count * labels.length) / (total * sizes[label]))
  }
  return Math.max(0, sum / labels.length)
}
