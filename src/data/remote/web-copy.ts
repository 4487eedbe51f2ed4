/** Copies the table at an `http://` or `https://` address. */
import { createReadStream, createWriteStream, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { unescape as unescaped } from 'node:querystring'
import { pipeline } from 'node:stream/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { DataError } from '../../base/errors.ts'
import { shownAddress } from '../../base/text/address.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import { scratchFolder } from '../disk/scratch-file.ts'
import { openByteStream, readHead } from '../files/byte-stream.ts'
import { cacheVariable, unwritable } from '../files/unwritable.ts'
import { fetchFile } from '../files/fetch-file.ts'
import { lfsPointer } from '../files/file-kinds.ts'
import { isDiskError } from '../files/receive-file.ts'
import { type Answer, certificateFix, isCertificateFault, TransferFault } from '../files/request.ts'
import { textBytes } from '../files/text-bytes.ts'
import { findReader } from '../readers/find-reader.ts'
import { type CopyOptions, inNewFolder, type LocalCopy, listVersions, versionFolder, versionsOf, withEnding } from './copy-folder.ts'
import { isHiddenLink, remoteName, urlOf, withoutKeys } from './remote-source.ts'

/** The ETag is a part of a file name. */
const longestTag = 150

export async function webCopy(address: string, { encoding, onProgress, signal }: CopyOptions): Promise<LocalCopy> {
  if (isHiddenLink(address)) throw unreadable(address, 'a record that hides the link', 'give the whole link again, as at the start')
  const [url, name] = [urlOf(address), remoteName(address)]
  const versions = versionsOf(encoding === undefined ? url.href : `${url.href} as sent`)
  // A signed link differs in each use, so its copies would fill the cache.
  const isSigned = new URL(withoutKeys(address)).search !== url.search
  const [parent, movedBy] = isSigned ? [scratchFolder(), 'TUTTI_SCRATCH'] : [versions, cacheVariable]
  const [known] = listVersions(versions)
  const onBytes = (done: number, total?: number): void =>
    onProgress?.({ phase: 'download', name, done, ...(total !== undefined && { total }), unit: 'bytes' })
  const onAnswer = (answer: Answer): void => refusePage(address, answer)
  const how = { headers: headersFor(url, known), isFixed: false, onBytes, onAnswer, ...(signal && { signal }) }
  try {
    return await inNewFolder(parent, movedBy, async (folder) => {
      const path = join(folder.path, name)
      const headers = await fetchFile(url, path, how)
      await refuseStandIn(address, path, headers)
      if (encoding === undefined) await applyCharset(path, headers)
      const version = checkEnd(address, headers) && !isSigned ? versionToKeep(headers) : undefined
      return { path: await withEnding(path), version }
    })
  } catch (error) {
    throwIfAborted(signal, `download: ${name}`)
    if (isDiskError(error)) throw unwritable(parent, 'written', error, movedBy)
    if (!(error instanceof TransferFault)) throw error
    if (!known || !error.message.startsWith('HTTP 304')) throw unreadable(address, error.message, fixFor(error.message, url))
    const dir = versionFolder(versions, known)
    return { path: join(dir, readdirSync(dir)[0]), [Symbol.dispose]() {} }
  }
}

function headersFor({ username, password }: URL, known: string | undefined): Record<string, string> {
  return {
    ...(known !== undefined && { 'if-none-match': Buffer.from(known, 'base64url').toString() }),
    ...(username !== '' && { authorization: `Basic ${Buffer.from(unescaped(`${username}:${password}`)).toString('base64')}` }),
  }
}

const unreadable = (address: string, got: string, fix: string): DataError =>
  new DataError(faultText(`data: ${shownAddress(address)} cannot be read`, 'a data file', got, fix))

function fixFor(reason: string, { username }: URL): string {
  if (isCertificateFault(reason)) return certificateFix
  if (reason.includes('WRONG_VERSION')) return 'the server does not use TLS, so try http://'
  if (reason.startsWith('HTTP 202')) return 'the server still prepares the file, so try again later'
  if (/^HTTP 40[13]/.test(reason)) return username ? 'check the user and the password' : 'add USER:PASSWORD@, or use a new signed link'
  return /^HTTP [234]/.test(reason) ? 'check the address' : 'check the server and the network, and try again'
}

/** An API names its next page in `Link`, or counts rows in `Content-Range`. */
function refusePage(address: string, { status, headers }: Answer): void {
  const hasNext = /;\s*rel\s*=\s*("([^"]*\s)?)?next(?![\w-])/i.test(headers.get('link') ?? '')
  const [, first, last, total] = /^(?!bytes)\D*(\d+)-(\d+)\/(\d+)$/i.exec(headers.get('content-range') ?? '') ?? []
  if (status < 300 && (hasNext || Number(last) - Number(first) + 1 < Number(total)))
    throw unreadable(address, 'one of several pages', 'use a link to all rows, or save the pages in one folder')
}

async function refuseStandIn(address: string, path: string, headers: Headers): Promise<void> {
  const start = new TextDecoder().decode(await readHead(path, 1024))
  if (/^text\/html/i.test(headers.get('content-type') ?? '') && /^\s*</.test(start))
    throw unreadable(address, 'a web page', 'use the link to the raw file, which must need no sign-in')
  if (start.startsWith(lfsPointer)) throw unreadable(address, 'a pointer of Git LFS', 'use the link that downloads the file itself')
}

/** Whether a cut would have been noticed. It warns if not. */
function checkEnd(address: string, headers: Headers): boolean {
  const isPacked = /gzip|deflate|br/i.test(headers.get('content-encoding') ?? '')
  if (isPacked || ['content-length', 'transfer-encoding'].some((header) => headers.has(header))) return true
  warn(`data: the server of ${shownAddress(address)} does not announce a length, so the file may be cut (check the number of rows)`)
  return false
}

function versionToKeep(headers: Headers): string | undefined {
  const tag = Buffer.from(headers.get('etag') ?? '')
  const mayKeep = tag.length > 0 && tag.length <= longestTag && !/\bno-store\b/i.test(headers.get('cache-control') ?? '')
  return mayKeep ? tag.toString('base64url') : undefined
}

/** Converts a text to UTF-8. Many servers name one charset for all of their files, so a text that is valid UTF-8 stays as it is. */
async function applyCharset(path: string, headers: Headers): Promise<void> {
  const charset = charsetOf(headers)
  if (charset === 'utf-8' || !(await isPlainText(path))) return
  // In these charsets, other characters can consist of ASCII bytes.
  if (!/^(iso-2022|utf-16)/.test(charset) && (await isUtf8(path))) return
  await pipeline(textBytes(createReadStream(path), path, 'data', charset), createWriteStream(`${path}.utf8`))
  renameSync(`${path}.utf8`, path)
}

function charsetOf(headers: Headers): string {
  try {
    return new TextDecoder(/;\s*charset\s*=\s*"?([\w.:-]+)/i.exec(headers.get('content-type') ?? '')?.[1]).encoding
  } catch {
    // For a name such as `binary`, the reader detects the encoding.
    return 'utf-8'
  }
}

async function isPlainText(path: string): Promise<boolean> {
  const reader = await findReader(path).catch(() => undefined)
  const stream = await openByteStream(path)
  await stream.close()
  return !stream.isPacked && ['csv', 'tsv', 'json'].includes(reader?.id ?? '')
}

async function isUtf8(path: string): Promise<boolean> {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  try {
    for await (const piece of createReadStream(path) as AsyncIterable<Buffer>) decoder.decode(piece, { stream: true })
    decoder.decode()
    return true
  } catch {
    return false
  }
}
