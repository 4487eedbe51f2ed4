/** Statistical tests of how strongly each column depends on the target. Each takes one pass, and skips the missing values of a column. */
import { faultText } from '../../../base/text/fault-text.ts'
import { cutRange, lazyOf, requireLoadable } from '../../disk/lazy-tensor.ts'
import type { Dataset } from '../../dataset.ts'
import type { SparseRows } from '../../sparse.ts'
import { DataError } from '../../../base/errors.ts'
import { correlateColumns, suitsKernel } from '../../../base/kernels/row-steps.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { chiSquareTail, fTail } from '../distributions.ts'
import { countRows, type Floats, type RowBlock, valuesOf } from '../row-block.ts'
import type { LearnedRows } from '../row-rule.ts'
import { centredTarget, classesOf } from './targets.ts'
import { copiedRows } from '../../disk/blocks.ts'
import { classCounts, hasClassPerRow } from '../../rows/class-counts.ts'
import type { SplitTask } from '../../splits/over-splits.ts'
import { rowsOfSplit, type SummedRows, sumSplits, targetOfSplit } from './sum-splits.ts'
import { tableOf } from '../table.ts'

/** The result of a score function, with one number per column. A higher score means a more useful column. */
export interface ColumnScores {
  readonly scores: readonly number[]
  /** Absent for mutual information, which is not a test. */
  readonly pvalues?: readonly number[]
}

/** Calls `add` with each block and the number of its first row. @param origin - Receives the first row if the rows are dense */
function eachBlock(rows: SummedRows, origin: Float64Array | undefined, add: (block: RowBlock, first: number) => void): void {
  let first = 0
  for (const block of rows.blocks()) {
    // Sums of x − origin keep their precision for columns such as timestamps, and are exactly 0 for a constant column.
    if (origin && first === 0 && !block.starts)
      for (let at = 0; at < origin.length; at++) origin[at] = firstValue(block.matrix, at, block.width)
    add(block, first)
    first += countRows(block)
  }
}

function firstValue(matrix: ArrayLike<number>, column: number, width: number): number {
  for (let at = column; at < matrix.length; at += width) if (!Number.isNaN(matrix[at])) return matrix[at]
  return 0
}

/** The number of rows in which {@link originOf} looks for a value of each column. */
const originRows = 256

/** The origin that all splits of a large table share. */
function originOf(large: Dataset): F64 {
  const block = tableOf(large).readRows!(0, Math.min(large.rows, lazyOf(large.features)!.blockRows, originRows))
  return new Float64Array(block.width).map((_, at) => (block.starts ? 0 : firstValue(block.matrix, at, block.width)))
}

interface Grouping {
  readonly numClasses: number
  readonly isShifted: boolean
  readonly shared?: F64 | undefined
}

/** The sums and the missing values of each class and column, `[classes, columns]`, and the sum of squares of each column. */
function sumByClass(rows: SummedRows, labels: Int32Array, { numClasses, isShifted, shared }: Grouping) {
  const width = rows.columns.length
  requireLoadable({ dtype: 'float64', shape: [numClasses, width] })
  const [sums, missing] = [new Float64Array(numClasses * width), new Int32Array(numClasses * width)]
  const [squares, origin] = [new Float64Array(width), shared ?? new Float64Array(width)]
  eachBlock(rows, isShifted && !shared ? origin : undefined, (block, first) => {
    const hasNegative = addToClasses(block, labels.subarray(first), origin, sums, missing, squares)
    if (hasNegative && !isShifted) throw negativeFault(rows, block)
  })
  return { sums, missing, squares }
}

export const sumSplitByClass: SplitTask<Grouping, ReturnType<typeof sumByClass>> = {
  module: import.meta.url,
  name: 'sumSplitByClass',
  start: (grouping) => (split) => sumByClass(rowsOfSplit(split), new Int32Array(targetOfSplit(split)), grouping),
}

/** {@link sumByClass} for all rows, and the size of each class. */
function sumAllByClass(who: string, rows: LearnedRows, isShifted: boolean) {
  const { large } = rows
  const counts = large && hasClassPerRow(large) ? classCounts(large) : undefined
  if (large && counts?.unlabelled === 0 && !counts.sizes.includes(large.rows)) {
    const grouping = { numClasses: counts.sizes.length, isShifted, shared: isShifted ? originOf(large) : undefined }
    return { sizes: counts.sizes, ...sumSplits(large, sumSplitByClass, grouping) }
  }
  const { labels, sizes } = classesOf(who, rows)
  return { sizes, ...sumByClass(rows, labels, { numClasses: sizes.length, isShifted }) }
}

