/** Reads objects, lists and texts for a model, whether they come from a script, a request or a JSON file. */
import { DataError, ShapeError } from '../../base/errors.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type CellFormats, isDated } from '../../data/preprocessing/cell-formats.ts'
import { checkedCells, type ReadingNotes } from '../../data/preprocessing/checked-rows.ts'
import { type TrainedColumns, usedColumns } from '../../data/preprocessing/column-block.ts'
import { readColumns } from '../../data/preprocessing/read-columns.ts'
import { meaningOf } from '../../data/preprocessing/table.ts'
import { missingWords } from '../../data/readers/table-columns.ts'
import { requireNumbers } from '../../data/require-numbers.ts'
import { firstNamed, textColumnOf, usualTextColumn } from '../../data/text-column.ts'
import type { Block, ColumnInputs, NumberInputs, SeriesInputs, TextInputs, ValueBlock } from './answerer.ts'
import { basename } from 'node:path'
import { isMessages } from '../../data/conversation.ts'
import { promptOfRecord, promptText } from '../../data/prompt-text.ts'
import { pairText } from '../pretrained/text-rows.ts'

type Fields = Readonly<Record<string, unknown>>

const isRecord = (row: unknown): row is Fields => kinds.object.fits(row) && !ArrayBuffer.isView(row)

/**
 * @param formats - Shared by all blocks of a request or a file
 * @throws {DataError} {@link ShapeError} naming a bad row
 */
export function readRows(
  inputs: NumberInputs | ColumnInputs | TextInputs | SeriesInputs,
  rows: readonly unknown[],
  notes: ReadingNotes,
  formats?: CellFormats,
): Block {
  if (inputs.kind === 'texts') return readTexts(inputs, rows, notes)
  if (inputs.kind === 'series') return rows.length > 0 ? inputs.datasetOf(rows, notes, formats) : { rows: 0, values: [] }
  if (inputs.kind === 'numbers' || (inputs.takesCodes && rows.every((row) => isNumberList(numbersOf(row, inputs.name)))))
    return readNumbers(inputs, rows)
  return readColumns(rows, inputs.like, { dtype: inputs.dtype, notes, formats })
}

export const isNumberList = (row: unknown): boolean =>
  ArrayBuffer.isView(row) || (Array.isArray(row) && row.every((cell) => typeof cell === 'number' || cell === null))

/** A row of numbers may be inside an object, under the name of the input. */
const numbersOf = (row: unknown, input: string): unknown => (isRecord(row) && Object.hasOwn(row, input) ? row[input] : row)

/** Joins a row that has the numbers of several inputs under their names. Other rows stay unchanged. */
function joinedRow(given: unknown, row: number, parts: NonNullable<NumberInputs['parts']>, width: number): unknown {
  if (!isRecord(given) || !parts.some(({ name }) => name !== 'x' && Object.hasOwn(given, name)) || parts.length < 2) return given
  const cells = new Array<unknown>(width).fill(0)
  for (const { name, start, end } of parts) {
    const own = ArrayBuffer.isView(given[name]) ? [...(given[name] as Float32Array)] : [given[name] ?? []].flat(5)
    if (own.length !== end - start) {
      const what = `predict: row ${row} does not fit the input ${name}`
      throw new ShapeError(faultText(what, `a list of ${end - start} numbers`, own.length, 'give every input under its name'), { row })
    }
    for (const [at, cell] of own.entries()) cells[start + at] = cell
  }
  return cells
}

function readNumbers(
  { name, width, dtype, parts = [], acceptsMissing = false }: Omit<NumberInputs, 'kind'>,
  rows: readonly unknown[],
): ValueBlock {
  const values = new (dtype === 'float64' ? Float64Array : Float32Array)(rows.length * width)
  const accepted = { missing: acceptsMissing, large: dtype === 'float64' }
  for (const [row, given] of rows.entries()) {
    const cells = numbersOf(joinedRow(given, row, parts, width), name)
    // Nested lists are the rows and channels of an image. A list with as many elements as the input has none.
    const depth = Array.isArray(cells) && cells.length === width ? 1 : 4
    const numbers = (isNumberList(cells) ? cells : [cells].flat(depth).map(numberOfCell)) as ArrayLike<number | null>
    if (numbers.length !== width || isRecord(cells)) {
      const got = kinds.array.fits(cells) ? `a list of ${numbers.length}` : shown(given)
      const what = `predict: row ${row} does not fit the input ${name}`
      throw new ShapeError(faultText(what, `a list of ${width} numbers`, got, 'give the columns in the order of training'), { row })
    }
    requireNumbers(`predict: ${name} cannot be used`, numbers, width, accepted, { row })
    for (let at = 0; at < width; at++) values[row * width + at] = numbers[at] ?? Number.NaN
  }
  return { rows: rows.length, values }
}

