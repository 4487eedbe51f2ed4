/**
 * Fits and applies preprocessing. Each column passes separately through the steps of its part, so the table is never in memory twice.
 *
 *     age, hours   →  impute  →  scale            →  age, hours
 *     job          →  one-hot                     →  job_clerk, job_cook, job_nan
 */
import type { Dataset } from '../data/dataset.ts'
import { cutRange, denseRows, type LazyRows } from '../data/disk/lazy-tensor.ts'
import { faultText } from '../data/fault-text.ts'
import { DataError } from '../errors.ts'
import type { ScaledColumns } from '../kernels/scale-columns.ts'
import type { NumericArray } from '../memory/dtype.ts'
import { countFilled, denseWriter, type Piece, sparseWriter, writeDense, writeRows } from './feature-writer.ts'
import { remembered } from './remembered.ts'
import { addBlock, type Part, type Pass, type Step } from './rule.ts'
import { scaledPart, sumByKernel } from './scaled-part.ts'
import { type Column, type ColumnInfo, matchColumns, type Table } from './table.ts'

/** The fitted state of a transformer. */
export interface Fitted extends Pick<Table, 'columns' | 'isNamed' | 'dtype'> {
  readonly parts: readonly Part[]
}

const mostUnusedWords = 10_000

/** Fits the steps of every part. @throws {DataError} if a step cannot be fitted to a column */
export function learn(table: Table, parts: readonly Part[]): Fitted {
  const { isNamed, dtype } = table
  const placesOf = (takesTexts: boolean): ReadonlySet<number> =>
    new Set(parts.filter(({ steps }) => (steps[0]?.rule.takesTexts ?? false) === takesTexts).flatMap((part) => part.columns))
  const [texts, others] = [placesOf(true), placesOf(false)]
  // Categories are not stored for columns that are only vectorised as text, or for unused columns with very many ids.
  const isDropped = ({ words }: ColumnInfo, at: number) => words && !others.has(at) && (texts.has(at) || words.length > mostUnusedWords)
  const columns = table.columns.map((column, at) => (isDropped(column, at) ? { ...column, words: [] } : column))
  return { columns, isNamed, dtype, parts: parts.map((part) => learnPart(table, part)) }
}

function learnPart(table: Table, { name, columns, steps }: Part): Part {
  const facts: unknown[][] = steps.map(() => [])
  const blockRows = table.blockRows ?? Math.min(table.rows, Math.max(256, Math.floor(cachedValues / table.columns.length)))
  const scratch = new Float64Array(blockRows)
  // For each raw column, the steps that have been fitted so far.
  const learned = columns.map((): Step[] => [])
  const read = (i: number, start: number, end: number, into?: Float64Array): readonly Column[] =>
    applySteps([readColumn(table, columns[i], start, end, steps, into)], learned[i])
  const makePass = (passes: readonly (readonly (Pass | undefined)[])[]): void => {
    if (
      sumByKernel(
        table,
        columns,
        learned,
        passes.map(([first]) => first),
      )
    )
      return
    for (const { start, end } of cutRange({ start: 0, end: table.rows }, blockRows)) {
      for (const [i, own] of passes.entries()) {
        const made = read(i, start, end, scratch.subarray(0, end - start))
        for (const [j, pass] of own.entries()) if (pass) addBlock(pass, made[j].values)
      }
    }
  }
  for (const [at, step] of steps.entries()) {
    let place = 0
    const learners = columns.map((_, i) =>
      read(i, 0, 0).map((column, j) => {
        const learning = step.rule.learn({ ...column, rows: table.rows, whole: () => read(i, 0, table.rows)[j] }, step.options, place++)
        return { learning, state: learning.next() }
      }),
    )
    // All columns share each pass, so that rows on the disk are read once for all of them.
    while (learners.some((own) => own.some(({ state }) => !state.done))) {
      makePass(learners.map((own) => own.map(({ state }) => (state.done ? undefined : state.value))))
      for (const learner of learners.flat()) if (!learner.state.done) learner.state = learner.learning.next()
    }
    for (const [i, own] of learners.entries()) learned[i].push({ ...step, facts: own.map(({ state }) => state.value) })
    facts[at] = learners.flat().map(({ state }) => state.value)
  }
  return { name, columns, steps: steps.map((step, at) => ({ ...step, facts: facts[at] })) }
}

/** This many values of a table fit into the CPU cache. */
const cachedValues = 2 ** 16

function firstInfinite(values: Float64Array): number {
  for (let i = 0; i < values.length; i++) if (Math.abs(values[i]) === Infinity) return i
  return -1
}

/** @throws {DataError} if a step would get an infinite number, which would make the mean or the range of its column useless */
function readColumn(table: Table, at: number, start: number, end: number, steps: readonly Step[], into?: Float64Array): Column {
  const values = table.read(at, start, end, into)
  const column = { ...table.columns[at], values, isScratch: values === into }
  const wrong = steps.length === 0 ? -1 : firstInfinite(values)
  if (wrong < 0) return column
  const got = `${column.values[wrong]} in row ${start + wrong}`
  throw new DataError(
    faultText(
      `data: column ${column.name} of ${table.name} contains an infinite number`,
      'finite numbers',
      got,
      'correct it, or leave the field empty',
    ),
    { row: start + wrong, column: column.name },
  )
}

