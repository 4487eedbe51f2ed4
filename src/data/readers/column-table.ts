import { CellBlock, recordsAtOnce } from '../../base/kernels/cell-block.ts'
import { firstPooled, type TextPool } from '../../base/kernels/text-pool.ts'
import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import type { DateOrder } from '../dates/date-text.ts'
import { textOfDays } from '../dates/day-count.ts'
import { fileFault, noRows } from '../files/file-fault.ts'
import { fewRows } from '../row-id.ts'
import { MergedTexts } from './merged-texts.ts'
import type { Parts } from './parts.ts'
import { cachedByValue } from './cached-by-value.ts'
import {
  type DayColumns,
  findColumns,
  mayBeIndex,
  named,
  nameOfColumn,
  refusesNumbers,
  settledColumns,
  type TableColumns,
} from './table-columns.ts'
import type { SourceTypes } from './source-types.ts'
import { manyTexts } from './table-feature.ts'
import { numbersAmong, type TableOptions } from './table-options.ts'
import { Table } from './table.ts'
import { plainColumns } from './table-dataset.ts'
import type { TablePlan } from './splits/table-plan.ts'
import { textOfLabels } from '../label-lists.ts'
import { isMessages } from '../conversation.ts'

/** Consecutive rows of a format with typed values, stored by column. */
export interface ColumnBlock {
  /** The file that has these rows. */
  readonly path: string
  readonly columns: readonly (ArrayLike<unknown> | undefined)[]
  /** The numbers of the columns that are undefined in `columns`, with NaN for missing values. The next block may overwrite them. */
  readonly cells?: CellBlock
  /** The texts whose ids are in `cells`. */
  readonly texts?: TextPool | undefined
  /** Set on a copy of a block whose columns were all numbers in `cells`. */
  readonly areNumbers?: boolean
  readonly rows: number
  /** Line or number of the first row, counted from 1. */
  readonly line: number
  /** The line of each row, if there may be empty lines between them. */
  readonly lines?: readonly number[] | undefined
}

/** The rows and columns that the table still needs. A source may yield empty columns for everything else. */
export interface Wanted {
  /** Number of rows that are still to be skipped. */
  skip: number
  /** The ignored columns. More may follow when the types are known. */
  ignored?: ReadonlySet<number>
  areTypesKnown?: boolean
  /** The names of the columns whose long integers need not keep their digits. */
  mayRound?: ReadonlySet<string>
}

/** The facts that a source knows about its columns. */
interface ColumnFacts {
  /** Undefined if the columns have only numbers. */
  readonly names: readonly string[] | undefined
  /** For each column, the values from which its type is detected (default: those of the first rows). */
  readonly sample?: readonly ArrayLike<unknown>[]
  /** The same for some columns, whose first rows are all missing. */
  readonly late?: ReadonlyMap<number, { readonly values: readonly unknown[] }>
  readonly days?: DayColumns
  readonly types?: SourceTypes
  readonly assumed?: readonly Assumption[]
  /** The estimated total number of rows. */
  readonly rows?: number | undefined
}

/** A source of column blocks. */
export interface ColumnSource {
  readonly area: string
  readonly path: string
  readonly parts: Parts
  blocks(wanted: Wanted): AsyncIterable<ColumnBlock>
  /** Called after the first blocks have been read. */
  facts(): ColumnFacts
}

type Described = Omit<ColumnSource, 'blocks'>

interface Reading {
  readonly table: Table
  readonly cells: ValueCells
  readonly plan: TablePlan
}

/** The column types are detected from this many rows. */
export const sampledRows = 1000

/** Groups the first blocks until they have enough rows to detect the column types. Then yields each block alone. */
async function* sampleFirst(blocks: AsyncIterable<ColumnBlock>, enough: number): AsyncGenerator<readonly ColumnBlock[]> {
  const held: ColumnBlock[] = []
  let rows = 0
  for await (const block of blocks) {
    rows += block.rows
    if (rows >= enough) yield [...held.splice(0), block]
    else if (block.rows > 0) {
      const { cells: _, texts: __, ...plain } = block
      held.push({ ...plain, columns: block.columns.map((_, c) => firstValues(block, c, block.rows)) })
    }
  }
  if (held.length > 0) yield held
}

/** The first values of column `c`, whether they are cells or not. */
export function firstValues({ columns, cells, texts, rows }: Omit<ColumnBlock, 'path'>, c: number, most: number): unknown[] {
  const [column, first] = [columns[c], c * (cells?.columnStep ?? 0)]
  const values = new Array<unknown>(Math.min(column?.length ?? rows, rows, most))
  if (column) for (let r = 0; r < values.length; r++) values[r] = column[r]
  else if (cells!.pooled?.has(c)) {
    const textAt = cachedByValue((id: number) => (id > 0 ? texts!.unchanged(id) : Number.NaN))
    for (let r = 0; r < values.length; r++) values[r] = textAt(cells!.words[2 * (first + r)])
  } else return numbersIn(cells!.cells.subarray(first, first + values.length))
  return values
}

