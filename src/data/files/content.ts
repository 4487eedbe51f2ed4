import { basename } from 'node:path'
import { throwIfAborted } from '../../base/abort.ts'
import type { ReadContext } from '../read-context.ts'
import { openByteStream } from './byte-stream.ts'
import { type FileBytes, openFileBytes } from './file-bytes.ts'
import { unpacked } from './packing.ts'
import { headerBytes, type ZipEntry } from './zip-entries.ts'

/** Random access to the unpacked bytes of a file or an archive member, without loading all of them. */
export interface Content extends AsyncDisposable {
  /** Undefined for compressed content. In that case, reading backwards unpacks the content again from its beginning. */
  readonly sizeBytes: number | undefined
  /** An upper bound of the size, which exposes a damaged header before any memory is reserved. */
  readonly mostBytes: number
  /** Fills `into` with the bytes from position `byte` on. Returns the number of bytes read, which is smaller at the end of the content. */
  read(into: Uint8Array, byte: number): Promise<number>
}

const pieceBytes = 2 ** 18
/** The best ratio of zstd. That of gzip is lower. */
const mostExpansion = 2 ** 15

/** @throws {DataError} if the file cannot be opened */
export async function openContent(path: string, context: ReadContext = {}): Promise<Content> {
  const { isPacked, fileBytes, close } = await openByteStream(path)
  await close()
  if (isPacked)
    return streamed(mostExpansion * fileBytes, async function* () {
      yield* await openByteStream(path, context)
    })
  const file = await openFileBytes(path)
  return { ...section(file, 0, file.byteLength, path, context), [Symbol.asyncDispose]: () => file.close() }
}

/** A member of an open zip archive. */
export async function memberContent(file: FileBytes, entry: ZipEntry, path: string, context: ReadContext): Promise<Content> {
  const start = entry.header + headerBytes(new Uint8Array(await file.slice(entry.header, entry.header + 30)))
  const end = Math.min(file.byteLength, start + entry.packedBytes)
  const stored = section(file, start, end, path, context)
  if (entry.isStored) return stored
  let done = 0
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < end - start; at += pieceBytes) {
      const piece = new Uint8Array(pieceBytes)
      done = start + at
      yield piece.subarray(0, await stored.read(piece, at))
    }
  }
  return streamed(Math.min(entry.sizeBytes, mostExpansion * (end - start)), () =>
    unpacked(pieces(), path, { kind: 'zip', start, end }, () => done),
  )
}

function section(file: FileBytes, start: number, end: number, path: string, { signal, onProgress }: ReadContext): Content {
  const name = basename(path)
  let done = start
  return {
    sizeBytes: end - start,
    mostBytes: end - start,
    async read(into, byte) {
      throwIfAborted(signal, `data: reading ${name}`)
      const some = into.subarray(0, Math.max(0, end - start - byte))
      if (some.length > 0) await file.read(some, start + byte)
      done = Math.min(end, done + some.length)
      onProgress?.({ phase: 'read', name, done, total: file.byteLength, unit: 'bytes' })
      return some.length
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  }
}

function streamed(mostBytes: number, open: () => AsyncGenerator<Uint8Array>): Content {
  let pieces = open()
  let piece: Uint8Array = new Uint8Array(0)
  let pieceStart = 0
  const close = async (): Promise<void> => void (await pieces.return(undefined))
  return {
    sizeBytes: undefined,
    mostBytes,
    async read(into, byte) {
      if (byte < pieceStart) {
        await close()
        ;[pieces, piece, pieceStart] = [open(), new Uint8Array(0), 0]
      }
      for (let filled = 0; ;) {
        const some = piece.subarray(byte + filled - pieceStart, byte + into.length - pieceStart)
        into.set(some, filled)
        filled += some.length
        if (filled === into.length) return filled
        const next = await pieces.next()
        if (next.done) return filled
        pieceStart += piece.length
        piece = next.value
      }
    },
    [Symbol.asyncDispose]: close,
  }
}
