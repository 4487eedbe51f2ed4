import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { openFault } from '../../../data/files/file-fault.ts'
import { isFile } from '../../../base/files/search-path.ts'
import type { CopyOptions, LocalCopy } from '../../../data/remote/copy-folder.ts'
import { portableSource, remoteKind } from '../../../data/remote/remote-source.ts'
import { shownAddress } from '../../../base/text/address.ts'
import { isBrokerUrl } from '../../../fabric/broker/broker-url.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import type { StreamSpec } from '../stream-spec.ts'
import { type FilePosition, fileSource } from './file-source.ts'
import { iterableSource } from './iterable-source.ts'
import { queueSource } from './queue-source.ts'
import type { Source } from './source.ts'

type SourceOptions = Required<Pick<StreamSpec, 'source'>> &
  Pick<StreamSpec, 'follow' | 'rows' | 'queue' | 'query'> &
  Pick<CopyOptions, 'keepsTypes'>

/** Opens the kind of source that the options name. @throws {ConfigError} if an option does not suit it */
export async function openSource(
  { source, follow = false, queue, query, rows, keepsTypes }: SourceOptions,
  from: FilePosition | undefined,
  signal: AbortSignal,
): Promise<Source> {
  const isQueue = typeof source === 'string' && isBrokerUrl(source)
  if (isQueue && queue === undefined)
    throw new ConfigError('stream: the source is a message broker — expected the name of a queue as queue')
  if (!isQueue && queue !== undefined)
    throw new ConfigError('stream: queue needs a message broker — expected a source such as amqp://USER:PASSWORD@HOST')
  const isRemote = typeof source === 'string' && source !== '-' && remoteKind(source) !== undefined
  if (query !== undefined || isRemote) {
    const { localCopy, requireQuery } = await import('../../../data/remote/local-copy.ts')
    requireQuery(isRemote ? [source] : [], query, 'query')
    if (follow) throw new ConfigError('stream: an address cannot be followed — expected a local file, or no follow')
    const copy = await localCopy(source as string, { query, keepsTypes, signal, needsDownload: true })
    return await copySource(copy, shownAddress(portableSource(source as string)), from, signal)
  }
  const isPath = typeof source === 'string' && !isQueue && source !== '-'
  const found = isPath ? await stat(source).catch((error: unknown) => Promise.reject(openFault(source, error))) : undefined
  if (isPath && found?.isDirectory())
    throw new DataError(`stream: cannot read ${source} — expected a file, got a folder (name a file in it)`)
  if (isPath && found?.isFile()) return fileSource(source, from, { follow, signal })
  if (follow) throw new ConfigError('stream: only a file can be followed — expected no follow, because other sources wait for rows anyway')
  if (isQueue) return queueSource(source, queue as string, rows, signal)
  if (isPath) return iterableSource(createReadStream(source), source)
  return typeof source === 'string' ? iterableSource(process.stdin, 'stdin') : iterableSource(source, 'rows', rows)
}

async function copySource(copy: LocalCopy, name: string, from: FilePosition | undefined, signal: AbortSignal): Promise<Source> {
  try {
    if (!(await isFile(copy.path))) throw new DataError(`stream: cannot read ${name} — expected a file, got a folder or a pattern`)
    const source = await fileSource(copy.path, from, { follow: false, signal })
    async function close(): Promise<void> {
      using _ = copy
      await source[Symbol.asyncDispose]()
    }
    return { ...source, name, [Symbol.asyncDispose]: close }
  } catch (error) {
    copy[Symbol.dispose]()
    throw error
  }
}