/** V8 stores these numbers without boxes, because this function never sees a text. */
function numbersIn(cells: Float64Array): number[] {
  const numbers = new Array<number>(cells.length)
  for (let r = 0; r < cells.length; r++) numbers[r] = cells[r]
  return numbers
}

/** Shortens a sample of small numbers to those that decide its type: the first few, one that is no flag, and one that is no code. */
function decisiveValues(values: readonly unknown[]): readonly unknown[] {
  const kept: number[] = []
  let areFlags = true
  let areCodes = true
  for (let row = 0; row < values.length; row++) {
    const value = values[row]
    if (typeof value !== 'number' || Math.abs(value) >= 1e7) return values
    if (Number.isNaN(value) || (kept.length >= fewRows && !areCodes)) continue
    const isFlag = value === 0 || value === 1
    const isCode = Number.isInteger(value) && value >= 0
    if (kept.length < fewRows || (areFlags && !isFlag) || (areCodes && !isCode)) kept.push(value)
    areFlags &&= isFlag
    areCodes &&= isCode
  }
  return kept
}

export const hasOnlyNumbers = ({ areNumbers, columns, texts }: Omit<ColumnBlock, 'path'>): boolean =>
  areNumbers ?? (!texts && columns.every((column) => column === undefined))

function judgeColumns({ area, path, facts }: Described, blocks: readonly ColumnBlock[], options: TableOptions): TableColumns {
  const { names, sample, late, days, types } = facts()
  const { columns, line } = blocks[0]
  // Numeric columns need only a small sample, unless it has gaps, or the first column may be an index.
  const areNumbers = hasOnlyNumbers(blocks[0]) && !mayBeIndex(names?.[0] ?? '0')
  const allRows = blocks.reduce((sum, block) => sum + block.rows, 0)
  const hasGaps = (c: number): boolean => firstValues(blocks[0], c, fewRows).some(Number.isNaN)
  // A marker such as -999 could be among the few values that are kept.
  const hasNumberMarks = numbersAmong(options.missingValues ?? []).length > 0
  const fields = columns.map((_, c) => {
    const length = Math.min(allRows, areNumbers && (options.lenient || !hasGaps(c)) ? fewRows : sampledRows)
    const [given, order] = [sample?.[c] ?? late?.get(c)?.values, days?.[c]]
    const parts = given ? [Array.from({ length }, (_, r) => given[r])] : blocks.map((block) => firstValues(block, c, length))
    const values = parts.length === 1 ? parts[0] : parts.flat().slice(0, length)
    // Infinity is treated as empty here, so that it does not make its column categorical. It is rejected later, with its row.
    const fieldOf = cachedByValue((value) =>
      value === Infinity || value === -Infinity
        ? ''
        : (textOf(names?.[c] === 'tools' ? toolsAsText(value) : value, order) ??
          (names?.[c] === options.target ? textOfLabels(value) : '') ??
          ''),
    )
    return (c === 0 || order || hasNumberMarks ? values : decisiveValues(values)).map(fieldOf)
  })
  const lineOf = (row: number): number => line + row
  return findColumns({ area, path, width: columns.length, names, rows: [], columns: fields, lineOf, point: '.', days, types }, options)
}

function planOf(source: Described, blocks: readonly ColumnBlock[], options: TableOptions): TablePlan {
  const { area, path, parts } = source
  const { days, assumed = [], rows = blocks[0].rows } = source.facts()
  const columns = parts.settled ? settledColumns(area, path, parts.settled.columns) : judgeColumns(source, blocks, options)
  const label = columns.roles.indexOf('label')
  // A target of dates is a regression target, so it need not be converted to text.
  const task = days?.[label] && columns.dates.has(label) ? { task: 'regression' as const } : {}
  return { columns, options: { ...options, ...task }, assumed: [...assumed, ...columns.assumed], rows, days }
}

/** Reads columns of typed values into a dataset, like a CSV file, except that declared text stays text. */
export async function readColumns(source: ColumnSource, options: TableOptions): Promise<Dataset> {
  const reader = new ColumnReader(source, options)
  let { workers } = source.parts
  for await (const blocks of sampleFirst(source.blocks(reader.wanted), source.parts.split ? 0 : sampledRows)) {
    const fromWorkers = await workers?.read(reader.planFrom(blocks))
    if (fromWorkers) return fromWorkers
    workers = undefined
    if (reader.add(blocks)) break
  }
  return reader.finish()
}

