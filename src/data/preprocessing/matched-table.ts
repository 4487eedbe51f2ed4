/**
 * Reads rows in the columns of the training rows. Most rows of a service contain only numbers and known categories. They are looked up
 * directly, because finding their own columns and categories first would take longer than the prediction.
 */
import { kinds } from '../../base/option-checks.ts'
import { daysOfNumber } from '../dates/date-text.ts'
import { remembered } from './remembered.ts'
import { type ColumnInfo, matchColumns, missingTexts, numbersIn, type Table, type TableRows, tableOf } from './table.ts'

type Like = Pick<Table, 'columns' | 'isNamed'>

/** Equals `matchColumns(tableOf(rows), like, needed)`, and throws the same errors. */
export function matchedTable(rows: TableRows | Table, like: Like, needed?: ReadonlySet<number>): Table {
  if (isTable(rows)) return matchColumns(rows, like, needed)
  return lookedUp(rows, like, needed) ?? matchColumns(tableOf(rows), like, needed)
}

const isTable = (rows: TableRows | Table): rows is Table => typeof (rows as Partial<Table> | undefined)?.read === 'function'

/** Returns undefined if a row needs a conversion or is invalid. */
function lookedUp(rows: TableRows, { columns, isNamed }: Like, needed: ReadonlySet<number> | undefined): Table | undefined {
  if (!Array.isArray(rows) || rows.length === 0) return undefined
  const byName = !Array.isArray(rows[0])
  const readers = readersOf(columns)
  const count = rows.length
  const values = new Float64Array(count * columns.length)
  for (let row = 0; row < count; row++) {
    const cells = rows[row] as Readonly<Record<string, unknown>>
    if (byName ? !kinds.object.fits(cells) : !Array.isArray(cells) || cells.length !== columns.length) return undefined
    // An invalid date is an error even in a column that is not needed.
    if (Object.values(cells).some(isInvalidDate)) return undefined
    for (let at = 0; at < columns.length; at++) {
      const key = byName ? columns[at].name : at
      // If the training columns had no names, objects are matched by name only if they have all of `x0`, `x1`, …
      if (needed?.has(at) === false && (isNamed || Object.hasOwn(cells, key))) continue
      const value = Object.hasOwn(cells, key) ? readers[at](cells[key]) : undefined
      if (value === undefined) return undefined
      values[at * count + row] = value
    }
  }
  return {
    name: 'the table',
    rows: count,
    columns,
    isNamed,
    dtype: 'float64',
    read(column, start, end, into = new Float64Array(end - start)) {
      for (let i = 0, from = column * count + start; i < end - start; i++) into[i] = values[from + i]
      return into
    },
  }
}

const isInvalidDate = (cell: unknown): boolean => cell instanceof Date && Number.isNaN(cell.getTime())

/** Returns the number or the category code of a cell, or undefined if it cannot be looked up. */
type CellReader = (cell: unknown) => number | undefined

const readersOf = remembered((columns: readonly ColumnInfo[]): CellReader[] => columns.map(readerOf))

function readerOf(column: ColumnInfo): CellReader {
  const codes = new Map<unknown, number>([null, undefined, '', Number.NaN].map((missing) => [missing, Number.NaN]))
  if (!column.words) {
    const gaps = numbersIn(column.missing)
    return (cell) =>
      typeof cell !== 'number' ? codes.get(cell) : gaps.includes(cell) ? Number.NaN : column.date ? daysOfNumber(cell) : cell
  }
  // Cells are compared in their normal form, so other spellings need the conversion.
  const add = (text: string, code: number): unknown => text !== '' && text === text.normalize() && codes.set(text, code)
  for (const text of missingTexts([column])) add(text, Number.NaN)
  for (const [code, word] of column.words.entries()) add(word, code)
  return (cell) => codes.get(cell)
}
