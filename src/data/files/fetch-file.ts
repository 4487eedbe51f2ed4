/** Downloads the content of one URL. */
import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs'
import { Readable, type Transform } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createBrotliDecompress, createInflateRaw, createUnzip } from 'node:zlib'
import { type FilePiece, isDiskError, type Reception, receiveFile, spanOf } from './receive-file.ts'
import { type Answer, request, statusText, TransferFault } from './request.ts'

export interface FetchOptions extends Reception {
  readonly headers?: Readonly<Record<string, string>>
  /** Sees each answer before its body is read. It may throw to refuse it. */
  readonly onAnswer?: (answer: Answer) => void
}

/** @returns the headers of the last answer @throws as {@link receiveFile} */
export async function fetchFile(url: URL, path: string, options: FetchOptions): Promise<Headers> {
  let last = new Headers()
  async function ask(from: number, version?: string): Promise<FilePiece> {
    const rest = from > 0 && { range: `bytes=${from}-`, ...(version !== undefined && { 'if-range': version }) }
    const answer = await request(url, { ...options, headers: { ...options.headers, ...rest } })
    if (answer.status === 416 && from > 0) {
      answer.body.destroy()
      // The partial file is either complete but not yet verified, or it belongs to a longer version.
      const isComplete = options.isFixed && answer.headers.get('content-range') === `bytes */${from}`
      return isComplete ? { body: Readable.from([]), start: from, end: from, total: from } : await ask(0)
    }
    last = answer.headers
    try {
      options.onAnswer?.(answer)
      return pieceOf(answer, options.sizeBytes)
    } catch (error) {
      answer.body.destroy()
      throw error
    }
  }
  await receiveFile(path, ask, options)
  const codings = last.get('content-encoding')?.toLowerCase().split(',') ?? []
  for (const coding of codings.reverse()) await unpack(path, coding.trim(), options)
  return last
}

/** Other kinds of success, such as `202 Accepted`, do not have the file. */
function pieceOf({ status, headers, body }: Answer, sizeBytes: number | undefined): FilePiece {
  if (![200, 203, 206].includes(status)) throw new TransferFault(statusText(status))
  const [range, length] = [headers.get('content-range') ?? '', headers.get('content-length')]
  const isPacked = (headers.get('content-encoding') ?? 'identity') !== 'identity'
  const span = spanOf(status === 206 || /^bytes \d/i.test(range) ? range : undefined, length === null ? undefined : Number(length))
  // A server may compress the same content in another way next time.
  return isPacked ? { ...span, body } : { ...span, total: span.total ?? sizeBytes, body, version: versionOf(headers) }
}

/** Only a strong ETag promises the same bytes. A date does so only if its second is over. @see RFC 9110, 8.8 */
function versionOf(headers: Headers): string | undefined {
  const [tag, modified] = [headers.get('etag'), headers.get('last-modified') ?? '']
  if (tag && !tag.startsWith('W/')) return tag
  return Date.parse(modified) < Date.parse(headers.get('date') ?? '') ? modified : undefined
}

/** Some servers send `deflate` without its header. The readers unpack zstd themselves. */
const decoders: ReadonlyMap<string, readonly (() => Transform)[]> = new Map([
  ['gzip', [createUnzip]],
  ['x-gzip', [createUnzip]],
  ['deflate', [createUnzip, createInflateRaw]],
  ['br', [createBrotliDecompress]],
])

async function unpack(path: string, coding: string, { sizeBytes = Infinity, signal }: Reception): Promise<void> {
  if (!decoders.has(coding)) return
  async function* limited(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let done = 0
    for await (const piece of pieces) {
      done += piece.length
      if (done > sizeBytes) throw new RangeError('the content is too long')
      yield piece
    }
  }
  const plain = `${path}.plain`
  for (const decoder of decoders.get(coding)!) {
    try {
      await pipeline(createReadStream(path), decoder(), limited, createWriteStream(plain), { signal })
      return renameSync(plain, path)
    } catch (error) {
      rmSync(plain, { force: true })
      if (isDiskError(error)) throw error
    }
  }
  rmSync(path)
  throw new TransferFault(`${coding} content that is cut or damaged`)
}
