/** Judges what the columns of a table contain. The judgement never uses the target. */
import { fewRows, isCodeName, isIdName, isRowId, judgedRows } from '../row-id.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { rowsInRuns, sampledRuns } from './sampled-rows.ts'
import { withoutMissing } from './passes/spread.ts'
import type { Table } from './table.ts'

/** A `code` is an integer that names something, such as a postcode. `many categories` includes unique names and titles. */
export type ColumnKind = 'number' | 'code' | 'date' | 'category' | 'many categories' | 'text' | 'id'

/** The result of {@link columnKinds} for one column. */
export interface JudgedColumn {
  readonly name: string
  readonly kind: ColumnKind
  /** Present if automatic preprocessing drops the column. A report prints it after the word `because`. */
  readonly reason?: string
}

/** A column with more different values than this has many categories. */
const fewCategories = 50
/** In a column of ids, at least this fraction of the rows have a unique value. Frequent gaps would be information. */
const nearlyAll = 0.98
/** The different values of free text have at least this many words on average. */
const wordsOfText = 3

/** The kind of each column. The reader options `numeric`, `categorical` and `text` override every guess. */
export function columnKinds(table: Table): JudgedColumn[] {
  const kinds = table.columns.map(({ words, date }, at) => (date ? 'date' : words ? kindOfWords(table, at) : kindOfNumbers(table, at)))
  const areAllIds = kinds.every((kind) => kind === 'id')
  return table.columns.map(({ name, words }, at) => {
    // If nothing else is left, a few repeats are all that a model can learn from.
    const kind = areAllIds && !isUniqueId(table, at) ? (words ? 'many categories' : 'number') : kinds[at]
    return kind === 'id' ? { name, kind, reason: 'it only identifies the rows' } : { name, kind }
  })
}

/** The names of the columns that automatic preprocessing drops. @param kept - The positions of ids that are used anyway */
export function idColumns(table: Table, kept: readonly number[] = []): string[] {
  return columnKinds(table).flatMap(({ name, kind }, at) => (kind === 'id' && !kept.includes(at) ? [name] : []))
}

/** The values of a column in the {@link sampledRuns}. */
export const sampleOf = (table: Table, at: number): Float64Array => valuesInRuns(table, at, sampledRuns(table.rows))

function valuesInRuns({ read, readRuns }: Table, at: number, runs: readonly RowRange[]): Float64Array {
  if (readRuns) return readRuns(at, runs)
  const values = new Float64Array(rowsInRuns(runs))
  let done = 0
  for (const { start, end } of runs) {
    values.set(read(at, start, end), done)
    done += end - start
  }
  return values
}

/** The values of {@link sampleOf} that are not missing. */
export const presentIn = (table: Table, at: number): Float64Array => withoutMissing(sampleOf(table, at))

/** Applies {@link isRowId} to a column. Most columns are ruled out by their first rows, so rows are read only when they are needed. */
export function isUniqueId(table: Table, at: number): boolean {
  const { rows, columns } = table
  let values: Float64Array = new Float64Array(0)
  return isRowId(columns[at], rows, (row) => {
    if (row >= values.length) values = valuesInRuns(table, at, [{ start: 0, end: Math.min(rows, judgedRows, 14 * row + 64) }])
    return values[row]
  })
}

const isPostcodeName = (name: string): boolean =>
  /(^|[^a-z])(zip|plz|cep|fips)([^a-z]|$)|(zip|post|pin).?code|postal|postleitzahl/i.test(name)

function kindOfNumbers(table: Table, at: number): ColumnKind {
  const { name, declared } = table.columns[at]
  if (declared === 'serial') return 'id'
  if (declared || table.rows < fewRows) return 'number'
  const isPostcode = isPostcodeName(name)
  if (!isPostcode && isUniqueId(table, at)) return 'id'
  if (!isPostcode && !isCodeName(name)) return 'number'
  const values = presentIn(table, at)
  const { size } = new Set(values)
  if (size <= 2 || !values.every(Number.isInteger)) return 'number'
  if (!isPostcode && isIdName(name) && size >= nearlyAll * sampleOf(table, at).length) return 'id'
  // Larger integers cannot be told apart in float32.
  return values.every((value) => Math.abs(value) <= 2 ** 24) ? 'code' : 'number'
}

function kindOfWords(table: Table, at: number): ColumnKind {
  const { name, declared, words = [] } = table.columns[at]
  if (declared === 'text') return 'text'
  if (words.length < fewRows) return 'category'
  const sample = sampleOf(table, at)
  const present = withoutMissing(sample)
  const codes = [...new Set(present)]
  const isMany = codes.length > fewCategories || (codes.length >= fewRows && codes.length > present.length / 2)
  if (!isMany) return 'category'
  if (declared) return 'many categories'
  // Each different value counts once, so that a frequent `no comment` does not hide the sentences.
  const step = Math.ceil(codes.length / 500)
  const texts = codes.filter((_, i) => i % step === 0).map((code) => words[code].slice(0, 200))
  if (areSentences(texts)) return 'text'
  // Values that are unique in a sample may still repeat in a long table.
  const isUnique = Math.min(codes.length, (words.length * sample.length) / table.rows) >= nearlyAll * sample.length
  if (!isUnique || isPostcodeName(name)) return 'many categories'
  return !isIdName(name) && haveMeaningfulParts(texts) ? 'many categories' : 'id'
}

/** In scripts without spaces, two characters count as one word. */
const unspacedWord = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}\p{sc=Tibetan}]{1,2}/gu

/** Whether these different values are free text, in any language. */
function areSentences(texts: readonly string[]): boolean {
  const words = texts.flatMap((text) => text.replace(unspacedWord, ' $& ').split(/\s+/)).filter((word) => /\p{L}/u.test(word))
  return words.length >= wordsOfText * texts.length
}

/** Whether unique values are names, or share parts that divide them into groups, such as `red` in `red-1042`. */
function haveMeaningfulParts(texts: readonly string[]): boolean {
  const names = texts.filter((text) => !/\d/.test(text) && /[\p{Ll}\p{Lo}\s]/u.test(text))
  if (names.length > texts.length / 2) return true
  const parts = texts.map((text) => text.match(/(?<![\p{L}\d])\p{L}+(?=\d*(?![\p{L}\d]))/gu) ?? [])
  const counts = new Map<string, number>()
  for (const own of parts) for (const part of new Set(own)) counts.set(part, (counts.get(part) ?? 0) + 1)
  const isShared = (part: string): boolean => counts.get(part)! >= 3 && counts.get(part)! < 0.9 * texts.length
  const areHashes = texts.every((text) => /[\da-f]{8}/i.test(text))
  return !areHashes && parts.filter((own) => own.some(isShared)).length > texts.length / 2
}
