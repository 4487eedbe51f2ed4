/**
 * The same readers run on the driver and on the workers:
 *
 *     driver   reads the first rows, and decides the column types     ── TablePlan ──▶
 *     worker   reads a split with its own codes, and keeps the rows   ── SplitSummary ──▶
 *     driver   merges the summaries in order, and maps the codes of each split to the final ones
 */
import type { Assumption } from '../../assumption.ts'
import type { Dataset } from '../../dataset.ts'
import type { CsvLayout } from '../detected.ts'
import type { Keys } from '../json.ts'
import type { LineNotes } from '../line-notes.ts'
import type { DayColumns, TableColumns } from '../table-columns.ts'
import type { SelectingOptions } from '../table-options.ts'
import type { Table } from '../table.ts'
import type { ReadContext } from '../../read-context.ts'
import type { ColumnBlock } from '../column-table.ts'
import type { Parts } from '../parts.ts'
import type { ReadOptions } from '../reader.ts'
import type { GrowableArray } from '../../growable-array.ts'

/** The decisions from the first rows of a table. They survive a structured clone. */
export interface TablePlan {
  readonly columns: TableColumns
  readonly options: SelectingOptions
  readonly assumed: readonly Assumption[]
  /** The estimated number of rows. */
  readonly rows: number
  readonly days?: DayColumns | undefined
  readonly layout?: CsvLayout
  /** The encoding that the first rows have shown. */
  readonly encoding?: string | undefined
  /** The columns whose texts do not reach the driver if they are ids or free text; see unique-texts.ts. */
  readonly possiblyUnique?: readonly number[] | undefined
}

/** Signs that the first rows did not show all columns and their types. */
export interface TypeDoubts {
  /** Whether the files declare different types for a column. */
  areTypesMixed: boolean
  /** The keys of JSON records, from the first record with a new key on. */
  lateKeys?: Keys
}

/** The workers of one call of `readFile`. */
export interface TableWorkers {
  /** Undefined if the files have no splits. */
  forFiles(reader: string, parts: Parts, options: ReadOptions, context: ReadContext): ReadingWorkers | undefined
  /** If the driver has read a large table alone, such as one compressed file, the workers still make the later passes over it. */
  attach(dataset: Dataset): Promise<void>
}

/** The workers to which a reader on the driver offers its table. */
export interface ReadingWorkers {
  /** Whether they keep the rows on other hosts. */
  readonly areRemote: boolean
  /** Whether the files are so large that the workers will take them, whatever their columns are. */
  readonly areCertain: boolean
  /** Says why the workers gave the table back. */
  readonly notes: Assumption[]
  /** Undefined if the reader must continue alone. */
  read(plan: TablePlan): Promise<Dataset | undefined>
  /** About `count` rows from the start of a Parquet file. Undefined unless a worker gets them more cheaply than the driver. */
  firstBlock(path: string, names: readonly string[], count: number): Promise<Omit<ColumnBlock, 'path'> | undefined>
}

/** Replaces the decisions of a reader, which sees only one split. */
export interface SplitReader {
  readonly plan: TablePlan
  readonly expectedRows: number
  /** The memory for the features. */
  readonly room: GrowableArray<'float32' | 'float64'>
  readonly startsFile: boolean
  begin(table: Table): void
  finish(table: Table, notes: LineNotes): Dataset
}
