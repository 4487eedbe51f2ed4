/** Copies a remote table to a local file or folder, which the ordinary readers then read. It fails unless the copy is complete. */
import { createWriteStream, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { unescape as unescaped } from 'node:querystring'
import { pipeline } from 'node:stream/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { shownAddress } from '../../base/text/address.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import { scratchFolder } from '../disk/scratch-file.ts'
import { readHead } from '../files/byte-stream.ts'
import { certificateFix, isCertificateFault, tryDownload, unwritable } from '../files/download.ts'
import type { ReadContext } from '../read-context.ts'
import { findReader } from '../readers/find-reader.ts'
import { CopyFolder, cacheVariable, listVersions, shortHash, versionsOf } from './copy-folder.ts'
import { portableSource, remoteKind, remoteName, urlOf } from './remote-source.ts'

/** Dispose it after use. A copy with an ETag stays in the cache, and any other is removed. */
export interface LocalCopy extends Disposable {
  readonly path: string
}

export interface CopyOptions extends ReadContext {
  /** The SQL whose result is the table, for PostgreSQL. */
  readonly query?: string | undefined
  /** Whether the result must have the bytes that tutti 0.4.0 wrote, so that its runs resume. */
  readonly isUntyped?: boolean | undefined
  /** Selects the files of a folder on S3 by their relative names (default: all). */
  readonly only?: RegExp
}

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
  if (kind === 'http') return await fromHttp(source, options)
  if (kind === 's3') return await fromS3(source, options)
  if (kind === 'stdin' && process.stdin.isTTY)
    throw new ConfigError('data: standard input is a terminal — expected rows from a pipe, as in cat my.csv | tutti …')
  const rows = kind === 'stdin' ? process.stdin : (await import('./postgres.ts')).queryAsCsv(source, options.query!, options)
  return await inNewFolder(scratchFolder(), 'TUTTI_SCRATCH', async (folder) => {
    const path = join(folder.path, remoteName(source) + (kind === 'stdin' ? '' : '.csv'))
    if ((await write(rows, path, options)) > 0) return { path: await withEnding(path) }
    throw new DataError('data: standard input is empty — expected a table (check the command that writes to the pipe)')
  })
}

/** `fill` returns the copy, and its version if it may be cached. */
async function inNewFolder(
  parent: string,
  movedBy: string,
  fill: (folder: CopyFolder) => Promise<{ readonly path: string; readonly version?: string | undefined }>,
): Promise<LocalCopy> {
  const folder = new CopyFolder(parent, movedBy)
  try {
    const { path, version } = await fill(folder)
    if (version !== undefined) folder.keepAs(version)
    const kept = version === undefined ? path : path.replace(folder.path, () => join(parent, version))
    return { path: kept, [Symbol.dispose]: () => folder[Symbol.dispose]() }
  } catch (error) {
    folder[Symbol.dispose]()
    throw error
  }
}

const cached = (dir: string): LocalCopy => ({ path: join(dir, readdirSync(dir)[0]), [Symbol.dispose]() {} })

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
  await pipeline(counted, createWriteStream(path), { signal }).catch((error: NodeJS.ErrnoException) => {
    throwIfAborted(signal, 'data: reading')
    throw error.syscall === 'write' ? unwritable(path, 'written', error, 'TUTTI_SCRATCH') : error
  })
  return done
}

/** Some commands choose the reader by the name, so a file without a known ending gets that of its content. */
async function withEnding(path: string): Promise<string> {
  if (/\.[a-z]\w*$/i.test(path) && !/\.(php|aspx?|jsp|cgi)$/i.test(path)) return path
  const reader = await findReader(path).catch(() => undefined)
  const named = path + (reader?.extensions[0] ?? '')
  renameSync(path, named)
  return named
}

/** The ETag is a part of a file name. */
const longestTag = 150

