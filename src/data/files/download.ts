import { type FileHandle, mkdir, open, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { AbortError, DataError } from '../../errors.ts'
import type { ReadContext } from '../read-context.ts'
import { withFileLock } from './file-lock.ts'
import { isFile } from './search-path.ts'
import { hashContent } from './verify-file.ts'
import { faultText } from '../fault-text.ts'

/** Options of {@link download}. */
export interface DownloadOptions extends ReadContext {
  /** SHA-256 (hex) of the content. For a gzip file, it is the hash of the unpacked content. */
  readonly sha256: string
  /** Number of retries per URL after a broken connection; the received bytes are kept (default: 4). */
  readonly retries?: number
  /** Delay before the first retry, which doubles with each retry, in ms (default: 500). */
  readonly retryDelayMs?: number
  /** Maximum time to wait for data from the server, in ms (default: 30000). */
  readonly timeoutMs?: number
}

/**
 * Downloads a file from the first URL that has it, unless `path` already exists. The data goes to `<path>.part`, which is renamed once its
 * checksum is correct. A later call resumes a partial file with HTTP Range. Processes on the same machine wait for each other.
 * @throws {DataError} if all URLs fail; the message lists the response of each
 * @throws {AbortError} if the signal is aborted; the partial file is kept
 */
export async function download(urls: readonly string[], path: string, options: DownloadOptions): Promise<void> {
  await mkdir(dirname(path), { recursive: true }).catch((error: NodeJS.ErrnoException) => {
    throw new DataError(
      faultText(`download: ${dirname(path)} cannot be created`, 'a writable folder', error.code, 'set XDG_CACHE_HOME or TUTTI_DATA'),
      {},
      error,
    )
  })
  const answers: string[] = []
  const isDone = await withFileLock(`${path}.lock`, options.signal, async () => {
    // Another process may have fetched it while this one waited.
    if (await isFile(path)) return true
    for (const url of urls) {
      const answer = await fromAddress(url, path, options)
      if (answer === undefined) return true
      answers.push(`${url}: ${answer}`)
    }
    return false
  })
  if (isDone) return
  const got = answers.length === 0 ? 'no URL to fetch it from' : answers.join('; ')
  throw new DataError(
    faultText(
      `download: ${basename(path)} could not be fetched`,
      `the file with SHA-256 ${options.sha256}`,
      got,
      `check the network, or put the file at ${path}`,
    ),
    {
      path,
      answers,
    },
  )
}

/** Tries one URL. Returns the reason for a failure, or undefined on success. */
async function fromAddress(url: string, path: string, options: DownloadOptions): Promise<string | undefined> {
  const { retries = 4, retryDelayMs = 500, signal, sha256 } = options
  const part = `${path}.part`
  let answer = ''
  let startedAfresh = false
  for (let attempt = 0; attempt <= retries; attempt++) {
    if (attempt > 0) await pause(retryDelayMs * 2 ** (attempt - 1), undefined, signal && { signal }).catch(() => undefined)
    if (signal?.aborted) throw new AbortError(`download: ${basename(path)} was stopped`)
    const had = await sizeOf(part)
    const result = await fetchRest(url, part, had, options)
    if (result.state === 'refused') return result.answer
    if (result.state === 'unreachable' || result.state === 'broken') {
      answer = result.answer
      // Without a network, more retries would fail in the same way. The caller can fall back to generated data.
      if (result.state === 'unreachable' && attempt >= 1) return answer
      // Progress resets the retry count, so that a download over an unreliable connection still finishes.
      if ((await sizeOf(part)) > had) attempt = 0
      continue
    }
    const found = await hashContent(part, options).catch((error: unknown) => {
      if (error instanceof AbortError) throw error
      return error instanceof Error ? error.message : String(error)
    })
    if (found === sha256) {
      await rename(part, path)
      return undefined
    }
    await rm(part, { force: true })
    answer = `different content with SHA-256 ${found}`
    // The partial file may have come from an older version of the file, so the URL gets one more try from the beginning.
    if (had === 0 || startedAfresh) return answer
    startedAfresh = true
  }
  return answer
}

type Outcome = { readonly state: 'complete' } | { readonly state: 'broken' | 'refused' | 'unreachable'; readonly answer: string }

async function fetchRest(url: string, part: string, had: number, options: DownloadOptions): Promise<Outcome> {
  const { timeoutMs = 30_000, signal } = options
  const silence = new AbortController()
  let timer = setTimeout(() => silence.abort(), timeoutMs)
  const signals = signal ? AbortSignal.any([signal, silence.signal]) : silence.signal
  let file: FileHandle | undefined
  try {
    const headers: Record<string, string> = { 'accept-encoding': 'identity' }
    if (had > 0) headers['range'] = `bytes=${had}-`
    const response = await fetch(url, { headers, signal: signals, redirect: 'follow' })
    const goesOn = response.status === 206 && response.headers.get('content-range')?.startsWith(`bytes ${had}-`) === true
    if (response.status === 416) {
      await response.body?.cancel()
      return await afterUnsatisfiable(response, part, had)
    }
    if (!response.ok || !response.body) {
      await response.body?.cancel()
      const answer = `HTTP ${response.status} ${response.statusText}`.trim()
      const isPassing = response.status >= 500 || response.status === 408 || response.status === 429
      return { state: isPassing ? 'broken' : 'refused', answer }
    }
    let position = goesOn ? had : 0
    const rest = Number(response.headers.get('content-length') ?? Number.NaN)
    const total = Number.isFinite(rest) ? position + rest : undefined
    // A server that ignores Range sends the whole file, so the partial file is overwritten.
    file = await open(part, goesOn ? 'r+' : 'w')
    for await (const piece of response.body) {
      clearTimeout(timer)
      timer = setTimeout(() => silence.abort(), timeoutMs)
      await file.write(piece, 0, piece.length, position)
      position += piece.length
      options.onProgress?.({
        phase: 'download',
        name: basename(part, '.part'),
        done: position,
        ...(total !== undefined && { total }),
        unit: 'bytes',
      })
    }
    if (total !== undefined && position < total)
      return { state: 'broken', answer: `the connection ended after ${position} of ${total} bytes` }
    return { state: 'complete' }
  } catch (error) {
    if (signal?.aborted) throw new AbortError(`download: ${basename(part, '.part')} was stopped`)
    if (isDiskError(error))
      throw new DataError(
        faultText(`download: ${part} cannot be written`, 'enough disk space', error.code, 'free some space, or set XDG_CACHE_HOME'),
        {},
        error,
      )
    const state = !file && unreachable.has(causeCode(error)) ? 'unreachable' : 'broken'
    return { state, answer: silence.signal.aborted ? `no response for ${timeoutMs} ms` : reasonOf(error) }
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

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const inner = causeCode(error)
  return inner ? `${error.message} (${inner})` : error.message
}

/** Error codes for a host that cannot be resolved or reached. */
const unreachable: ReadonlySet<string> = new Set(['ENOTFOUND', 'EAI_AGAIN', 'ECONNREFUSED', 'ENETUNREACH', 'EHOSTUNREACH'])

function causeCode(error: unknown): string {
  const cause = error instanceof Error ? error.cause : undefined
  return cause instanceof Error ? ((cause as NodeJS.ErrnoException).code ?? cause.message) : ''
}
