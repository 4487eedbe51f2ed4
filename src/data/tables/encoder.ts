/** A table is written in pieces. Any worker can encode a piece, and the owner of the file only appends it. */
import type { CellChanges } from '../cell-text.ts'
import { type Cells, rowsOfCells } from './cells.ts'
import { type Column, distinctColumns } from './columns.ts'
import { gzipEncoder } from './gzip-encoder.ts'
import type { TableForm } from './table-format.ts'
import { csvEncoder, jsonEncoder } from './text-encoders.ts'
import type { RowGroup } from './parquet-chunk.ts'

/** Consecutive blocks of rows, each with the cells of all columns. */
export type Blocks = readonly (readonly Cells[])[]

/** Encoded rows, as plain data. */
export interface Piece {
  readonly bytes: Uint8Array
  /** For CSV. */
  readonly changes?: CellChanges
  /** For Parquet. */
  readonly group?: RowGroup
  /** For gzip: the size and the CRC-32 of the content. */
  readonly unpacked?: { readonly sizeBytes: number; readonly checksum: number }
  /** The rows themselves, if they are too few for a row group, or if their encoding depends on their place in the file. */
  readonly blocks?: Blocks
}

export interface Encoder {
  /** The result depends only on the rows, so another encoder of the same columns can append it. */
  encode(blocks: Blocks): Piece
  /** Registers the next piece of the file, and returns the content in front of its bytes, such as a header. */
  before(piece: Piece): string | Uint8Array
  end(note: (text: string) => void): string | Uint8Array
}

export async function encoderFor(columns: readonly Column[], form: TableForm): Promise<Encoder> {
  const { format, isPacked } = form
  if (isPacked) return gzipEncoder(await encoderFor(columns, { ...form, isPacked: false }))
  if (format === 'csv' || format === 'tsv') return csvEncoder(columns, { ...form, delimiter: format === 'tsv' ? '\t' : ',' })
  if (format === 'json' || format === 'jsonl') return jsonEncoder(distinctColumns(columns), format === 'json')
  if (format === 'parquet') return (await import('./parquet-encoder.ts')).parquetEncoder(distinctColumns(columns))
  const workbook = (await import('./xlsx-encoder.ts')).xlsxEncoder(columns)
  return { encode: plainPiece, before: ({ blocks = [] }) => workbook.add(blocks.flatMap(rowsOfCells)), end: (note) => workbook.end(note) }
}

/** A row group of Parquet is complete when it has this many cells. */
export const groupCells = 2 ** 20

export const plainPiece = (blocks: Blocks): Piece => ({ bytes: new Uint8Array(0), blocks })