/** Collects blocks of columns into a dataset. The first call of `add` decides the column types. */
export class ColumnReader {
  readonly wanted: Wanted = { skip: 0 }
  readonly #source: Described
  readonly #options: TableOptions
  #reading: Reading | undefined

  constructor(source: Described, options: TableOptions) {
    this.#source = source
    this.#options = options
    const { split } = source.parts
    if (!split) return
    this.#reading = this.#start({ ...split.plan, options, rows: split.expectedRows })
    split.begin(this.#reading.table)
  }

  /** Decides the column types from the first blocks, unless they are known. */
  planFrom(blocks: readonly ColumnBlock[]): TablePlan {
    this.#reading ??= this.#start(planOf(this.#source, blocks, this.#options))
    return this.#reading.plan
  }

  /** Returns whether the limit of the option `rows` is reached. */
  add(blocks: readonly ColumnBlock[]): boolean {
    const limit = this.#options.rows ?? Number.POSITIVE_INFINITY
    this.planFrom(blocks)
    const { table, cells } = this.#reading!
    for (const block of blocks) {
      const [before, skipped] = [table.rows, Math.min(this.wanted.skip, block.rows)]
      table.enter(block.path)
      if (cells.follow(block.texts)) table.forgetTexts()
      for (let from = skipped, count = 0; from < block.rows && table.rows < limit; from += count) {
        // The first pieces are short, because their rows decide how the target and the categories are stored.
        const most = Math.min(Math.max(recordsAtOnce, table.rows), block.cells?.missing.length ?? recordsAtOnce)
        count = Math.min(most, block.rows - from, limit - table.rows)
        const at = block.cells ? from : 0
        if (cells.forgetIfMany()) table.forgetTexts()
        table.add(cells.fill(block, at, from, count, table.label.wantsText), at, 1, count, (r) => lineIn(block, from + r), limit)
      }
      this.wanted.skip -= skipped
      this.#source.parts.count(block.path, table.rows - before, skipped)
      if (table.rows >= limit) return true
    }
    return false
  }

  /** @throws {DataError} if there are no rows */
  finish(): Dataset {
    const [{ area, path, parts }, reading] = [this.#source, this.#reading]
    if (parts.split) return parts.split.finish(reading!.table, {})
    if (reading && reading.table.rows > 0) {
      const dataset = reading.table.finish(reading.plan.assumed)
      parts.settled = { columns: plainColumns(reading.table.findings, dataset) }
      return dataset
    }
    const got = reading ? 'rows that were all left out' : 'an empty table'
    throw noRows({ area, path, line: 1 }, got, 'check the path, target, skipRows and missing')
  }

  #start(plan: TablePlan): Reading {
    const { columns: found, options, days, rows } = plan
    const cells = new ValueCells(found, days)
    const table = new Table(found, options, (number) => cells.textAt(number), rows, this.#source.parts.split?.room)
    table.merged = new MergedTexts(found, (number) => cells.sourceText(number))
    this.wanted.skip = options.skipRows ?? 0
    this.wanted.areTypesKnown = true
    this.wanted.ignored = new Set(found.roles.flatMap((role, column) => (role === 'ignored' ? [column] : [])))
    this.wanted.mayRound = new Set(found.names?.filter((_, c) => /numeric|ignored/.test(found.roles[c]) && !refusesNumbers(found, c)))
    return { table, cells, plan }
  }
}

/** Converts a value to text. Returns undefined for missing values, lists and objects. @param order - Set if the numbers are days */
function textOf(value: unknown, order?: DateOrder): string | undefined {
  if (typeof value === 'string') return value.trim().normalize('NFC')
  if (typeof value === 'number') return Number.isNaN(value) ? undefined : order ? textOfDays(value, order === 'time') : String(value)
  if (isMessages(value)) return written(value)
  return typeof value === 'boolean' || typeof value === 'bigint' ? String(value) : undefined
}

/** The column `tools` of conversations has lists of objects. Like messages, they are kept as their JSON. */
const toolsAsText = (value: unknown): unknown => (Array.isArray(value) && value.every(isNested) ? written(value) : value)

function written(value: object): string {
  const plain = value instanceof Uint8Array ? Buffer.from(value) : value
  return JSON.stringify(plain, (_, part: unknown) => (typeof part === 'bigint' ? JSON.rawJSON(String(part)) : part))
}

/** Converts typed values to the cells of a {@link Table}. */
class ValueCells {
  /** The cell buffer for sources that do not provide one. */
  #own: CellBlock | undefined
  readonly texts: string[] = ['']
  /** The same texts as the source has them. */
  readonly #sourceTexts: (string | null)[] = [null]
  /** The index in `texts` of each raw value. Different raw values may have equal texts. */
  readonly #numbers = new Map<unknown, number>()
  readonly #table: TableColumns
  readonly #days: ColumnFacts['days']
  #pool: TextPool | undefined
  #generation: number | undefined

  constructor(table: TableColumns, days: ColumnFacts['days']) {
    this.#table = table
    this.#days = days
  }

  textAt(number: number): string {
    return number < firstPooled ? this.texts[number] : this.#pool!.at(number)
  }

  sourceText(number: number): string | null {
    return number < firstPooled ? this.#sourceTexts[number] : this.#pool!.unchanged(number)
  }

  /** Takes the pool of the next block, and returns whether its ids have changed their meaning. */
  follow(pool: TextPool | undefined): boolean {
    const isChanged = pool !== this.#pool || pool?.generation !== this.#generation
    this.#pool = pool
    this.#generation = pool?.generation
    return isChanged
  }

  /** Clears `texts` if it has grown too large, and returns whether it did. */
  forgetIfMany(): boolean {
    if (this.texts.length < manyTexts) return false
    this.texts.length = 1
    this.#numbers.clear()
    this.#sourceTexts.length = 1
    return true
  }

  /**
   * Writes `count` rows, starting at row `from`, to the cells from `at` on. Categories become text, as does the target if `areLabelsText`.
   */
  fill(block: ColumnBlock, at: number, from: number, count: number, areLabelsText: boolean): CellBlock {
    if (!block.cells) this.#own ??= CellBlock.ofColumns(block.columns.length, recordsAtOnce)
    const filled = block.cells ?? this.#own!
    const { cells, words, columnStep } = filled
    for (const [c, column] of block.columns.entries()) {
      const role = this.#table.roles[c]
      if (role === 'ignored' || filled.pooled?.has(c)) continue
      const isText = role === 'categorical' || (role === 'label' && areLabelsText) || (!this.#days?.[c] && refusesNumbers(this.#table, c))
      if (!column && !isText && (role !== 'label' || filled.numbersFrom(at + c * columnStep, 1, count).length === count)) continue
      if (column instanceof Float64Array && !isText && areFinite(column.subarray(from, from + count))) {
        cells.set(column.subarray(from, from + count), at + c * columnStep)
        continue
      }
      const order = isText ? this.#days?.[c] : undefined
      const hasTools = this.#table.names?.[c] === 'tools'
      for (let r = 0, cell = at + c * columnStep; r < count; r++, cell++) {
        const value = column ? column[from + r] : cells[cell]
        if (typeof value === 'number' && !isText && Number.isFinite(value)) cells[cell] = value
        else if (typeof value === 'bigint' && !isText) cells[cell] = Number(value)
        else {
          cells[cell] = Number.NaN
          const number = this.#numberOf(
            order ? textOf(value, order) : hasTools ? toolsAsText(value) : (role === 'label' && textOfLabels(value)) || value,
          )
          if (number === undefined) throw this.#nested(block, c, from + r)
          words[2 * cell] = number
        }
      }
    }
    return filled
  }

  /** The index of a value in `texts`. Undefined for lists and objects. */
  #numberOf(value: unknown): number | undefined {
    const known = this.#numbers.get(value)
    if (known !== undefined) return known
    const text = textOf(value)
    if (text === undefined) return isNested(value) ? undefined : 0
    this.#numbers.set(value, this.texts.length)
    this.#sourceTexts.push(typeof value === 'string' ? value : text)
    return this.texts.push(text) - 1
  }

  #nested(block: ColumnBlock, column: number, row: number): Error {
    const { path, columns } = block
    const { area, names, roles } = this.#table
    const value = columns[column]![row] as object
    const isBinary = value instanceof Uint8Array
    const what = `${nameOfColumn(names, column)} contains ${isBinary ? 'binary data' : 'lists or objects'}`
    const places = columns.flatMap((each, c) => (roles[c] !== 'ignored' && (c === column || isNested(each?.[row])) ? [c] : []))
    const mend = `${isBinary ? 'save them as numbers or texts' : 'make a column of each of their values'}, or leave out columns with ignore: [${places.map((c) => named(names, c)).join(', ')}]`
    return fileFault({
      area,
      path,
      line: lineIn(block, row),
      what,
      expected: 'numbers and texts',
      got: written(value).slice(0, 40),
      mend,
      unreadable: places.map((c) => names?.[c] ?? c),
    })
  }
}

const lineIn = ({ line, lines }: ColumnBlock, row: number): number => lines?.[row] ?? line + row

const isNested = (value: unknown): boolean => typeof value === 'object' && value !== null

function areFinite(values: Float64Array): boolean {
  for (let at = 0; at < values.length; at++) if (!Number.isFinite(values[at])) return false
  return true
}
