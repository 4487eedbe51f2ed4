import { basename } from 'node:path'
import { throwIfAborted } from '../../base/abort.ts'
import type { U8 } from '../../base/memory/dtype.ts'
import type { ReadContext } from '../read-context.ts'
import { largestDenseBytes } from '../sparse.ts'
import { contentSample } from './content-sample.ts'
import { firstPackedBytes, packingOf, unpacked } from './packing.ts'
import { openRawFile, type RawFile } from './raw-file.ts'
import { requireWhole, type WholeLimit } from './whole-limit.ts'

const chunkBytes = 1 << 18
/** Size of each of the two buffers of `reuseMemory`. The next piece is read into one while the caller uses the other. */
const reusedBytes = 1 << 21

/** An open file that yields its content piece by piece. Compressed content is detected by its first bytes and unpacked. */
export interface ByteStream extends AsyncIterable<Uint8Array> {
  readonly path: string
  /** Whether the file is gzip, zstd or a zip archive with a single member. The file name does not matter. */
  readonly isPacked: boolean
  /** Bytes on disk. */
  readonly fileBytes: number
  /** Bytes read from disk so far. */
  readonly doneBytes: number
  /** Reads all further pieces of an uncompressed file into reused buffers, which is faster. The caller must not keep a piece. */
  reuseMemory(): void
  /** Continues reading at this byte. Returns false for a compressed file, which cannot be read out of order. */
  skipTo(byte: number): boolean
  close(): Promise<void>
}

/**
 * Opens a file for one pass over its content. The loop that reads the file closes it, even if the loop stops early.
 * @throws {DataError} if the file cannot be opened or is empty; during reading, if compressed content is truncated or damaged
 */
export async function openByteStream(path: string, context: ReadContext = {}): Promise<ByteStream> {
  const file = await openRawFile(path, context)
  const fileBytes = file.sizeBytes
  const packing = await packingOf(file).catch(async (error: unknown) => {
    await file.close()
    throw error
  })
  const close = (): Promise<void> => file.close()
  const isPacked = packing !== undefined
  const cursor: Cursor = { byte: packing?.start ?? 0, chunks: undefined }
  return {
    path,
    isPacked,
    fileBytes,
    get doneBytes() {
      return cursor.byte
    },
    close,
    reuseMemory() {
      if (isPacked || cursor.byte === fileBytes) return
      const bytes = Math.min(reusedBytes, fileBytes - cursor.byte)
      cursor.chunks = [new Uint8Array(bytes), new Uint8Array(bytes)]
    },
    skipTo(byte) {
      if (!isPacked) cursor.byte = byte
      return !isPacked
    },
    async *[Symbol.asyncIterator]() {
      try {
        const raw = rawChunks(file, path, packing?.end ?? fileBytes, isPacked, cursor, context)
        yield* packing ? unpacked(raw, path, packing, () => cursor.byte) : raw
      } finally {
        await close()
      }
    },
  }
}

/** A stream over content that is already in memory. */
export function memoryStream(path: string, content: Uint8Array): ByteStream {
  let doneBytes = 0
  return {
    path,
    isPacked: false,
    fileBytes: content.length,
    get doneBytes() {
      return doneBytes
    },
    reuseMemory: () => undefined,
    skipTo: () => false,
    close: () => Promise.resolve(),
    async *[Symbol.asyncIterator]() {
      while (doneBytes < content.length) {
        const piece = content.subarray(doneBytes, doneBytes + chunkBytes)
        doneBytes += piece.length
        yield piece
      }
    },
  }
}

/** Reads the first `limit` bytes of the content of a file. */
export async function readHead(path: string, limit: number): Promise<Uint8Array> {
  await using file = await openRawFile(path)
  if (!(await packingOf(file))) {
    const head = Buffer.alloc(Math.min(limit, file.sizeBytes))
    return head.subarray(0, await file.read(head, 0))
  }
  const pieces: Uint8Array[] = []
  let length = 0
  try {
    for await (const piece of await openByteStream(path)) {
      pieces.push(piece)
      length += piece.length
      if (length >= limit) break
    }
  } catch (error) {
    // The head is enough to choose a reader, and that reader reports any damage further on.
    if (length === 0) throw error
  }
  return Buffer.concat(pieces).subarray(0, limit)
}

/**
 * Reads the whole content of a file.
 * @throws {MemoryError} if it exceeds the limit. This happens before reading, unless the size estimate of a compressed file is too low.
 */
export async function readAll(path: string, limit: WholeLimit, context: ReadContext = {}): Promise<U8> {
  const stream = await openByteStream(path, context)
  try {
    const { isPacked, fileBytes } = stream
    const what = isPacked ? `${basename(path)}, unpacked,` : basename(path)
    requireWhole(what, fileBytes, limit)
    // The beginning may be compressed far better than the rest.
    if (isPacked) requireWhole(what, Math.min(20 * fileBytes, (await contentSample(path)).contentBytes), limit, 1.5)
    let whole = new Uint8Array(fileBytes)
    let length = 0
    stream.reuseMemory()
    for await (const piece of stream) {
      if (length + piece.length > whole.length) {
        requireWhole(what, length + piece.length, limit)
        const larger = new Uint8Array(Math.min(2 * (length + piece.length), limit.mostBytes ?? largestDenseBytes))
        larger.set(whole)
        whole = larger
      }
      whole.set(piece, length)
      length += piece.length
    }
    return whole.subarray(0, length)
  } finally {
    await stream.close()
  }
}

interface Cursor {
  byte: number
  /** Two buffers that are filled alternately, after `reuseMemory` was called. */
  chunks: readonly [Uint8Array, Uint8Array] | undefined
}

interface Piece {
  readonly byte: number
  readonly bytes: Uint8Array
}

async function* rawChunks(
  file: RawFile,
  path: string,
  fileBytes: number,
  isPacked: boolean,
  cursor: Cursor,
  context: ReadContext,
): AsyncGenerator<Uint8Array> {
  const name = basename(path)
  const read = async (chunk: Uint8Array, byte: number): Promise<Piece> => {
    const bytesRead = await file.read(chunk.subarray(0, Math.max(0, fileBytes - byte)), byte)
    return { byte, bytes: chunk.subarray(0, bytesRead) }
  }
  let ahead: Promise<Piece> | undefined
  // A worker may be fetching these bytes from the driver, which it can do only during its item.
  await using _ = { [Symbol.asyncDispose]: async () => void (await ahead?.catch(() => undefined)) }
  for (let turn = 0; ; turn = 1 - turn) {
    throwIfAborted(context.signal, `data: reading ${name}`)
    let piece = await ahead
    if (piece?.byte !== cursor.byte) {
      // Each piece gets a new buffer, because a consumer such as the inflater may still hold the previous one. A compressed file starts
      // with small pieces, because reading far ahead would overstate the progress.
      const size = isPacked ? Math.min(chunkBytes, Math.max(firstPackedBytes, cursor.byte >> 4)) : chunkBytes
      piece = await read(cursor.chunks?.[turn] ?? new Uint8Array(Math.min(size, fileBytes)), cursor.byte)
    }
    const { bytes } = piece
    if (bytes.length === 0) return
    cursor.byte += bytes.length
    ahead = cursor.chunks && cursor.byte < fileBytes ? read(cursor.chunks[1 - turn], cursor.byte) : undefined
    // If the caller stops early, an error of the read-ahead is ignored.
    ahead?.catch(() => undefined)
    context.onProgress?.({ phase: 'read', name, done: cursor.byte, total: fileBytes, unit: 'bytes' })
    yield bytes
  }
}
