import { basename } from 'node:path'
import { hasMagic } from '../files/file-kinds.ts'
import { throwIfAborted } from '../../base/abort.ts'
import { TuttiError, messageOf } from '../../base/errors.ts'
import type { Dataset } from '../dataset.ts'
import { openFileBytes } from '../files/file-bytes.ts'
import { faultAt, noRows } from '../files/file-fault.ts'
import { currentParts, totalBytes } from '../files/part-files.ts'
import type { ReadContext } from '../read-context.ts'
import { thisWorker } from '../splits/this-worker.ts'
import { type ColumnFile, readColumnFiles } from './column-parts.ts'
import { indexNames, indexNote } from './pandas-index.ts'
import { Parts } from './parts.ts'
import type { Reader } from './reader.ts'
import { type TableOptions, tableOptions } from './table-options.ts'
import { pieceOf } from './splits/file-split.ts'
import { sampledRows } from './column-table.ts'

/** Reads Apache Parquet, in every encoding and compression, one row group after the other. The index of a pandas frame is left out. */
export const parquet: Reader<TableOptions> = {
  id: 'parquet',
  title: 'Apache Parquet',
  extensions: ['.parquet', '.pq'],
  options: tableOptions,
  detect: (head) => hasMagic(head, 'PAR1'),
  joinsParts: true,
  read: readParquet,
}

/** The number of rows and of values in the footer of a file. */
export async function parquetSize(path: string): Promise<{ readonly rows: number; readonly values: number }> {
  await using file = await openFileBytes(path)
  try {
    const { parquetMetadataAsync } = await import('hyparquet')
    const { row_groups: groups } = await parquetMetadataAsync(file, { geoparquet: false, initialFetchSize: 2 ** 13 })
    const rows = groups.reduce((sum, group) => sum + Number(group.num_rows), 0)
    return { rows, values: rows * (groups[0]?.columns.length ?? 0) }
  } catch (error) {
    throw unreadable(path, error)
  }
}

/**
 * The names in the footer of the first file with rows, without the index of a pandas frame. Even one row would need a page of every column.
 * @throws {DataError} if no file has rows
 */
export async function parquetNames(path: string): Promise<string[]> {
  const { ParquetTable } = await import('./parquet-table.ts')
  for (const part of (await currentParts(path)) ?? [path]) {
    await using file = await openFileBytes(part)
    const table = await ParquetTable.open(file).catch((error: unknown) => Promise.reject(unreadable(part, error)))
    const index = indexNames(table.note('pandas'), {})
    if (table.rows > 0) return table.names.filter((name) => !index.includes(name))
  }
  throw noRows({ area: 'parquet', path, line: 1 }, 'an empty table', 'check the path')
}

export function unreadable(path: string, error: unknown): Error {
  if (error instanceof TuttiError) return error
  const got = messageOf(error).split('\n')[0]
  const mend = 'fetch or write the file again'
  return faultAt({ area: 'parquet', path, byte: 0 }, 'the file cannot be read', 'a complete Parquet file', got, mend, error)
}

async function readParquet(
  path: string,
  options: TableOptions = {},
  context: ReadContext = {},
  parts = new Parts([path]),
): Promise<Dataset> {
  // The decoder is loaded on demand, because other formats do not need it.
  const { ParquetBuffers, ParquetTable } = await import('./parquet-table.ts')
  const piece = pieceOf(context.split)
  // A split of a wide table is shorter than a page, so a worker keeps its pages for its next split of this file.
  const [kept, key] = [piece && thisWorker.kept, JSON.stringify([{ ...piece, start: 0, end: 0 }, options.ignore])]
  const buffers = kept?.take<InstanceType<typeof ParquetBuffers>>(key) ?? new ParquetBuffers({ hasOneFile: kept !== undefined })
  using _ = kept ? { [Symbol.dispose]: () => kept.leave(key, buffers) } : buffers
  const check = (): void => throwIfAborted(context.signal, `data: reading ${basename(path)}`)
  const progress = { phase: 'read', name: basename(path), unit: 'bytes', total: totalBytes(parts.files) } as const
  // A call for a few rows, such as an early check of the memory, needs only the first block.
  const firstRows = options.rows === undefined ? sampledRows : 2 * sampledRows
  let done = 0
  const open = async (part: string): Promise<ColumnFile> => {
    const file = await openFileBytes(part, context)
    try {
      const table = await ParquetTable.open(file)
      const index = indexNames(table.note('pandas'), options)
      const names = table.names.filter((name) => !index.includes(name))
      const range = table.rowsOf(piece)
      return {
        rows: range.end - range.start,
        width: names.length,
        names,
        days: names.map((name) => table.dayOrder(name)),
        types: names.map((name) => (table.isText(name) ? 'text' : undefined)),
        assumed: indexNote(table.names, index),
        async *blocks(order, wanted) {
          const ordered = order.map((place) => names[place])
          try {
            const rowBytes = totalBytes([part]) / table.rows
            const first = wanted.areTypesKnown ? undefined : await parts.workers?.firstBlock(part, ordered, firstRows)
            if (first) yield first
            for await (const block of table.blocks(ordered, wanted, buffers, check, { ...range, start: first?.rows ?? range.start })) {
              yield block
              done += block.rows * rowBytes
              context.onProgress?.({ ...progress, done: Math.round(done) })
            }
          } catch (error) {
            throw unreadable(part, error)
          }
        },
        [Symbol.asyncDispose]: () => file.close(),
      }
    } catch (error) {
      await file.close()
      throw unreadable(part, error)
    }
  }
  return await readColumnFiles({ area: 'parquet', path, parts }, open, options)
}
