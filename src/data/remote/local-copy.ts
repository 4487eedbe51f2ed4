/** Copies a remote table to a local file or folder, which the ordinary readers then read. It fails unless the copy is complete. */
import { createWriteStream, openSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { shownAddress } from '../../base/text/address.ts'
import { scratchFolder } from '../disk/scratch-file.ts'
import { unwritable } from '../files/unwritable.ts'
import { queryCopies } from '../files/query-copies.ts'
import type { ReadContext } from '../read-context.ts'
import { type CopyOptions, inNewFolder, type LocalCopy, withEnding } from './copy-folder.ts'
import { remoteKind, remoteName } from './remote-source.ts'
import { webCopy } from './web-copy.ts'

/** @throws {ConfigError} unless there is a query exactly for a database */
export function requireQuery(sources: readonly string[], query: string | undefined, option: string): void {
  const isDatabase = sources.some((source) => remoteKind(source) === 'postgres')
  if (isDatabase && !query?.trim())
    throw new ConfigError(`postgres: there is no query — expected ${option} with a text such as 'select * from customers'`)
  if (!isDatabase && query !== undefined)
    throw new ConfigError(`data: ${option} applies only to a database — expected an address such as postgres://USER@HOST/DATABASE`)
}

/**
 * @param source - `-`, or an address that {@link remoteKind} knows
 * @throws {DataError} with the reason of the server, and without the password
 */
export async function localCopy(source: string, options: CopyOptions): Promise<LocalCopy> {
  const kind = remoteKind(source)
  if (kind === 'http') return await webCopy(source, options)
  if (kind === 's3') return await (await import('./s3-copy.ts')).s3Copy(source, options)
  if (kind === 'stdin' && process.stdin.isTTY)
    throw new ConfigError('data: standard input is a terminal — expected rows from a pipe, as in cat my.csv | tutti …')
  const rows = kind === 'stdin' ? process.stdin : (await import('./postgres.ts')).queryAsCsv(source, options.query!, options)
  const copy = await inNewFolder(scratchFolder(), 'TUTTI_SCRATCH', async (folder) => {
    const path = join(folder.path, remoteName(source) + (kind === 'stdin' ? '' : '.csv'))
    if ((await write(rows, path, options)) > 0) return { path: await withEnding(path) }
    throw new DataError('data: standard input is empty — expected a table (check the command that writes to the pipe)')
  })
  return kind === 'stdin' ? copy : namedInErrors(copy, source)
}

function namedInErrors(copy: LocalCopy, address: string): LocalCopy {
  queryCopies.set(copy.path, shownAddress(address))
  return {
    path: copy.path,
    [Symbol.dispose]() {
      queryCopies.delete(copy.path)
      copy[Symbol.dispose]()
    },
  }
}

/** @returns the number of bytes */
async function write(pieces: AsyncIterable<Buffer>, path: string, { signal, onProgress }: ReadContext): Promise<number> {
  let done = 0
  async function* counted(): AsyncGenerator<Buffer> {
    for await (const piece of pieces) {
      done += piece.length
      onProgress?.({ phase: 'download', name: 'rows', done, unit: 'bytes' })
      yield piece
    }
  }
  // A stream would create the file later, perhaps while its folder is removed after an early error.
  const file = createWriteStream(path, { fd: openSync(path, 'w') })
  await pipeline(counted, file, { signal }).catch((error: NodeJS.ErrnoException) => {
    throwIfAborted(signal, 'data: reading')
    throw error.syscall === 'write' ? unwritable(path, 'written', error, 'TUTTI_SCRATCH') : error
  })
  return done
}
