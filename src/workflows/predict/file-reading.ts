import { present } from '../../base/present.ts'
import type { CellFormats } from '../../data/preprocessing/cell-formats.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import type { ReadContext } from '../../data/read-context.ts'
import type { Block } from '../../nn/inference/answerer.ts'
import type { KeptRow } from './kept-columns.ts'
import type { RowOptions } from './row-blocks.ts'
import type { DeviceChoice } from '../../nn/device-choice.ts'
import { kinds } from '../../base/option-checks.ts'
import { pick } from '../../engine/records/pick.ts'
import { readingChecks } from '../read/reading-settings.ts'

/** The options for reading that training has, too. */
export const layoutFlags = ['sheet', 'headerRow', 'encoding', 'dates']

/** How the rows for a trained model are read from a file. The commands have a flag for each option. */
export interface FileReading extends Pick<RowOptions, 'sheet' | 'headerRow' | 'encoding' | 'scale' | 'shift'> {
  readonly keep?: readonly string[] | undefined
  readonly target?: string
  readonly header?: boolean
  readonly delimiter?: string
  readonly decimal?: '.' | ','
  readonly dates?: 'day' | 'month'
  readonly missingValues?: readonly string[]
  readonly indexBase?: '0' | '1'
  /** The column with the texts. */
  readonly text?: string | undefined
  /** The number of rows that the model computes at once (default: chosen for the kind of input). */
  readonly batchSize?: number | undefined
  /** A GPU gets larger blocks. */
  readonly device?: DeviceChoice['device']
}

export interface FileContext extends ReadContext {
  /** Collects the notes about the rows. */
  readonly notes: RowNotes
  /** For a split: the number of rows before it, in its table and in its file. */
  readonly before?: { readonly inTable: number; readonly inFile: number } | undefined
  /** For a split of records: their formats, which its rows may decide further. */
  readonly formats?: CellFormats | undefined
  /** Receives a guess about the file as soon as it is made. */
  readonly onGuess?: (line: string) => void
}

export interface FileBlock<Rows = Block> {
  /** The next block may reuse its array. */
  readonly block: Rows
  /** The kept columns, if they were read together with the rows. For images, the name of the file. */
  readonly kept?: readonly KeptRow[]
}

export function rowOptions(reading: FileReading): RowOptions {
  const { target, delimiter, decimal, scale, shift, sheet, headerRow, encoding, dates } = reading
  const header = reading.header === false ? false : undefined
  return present({ target, header, delimiter, decimal, scale, shift, sheet, headerRow, encoding, dates })
}

/** The number of rows in a block. Wide rows come in shorter blocks, because preprocessing may make them dense. */
export const blockRowsFor = (width: number, most = 4096): number => Math.min(most, Math.ceil(2 ** 22 / width))

/** The options of a script for reading the rows of a trained model. */
export type RowReading = Pick<FileReading, Exclude<keyof typeof rowReadingChecks, 'query' | 'text'>> & {
  readonly query?: string
  readonly text?: string
}

export const rowReadingChecks = {
  ...pick(readingChecks, 'query', 'sheet', 'headerRow', 'encoding', 'decimal', 'dates', 'missingValues'),
  target: kinds.text,
  header: kinds.flag,
  delimiter: kinds.text,
  text: kinds.text,
}

/** The rows that a small model computes at once. Commands and scripts use the same number, so that the last digits agree. */
export const usualBatchSize = 256
