import { DataError } from '../../base/errors.ts'
import { shownAddress } from '../../base/text/address.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { type Column, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { localCopy, requireQuery } from '../../data/remote/local-copy.ts'
import { remoteKind } from '../../data/remote/remote-source.ts'

export interface TableSource {
  /** A path or an address. An address may contain a password. */
  readonly file: string
  readonly query?: string | undefined
  /** Options of the reader. */
  readonly read?: object
}

/** The options of the reader for a table that is offered for the first time. */
export const usualReading = { guessTypes: false }

/** Reads all columns of a file as features. @throws {DataError} if they have no names, by which sites could match them */
export async function readTable({ file, read, ...source }: TableSource, signal?: AbortSignal): Promise<Table> {
  const { query = source.query, ...options }: { query?: string | undefined; encoding?: string } = read ?? {}
  requireQuery([file], query, 'query')
  using copy = remoteKind(file) && (await localCopy(file, { query, encoding: options.encoding, ...(signal && { signal }) }))
  const path = copy?.path ?? file
  const reader = await findReader(path)
  const full = 'detect' in reader.options && reader.id !== 'numpy' && { detect: 'full' }
  // The rules of 0.4.0 lack this option. Other types would change the ids of their rows, and thus which rows are held out.
  const guessing = ['parquet', 'arrow'].includes(reader.id) && { guessTypes: true }
  const table = tableOf(await readFile(path, { ...full, ...guessing, ...options, target: 'none' } as object))
  if (table.isNamed) return table
  throw new DataError(shownText(`sites: ${shownAddress(file)} has no header — expected the names of the columns in its first line`))
}

/** A column with the values of all rows. */
export const columnAt = ({ columns, rows, read }: Table, at: number): Column => ({ ...columns[at]!, values: read(at, 0, rows) })
