import { basename } from 'node:path'
import { TuttiError } from '../../errors.ts'
import type { Dataset } from '../dataset.ts'
import { requireRoomToStore } from '../disk/row-writer.ts'
import { openFileBytes } from '../files/file-bytes.ts'
import { fileFault } from '../files/file-fault.ts'
import { type ReadContext, throwIfAborted } from '../read-context.ts'
import { readColumns } from './column-table.ts'
import { indexNames, indexNote } from './pandas-index.ts'
import type { Reader } from './reader.ts'
import { type TableOptions, tableOptions } from './table-options.ts'

/** Reads Apache Parquet, in every encoding and compression, one row group after the other. The index of a pandas frame is left out. */
export const parquet: Reader<TableOptions> = {
  id: 'parquet',
  title: 'Apache Parquet',
  extensions: ['.parquet', '.pq'],
  options: tableOptions,
  detect: (head) => Buffer.from(head.subarray(0, 4)).toString('latin1') === 'PAR1',
  read: readParquet,
}

/** The number of rows in the footer of a file. */
export async function parquetRows(path: string): Promise<number> {
  const file = await openFileBytes(path)
  try {
    const { parquetMetadataAsync } = await import('hyparquet')
    return Number((await parquetMetadataAsync(file, { geoparquet: false })).num_rows)
  } catch (error) {
    throw unreadable(path, error)
  } finally {
    await file.close()
  }
}

function unreadable(path: string, error: unknown): Error {
  if (error instanceof TuttiError) return error
  const got = (error instanceof Error ? error.message : String(error)).split('\n')[0]!
  const mend = 'fetch or write the file again'
  return fileFault({ area: 'parquet', path, byte: 0, what: 'the file cannot be read', expected: 'a whole Parquet file', got, mend }, error)
}

async function readParquet(path: string, options: TableOptions = {}, context: ReadContext = {}): Promise<Dataset> {
  const file = await openFileBytes(path, context)
  try {
    // Loaded where it is needed: other formats do without.
    const { ParquetTable } = await import('./parquet-table.ts')
    const table = await ParquetTable.open(file)
    const index = indexNames(table.note('pandas'), options)
    const names = table.names.filter((name) => !index.includes(name))
    const rows = Math.min(table.rows, options.rows ?? Number.POSITIVE_INFINITY)
    const rowBytes = names.length * (options.dtype === 'float64' ? 8 : 4)
    requireRoomToStore(rows, rowBytes, `${basename(path)}, ${rows.toLocaleString('en')} rows × ${names.length}`)
    const blocks = table.blocks(names, () => throwIfAborted(context.signal, `reading ${basename(path)}`))
    const source = { area: 'parquet', path, names: () => names, days: table.days(names), blocks, rows }
    return await readColumns({ ...source, assumed: indexNote(table.names, index) }, options)
  } catch (error) {
    throw unreadable(path, error)
  } finally {
    await file.close()
  }
}
