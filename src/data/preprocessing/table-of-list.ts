import { cellFault } from '../cell-fault.ts'
import { daysOfDate } from '../dates/date-text.ts'
import type { Cell, Column, Table } from './table.ts'

/** A table of objects, or of lists of values. */
export function tableOfList(rows: readonly (Readonly<Record<string, Cell>> | readonly Cell[])[]): Table {
  const isNamed = !Array.isArray(rows[0])
  const keys = isNamed ? [...new Set(rows.flatMap((row) => Object.keys(row)))] : placeNames((rows[0] as readonly Cell[]).length)
  const columns = keys.map((name, at) => {
    const key = isNamed ? name : at
    // An inherited property, such as `constructor`, counts as a missing value.
    const cells = rows.map((row) => (Object.hasOwn(row, key) ? (row as Readonly<Record<string, Cell>>)[key] : undefined))
    const invalid = cells.findIndex((cell) => cell instanceof Date && Number.isNaN(cell.getTime()))
    if (invalid >= 0) {
      const what = `table: column ${name} contains an invalid Date`
      throw cellFault(invalid, name, what, 'a valid one', 'Invalid Date', 'use null for a missing value')
    }
    return { name, ...columnOf(cells) }
  })
  return {
    name: 'the table',
    rows: rows.length,
    columns: columns.map(({ values: _, ...column }) => column),
    isNamed,
    dtype: 'float64',
    read: (column, start, end) => columns[column].values.subarray(start, end),
  }
}

/** Converts cells to a column. If any cell is text, all cells are read as categories. */
function columnOf(cells: readonly Cell[]): Omit<Column, 'name'> {
  const isMissing = (cell: Cell): boolean => cell === undefined || cell === null || cell === '' || Number.isNaN(cell)
  const date = cells.some((cell) => cell instanceof Date) ? ({ date: 'year' } as const) : {}
  if (cells.every((cell) => isMissing(cell) || typeof cell === 'number' || cell instanceof Date)) {
    const numberOf = (cell: Cell): number => (cell instanceof Date ? daysOfDate(cell) : isMissing(cell) ? Number.NaN : (cell as number))
    return { ...date, values: Float64Array.from(cells, numberOf) }
  }
  // `é` may be one code point, or an `e` with a combining mark. Both are the same category.
  const textOf = (cell: Cell): string => (cell instanceof Date ? cell.toISOString() : String(cell).normalize())
  const words = [...new Set(cells.filter((cell) => !isMissing(cell)).map(textOf))].sort()
  const numbers = new Map(words.map((word, number) => [word, number]))
  return { words, values: Float64Array.from(cells, (cell) => (isMissing(cell) ? Number.NaN : numbers.get(textOf(cell))!)) }
}

let lastPlaceNames: readonly string[] = []

/** `x0`, `x1`, … The last result is kept, because sparse rows may have very many columns. */
export function placeNames(width: number): readonly string[] {
  if (lastPlaceNames.length !== width) lastPlaceNames = Array.from({ length: width }, (_, at) => `x${at}`)
  return lastPlaceNames
}
