/** Finds the texts in rows of any form, and turns them into rows of tokens. */
import { type Dataset, isDataset, type RowOrder } from '../../data/dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import type { TextJSON } from '../onnx/metadata.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { respelled } from '../../data/preprocessing/column-places.ts'
import { type Table, tableOf } from '../../data/preprocessing/table.ts'
import { tokenizerOf } from './tokenizer.ts'
import { chosenColumn, sampleRows, textColumnOf, usualTextColumn } from '../../data/text-column.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { chatColumns, isConversation, isMessages } from '../../data/conversation.ts'
import { promptOfRecord, promptText, sideCells, sideColumns } from '../../data/prompt-text.ts'

/** The texts of some rows. A missing text is empty. */
export interface Texts {
  readonly texts: readonly string[]
  /** The column that has them, if the rows are a table with named columns. */
  readonly column?: string
}

/** Whether the rows are already numbers, or datasets of tokens. */
export function areTokens(rows: unknown): boolean {
  if (isDataset(rows)) return rows.features.dtype === 'int32' && !rows.categories
  if (isConversation(rows) || (Array.isArray(rows) && isMessages(rows[0]))) return false
  if (!Array.isArray(rows)) return typeof rows !== 'string' && !(kinds.object.fits(rows) && Object.values(rows as object).some(isText))
  const first: unknown = rows[0]
  return rows.length === 0 || typeof first === 'number' || ArrayBuffer.isView(first) || (Array.isArray(first) && !first.some(isText))
}

const isText = (value: unknown): value is string => typeof value === 'string'

/**
 * The texts of a list of texts, a list of rows or a dataset.
 * @param column - The column to read (default: the one with the longest texts)
 * @throws {DataError} if the rows have no such column
 */
export function textsOf(rows: unknown, column: string | undefined): Texts {
  if (isDataset(rows)) return textsOfTable(rows, column)
  if (!Array.isArray(rows)) {
    const fix = isText(rows) ? "write ['…']" : 'write [{ … }]'
    throw new ConfigError(faultText('predict: the rows cannot be read', 'a list of texts or of rows', shown(rows), fix))
  }
  if (!rows.some((row) => typeof row === 'object' && row !== null)) return { texts: rows.map(cellText) }
  // The cells are read directly, because a table would turn a text such as `None` or `1984` into something else.
  const cell = (row: unknown, name: string): unknown => (row as Readonly<Record<string, unknown>> | undefined)?.[name]
  const name = textColumnOf(rows, column)
  return { texts: rows.map((row) => cellText(cell(row, name))), column: name }
}

/** Like {@link textsOf}, for a language model. A conversation becomes its JSON. */
export function promptsOf(given: unknown, text: TextJSON): readonly string[] {
  const rows = isConversation(given) ? [given] : given
  const usual = (names: readonly string[]): string => usualTextColumn(names, text.column, true)!
  const hasPrompts = (names: readonly string[] = []): boolean =>
    ['prompt', 'instruction', ...chatColumns].some((name) => names.includes(name!))
  if (isDataset(rows) && hasPrompts(rows.featureNames)) {
    const [names, columns] = [rows.featureNames!, new Map<string, readonly string[]>()]
    const cellsOf = (name: string) => (names.includes(name) ? columns.getOrInsertComputed(name, () => textsOf(rows, name).texts) : [])
    const sides = sideColumns(usual(names), names, text)
    return cellsOf(usual(names)).map((cell, row) =>
      promptText(
        cell,
        undefined,
        sideCells(sides, (name) => cellsOf(name)[row]),
        row,
      ),
    )
  }
  const hasPrompt = (row: unknown): boolean => isMessages(row) || (kinds.object.fits(row) && hasPrompts(Object.keys(row as object)))
  if (!Array.isArray(rows) || !rows.some(hasPrompt)) return textsOf(rows, text.column).texts
  return rows.map((each, row) => {
    const name = kinds.object.fits(each) ? usual(Object.keys(each)) : undefined
    return name === undefined ? promptText(each, name, {}, row) : promptOfRecord(each, name, text, row)
  })
}

