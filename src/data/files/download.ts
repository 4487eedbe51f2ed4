import { type FileHandle, mkdir, open, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import { AbortError, DataError, messageOf } from '../../base/errors.ts'
import type { ReadContext } from '../read-context.ts'
import { withFileLock } from './file-lock.ts'
import { proxyVariable, request, retryAfterMs } from './request.ts'
import { isFile } from '../../base/files/search-path.ts'
import { hashContent } from './verify-file.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** How long a download waits, and how often it tries again. */
export interface Patience {
  /** Number of retries per URL after a broken connection; the received bytes are kept (default: 4). */
  readonly retries?: number
  /** Delay before the first retry, which doubles with each retry, in ms (default: 500). */
  readonly retryDelayMs?: number
  /** Maximum time to wait for data from the server, in ms (default: 30000). */
  readonly timeoutMs?: number
}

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
  /** `fetch` removes `authorization` from them if it is redirected to another origin. */
  readonly headers?: Readonly<Record<string, string>>
  /** Sees the head of each response, and may change `headers` for the next request. */
  readonly onResponse?: (response: Response) => void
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
 * Downloads a file from the first URL that has it, unless `path` already exists. The data goes to `<path>.part`, which is renamed once it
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
  return withFileLock(`${path}.lock`, transfer.signal, work, async () => report(transfer, await sizeOf(`${path}.part`), transfer.sizeBytes))
}

/** The error for a file or folder of a download that the disk refuses. */
export function unwritable(path: string, verb: 'created' | 'written', error: NodeJS.ErrnoException, movedBy: string): DataError {
  const isFull = error.code === 'ENOSPC' || error.code === 'EDQUOT'
  const [expected, fix] = isFull ? ['enough disk space', `free some space, or set ${movedBy}`] : ['a writable folder', `set ${movedBy}`]
  return new DataError(faultText(`download: ${path} cannot be ${verb}`, expected, error.code, fix), {}, error)
}

function report({ onProgress, name }: Transfer, done: number, total: number | undefined): void {
  onProgress?.({ phase: 'download', name, done, ...(total !== undefined && { total }), unit: 'bytes' })
}

/** Tries one URL. Returns the reason for a failure, or undefined on success. */
async function fromAddress(url: string, path: string, options: Transfer): Promise<string | undefined> {
  const { retries = 4, retryDelayMs = 500, signal } = options
  const part = `${path}.part`
  let answer = ''
  let startedAfresh = false
  let askedMs = 0
  let mostBytes = await sizeOf(part)
  for (let attempt = 0; attempt <= retries; attempt++) {
    if (attempt > 0)
      await pause(Math.max(askedMs, retryDelayMs * 2 ** (attempt - 1)), undefined, signal && { signal }).catch(() => undefined)
    throwIfAborted(signal, `download: ${options.name}`)
    const had = await sizeOf(part)
    const result = await fetchRest(url, part, had, options)
    if (result.state === 'refused') return result.answer
    if (result.state === 'unreachable' || result.state === 'broken') {
      answer = result.answer
      askedMs = result.waitMs ?? 0
      // Without a network, more retries would fail in the same way. The caller can fall back to generated data.
      if (result.state === 'unreachable' && attempt >= 1) return answer
      // Progress resets the retry count, so that a download over an unreliable connection still finishes.
      const bytes = await sizeOf(part)
      if (bytes > mostBytes) attempt = 0
      mostBytes = Math.max(mostBytes, bytes)
      continue
    }
    const fault = await options.faultOf(part)
    if (fault === undefined) {
      await rename(part, path).catch((error: NodeJS.ErrnoException) => {
        throw unwritable(path, 'written', error, options.movedBy)
      })
      return undefined
    }
    await rm(part, { force: true })
    answer = fault
    // The partial file may have come from an older version of the file, so the URL gets one more try from the beginning.
    if (had === 0 || startedAfresh) return answer
    startedAfresh = true
    mostBytes = 0
  }
  return answer
}

type Outcome =
  | { readonly state: 'complete' }
  | { readonly state: 'broken' | 'refused' | 'unreachable'; readonly answer: string; readonly waitMs?: number }

