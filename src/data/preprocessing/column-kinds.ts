/** Judges what the columns of a table contain. The judgement never uses the target. */
import { areSentences, isPostcodeName, judgedTexts, lookLikeIds, nearlyAll } from '../id-texts.ts'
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
  if (columns[at].declared === 'id') return true
  let values: Float64Array = new Float64Array(0)
  return isRowId(columns[at], rows, (row) => {
    if (row >= values.length) values = valuesInRuns(table, at, [{ start: 0, end: Math.min(rows, judgedRows, 14 * row + 64) }])
    return values[row]
  })
}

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
  if (declared === 'free text') return 'text'
  if (declared === 'text' || declared === 'id') return declared
  if (words.length < fewRows) return 'category'
  const sample = sampleOf(table, at)
  const present = withoutMissing(sample)
  const codes = [...new Set(present)]
  const isMany = codes.length > fewCategories || (codes.length >= fewRows && codes.length > present.length / 2)
  if (!isMany) return 'category'
  if (declared) return 'many categories'
  // Each different value counts once, so that a frequent `no comment` does not hide the sentences.
  const texts = judgedTexts(codes.map((code) => words[code]))
  if (areSentences(texts)) return 'text'
  // Values that are unique in a sample may still repeat in a long table.
  const isUnique = Math.min(codes.length, (words.length * sample.length) / table.rows) >= nearlyAll * sample.length
  return isUnique && lookLikeIds(name, texts) ? 'id' : 'many categories'
}