/** A text counts as in a file. Any other value stays, so that the error can show it. */
function numberOfCell(cell: unknown): unknown {
  if (typeof cell === 'bigint') return Number(cell)
  if (typeof cell !== 'string') return cell
  if (missingWords.includes(cell.trim())) return null
  const value = meaningOf(cell.trim(), {})
  return Number.isNaN(value) ? cell : value
}

/**
 * A row is the text itself, or an object or a list that contains it. A missing text is empty.
 * @param isChosen - Read no other column, even if the rows lack this one
 */
export function readTexts(
  { column, secondColumn, isPrompt, learned }: Omit<TextInputs, 'kind'>,
  rows: readonly unknown[],
  notes: ReadingNotes,
  isChosen = false,
): ValueBlock<readonly string[]> {
  if (secondColumn !== undefined)
    return { rows: rows.length, values: rows.map((each, row) => pairText(each, [column!, secondColumn], row)) }
  const wanted = column ?? 'text'
  const keyIn = (row: object): string | undefined =>
    isChosen ? firstNamed(Object.keys(row), [wanted]) : usualTextColumn(Object.keys(row), column, isPrompt)
  const objects = rows.filter((row) => typeof row === 'object' && row !== null).filter((row) => !isPrompt || !isMessages(row))
  const other = isChosen || objects.length === 0 || objects.some(keyIn) ? undefined : textColumnOf(objects, column)
  const cellOf = (row: object): unknown => {
    const key = other ?? keyIn(row)
    if (key !== undefined && Object.hasOwn(row, key)) return (row as Fields)[key]
    return notes.lacks(other ?? wanted, undefined)
  }
  notes.checked(rows.length)
  const values = rows.map((given, row) => {
    if (isPrompt && isMessages(given)) return promptText(given, undefined, {}, row)
    const cell = (typeof given === 'object' && given !== null ? cellOf(given) : given) ?? ''
    if (isPrompt && isRecord(given) && (typeof cell === 'string' || Array.isArray(cell)))
      return promptOfRecord(given, other ?? keyIn(given) ?? wanted, learned, row)
    if (typeof cell !== 'object' && typeof cell !== 'function') return String(cell)
    const got = `${shown(cell)} in row ${row}`
    throw new DataError(faultText('predict: the texts cannot be read', 'a text', got, 'give one text for each row'), { row })
  })
  return { rows: rows.length, values }
}

/**
 * Looks at a block before any is read, because only a late row may show whether the day or the month comes first.
 * @returns whether all columns of dates are decided
 */
export function decideDates(like: TrainedColumns, rows: readonly unknown[], formats: CellFormats): boolean {
  const open = [...usedColumns(like)].filter((at) => isDated(like.columns[at]) && !formats.isDecided(at))
  const cells = open.length > 0 ? checkedCells(rows, like, undefined, formats) : []
  for (const at of open) formats.of(at, like.columns[at]!, cells.slice(at * rows.length, (at + 1) * rows.length))
  return open.every((at) => formats.isDecided(at))
}

/** Converts the row in an error from its block to the whole input. @param file - The path of the input, if it is a file */
export function inWhole(error: unknown, rowsBefore: number, file?: string): unknown {
  if (!(error instanceof DataError || error instanceof ShapeError) || typeof error.details['row'] !== 'number') return error
  if ('file' in error.details) return error
  const row = rowsBefore + error.details['row']
  const place = file && !error.message.includes(basename(file)) ? ` of ${basename(file)}, counted from 0` : ''
  const pattern = new RegExp(`(?<=(?: in|^\\w+:) row )${error.details['row']}\\b(, column \\d+(?: \\(.*?\\)(?= \\())?)?`)
  const message = error.message.replace(pattern, (_, column = '') => `${row}${column}${place}`).replace(/(, counted from 0)(?= \w)/, '$1,')
  const Fault = error instanceof DataError ? DataError : ShapeError
  return new Fault(message, { ...error.details, row, ...(file && { file }) })
}
