/**
 * Applies fitted preprocessing. Blocks of rows pass through the steps of each part, so the table is never in memory twice.
 *
 *     age, hours   →  impute  →  scale            →  age, hours
 *     job          →  one-hot                     →  job_clerk, job_cook, job_nan
 */
import type { Dataset } from '../dataset.ts'
import { cutRange, denseRows, type LazyRows } from '../disk/lazy-tensor.ts'
import { DataError } from '../../base/errors.ts'
import type { ScaledColumns } from '../../base/kernels/scale-columns.ts'
import { sparseFeatures } from '../sparse.ts'
import { applySteps, areInOrder, atRows, namesAfter, piecesOf, piecesOfRows, readColumn, readsStored, readStored } from './apply-steps.ts'
import { countFilled, denseWriter, type Piece, sparseJoiner, sparseWriter, writeDense } from './feature-writer.ts'
import { matchedTable, type ColumnBlock } from './column-block.ts'
import { remembered } from './remembered.ts'
import { featuresOf, type RowBlock } from './row-block.ts'
import { isRowRule, type Part, type Step } from './rule.ts'
import { scaledPart } from './scaled-part.ts'
import type { ColumnInfo, Table, TableRows } from './table.ts'

/** The fitted state of a transformer. */
export interface Fitted extends Pick<Table, 'columns' | 'isNamed' | 'dtype'> {
  readonly parts: readonly Part[]
  /** The positions of the columns that had missing values, if that was recorded. */
  readonly gaps?: readonly number[]
}

/** The `training` of each step of each part. */
export type Trainings = readonly (readonly Step['training'][])[]

/** The parts for the training rows, or without `trainings`, for all other rows. */
export function withTrainings(parts: readonly Part[], trainings?: Trainings): Part[] {
  return parts.map((part, at) => ({
    ...part,
    steps: part.steps.map(({ training: _, ...step }, i) => (trainings?.[at][i] ? { ...step, training: trainings[at][i] } : step)),
  }))
}

/** Like `flat`, which is slow for long lists. */
const joined = <T>(lists: readonly (readonly T[])[]): T[] => ([] as T[]).concat(...lists)

/** The number of names that each part has added to a result of {@link outputNames}. */
export const widthsBehind = new WeakMap<readonly string[], readonly number[]>()

/** The names of the output columns. */
export const outputNames = remembered((fitted: Fitted): readonly string[] => {
  const ofParts = fitted.parts.map((part) => namesOfPart(fitted, part))
  const [names, widths] = [joined(ofParts), ofParts.map(({ length }) => length)]
  widthsBehind.set(names, widths)
  return names
})

/** The number of output columns of each part. */
export function partWidths(fitted: Fitted): Record<string, number> {
  return Object.fromEntries(fitted.parts.map((part) => [part.name, namesOfPart(fitted, part).length]))
}

function namesOfPart(fitted: Fitted, part: Part): readonly string[] {
  const last = part.steps.at(-1)
  return last && isRowRule(last.rule) ? namesAfter(last) : outputColumns(fitted, part).map(({ name }) => name)
}

/** The output columns of a fitted part. */
export function outputColumns(table: Pick<Table, 'columns'>, { columns, steps }: Part): readonly ColumnInfo[] {
  if (steps.length === 0) return columns.map((at) => table.columns[at])
  const none = new Float64Array(0)
  const empty = columns.map((at) => ({ ...table.columns[at], values: none }))
  return applySteps(empty, steps)
}

/** This many raw values from the start of a table decide whether its features are sparse. */
const judgedValues = 2 ** 20

/** The number of rows in a block of about {@link judgedValues} values, at the widest point of the parts. */
export function rowsPerBlock(parts: readonly Pick<Part, 'steps'>[], numUsed: number): number {
  const widths = parts.flatMap(({ steps }) => steps.filter(({ rule }) => isRowRule(rule)).map((step) => namesAfter(step).length))
  return Math.max(1, Math.floor(judgedValues / Math.max(numUsed, costlyColumns(parts), ...widths)))
}

/** The number of columns that costly steps compute, such as text embeddings. */
export function costlyColumns(parts: readonly Pick<Part, 'steps'>[]): number {
  let columns = 0
  for (const { steps } of parts)
    for (const { rule, facts } of steps) if (rule.costlyWidth) for (const fact of facts!) columns += rule.costlyWidth(fact)
  return columns
}

/** The facts about a fitted state that every {@link Transformation} needs. `needed` is undefined if the parts use all columns. */
const usageOf = remembered(({ parts, columns }: Fitted) => {
  const used = joined(parts.map((part) => part.columns))
  const usesAll = (parts[0]?.columns.length === columns.length && areInOrder(parts[0].columns)) || new Set(used).size === columns.length
  return { needed: usesAll ? undefined : new Set(used), judgedRows: rowsPerBlock(parts, used.length), mostRows: rowsPerBlock(parts, 1) }
})

