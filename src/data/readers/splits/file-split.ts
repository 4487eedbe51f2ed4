import type { FileRef } from '../../files/file-refs.ts'
import type { CsvLayout } from '../detected.ts'

/** The shares `[start, end)` of a file that is divided into equal `shares`. Its reader moves both cuts to the start of a row. */
export type FilePiece = FileRef & {
  /** The path as the user wrote it, for messages. */
  readonly name: string
  readonly start: number
  readonly end: number
  readonly shares: number
}

/** Consecutive rows of a table, which one worker reads: a piece of one file, or several whole files. Plain data. */
export interface FileSplit {
  readonly reader: string
  readonly pieces: readonly FilePiece[]
  /** The layout of the whole table, if it is CSV. */
  readonly layout?: CsvLayout | undefined
  /** Whether the table has only this file. */
  readonly isAlone: boolean
  /** The line of a text file in which the split begins, once the lines before it have been counted (default: 1). */
  readonly line?: number
}

/** A split while it is read. Its reader records how it ends. */
export interface OpenSplit extends FileSplit {
  /** The number of lines in a piece of text. */
  lines: number
  /** Whether the split ends inside a quoted field, or above the first row. */
  isMiscut: boolean
}

/** Whether a reader can read a split. */
export const hasSplits = (reader: string): boolean => ['csv', 'tsv', 'json', 'parquet'].includes(reader)

/** The piece that a split has of a file. Undefined if the whole file is read. */
export const pieceOf = (split: FileSplit | undefined): FilePiece | undefined => split?.pieces.slice(0, 1).find(({ shares }) => shares > 1)

export const filesOf = (split: FileSplit | undefined): string[] | undefined => split?.pieces.map(({ path }) => path)

/** The approximate size of a split on the disk. */
export const bytesOfSplit = ({ pieces }: FileSplit): number =>
  pieces.reduce((sum, { sizeBytes, start, end, shares }) => sum + (sizeBytes * (end - start)) / shares, 0)