/** Applies fitted steps to columns, in order. @param reach - Called before each step with its input columns */
export function applySteps(
  columns: readonly Column[],
  steps: readonly Step[],
  reach?: (step: Step, columns: readonly ColumnInfo[]) => void,
) {
  return steps.reduce((current, step) => {
    reach?.(step, current)
    return current.flatMap((column, at) => step.rule.apply(column, step.facts![at], step.options))
  }, columns)
}

/** The names of the output columns. */
export const outputNames = remembered((fitted: Fitted): readonly string[] => fitted.parts.flatMap((part) => namesOfPart(fitted, part)))

/** The number of output columns of each part. */
export function partWidths(fitted: Fitted): Record<string, number> {
  return Object.fromEntries(fitted.parts.map((part) => [part.name, namesOfPart(fitted, part).length]))
}

function namesOfPart(fitted: Fitted, { columns, steps }: Part): string[] {
  const none = new Float64Array(0)
  const empty = columns.map((at) => ({ ...fitted.columns[at], values: none }))
  return applySteps(empty, steps).map(({ name }) => name)
}

/** This many raw values from the start of a table decide whether its features are sparse. */
const judgedValues = 2 ** 20

/** Applies fitted preprocessing to the rows of a table, one block at a time. */
export class Transformation {
  readonly #table: Table
  readonly #parts: readonly Part[]
  readonly #width: number
  readonly #numUsed: number
  readonly #blockRows: number
  /** A buffer for one block of every used column. */
  readonly #scratch: Float64Array

  /** @throws {DataError} if the columns do not match the training columns */
  constructor(rows: Table, fitted: Fitted) {
    const used = fitted.parts.flatMap(({ columns }) => columns)
    this.#table = matchColumns(rows, fitted, new Set(used))
    this.#parts = fitted.parts
    this.#width = outputNames(fitted).length
    if (this.#width === 0)
      throw new DataError('ColumnTransformer: no column is left — expected at least one that becomes a feature, got none')
    this.#numUsed = used.length
    this.#blockRows = Math.min(rows.rows, rows.blockRows ?? this.#judgedRows)
    this.#scratch = new Float64Array(this.#blockRows * used.length)
  }

  get #judgedRows(): number {
    return Math.min(this.#table.rows, Math.max(1, Math.floor(judgedValues / this.#numUsed)))
  }

  /**
   * Transforms all rows into memory. They are sparse if the fraction of non-zero values in the first rows is below `sparseThreshold`.
   * @throws {DataError} for invalid categories
   * @throws {MemoryError} if the result does not fit into memory
   */
  all(sparseThreshold: number): Dataset['features'] {
    const first = this.#pieces(0, this.#blockRows)
    const isSparse = countFilled(first) < sparseThreshold * this.#width * this.#blockRows
    const write = (isSparse ? sparseWriter : denseWriter)(this.#table, this.#width)
    for (const { start, end } of cutRange({ start: 0, end: this.#table.rows }, this.#blockRows))
      write.add(start === 0 ? first : this.#pieces(start, end), start)
    return write.finish()
  }

  /** Whether {@link all} would give sparse rows if the table were in memory. */
  isSparse(sparseThreshold: number): boolean {
    let filled = 0
    for (const { start, end } of cutRange({ start: 0, end: this.#judgedRows }, this.#blockRows))
      filled += countFilled(this.#pieces(start, end))
    return filled < sparseThreshold * this.#width * this.#judgedRows
  }

  /** Rows that are computed whenever they are read. */
  lazy(isSparse: boolean): LazyRows {
    const [table, width, blockRows] = [this.#table, this.#width, this.#blockRows]
    const type = { dtype: table.dtype, shape: [table.rows, width] }
    if (!isSparse) {
      const kernels = this.#parts.map((part) => scaledPart(table, part))
      const rows = denseRows(type, (start, end, into) => this.#writeBlock(start, end, into.fill(0), kernels))
      return { ...rows, blockRows: Math.min(rows.blockRows, blockRows) }
    }
    const read = (start: number, end: number): Dataset['features'] => {
      const write = sparseWriter({ ...table, rows: end - start }, width)
      write.add(this.#pieces(start, end), 0)
      return write.finish()
    }
    return { ...type, blockRows, isSparse, read }
  }

  #writeBlock(start: number, end: number, into: NumericArray, kernels: readonly (ScaledColumns | undefined)[]): void {
    let column = 0
    for (const [at, part] of this.#parts.entries()) {
      const scaled = kernels[at]?.scale(this.#table.floats!.read(start, end))
      const rest = into.subarray(column)
      column += scaled
        ? writeRows(scaled, part.columns.length, this.#width, rest)
        : writeDense(this.#pieces(start, end, [part]), this.#width, rest)
    }
  }

  #pieces(start: number, end: number, parts = this.#parts): readonly Piece[] {
    let used = 0
    const room = (): Float64Array => this.#scratch.subarray(used * (end - start), ++used * (end - start))
    return parts.flatMap(({ columns, steps }) =>
      piecesOf(
        columns.map((at) => readColumn(this.#table, at, start, end, steps, room())),
        steps,
      ),
    )
  }
}

/** If the last step supports it, it returns one-hot positions or sparse values instead of dense columns. */
function piecesOf(columns: readonly Column[], steps: readonly Step[]): readonly Piece[] {
  const last = steps.at(-1)
  const name = last?.rule.places ? 'places' : last?.rule.sparse ? 'sparse' : undefined
  if (!last || !name) return applySteps(columns, steps).map(({ values }) => ({ width: 1, values }))
  return applySteps(columns, steps.slice(0, -1)).map((column, at) => last.rule[name]!(column, last.facts![at], last.options))
}
