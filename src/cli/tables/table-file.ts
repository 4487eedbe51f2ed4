import { shownText } from '../../base/text/fault-text.ts'
import { openAnswerFile } from '../commands/predict/answer-file.ts'
import type { Output } from '../terminal/output.ts'
import { type Column, distinctColumns, type Encoder, type Row } from './columns.ts'
import { tableEndings, tableFormat, unwrittenEnding } from './table-format.ts'
import { csvEncoder, jsonEncoder } from './text-encoders.ts'

/** A table that is written in blocks. An existing file is replaced only by `finish`. */
export interface TableFile extends AsyncDisposable {
  readonly path: string
  /** Whether the format tells numbers from texts. */
  readonly isTyped: boolean
  /** Adds rows. The first call sets the columns. */
  write(columns: readonly Column[], rows: readonly Row[]): Promise<void>
  finish(): Promise<void>
}

/** Opens a table in the format that its name says, or else as CSV. */
export async function openTableFile(path: string, output: Output, { exact }: { readonly exact?: boolean | undefined }): Promise<TableFile> {
  const format = tableFormat(path) ?? 'csv'
  const isTyped = format !== 'csv' && format !== 'tsv'
  const file = await openAnswerFile(path)
  if (unwrittenEnding.test(path)) output.note(shownText(`${path} will be a plain CSV file, in spite of its name (use ${tableEndings})`))
  const start = async (given: readonly Column[]): Promise<Encoder> => {
    if (!isTyped) return csvEncoder(given, { exact, isPrinted: path.startsWith('/dev/'), delimiter: format === 'tsv' ? '\t' : ',' })
    if (format === 'xlsx') return (await import('./xlsx-encoder.ts')).xlsxEncoder(given)
    const columns = distinctColumns(given)
    return format === 'parquet' ? (await import('./parquet-encoder.ts')).parquetEncoder(columns) : jsonEncoder(columns, format === 'json')
  }
  // All pieces share one gzip member, because some programs read only the first member of a file.
  const packed: Uint8Array[] = []
  const gzip = /\.gz$/i.test(path) ? new (await import('fflate')).Gzip({ mtime: 0 }, (piece) => packed.push(piece)) : undefined
  const put = (piece: string | Uint8Array, isLast = false): Promise<void> => {
    gzip?.push(Buffer.from(piece), isLast)
    return file.write(gzip ? Buffer.concat(packed.splice(0)) : piece)
  }
  let encoder: Encoder | undefined
  return {
    path,
    isTyped,
    async write(columns, rows) {
      encoder ??= await start(columns)
      await put(encoder.add(rows))
    },
    async finish() {
      await put(encoder?.end((text) => output.note(text)) ?? '', true)
      await file.finish()
    },
    [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
  }
}

/** Prints a table as CSV. */
export function printedTable(
  output: Output,
  { exact }: { readonly exact?: boolean },
  hasHeader: boolean,
): Pick<TableFile, 'write' | 'finish'> {
  let encoder: Encoder | undefined
  return {
    async write(columns, rows) {
      encoder ??= csvEncoder(columns, { exact, isPrinted: true }, hasHeader)
      output.print(String(encoder.add(rows)).slice(0, -1))
    },
    finish: async () => void encoder?.end((text) => output.note(text)),
  }
}