/** Applies fitted preprocessing to the rows of a table, one block at a time. */
export class Transformation {
  readonly #table: Table
  readonly #parts: readonly Part[]
  readonly #width: number
  readonly #judgedRows: number
  readonly #blockRows: number
  readonly #kernels: readonly (ScaledColumns | undefined)[]
  /** A buffer for one block of every used column. */
  readonly #scratch: Float64Array

  /** @throws {DataError} if the columns do not match the training columns */
  constructor(given: TableRows | Table | ColumnBlock, fitted: Fitted, trainings?: Trainings) {
    const { needed, judgedRows, mostRows } = usageOf(fitted)
    const rows = matchedTable(given, fitted, needed)
    this.#table = rows
    this.#parts = trainings ? withTrainings(fitted.parts, trainings) : fitted.parts
    this.#width = outputNames(fitted).length
    if (this.#width === 0)
      throw new DataError('ColumnTransformer: no column is left — expected at least one that becomes a feature, got none')
    this.#judgedRows = Math.min(rows.rows, judgedRows)
    this.#blockRows = Math.min(rows.rows, rows.blockRows ?? this.#judgedRows, mostRows)
    this.#kernels = rows.floats ? this.#parts.map((part) => scaledPart({ ...rows, blockRows: this.#blockRows }, part)) : []
    const byColumns = fitted.parts.filter((part) => !readsStored(this.#table, part))
    this.#scratch = new Float64Array(this.#blockRows * byColumns.reduce((sum, { columns }) => sum + columns.length, 0))
  }

  /**
   * Transforms all rows into memory. They are sparse if the fraction of non-zero values in the first rows is below `sparseThreshold`.
   * @throws {DataError} for invalid categories
   * @throws {MemoryError} if the result does not fit into memory
   */
  all(sparseThreshold: number): Dataset['features'] {
    const whole = this.#atOnce()
    if (whole) return featuresOf(whole, this.#table.name)
    const first = this.#pieces(0, this.#blockRows)
    const leastDense = sparseThreshold * this.#width * this.#blockRows
    const isSparse = countFilled(first, leastDense) < leastDense
    const write = (isSparse ? sparseWriter : denseWriter)(this.#table, this.#width)
    for (const { start, end } of cutRange({ start: 0, end: this.#table.rows }, this.#blockRows))
      write.add(start === 0 ? first : this.#pieces(start, end), start)
    return write.finish()
  }

  /** If the only step can transform the stored rows in memory, its result needs no copy. Dense rows then stay dense, and sparse ones sparse. */
  #atOnce(): RowBlock | undefined {
    const [table, [part, ...others]] = [this.#table, this.#parts]
    if (others.length > 0 || part.steps.length !== 1 || table.blockRows !== undefined || !readsStored(table, part)) return undefined
    const [{ rule }] = part.steps
    if (table.isSparse && !(isRowRule(rule) && rule.takesSparse)) return undefined
    return piecesOfRows(readStored(table, 0, table.rows), part.steps, table.dtype)[0] as RowBlock
  }

  /** Whether {@link all} would give sparse rows if the table were in memory. */
  isSparse(sparseThreshold: number): boolean {
    const rows = this.#judgedRows
    let filled = 0
    for (const { start, end } of cutRange({ start: 0, end: rows }, this.#blockRows)) filled += countFilled(this.#pieces(start, end))
    return filled < sparseThreshold * this.#width * rows
  }

  /** Rows that are computed whenever they are read. */
  lazy(isSparse: boolean): LazyRows {
    const [table, width, blockRows] = [this.#table, this.#width, this.#blockRows]
    const type = { dtype: table.dtype, shape: [table.rows, width] }
    if (!isSparse) {
      const rows = denseRows(type, (start, end, into) => writeDense(this.#pieces(start, end), width, into.fill(0)))
      return { ...rows, blockRows: Math.min(rows.blockRows, blockRows) }
    }
    const join = sparseJoiner(table.dtype, true)
    return {
      ...type,
      blockRows,
      isSparse,
      read: (start, end) => sparseFeatures(join(this.#pieces(start, end)), width, table.name),
    }
  }

  #pieces(start: number, end: number): readonly Piece[] {
    let used = 0
    const room = (): Float64Array => this.#scratch.subarray(used * (end - start), ++used * (end - start))
    const [table, kernels] = [this.#table, this.#kernels]
    const ofPart = (part: Part, place: number): readonly Piece[] => {
      const scaled = kernels[place]?.scale(table.floats!.read(start, end))
      // All kernels write into the same memory.
      if (scaled) return [{ width: part.columns.length, matrix: kernels.findLastIndex(Boolean) > place ? scaled.slice() : scaled }]
      const steps = atRows(part.steps, table, start, end)
      if (readsStored(table, part)) return piecesOfRows(readStored(table, start, end), steps, table.dtype)
      const columns = part.columns.map((at) => readColumn(table, at, start, end, steps, room()))
      return piecesOf(columns, steps, table.dtype)
    }
    return joined(this.#parts.map(ofPart))
  }
}
