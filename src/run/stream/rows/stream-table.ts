/** The columns of a stream, as plain data. The first rows decide them. */
import type { CellSyntax } from '../../../base/kernels/cells.ts'
import type { StreamTask } from '../../../systems/streams/parts/block.ts'
import type { ColumnInfo } from '../../../data/preprocessing/table.ts'
import type { SourceTypes } from '../../../data/readers/source-types.ts'
import { type DerivedFeature, derivedValues } from './derived-features.ts'
import { hashOf } from '../../../engine/roles/shuffle.ts'

/** A column that the model uses. The `words` of a text column grow while the stream is read. */
export interface StreamColumn extends ColumnInfo {
  /** Its position in `names`. */
  readonly field: number
  readonly words?: string[]
  /** Its number of codes, if that differs from `maxCategories`. */
  readonly codes?: number
}

/** The format of CSV rows. */
export interface CsvFormat extends CellSyntax {
  /** The fields of the header, as they are written. */
  readonly header: readonly string[] | undefined
  /** Present for the result of a query that has kept its types. A resumed stream copies its source in the same way. */
  readonly types?: SourceTypes
}

export interface StreamTable {
  readonly task: StreamTask
  /** The names of all fields of a row. Without a header, they are `column 0`, `column 1`, …. */
  readonly names: readonly string[]
  readonly isNamed: boolean
  readonly features: readonly StreamColumn[]
  /** Absent if there are none. */
  readonly derived?: readonly DerivedFeature[]
  /** Its `words` are the classes, in the order of their first rows. */
  readonly target: StreamColumn | undefined
  /** Whether the task was guessed from targets that are all integers, so that a fraction shows that the guess was wrong. */
  readonly hasWholeClasses: boolean
  /** The field that says whose row it is. */
  readonly person?: number | undefined
  /** The fields that are copied in front of the predictions. */
  readonly kept: readonly number[]
  /** The number of codes of a text column. */
  readonly maxCategories: number
  /** Whether the texts that come too late for a code of their own are spread over all codes. Otherwise they share the last one. */
  readonly hashesOthers?: true
  /** Undefined if text is read as JSON Lines. */
  readonly csv: CsvFormat | undefined
}

/** The number of codes of each feature; 0 for numbers. */
export function categoriesOf({ features, derived, maxCategories }: StreamTable): number[] {
  return [
    ...features.map(({ words, codes = maxCategories }) => (words ? codes : 0)),
    ...derivedValues(derived).map(({ categories }) => categories),
  ]
}

/** The code of a text that has none of its own. */
export function sharedCode(
  { maxCategories, hashesOthers }: StreamTable,
  { words, codes = maxCategories }: StreamColumn,
  word: string,
): number {
  return hashesOthers && words!.length >= codes - 1 ? hashOf(word, 'stream') % codes : codes - 1
}

/** Describes each value of a row for messages. */
export function valueColumns({ features, derived }: StreamTable): ColumnInfo[] {
  return [...features, ...derivedValues(derived).map(({ kind, of }) => ({ name: `${features[of]!.name} (${kind})` }))]
}

/** Lines above this length are rejected, in bytes, unless the table is very wide. */
export const mostLineBytes = 2 ** 20

/** The longest line of a table, in bytes. */
export const lineLimitOf = ({ names }: StreamTable): number => Math.max(mostLineBytes, 64 * names.length)

/** Converts a value of a row to the text of a CSV field. Returns undefined for a list or an object. */
export function textOfCell(cell: unknown): string | undefined {
  if (typeof cell === 'string') return cell
  if (cell === undefined || cell === null || Number.isNaN(cell)) return ''
  if (cell instanceof Date) return Number.isNaN(cell.getTime()) ? undefined : cell.toISOString()
  return typeof cell === 'number' || typeof cell === 'boolean' || typeof cell === 'bigint' ? String(cell) : undefined
}

/** Whether a value is a row whose fields have positions. */
export function isList(item: unknown): item is ArrayLike<unknown> {
  return Array.isArray(item) || (ArrayBuffer.isView(item) && 'length' in item)
}
