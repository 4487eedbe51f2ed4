/** Parses objects and lists by the rules of the training rows. */
import { shownText } from '../../base/text/fault-text.ts'
import { cellFault } from '../cell-fault.ts'
import { dateExample, daysOfDate, daysOfNumber } from '../dates/date-text.ts'
import { numberFault } from '../require-numbers.ts'
import { CellFormats, noteUtc } from './cell-formats.ts'
import { checkedCells, type ReadingNotes } from './checked-rows.ts'
import { type ColumnBlock, type TrainedColumns, usedColumns } from './column-block.ts'
import { remembered } from './remembered.ts'
import { RowNotes } from './row-notes.ts'
import { categoryCoder, type ColumnInfo, meaningOf, missingTexts, numbersIn, type Table, textFault } from './table.ts'
import { blankText } from '../spellings.ts'

export interface ColumnReading {
  /** The precision to which numbers are rounded. */
  readonly dtype: Table['dtype']
  readonly notes: ReadingNotes
  /** Set if the rows are one of several blocks, or if the user has set a format. */
  readonly formats?: CellFormats | undefined
}

const name = 'the table'

/** @throws {DataError} {@link ShapeError} naming the first bad row of a column */
export function readColumns(rows: readonly unknown[], like: TrainedColumns, reading: ColumnReading): ColumnBlock {
  const { dtype, notes, formats = new CellFormats() } = reading
  const cells = withoutMarked(checkedCells(rows, like, notes, formats), formats.given.missingValues)
  const count = rows.length
  const byColumn = new Float64Array(cells.length)
  const known = like.columns
  const lookups = lookupsOf(known)
  const columns = like.columns.slice()
  for (const at of usedColumns(like)) {
    const column = known[at]
    const lookUp = lookups[at]
    let parse: Parser | undefined
    for (let row = 0, place = at * count; row < count; row++, place++) {
      let value = lookUp(cells[place])
      if (value === undefined) {
        if (!parse) {
          const coder = column.words && categoryCoder(column)
          const format = coder ? column : formats.of(at, column, cells.slice(place, (at + 1) * count))
          if (coder) columns[at] = { ...column, words: coder.words }
          parse = coder ? categoryParser(column, coder) : numberParser(format, notes)
        }
        value = parse(cells[place], row)
      }
      byColumn[place] = dtype === 'float32' ? Math.fround(value) : value
      if (Math.abs(byColumn[place]) === Number.POSITIVE_INFINITY)
        throw numberFault('predict: the rows cannot be used', { value, row, column: at }, { names: known.map((each) => each.name) })
    }
  }
  return { name, rows: count, columns, isNamed: like.isNamed, dtype, byColumn }
}

/** Reads objects and lists for the methods that return arrays, in float64 and with warnings. Other rows are returned unchanged. */
export function checkedRows<Rows>(rows: Rows, like: TrainedColumns): Rows | ColumnBlock {
  if (!Array.isArray(rows) || typeof rows[0] !== 'object' || rows[0] === null) return rows
  const notes = new RowNotes()
  const block = readColumns(rows, like, { dtype: 'float64', notes })
  notes.warn(like)
  return block
}

function withoutMarked(cells: unknown[], markers: readonly string[] | undefined): unknown[] {
  return markers ? cells.map((cell) => (markers.includes(String(cell).trim()) ? null : cell)) : cells
}

/** Most cells are numbers or known categories. A lookup returns undefined for the others, which need a parser. */
const lookupsOf = remembered((columns: readonly ColumnInfo[]) => columns.map(lookupOf))

const gaps: ReadonlyMap<unknown, number> = new Map([null, undefined, '', Number.NaN].map((missing) => [missing, Number.NaN]))

function lookupOf({ words, date, missing }: ColumnInfo): (cell: unknown) => number | undefined {
  if (!words) {
    const markers = numbersIn(missing)
    return (cell) => (typeof cell !== 'number' ? gaps.get(cell) : markers.includes(cell) ? Number.NaN : date ? gaps.get(cell) : cell)
  }
  const codes = codesOf(words)
  return (cell) => codes.get(cell)
}

const codesOf = remembered((words: readonly string[]): Map<unknown, number> => {
  const codes = new Map(gaps)
  // Cells are compared in their normal form, so other spellings need the parser.
  for (const [code, word] of words.entries()) if (word !== '' && word === word.normalize()) codes.set(word, code)
  if (codes.has(blankText)) codes.set('', codes.get(blankText)!)
  return codes
})

type Parser = (cell: unknown, row: number) => number

/** Parses equal cells once. */
function cached(parse: Parser): Parser {
  const parsed = new Map<unknown, number>()
  return (cell, row) => parsed.getOrInsertComputed(cell, () => parse(cell, row))
}

function categoryParser(column: ColumnInfo, coder: ReturnType<typeof categoryCoder>): Parser {
  return cached((cell, row) => {
    if (cell instanceof Date) return coder.ofNumber(daysOfCell(cell, column, row), isoDates)
    if (Number.isInteger(cell) && !Number.isSafeInteger(cell)) {
      const what = `data: column ${column.name} of ${name} has a number that has lost digits`
      throw cellFault(row, column.name, what, 'at most 15 digits', String(cell), 'write the code as a text, in quotes')
    }
    return typeof cell === 'number' ? coder.ofNumber(cell) : coder.ofText(String(cell).normalize())
  })
}

const isoDates: ColumnInfo = { name: '', date: 'year' }

/** This many days after 1970 are in 2052. A larger number is probably a day of Excel, which counts from 1900, or a timestamp. */
const mostDays = 30_000

function numberParser(column: ColumnInfo, notes: ReadingNotes): Parser {
  const missing = missingTexts([column])
  const markers = numbersIn(column.missing)
  const sayOfDays = (trained: string, given: string): void =>
    notes.say(
      shownText(`column ${column.name} had ${trained} in training, so its ${given} count as days since 1970-01-01 (give ${trained})`),
    )
  const wrongType = (got: string | number, row: number): Error => {
    const expected = `${dateExample(column.date!)}, as in training`
    return cellFault(
      row,
      column.name,
      `data: column ${column.name} of ${name} has the wrong type`,
      expected,
      got,
      'use the same type as in training',
    )
  }
  return cached((cell, row) => {
    noteUtc(column, cell, notes)
    if (cell instanceof Date) {
      if (column.date === 'time') throw wrongType(dateExample('year'), row)
      if (!column.date) sayOfDays('numbers', 'dates')
      return daysOfCell(cell, column, row)
    }
    if (typeof cell === 'number') {
      const days = daysOfNumber(cell)
      if (!(Math.abs(days) < mostDays)) throw wrongType(cell, row)
      if (days === cell) sayOfDays('dates', 'numbers')
      return days
    }
    const text = String(cell)
    if (missing.includes(text) || missing.includes(text.trim())) return Number.NaN
    const value = meaningOf(text.trim(), column)
    if (Number.isNaN(value)) throw textFault(name, column, text, row)
    return !column.date && markers.includes(value) ? Number.NaN : value
  })
}

function daysOfCell(cell: Date, column: ColumnInfo, row: number): number {
  if (!Number.isNaN(cell.getTime())) return daysOfDate(cell)
  const what = `table: column ${column.name} contains an invalid Date`
  throw cellFault(row, column.name, what, 'a valid one', 'Invalid Date', 'use null for a missing value')
}