async function fetchRest(url: string, part: string, had: number, options: Transfer): Promise<Outcome> {
  const { timeoutMs = 30_000, signal } = options
  const silence = new AbortController()
  let timer = setTimeout(() => silence.abort(), timeoutMs)
  const signals = signal ? AbortSignal.any([signal, silence.signal]) : silence.signal
  let file: FileHandle | undefined
  let position = 0
  let total: number | undefined
  const cut = (): string => `the connection ended after ${position}${total === undefined ? '' : ` of ${total}`} bytes`
  try {
    const headers: Record<string, string> = { ...options.headers, 'accept-encoding': 'identity' }
    if (had > 0) headers['range'] = `bytes=${had}-`
    const response = await request(url, { headers, signal: signals, redirect: 'follow' })
    options.onResponse?.(response)
    const goesOn = response.status === 206 && response.headers.get('content-range')?.startsWith(`bytes ${had}-`) === true
    if (response.status === 416) {
      await response.body?.cancel()
      return await afterUnsatisfiable(response, part, had)
    }
    if (!response.ok || !response.body) {
      await response.body?.cancel()
      const answer = `HTTP ${response.status} ${response.statusText}`.trim()
      const isPassing = response.status >= 500 || response.status === 408 || response.status === 429
      const waitMs = isPassing ? retryAfterMs(response) : Infinity
      return { state: waitMs < Infinity ? 'broken' : 'refused', answer, waitMs }
    }
    position = goesOn ? had : 0
    const rest = Number(response.headers.get('content-length') ?? Number.NaN)
    total = Number.isFinite(rest) ? position + rest : options.sizeBytes
    // A server that ignores Range sends the whole file, so the partial file is overwritten.
    file = await open(part, goesOn ? 'r+' : 'w')
    for await (const piece of response.body) {
      clearTimeout(timer)
      timer = setTimeout(() => silence.abort(), timeoutMs)
      // A disk that is almost full takes only a part of the bytes, and reports the error on the next write.
      for (let at = 0; at < piece.length; ) at += (await file.write(piece, at, piece.length - at, position + at)).bytesWritten
      position += piece.length
      // The check of the content rejects the file.
      if (position > (options.sizeBytes ?? Infinity)) return { state: 'complete' }
      report(options, position, total)
    }
    return total !== undefined && position < total ? { state: 'broken', answer: cut() } : { state: 'complete' }
  } catch (error) {
    throwIfAborted(signal, `download: ${options.name}`)
    if (isDiskError(error)) throw unwritable(part, 'written', error, options.movedBy)
    const code = causeCode(error)
    if (isCertificateFault(code) || code === 'ERR_SSL_WRONG_VERSION_NUMBER') return { state: 'refused', answer: reasonOf(error, url) }
    if (silence.signal.aborted) return { state: 'broken', answer: `no response for ${timeoutMs} ms` }
    if (file && /^(UND_ERR_|ECONNRESET)/.test(code)) return { state: 'broken', answer: cut() }
    return { state: !file && unreachable.has(code) ? 'unreachable' : 'broken', answer: reasonOf(error, url) }
  } finally {
    clearTimeout(timer)
    await file?.close()
  }
}

// Handles HTTP 416. The partial file is either complete but not yet verified, or it belongs to a longer version of the file.
async function afterUnsatisfiable(response: Response, part: string, had: number): Promise<Outcome> {
  if (response.headers.get('content-range') === `bytes */${had}`) return { state: 'complete' }
  await rm(part, { force: true })
  return { state: 'broken', answer: 'a partial download that belongs to a different file' }
}

async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0
}

function isDiskError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && ['write', 'open', 'ftruncate'].includes((error as NodeJS.ErrnoException).syscall ?? '')
}

/** Describes why the request for a URL failed. */
export function reasonOf(error: unknown, url: string): string {
  if (!(error instanceof Error)) return String(error)
  const proxy = URL.canParse(url) && proxyVariable(new URL(url))
  const details = [causeCode(error), proxy && `with ${proxy}`].filter(Boolean).join(', ')
  return details ? `${error.message} (${details})` : error.message
}

/** Whether a text has one of Node's error codes for a certificate that it does not accept. */
export const isCertificateFault = (text: string): boolean => /_CERT|CERT_|LEAF_SIGNATURE/.test(text)

export const certificateFix = 'check the name of the host, or set NODE_EXTRA_CA_CERTS to the certificate of its authority'

/** Error codes for a host that cannot be resolved or reached. */
const unreachable: ReadonlySet<string> = new Set(['ENOTFOUND', 'EAI_AGAIN', 'ECONNREFUSED', 'ENETUNREACH', 'EHOSTUNREACH'])

function causeCode(error: unknown): string {
  const cause = error instanceof Error ? error.cause : undefined
  if (!(cause instanceof Error)) return ''
  const { code } = cause as NodeJS.ErrnoException
  // If a proxy refuses a tunnel, only the innermost message has its status.
  return causeCode(cause) || (code && code !== 'UND_ERR_ABORTED' ? code : cause.message)
}
