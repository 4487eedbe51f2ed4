/**
 * The facts that readers detect in files, as plain data. A dataset's source carries them, so that workers read their files in the same way.
 */
import type { CellSyntax } from '../../base/kernels/cells.ts'
import type { Assumption } from '../assumption.ts'
import type { DateOrder } from '../dates/date-text.ts'
import type { DecimalPoint } from './number-text.ts'
import type { SourceTypes } from './source-types.ts'

/** The fields of one record, and the line on which it begins. */
export interface TextRecord {
  readonly fields: readonly string[]
  readonly line: number
}

/** The format of a CSV file, as detected from its first records. */
export interface CsvLayout extends CellSyntax {
  readonly point: '.' | ','
  /** Number of records before the first row: titles, the header and its units. */
  readonly skip: number
  /** The line on which the last skipped record begins, or 0. */
  readonly skipLines: number
  /** The fields of the header, as they are written. */
  readonly header: readonly string[] | undefined
  /** The line of units below the header. */
  readonly units?: readonly string[]
  /** Set if the names also occur as values, so that a row that equals the header is kept. */
  readonly areNamesValues?: true
  /** Number of fields in a row. */
  readonly width: number
  /** The column names. Undefined if neither a header nor an option gives them. */
  readonly names: readonly string[] | undefined
  /** The first columns, if they come from the names of folders. */
  readonly folderKeys?: readonly string[]
  /** Present for the result of a query. */
  readonly types?: SourceTypes
  /** The first rows. */
  readonly sample: readonly TextRecord[]
  readonly assumed: readonly Assumption[]
}

/** How a column is read. */
export type ColumnRole = 'numeric' | 'categorical' | 'label' | 'ignored'

/** The meaning of a text in a column of numbers: a `missing` value, or a sign that the whole column is `text`. */
export type StrayRule = 'missing' | 'text'

/** Why a column keeps its exact texts: it is a `key`, or its source declares `text`. A `late text` is empty in the first rows. */
export type LiteralKind = 'key' | 'text' | 'late text'

/** The final names and types of the columns of a table, after all rows have been read. */
export interface PlainColumns {
  readonly names: readonly string[] | undefined
  readonly point: DecimalPoint
  readonly roles: readonly ColumnRole[]
  readonly amounts: readonly number[]
  readonly percents: readonly number[]
  readonly units?: readonly (readonly [column: number, unit: string])[]
  readonly readsBounds?: boolean | undefined
  readonly dates: readonly (readonly [column: number, order: DateOrder])[]
  readonly strays?: readonly (readonly [column: number, rule: StrayRule])[]
  readonly literals?: readonly (readonly [column: number, kind: LiteralKind])[]
  readonly dtype?: 'float64'
}

/** The rows that one part has contributed to a dataset. */
export interface PartRows {
  readonly path: string
  readonly rows: number
  /** Rows at its beginning that `skipRows` left out. */
  readonly skipped: number
}

/** The column types and the layout that a reader detected from all parts, as plain data. With them, any part can be read alone. */
export interface Settled {
  readonly columns: PlainColumns
  readonly layout?: CsvLayout
}

/** Which rows of a dataset are in which file. Plain data. */
export interface PartIndex {
  readonly files: readonly PartRows[]
  readonly settled?: Settled
}
