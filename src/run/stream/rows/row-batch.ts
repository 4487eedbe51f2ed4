import { daysOfDate } from '../../../data/dates/date-text.ts'
import { excerpt } from '../../../data/files/file-fault.ts'
import { amountOf, numberOf } from '../../../data/readers/number-text.ts'
import { missingLabels, missingWords } from '../../../data/readers/table-columns.ts'
import { meaningOf, numbersIn } from '../../../data/preprocessing/table.ts'
import { mostLiveClasses, type RawRows } from '../../../systems/streams/parts/live-rows.ts'
import { derive } from './derived-features.ts'
import { categoriesOf, sharedCode, type StreamColumn, type StreamTable, textOfCell } from './stream-table.ts'
import { HiddenWords } from './hidden-words.ts'
import { alikeFinder } from '../../../data/readers/alike-classes.ts'
import { ColumnSum, hasTotals } from '../../../data/readers/total-rows.ts'
import { isMarker } from '../../../data/readers/mixed-column.ts'

/** Longer texts get no code of their own, and cannot be classes. */
const mostWordLength = 200
/** The squares of larger numbers could overflow in the sums of a learner. */
const largest = 1e100

/** With more classes, a new one is not compared with the others. */
const fewClasses = 100

/** These few columns show a row of totals, at little cost for each row. */
const summedColumns = 4

/** Further new columns get no note. */
const mostNewColumns = 20

/** Rows for the workers, with what the driver needs to label their predictions. */
export interface LabelledRows extends RawRows {
  /** The number of each row in the stream, from 1. Bad rows have numbers too. */
  readonly numbers: readonly number[]
  /** The texts of the kept fields of each row; empty if no field is kept. */
  readonly kept: readonly (readonly string[])[]
  /** The numbers of the bad rows that get an empty prediction. */
  readonly bad?: readonly number[]
}

/** Converts the cells of a column to numbers. */
class ColumnReader {
  readonly column: StreamColumn
  readonly #codes: Map<string, number>
  readonly #hidden: HiddenWords
  readonly #missing: ReadonlySet<string>
  readonly #missingNumbers: readonly number[]

  constructor(column: StreamColumn, missing: readonly string[]) {
    this.column = column
    this.#codes = new Map(column.words?.map((word, code) => [word, code]))
    this.#hidden = new HiddenWords(column.words ?? [])
    this.#missing = new Set(['', ...(column.missing ?? missing)])
    this.#missingNumbers = numbersIn(column.missing)
  }

