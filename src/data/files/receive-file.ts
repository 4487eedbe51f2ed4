/** Writes a file from one or several answers of a web server or a store. It accepts only all bytes of one version. */
import { appendFileSync, closeSync, openSync, rmSync, statSync, truncateSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import type { Stoppable } from '../../base/abort.ts'
import { type Patience, TransferFault, usualPatience } from './request.ts'

/** The bytes `[start, end)` of a file of `total` bytes. A number is undefined if the server does not state it. */
interface Span {
  readonly start: number
  readonly end: number | undefined
  readonly total: number | undefined
}

export interface FilePiece extends Span {
  readonly body: Readable
  /** Changes with the content, as an ETag does. Without it, a broken download starts again. */
  readonly version?: string | undefined
}

export interface Reception extends Patience, Stoppable {
  /** Whether all answers surely have the same content. Then even the file of an earlier call is continued. */
  readonly isFixed: boolean
  /** The size of the file, if it is known. A server that sends more is cut off. */
  readonly sizeBytes?: number
  readonly onBytes: (done: number, total: number | undefined) => void
}

/** Reads `Content-Range`, or else `Content-Length`. @throws {TransferFault} if the range does not say how much is missing */
export function spanOf(range: string | undefined, length: number | undefined): Span {
  if (range === undefined) return { start: 0, end: length, total: length }
  const [, first, last, total] = /^bytes (\d+)-(\d+)\/(\d+)$/i.exec(range) ?? []
  if (total === undefined) throw new TransferFault('a part of a file of unknown length')
  return { start: Number(first), end: Number(last) + 1, total: Number(total) }
}

export const bytesIn = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0

export function isDiskError(error: unknown): error is NodeJS.ErrnoException {
  const { syscall = '', code = '' } = Object(error) as NodeJS.ErrnoException
  return ['write', 'open', 'ftruncate', 'mkdir'].includes(syscall) && !/^(EPIPE|ECONN|EPROTO|ETIMEDOUT)/.test(code)
}

/**
 * @param ask - Requests the bytes from a position on. It may return any other piece
 * @throws {TransferFault} if the file stays incomplete. The errors of `ask`, the disk and the signal are passed on
 */
export async function receiveFile(
  path: string,
  ask: (from: number, version: string | undefined) => Promise<FilePiece>,
  options: Reception,
): Promise<void> {
  const { isFixed, retries = usualPatience.retries, retryDelayMs = usualPatience.retryDelayMs, signal } = options
  let last: FilePiece | undefined
  let mostBytes = bytesIn(path)
  for (let failures = 0; ;) {
    const from = isFixed || last?.version !== undefined ? bytesIn(path) : 0
    const piece = await ask(from, last?.version)
    const isSame = isFixed || (piece.version === last?.version && piece.total === (last?.total ?? piece.total))
    const fits = piece.start === 0 || (isSame && piece.start <= from)
    const fault = fits ? await writePiece(path, piece, options) : discard(path, piece)
    if (fault === undefined) return
    last = piece
    // Progress resets the count, so that a download over an unreliable connection still finishes.
    const hasGrown = bytesIn(path) > mostBytes
    mostBytes = Math.max(mostBytes, bytesIn(path))
    failures = hasGrown ? 1 : failures + 1
    if (failures > retries) throw new TransferFault(fault)
    await pause(hasGrown ? 0 : retryDelayMs * 2 ** (failures - 1), undefined, { signal })
  }
}

function discard(path: string, { body }: FilePiece): string {
  body.destroy()
  rmSync(path, { force: true })
  return 'parts that do not belong together'
}

/** @returns why the file is not complete yet */
async function writePiece(path: string, piece: FilePiece, { sizeBytes = Infinity, onBytes }: Reception): Promise<string | undefined> {
  const { body, start, end = Infinity, total } = piece
  let position = start
  let file: number | undefined
  try {
    file = openSync(path, 'a')
    truncateSync(path, start)
    for await (const bytes of body as AsyncIterable<Buffer>) {
      // A broken stream drops the bytes that wait in it, so they are written at once.
      appendFileSync(file, bytes)
      position += bytes.length
      // The check of the content rejects the file.
      if (position > sizeBytes) return undefined
      if (position > end) return discard(path, piece)
      onBytes(position, total)
    }
    if (position === (total ?? position)) return undefined
    if (position === end) return `only ${position} of ${total} bytes`
  } catch (error) {
    if (isDiskError(error)) throw error
  } finally {
    body.destroy()
    if (file !== undefined) closeSync(file)
  }
  return `the connection ended after ${position}${total === undefined ? '' : ` of ${total}`} bytes`
}
