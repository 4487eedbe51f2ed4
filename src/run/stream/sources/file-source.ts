/** Reads a file from a saved position, and follows it as `tail -F` does. */
import { type FileHandle, open, stat } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { openByteStream } from '../../../data/files/byte-stream.ts'
import { openFault } from '../../../data/files/file-fault.ts'
import { requireText } from '../../../data/files/file-kinds.ts'
import { packingOf } from '../../../data/files/packing.ts'
import { markedEncoding, textBytes } from '../../../data/files/text-bytes.ts'
import { ConfigError } from '../../../base/errors.ts'
import { type FileMark, markedBytes, markOf, type Piece, type Source } from './source.ts'

const pieceBytes = 2 ** 16
/** Each read repeats this many bytes. If they differ, the file was truncated and has grown again. */
const overlapBytes = 64
/** The time between two checks of a file that has no new bytes, in ms. */
const pollMs = 25

/** How far a file has been read. `offset` counts the bytes of its text as UTF-8, after unpacking and without a byte-order mark. */
export interface FilePosition {
  readonly file: FileMark
  readonly offset: number
  readonly tail?: FileMark | undefined
}

interface FileOptions {
  readonly follow: boolean
  readonly signal: AbortSignal
}

/**
 * @param from - The position of a resumed run. It counts only if the file still has the same bytes at its beginning and before that position.
 * @throws {DataError} if the file cannot be opened
 */
export async function fileSource(path: string, from: FilePosition | undefined, options: FileOptions): Promise<Source> {
  let file = await open(path).catch((error: unknown) => Promise.reject(openFault(path, error)))
  const { size } = await file.stat()
  const read = async (into: Uint8Array, position: number) => (await file.read(into, { position })).bytesRead
  const isPacked = (await packingOf({ sizeBytes: size, read })) !== undefined
  const head = await readAt(file, 0, markedBytes)
  const isPlain = !isPacked && !markedEncoding(head)?.startsWith('utf-16')
  const markBytes = markedEncoding(head) === 'utf-8' ? 3 : 0
  const hasTail = async ({ offset, tail }: FilePosition): Promise<boolean> =>
    tail ? markOf(await readAt(file, markBytes + offset - tail.headBytes, tail.headBytes)).sha256 === tail.sha256 : offset <= size
  const continues =
    from !== undefined && markOf(head.subarray(0, from.file.headBytes)).sha256 === from.file.sha256 && (!isPlain || (await hasTail(from)))
  if (isPacked && options.follow) {
    await file.close()
    throw new ConfigError(`stream: cannot follow ${path} — expected plain text, got a compressed file (leave out follow)`)
  }

  async function* pieces(): AsyncGenerator<Piece> {
    const offset = continues ? from.offset : 0
    if (isPacked) return yield* after(offset, decoded(await openByteStream(path), path, markOf(head)))
    const start = isPlain && offset > 0 ? offset + markBytes : 0
    yield* after(start > 0 ? 0 : offset, textOf(file, path, start, options))
    while (options.follow && !options.signal.aborted) {
      const next = await open(path).catch(() => undefined)
      if (next === undefined) {
        await setTimeout(pollMs)
        continue
      }
      await file.close()
      file = next
      yield { kind: 'restart' }
      yield* textOf(file, path, 0, options)
    }
  }
  const iterator = pieces()
  return {
    name: path,
    pieces: iterator,
    saysIdle: true,
    continues,
    async [Symbol.asyncDispose]() {
      await iterator.return(undefined).catch(() => {})
      await file.close()
    },
  }
}

/** Yields the text from a byte on. With `follow`, it ends only if the file is truncated or replaced. */
async function* textOf(file: FileHandle, path: string, start: number, { follow, signal }: FileOptions): AsyncGenerator<Piece> {
  let mark = markOf(await readAt(file, 0, markedBytes))
  let overlap = await readAt(file, Math.max(0, start - overlapBytes), Math.min(start, overlapBytes))
  let decoder: TextDecoder | undefined
  let isIdle = false
  let isFirst = start === 0
  let isReplaced = false
  for (let position = start; !signal.aborted;) {
    const read = await readAt(file, position - overlap.length, overlap.length + pieceBytes)
    if (!overlap.equals(read.subarray(0, overlap.length))) return
    let bytes: Uint8Array = read.subarray(overlap.length)
    // A byte-order mark must not be cut.
    if (bytes.length === 0 || (follow && position === 0 && bytes.length < 4 && !bytes.includes(10))) {
      if (!follow || isReplaced) return
      // The writer may still append to the old file, so it is read once more after a new one has its name and its first bytes.
      const [own, named] = [await file.stat(), await stat(path).catch(() => undefined)]
      isReplaced = named !== undefined && named.size > 0 && named.ino !== own.ino
      if (!isIdle) yield { kind: 'idle' }
      isIdle = true
      if (!isReplaced) await setTimeout(pollMs)
      continue
    }
    if (mark.headBytes < Math.min(markedBytes, position + bytes.length)) mark = markOf(await readAt(file, 0, markedBytes))
    position += bytes.length
    overlap = read.subarray(-overlapBytes)
    isIdle = false
    let skippedBytes = 0
    // If a file is truncated while its writer keeps its position, as by logrotate, the new rows follow a gap of zeros.
    if (isFirst && (position > bytes.length || !bytes.subarray(0, 8).some(Boolean))) {
      if (!bytes.some(Boolean)) continue
      bytes = bytes.subarray(bytes.findIndex(Boolean))
      skippedBytes = position - bytes.length
    }
    if (isFirst) {
      isFirst = false
      const encoding = markedEncoding(bytes)
      if (encoding?.startsWith('utf-16')) decoder = new TextDecoder(encoding)
      else if (encoding === 'utf-8') bytes = bytes.subarray(3)
      if (!decoder) requireText('stream', path, bytes)
    }
    yield { kind: 'bytes', bytes: decoder ? Buffer.from(decoder.decode(bytes, { stream: true })) : bytes, file: mark, skippedBytes }
  }
}

async function* decoded(raw: AsyncIterable<Uint8Array>, path: string, file: FileMark): AsyncGenerator<Piece> {
  for await (const bytes of textBytes(raw, path, 'stream')) yield { kind: 'bytes', bytes, file }
}

/** Leaves out the first bytes of a text. */
async function* after(skipped: number, pieces: AsyncIterable<Piece>): AsyncGenerator<Piece> {
  let left = skipped
  for await (const piece of pieces) {
    if (piece.kind !== 'bytes' || left === 0) yield piece
    else {
      if (piece.bytes.length > left) yield { ...piece, bytes: piece.bytes.subarray(left) }
      left = Math.max(0, left - piece.bytes.length)
    }
  }
}

async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position)
  return buffer.subarray(0, bytesRead)
}