  /** Returns NaN for a missing value, and undefined if the cell is not a number. */
  numberIn(cell: unknown): number | undefined {
    let value: number
    if (typeof cell === 'number') {
      if (Number.isNaN(cell) || (this.#missingNumbers.length > 0 && this.#missingNumbers.includes(cell))) return Number.NaN
      value = this.column.date ? Number.NaN : cell
    } else if (cell instanceof Date) value = daysOfDate(cell)
    else {
      const text = textOfCell(cell)?.trim()
      if (text === undefined) return undefined
      if (this.#missing.has(text)) return Number.NaN
      const { date, unit, isAmount, decimal = '.' } = this.column
      value = date || unit ? Number.NaN : (isAmount ? amountOf : numberOf)(text, decimal)
      if (Number.isNaN(value)) value = meaningOf(text, this.column)
      if (Number.isNaN(value) && isMarker(text)) return Number.NaN
    }
    return Math.abs(value) <= largest ? value : undefined
  }

  /** Returns the code of a known text, NaN for a missing value, and otherwise the text in its normal form. */
  codeIn(text: string): number | string {
    const code = this.#codes.get(text)
    if (code !== undefined) return code
    const word = text.trim().normalize()
    return this.#missing.has(word) ? Number.NaN : (this.#codes.get(word) ?? word)
  }

  /** The code of a category that {@link codeIn} does not know. */
  codeOfRare(word: string, person: string | number, table: StreamTable): number {
    const { codes = table.maxCategories } = this.column
    const code = word.length <= mostWordLength ? this.#hidden.codeOf(word, person, codes - 1) : undefined
    if (code !== undefined && this.column.words![code] === word) this.#codes.set(word, code)
    return code ?? sharedCode(table, this.column, word)
  }

  /** Gives a new class the next code. */
  learn(word: string): number {
    this.#codes.set(word, this.#codes.size)
    return this.column.words!.push(word) - 1
  }
}

export const badRowRules = ['stop', 'empty', 'skip'] as const
export type BadRows = (typeof badRowRules)[number]

type OnBadRow = (row: number, line: number | undefined, problem: string) => void

/** Collects rows as numbers until the workers take them. It counts and reports the rows that it cannot use. */
export class RowBatch {
  readonly table: StreamTable
  /** The number of values of a row, including the derived ones. */
  readonly width: number
  /** The number of all rows so far, and of the bad ones among them. */
  readonly counts: { rows: number; badRows: number }
  /** Set while a last line without a line end is read. If `leavesBad`, a bad row is neither counted nor reported, but sets `isLeft`. */
  openLine: { readonly mayCutTarget: boolean; readonly leavesBad: boolean; isLeft?: true } | undefined
  /** Is called once for each column that was not among the first rows. */
  onNewColumn: ((name: string, row: number) => void) | undefined
  /** What happens to a bad row, besides its report. */
  badRows: BadRows = 'skip'
  /** The problem of the bad row that has ended the reading. */
  stoppedBy: string | undefined
  #bad: number[] = []
  readonly #seenNames: Set<string>
  #lastRow: number
  readonly #onBadRow: OnBadRow
  readonly #readers: readonly ColumnReader[]
  readonly #target: ColumnReader | undefined
  /** The first columns of numbers, with −1 for the target, and their sums. */
  readonly #summed: readonly number[]
  readonly #sums: readonly ColumnSum[]
  #features = new Float64Array(0)
  #targets: number[] = []
  #numbers: number[] = []
  #kept: string[][] = []

  /** @param lastRow - The number of the last row to read */
  constructor(table: StreamTable, counts: RowBatch['counts'], lastRow: number, onBadRow: OnBadRow) {
    this.table = table
    this.width = categoriesOf(table).length
    this.counts = counts
    this.#lastRow = lastRow
    this.#seenNames = new Set(table.names)
    this.#onBadRow = onBadRow
    this.#readers = table.features.map((column) => new ColumnReader(column, missingWords))
    this.#target = table.target && new ColumnReader(table.target, missingLabels)
    const columns = [table.target, ...table.features]
    this.#summed = columns.flatMap((column, at) => (column && !column.words && !column.date ? at - 1 : [])).slice(0, summedColumns)
    this.#sums = this.#summed.map(() => new ColumnSum())
  }

  /** The number of rows that wait for the workers. */
  get rows(): number {
    return this.#numbers.length
  }

  /** Whether the last row has been read. */
  get isComplete(): boolean {
    return this.counts.rows >= this.#lastRow
  }

  /** The numbers of the waiting rows. */
  get numbers(): readonly number[] {
    return this.#numbers
  }

  /** Lets `read` add rows after the last one. */
  withoutLimit(read: () => void): void {
    const lastRow = this.#lastRow
    this.#lastRow = Number.POSITIVE_INFINITY
    read()
    this.#lastRow = lastRow
  }

  /** Reports the names that are new in the next row. */
  noteColumns(names: readonly string[]): void {
    const seen = this.#seenNames
    for (const name of names) {
      if (name === '' || seen.has(name) || seen.size >= this.table.names.length + mostNewColumns) continue
      seen.add(name)
      this.onNewColumn?.(name, this.counts.rows + 1)
    }
  }

  reject(line: number | undefined, problem: string): void {
    if (this.openLine?.leavesBad) {
      this.openLine.isLeft = true
      return
    }
    this.counts.badRows++
    const row = ++this.counts.rows
    if (this.badRows === 'stop') {
      this.#lastRow = row
      this.stoppedBy = `${line === undefined ? `row ${row}` : `line ${line}`}: ${problem}`
      return
    }
    if (this.badRows === 'empty') this.#bad.push(row)
    this.#onBadRow(row, line, problem)
  }

  /** Adds a row, or rejects it. A bad row adds no category and no class. @param cells - In the order of `table.names` */
  add(cells: ArrayLike<unknown>, line?: number): void {
    const readers = this.#readers
    const first = this.rows * this.width
    if (first + this.width > this.#features.length) {
      const grown = new Float64Array(2 * (first + this.width))
      grown.set(this.#features)
      this.#features = grown
    }
    const features = this.#features
    let hasNewWords = false
    for (let j = 0; j < readers.length; j++) {
      const reader = readers[j]!
      const cell = cells[reader.column.field]
      const text = reader.column.words && textOfCell(cell)
      const value = text === undefined ? (reader.column.words ? undefined : reader.numberIn(cell)) : reader.codeIn(text)
      if (value === undefined) return this.reject(line, problemOf(reader.column, cell))
      if (typeof value === 'string') hasNewWords = true
      features[first + j] = typeof value === 'string' ? -1 : value
    }
    const target = this.#targetIn(cells)
    if (typeof target === 'string') return this.reject(line, target)
    if (this.#isTotal(first, target)) return this.reject(line, 'the row has the sums of the rows above it')
    if (hasNewWords) this.#learnWords(cells, first)
    if (this.table.derived) this.#derive(cells, first)
    this.#targets.push(target)
    this.#numbers.push(++this.counts.rows)
    if (this.table.kept.length > 0) this.#kept.push(this.table.kept.map((field) => textOfCell(cells[field]) ?? ''))
  }

  /** Removes and returns the waiting rows. */
  take(): LabelledRows {
    const { rows } = this
    const features = this.#features.slice(0, rows * this.width)
    const taken = { rows, features, targets: new Float64Array(this.#targets), numbers: this.#numbers, kept: this.#kept, bad: this.#bad }
    this.#bad = []
    this.#targets = []
    this.#numbers = []
    this.#kept = []
    return taken
  }

  /** Whether the row that begins at `first` has the totals of the earlier ones. If not, it adds to them. */
  #isTotal(first: number, target: number): boolean {
    const row = this.#summed.map((j) => (j < 0 ? target : this.#features[first + j]!))
    const sums = this.#sums
    if (hasTotals(row, (value, at) => sums[at]!.isBelow(value) && sums[at]!.equals(value))) return true
    for (let at = 0; at < row.length; at++) sums[at]!.add(row[at]!)
    return false
  }

  #derive(cells: ArrayLike<unknown>, first: number): void {
    const { derived, features } = this.table
    derive(derived!, this.#features.subarray(first), features.length, (j) => textOfCell(cells[features[j]!.field])!)
  }

  #learnWords(cells: ArrayLike<unknown>, first: number): void {
    const { person } = this.table
    const owner = (person !== undefined && textOfCell(cells[person])) || this.counts.rows
    for (const [j, reader] of this.#readers.entries()) {
      const { words, field } = reader.column
      if (!words || this.#features[first + j] !== -1) continue
      this.#features[first + j] = reader.codeOfRare(reader.codeIn(textOfCell(cells[field])!) as string, owner, this.table)
    }
  }

  /** Returns the value or the class of a row, NaN if it has none, or else the problem. */
  #targetIn(cells: ArrayLike<unknown>): number | string {
    const reader = this.#target
    if (reader === undefined) return Number.NaN
    const { column } = reader
    const cell = cells[column.field]
    if (!column.words) return reader.numberIn(cell) ?? problemOf(column, cell)
    const text = textOfCell(cell)
    if (text === undefined) return problemOf(column, cell)
    let word = reader.codeIn(text)
    // `+1`, `1.0` and `1` are the same class.
    if (typeof word === 'string' && /^[+-]?(0|[1-9]\d{0,14})([.,]0*)?$/.test(word)) word = reader.codeIn(String(Number.parseInt(word, 10)))
    if (typeof word === 'number') return word
    const start = word
    const whole = this.openLine?.mayCutTarget ? column.words.find((known) => known.startsWith(start)) : undefined
    if (whole !== undefined) return `the last line looks half written — expected ${excerpt(whole)} or a line end, got ${excerpt(text)}`
    const alike = column.words.length < fewClasses ? alikeFinder(column.words)(word) : undefined
    if (alike !== undefined) return alike
    const fault = (expected: string): string =>
      `${column.name} cannot be a class — expected ${expected}, got ${excerpt(text)} (if the targets are numbers, start again with task: 'values')`
    if (word.length > mostWordLength) return fault(`at most ${mostWordLength} characters`)
    if (column.words.length === mostLiveClasses) return fault(`one of the first ${mostLiveClasses} classes`)
    if (this.table.hasWholeClasses && /^[+-]?\d*[.,]\d+$/.test(word)) return fault('an integer, as in the first rows')
    return reader.learn(word)
  }
}

function problemOf({ name, words, date }: StreamColumn, cell: unknown): string {
  const text = textOfCell(cell)
  const expected = words ? 'a text or a number' : date ? 'a date or time, as in the first rows' : 'a number up to 1e100'
  return `${name} cannot be read — expected ${expected}, got ${text === undefined ? 'a list or an object' : excerpt(text)}`
}