async function fromHttp(address: string, context: ReadContext): Promise<LocalCopy> {
  const [url, name] = [urlOf(address), remoteName(address)]
  const versions = versionsOf(url.href)
  // A signed link differs in each use, so its copies would fill the cache.
  const isSigned = new URL(portableSource(address)).search !== url.search
  const [known] = listVersions(versions)
  const headers: Record<string, string> = known ? { 'if-none-match': Buffer.from(known.slice(2), 'base64url').toString() } : {}
  // `fetch` refuses an address with a login.
  const login = Buffer.from(unescaped(`${url.username}:${url.password}`)).toString('base64')
  if (url.username !== '') headers['authorization'] = `Basic ${login}`
  ;[url.username, url.password] = ['', '']
  let last: Response | undefined
  function onResponse(response: Response): void {
    last = response
    if (!response.ok) return
    const validator = response.headers.get('etag') ?? response.headers.get('last-modified')
    // A broken download continues only if the server confirms that it still has the same bytes.
    headers['if-range'] = validator === null || response.headers.has('content-encoding') ? '"unknown"' : validator
  }
  const isWebPage = () => /^text\/html/i.test(last?.headers.get('content-type') ?? '')
  const [parent, movedBy] = isSigned ? [scratchFolder(), 'TUTTI_SCRATCH'] : [versions, cacheVariable]
  return await inNewFolder(parent, movedBy, async (folder) => {
    const path = join(folder.path, name)
    const transfer = { ...context, name, movedBy, headers, onResponse, faultOf: () => Promise.resolve(undefined) }
    const [reason] = (await tryDownload([url.href], path, transfer)) ?? []
    if (known && last?.status === 304) return cached(join(versions, known))
    const fault = (got: string, fix: string) =>
      new DataError(faultText(`data: ${shownAddress(address)} cannot be read`, 'a data file', got, fix))
    if (reason !== undefined) throw fault(reason, fixFor(reason, 'authorization' in headers))
    if (isWebPage() && /^\s*</.test(new TextDecoder().decode(await readHead(path, 1024))))
      throw fault('a web page', 'use the link to the raw file, which must need no sign-in')
    const hasEnd = ['content-length', 'transfer-encoding'].some((header) => last?.headers.has(header))
    if (!hasEnd)
      warn(`data: the server of ${shownAddress(address)} does not announce a length, so the file may be cut (check the number of rows)`)
    const tag = (hasEnd && last?.headers.get('etag')) || ''
    const version = !isSigned && tag !== '' && tag.length <= longestTag ? `v-${Buffer.from(tag).toString('base64url')}` : undefined
    return { path: await withEnding(path), version }
  })
}

function fixFor(reason: string, hasLogin: boolean): string {
  if (isCertificateFault(reason)) return certificateFix
  if (reason.includes('WRONG_VERSION')) return 'the server does not use TLS, so try http://'
  if (/^HTTP 40[13]/.test(reason)) return hasLogin ? 'check the user and the password' : 'add USER:PASSWORD@, or use a new signed link'
  return reason.startsWith('HTTP 4') ? 'check the address' : 'check the server and the network, and try again'
}

async function fromS3(address: string, { only, ...context }: CopyOptions): Promise<LocalCopy> {
  const { S3Place } = await import('./s3.ts')
  using place = await S3Place.open(address, context.signal)
  const objects = (await place.find()).filter(({ name }) => name === '' || only?.test(name) !== false)
  if (objects.length === 0)
    throw new DataError(faultText(`s3: ${address} has no files`, 'a file, or a folder with files', 'an empty listing', 'check the name'))
  const [versions, version] = [versionsOf(`${address} ${only ?? ''}`), `v-${shortHash(JSON.stringify(objects))}`]
  if (listVersions(versions).includes(version)) return cached(join(versions, version))
  return await inNewFolder(versions, cacheVariable, async (folder) => {
    const path = join(folder.path, remoteName(address))
    await place.download(objects, path, context.onProgress)
    return { path: objects[0].name === '' ? await withEnding(path) : path, version }
  })
}
