import { mkdir, rename, rm } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { throwIfAborted } from '../../base/abort.ts'
import { AbortError, DataError, messageOf } from '../../base/errors.ts'
import type { ReadContext } from '../read-context.ts'
import { withFileLock } from './file-lock.ts'
import { fetchFile } from './fetch-file.ts'
import { bytesIn, isDiskError } from './receive-file.ts'
import { type Patience, TransferFault } from './request.ts'
import { isFile } from '../../base/files/search-path.ts'
import { unwritable } from './unwritable.ts'
import { hashContent } from './verify-file.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** Options of {@link download}. */
export interface DownloadOptions extends ReadContext, Patience {
  /** SHA-256 (hex) of the content. For a gzip file, it is the hash of the unpacked content. */
  readonly sha256: string
}

/** Options of {@link tryDownload}. */
export interface Transfer extends ReadContext, Patience {
  /** The name of the file in progress reports and errors. */
  readonly name: string
  /** The environment variables that move the file to another disk. Errors suggest them. */
  readonly movedBy: string
  /** A redirect to another origin does not get `authorization`. */
  readonly headers?: Readonly<Record<string, string>>
  /** The size of the file, if it is known. A server that sends more is cut off. */
  readonly sizeBytes?: number
  /** Returns what is wrong with the received file, or undefined if it is correct. */
  readonly faultOf: (part: string) => Promise<string | undefined>
}

/**
 * Downloads a file with a known SHA-256, as {@link tryDownload} does.
 * @throws {DataError} if all URLs fail; the message lists the response of each
 * @throws {AbortError} if the signal is aborted; the partial file is kept
 */
export async function download(urls: readonly string[], path: string, options: DownloadOptions): Promise<void> {
  const faultOf = async (part: string): Promise<string | undefined> => {
    const found = await hashContent(part, options).catch((error: unknown) => {
      if (error instanceof AbortError) throw error
      return messageOf(error)
    })
    return found === options.sha256 ? undefined : `different content with SHA-256 ${found}`
  }
  const reasons = await tryDownload(urls, path, { ...options, name: basename(path), movedBy: 'XDG_CACHE_HOME or TUTTI_DATA', faultOf })
  if (reasons === undefined) return
  const answers = reasons.map((reason, i) => `${urls[i]}: ${reason}`)
  throw new DataError(
    faultText(
      `download: ${basename(path)} could not be fetched`,
      `the file with SHA-256 ${options.sha256}`,
      answers.length === 0 ? 'no URL to fetch it from' : answers.join('; '),
      `check the network, or put the file at ${path}`,
    ),
    { path, answers },
  )
}

/**
 * Downloads a fixed file from the first URL that has it, unless `path` already exists. The data goes to `<path>.part`, which is renamed once it
 * is correct. A later call resumes a partial file with HTTP Range. Processes wait for each other.
 * @returns undefined on success, otherwise the reason for the failure of each URL
 * @throws {DataError} if the file cannot be written
 * @throws {AbortError} if the signal is aborted; the partial file is kept
 */
export async function tryDownload(urls: readonly string[], path: string, transfer: Transfer): Promise<string[] | undefined> {
  await mkdir(dirname(path), { recursive: true }).catch((error: NodeJS.ErrnoException) => {
    throw unwritable(dirname(path), 'created', error, transfer.movedBy)
  })
  const work = async (): Promise<string[] | undefined> => {
    // Another process may have fetched it while this one waited.
    if (await isFile(path)) return undefined
    const reasons: string[] = []
    for (const url of urls) {
      const reason = await fromAddress(url, path, transfer)
      if (reason === undefined) return undefined
      reasons.push(reason)
    }
    return reasons
  }
  // A process that waits shows the progress of the one that downloads.
  return withFileLock(`${path}.lock`, transfer.signal, work, () => report(transfer, bytesIn(`${path}.part`), transfer.sizeBytes))
}

function report({ onProgress, name }: Transfer, done: number, total: number | undefined): void {
  onProgress?.({ phase: 'download', name, done, ...(total !== undefined && { total }), unit: 'bytes' })
}

/** Tries one URL. Returns the reason for a failure, or undefined on success. */
async function fromAddress(url: string, path: string, options: Transfer): Promise<string | undefined> {
  if (!URL.canParse(url)) return 'a malformed URL'
  const part = `${path}.part`
  const isResumed = bytesIn(part) > 0
  try {
    await fetchFile(new URL(url), part, { ...options, isFixed: true, onBytes: (done, total) => report(options, done, total) })
  } catch (error) {
    throwIfAborted(options.signal, `download: ${options.name}`)
    if (error instanceof TransferFault) return error.message
    throw isDiskError(error) ? unwritable(part, 'written', error, options.movedBy) : error
  }
  const fault = await options.faultOf(part)
  if (fault === undefined) {
    await rename(part, path).catch((error: NodeJS.ErrnoException) => {
      throw unwritable(path, 'written', error, options.movedBy)
    })
    return undefined
  }
  await rm(part, { force: true })
  // The partial file may have come from an older version of the file, so the URL gets one more try from the beginning.
  return isResumed ? await fromAddress(url, path, options) : fault
}
