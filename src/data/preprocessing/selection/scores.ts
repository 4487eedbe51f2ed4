/** Statistical tests of how strongly each column depends on the target. Each takes one pass, and skips the missing values of a column. */
import { faultText } from '../../../base/text/fault-text.ts'
import { cutRange, requireLoadable } from '../../disk/lazy-tensor.ts'
import type { NumberedLabels } from '../../rows/number-labels.ts'
import type { SparseRows } from '../../sparse.ts'
import { DataError } from '../../../base/errors.ts'
import { correlateColumns, suitsKernel } from '../../../base/kernels/row-steps.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { chiSquareTail, fTail } from '../distributions.ts'
import { countRows, type Floats, type RowBlock, valuesOf } from '../row-block.ts'
import type { LearnedRows } from '../row-rule.ts'
import { centredTarget, classesOf } from './targets.ts'

/** The result of a score function, with one number per column. A higher score means a more useful column. */
export interface ColumnScores {
  readonly scores: readonly number[]
  /** Absent for mutual information, which is not a test. */
  readonly pvalues?: readonly number[]
}

/** Calls `add` with each block and the number of its first row. @param origin - Receives the first row if the rows are dense */
function eachBlock(rows: LearnedRows, origin: Float64Array | undefined, add: (block: RowBlock, first: number) => void): void {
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

/** The sums and the missing values of each class and column, `[classes, columns]`, and the sum of squares of each column. */
function classSums(rows: LearnedRows, { labels, sizes }: NumberedLabels, isShifted: boolean) {
  const width = rows.columns.length
  requireLoadable({ dtype: 'float64', shape: [sizes.length, width] })
  const [sums, missing] = [new Float64Array(sizes.length * width), new Int32Array(sizes.length * width)]
  const [squares, origin] = [new Float64Array(width), new Float64Array(width)]
  eachBlock(rows, isShifted ? origin : undefined, (block, first) => {
    const hasNegative = addToClasses(block, labels.subarray(first), origin, sums, missing, squares)
    if (hasNegative && !isShifted) throw negativeFault(rows, block)
  })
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

/** Adds a block to the arrays of {@link classSums}. Returns whether a value is below its origin. */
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

function negativeFault({ columns }: LearnedRows, block: RowBlock): DataError {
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
  const { groupsOf, squares } = classSums(rows, classesOf('fClassif', rows), true)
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
  const { groupsOf } = classSums(rows, classesOf('chi2', rows), false)
  return tested(rows, (column) => {
    const { groups, all } = groupsOf(column)
    const mean = all.sum / all.count
    const score =
      groups.length < 2 ? Number.NaN : groups.reduce((total, { count, sum }) => total + (sum - count * mean) ** 2 / (count * mean), 0)
    return { score, pvalue: chiSquareTail(score, groups.length - 1) }
  })
}

/** The F statistic of the correlation between a column and the target. A constant column gets 0. */
export function correlationScores(rows: LearnedRows): ColumnScores {
  const [target, width] = [centredTarget('fRegression', rows), rows.columns.length]
  const zeros = (): Float64Array => new Float64Array(width)
  const [origin, sums, squares, products] = [zeros(), zeros(), zeros(), zeros()]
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
  eachBlock(rows, origin, (block, first) => {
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
  const targetSquares = target.reduce((sum, y) => sum + y * y, 0)
  return tested(rows, (column) => {
    // The target has the sum 0, so the rows with a value have the opposite sum of the other rows.
    const [count, sumX, sumY] = [rows.count - missing[column], sums[column], -missingSums[column]]
    const spread = (squares[column] - sumX ** 2 / count) * (targetSquares - missingSquares[column] - sumY ** 2 / count)
    if (!(spread > 0) || count < 3) return { score: 0, pvalue: 1 }
    const explained = Math.min(1, (products[column] - (sumX * sumY) / count) ** 2 / spread)
    const score = (explained / (1 - explained)) * (count - 2)
    return { score, pvalue: fTail(score, 1, count - 2) }
  })
}