function classSums(who: string, rows: LearnedRows, isShifted: boolean) {
  const width = rows.columns.length
  const { sizes, sums, missing, squares } = sumAllByClass(who, rows, isShifted)
  /** The number of values and their sum: in each class that has any, and in all classes. */
  const groupsOf = (column: number) => {
    const all = { count: 0, sum: 0 }
    const groups: (typeof all)[] = []
    for (let label = 0, at = column; label < sizes.length; label++, at += width) {
      const count = sizes[label] - missing[at]
      if (count > 0) groups.push({ count, sum: sums[at] })
      all.count += count
      all.sum += sums[at]
    }
    return { groups, all }
  }
  return { groupsOf, squares }
}

/** Adds a block to the arrays of {@link sumByClass}. Returns whether a value is below its origin. */
function addToClasses(block: RowBlock, labels: Int32Array, origin: F64, sums: F64, missing: Int32Array, squares: F64): boolean {
  const values = valuesOf(block)
  const { starts, width } = block
  const columns = block.starts && block.columns
  let negatives = 0
  for (let row = 0, at = 0; at < values.length; row++) {
    for (let start = at, end = starts ? starts[row + 1] : at + width, own = labels[row] * width; at < end; at++) {
      const column = columns ? columns[at] : at - start
      const value = values[at] - origin[column]
      negatives |= +(value < 0)
      if (Number.isNaN(value)) missing[own + column]++
      else {
        sums[own + column] += value
        squares[column] += value * value
      }
    }
  }
  return negatives > 0
}

function negativeFault({ columns }: SummedRows, block: RowBlock): DataError {
  const at = valuesOf(block).findIndex((value) => value < 0)
  const what = `chi2: column ${columns[block.starts ? block.columns[at] : at % block.width].name} has a negative value`
  return new DataError(faultText(what, 'counts or frequencies', valuesOf(block)[at], 'use fClassif, or scale with MinMaxScaler'))
}

function tested(rows: LearnedRows, test: (column: number) => { score: number; pvalue: number }): ColumnScores {
  const results = rows.columns.map((_, column) => test(column))
  // An infinite score could not be saved as JSON.
  return { scores: results.map(({ score }) => Math.min(score, Number.MAX_VALUE)), pvalues: results.map(({ pvalue }) => pvalue) }
}

/** One-way analysis of variance. A constant column gets NaN. */
export function varianceScores(rows: LearnedRows): ColumnScores {
  const { groupsOf, squares } = classSums('fClassif', rows, true)
  return tested(rows, (column) => {
    const { groups, all } = groupsOf(column)
    const between = groups.reduce((total, { count, sum }) => total + count * (sum / count - all.sum / all.count) ** 2, 0)
    const within = Math.max(0, squares[column] - all.sum ** 2 / all.count - between)
    const [above, below] = [groups.length - 1, all.count - groups.length]
    const score = above > 0 && below > 0 ? between / above / (within / below) : Number.NaN
    return { score, pvalue: fTail(score, above, below) }
  })
}

/** Compares the sum of a column in each class with the sum that the size of the class predicts. A column of zeros gets NaN. */
export function chiSquareScores(rows: LearnedRows): ColumnScores {
  const { groupsOf } = classSums('chi2', rows, false)
  return tested(rows, (column) => {
    const { groups, all } = groupsOf(column)
    const mean = all.sum / all.count
    const score =
      groups.length < 2 ? Number.NaN : groups.reduce((total, { count, sum }) => total + (sum - count * mean) ** 2 / (count * mean), 0)
    return { score, pvalue: chiSquareTail(score, groups.length - 1) }
  })
}