/** The texts that an encoder reads. If it reads two columns, each text is the JSON of a pair. */
export function inputTexts(rows: unknown, { column, secondColumn }: TextJSON): readonly string[] {
  if (secondColumn === undefined) return textsOf(rows, column).texts
  if (Array.isArray(rows)) return rows.map((each, row) => pairText(each, [column!, secondColumn], row))
  const [first, second] = [column, secondColumn].map((name) => textsOf(rows, name)) as [Texts, Texts]
  if (first.column !== undefined && first.column === second.column) throw noPair([column!, secondColumn], `only ${first.column}`, 0)
  return first.texts.map((text, row) => JSON.stringify([text, second.texts[row]]))
}

/** The JSON of the two texts of a row, which is an object, a list of two texts, or that JSON already. */
export function pairText(given: unknown, names: readonly string[], row: number): string {
  const value = Object(isText(given) ? objectIn(given) : given) as Readonly<Record<string, unknown>>
  const cells = Array.isArray(value) ? value : names.map((name) => respelled(value, names)[name])
  if (cells.length !== 2 || cells.includes(undefined)) throw noPair(names, shown(given), row)
  return JSON.stringify(cells.map((cell) => cellText(cell, row)))
}

function noPair(names: readonly string[], got: string, row: number): DataError {
  const fix = 'give both columns, or a list of two texts'
  return new DataError(faultText('predict: the model reads two texts', names.join(' and '), `${got} in row ${row}`, fix), { row })
}

function cellText(cell: unknown, row?: number): string {
  if (isText(cell) || typeof cell === 'number') return String(cell)
  if (cell === undefined || cell === null) return ''
  const where = row === undefined ? '' : ` in row ${row}`
  throw new DataError(faultText('predict: the texts cannot be read', 'a text', `${shown(cell)}${where}`, 'give only texts, or only rows'))
}

function textsOfTable(rows: Dataset, column: string | undefined): Texts {
  const table = tableOf(rows)
  const names = table.columns.map(({ name }) => name)
  const sample = (name: string): readonly string[] => table.columns[names.indexOf(name)]!.words?.slice(0, sampleRows) ?? []
  const name = chosenColumn(table.name, names, column, sample)
  return { texts: textColumn(table, names.indexOf(name)), ...(table.isNamed && { column: name }) }
}

function textColumn({ columns, rows, read }: Table, at: number): string[] {
  const { words } = columns[at]!
  return Array.from(read(at, 0, rows), (code) => (Number.isNaN(code) ? '' : (words?.[code] ?? String(code))))
}

/** The tokens of each text. Equal texts share their array. */
export function tokensOf(texts: readonly string[], text: TextJSON, maxTokens: number): readonly (readonly number[])[] {
  const tokenizer = tokenizerOf(text)
  if (text.secondColumn !== undefined) return texts.map((pair) => tokenizer.encodePair(JSON.parse(pair), maxTokens, text.keepsEnd))
  const known = new Map<string, readonly number[]>()
  return texts.map((each) => known.getOrInsertComputed(each, () => tokenizer.encode((text.prompt ?? '') + each, maxTokens, text.keepsEnd)))
}

/** Lays out lists of tokens as rows of one width. */
export function paddedRows(tokens: readonly (readonly number[])[], width: number, padding: number): Int32Array<ArrayBuffer> {
  const rows = new Int32Array(tokens.length * width).fill(padding)
  for (const [row, own] of tokens.entries()) rows.set(own, row * width)
  return rows
}

/** Rows are sorted by length within blocks of this size. Larger blocks need less padding, and smaller ones mix the rows better. */
const block = 2048

/** The order in which training visits rows of tokens. */
export const textOrder = ({ padding }: TextJSON): RowOrder => ({ kind: 'bucketed', block, padding })

/** The settings that decide the tokens of a text, without those that a training or the generation of text adds. */
export function tokenizerSettings(text: Partial<TextJSON> = {}): Partial<TextJSON> {
  const keys = ['tokenizer', 'padding', 'end', 'prompt', 'keepsEnd', 'isBasic']
  return Object.fromEntries(Object.entries(text).filter(([key]) => keys.includes(key)))
}