/** The sums for the correlation of each column with a centred target. @param shared - The origin (default: the first row) */
function sumProducts(rows: SummedRows, target: Float64Array, shared?: F64) {
  const width = rows.columns.length
  const zeros = (): Float64Array => new Float64Array(width)
  const [origin, sums, squares, products] = [shared ?? zeros(), zeros(), zeros(), zeros()]
  const [missing, missingSums, missingSquares] = [zeros(), zeros(), zeros()]
  const addMissing = (column: number, y: number): void => {
    missing[column]++
    missingSums[column] += y
    missingSquares[column] += y * y
  }
  const addDense = (values: Floats, ys: Float64Array, column: number): void => {
    const shift = origin[column]
    let sum = 0
    let square = 0
    let product = 0
    for (let row = 0, at = column; row < ys.length; row++, at += width) {
      const value = values[at] - shift
      if (Number.isNaN(value)) addMissing(column, ys[row])
      else {
        sum += value
        square += value * value
        product += value * ys[row]
      }
    }
    add(column, sum, square, product)
  }
  const add = (column: number, sum: number, square: number, product: number): void => {
    sums[column] += sum
    squares[column] += square
    products[column] += product
  }
  const addSparse = ({ starts, columns, values }: SparseRows, ys: Float64Array): void => {
    for (let row = 0; row + 1 < starts.length; row++)
      for (let at = starts[row]; at < starts[row + 1]; at++) {
        if (Number.isNaN(values[at])) addMissing(columns[at], ys[row])
        else add(columns[at], values[at], values[at] * values[at], values[at] * ys[row])
      }
  }
  eachBlock(rows, shared ? undefined : origin, (block, first) => {
    if (block.starts) return addSparse(block, target.subarray(first))
    // A few rows fit into the CPU cache, so they can be summed column by column.
    for (const { start, end } of cutRange({ start: 0, end: countRows(block) }, 128)) {
      const [values, ys] = [block.matrix.subarray(start * width, end * width), target.subarray(first + start, first + end)]
      const sumOf = suitsKernel(values, width, rows.count * width) ? correlateColumns(values, origin, ys) : undefined
      for (let column = 0; column < width; column++) {
        if (!sumOf || Number.isNaN(sumOf(column, 0))) addDense(values, ys, column)
        else add(column, sumOf(column, 0), sumOf(column, 1), sumOf(column, 2))
      }
    }
  })
  const ofTarget = Float64Array.of(
    target.reduce((sum, y) => sum + y, 0),
    target.reduce((sum, y) => sum + y * y, 0),
  )
  return { sums, squares, products, missing, missingSums, missingSquares, ofTarget }
}

export const sumSplitProducts: SplitTask<{ readonly origin: F64; readonly centre: number }, ReturnType<typeof sumProducts>> = {
  module: import.meta.url,
  name: 'sumSplitProducts',
  start:
    ({ origin, centre }) =>
    (split) => {
      const target = new Float64Array(targetOfSplit(split)).map((y) => y - centre)
      return sumProducts(rowsOfSplit(split), target, origin)
    },
}

/** {@link sumProducts} for all rows. The target of a large table is centred on its first value, which saves a pass. */
function sumAllProducts(rows: LearnedRows) {
  const { large } = rows
  if (large?.target?.shape.length === 1) {
    const [centre] = copiedRows(large.target, { start: 0, end: 1 }).values
    const found = sumSplits(large, sumSplitProducts, { origin: originOf(large), centre })
    // Otherwise, `centredTarget` names the invalid row.
    if (Number.isFinite(found.ofTarget[0])) return { ...found, targetSum: found.ofTarget[0] }
  }
  return { ...sumProducts(rows, centredTarget('fRegression', rows)), targetSum: 0 }
}

/** The F statistic of the correlation between a column and the target. A constant column gets 0. */
export function correlationScores(rows: LearnedRows): ColumnScores {
  const { sums, squares, products, missing, missingSums, missingSquares, ofTarget, targetSum } = sumAllProducts(rows)
  const [, targetSquares] = ofTarget
  return tested(rows, (column) => {
    const [count, sumX, sumY] = [rows.count - missing[column], sums[column], targetSum - missingSums[column]]
    const spread = (squares[column] - sumX ** 2 / count) * (targetSquares - missingSquares[column] - sumY ** 2 / count)
    if (!(spread > 0) || count < 3) return { score: 0, pvalue: 1 }
    const explained = Math.min(1, (products[column] - (sumX * sumY) / count) ** 2 / spread)
    const score = (explained / (1 - explained)) * (count - 2)
    return { score, pvalue: fTail(score, 1, count - 2) }
  })
}
