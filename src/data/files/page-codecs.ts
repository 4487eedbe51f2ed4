import zlib, { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { decompress } from 'fzstd'
import type { Compressors } from 'hyparquet'
import { koffi } from '../../base/memory/koffi.ts'
import { decompressLz4Block } from './lz4-frame.ts'

/** Decompressors for Parquet pages, in addition to the built-in Snappy. */
export const pageCodecs: Compressors = {
  GZIP: (packed, length) => gunzipSync(packed, { maxOutputLength: length + 1 }),
  BROTLI: (packed, length) => brotliDecompressSync(packed, { maxOutputLength: length + 1 }),
  ZSTD: (packed, length) => unpackZstd(packed, new Uint8Array(length)),
  LZ4_RAW: decompressLz4Block,
  LZ4: (packed, length) => decompressHadoop(Buffer.from(packed), length) ?? decompressLz4Block(packed, length),
}

/** Fills `into`, and returns the number of bytes. */
type Unpack = (packed: Uint8Array, into: Uint8Array) => number

let zstd: Unpack | undefined

/** Fills `into` with unpacked Zstandard, and returns it. @throws {Error} if the bytes are damaged */
export function unpackZstd(packed: Uint8Array, into: Uint8Array): Uint8Array {
  zstd ??= fastestZstd()
  if (into.length > 0 && zstd(packed, into) !== into.length) throw new Error('a damaged page')
  return into
}

/** Native code is over ten times as fast as fzstd. Node has it since 22.15, and nearly every Linux has the library. */
function fastestZstd(): Unpack {
  const { zstdDecompressSync: ofNode } = zlib as { zstdDecompressSync?: typeof gunzipSync }
  if (ofNode) return (packed, into) => ofNode(packed, { maxOutputLength: into.length, chunkSize: into.length + 64 }).copy(into)
  try {
    const unpack = koffi.load('libzstd.so.1').func('intptr_t ZSTD_decompress(void *into, size_t room, const void *packed, size_t size)')
    return (packed, into) => unpack(into, into.length, packed, packed.length) as number
  } catch {
    return portableZstd
  }
}

/** The decoder for systems without native Zstandard. */
export const portableZstd: Unpack = (packed, into) => decompress(packed, into.fill(0)).length

/** Hadoop writes both sizes before each LZ4 block. Returns undefined if they do not fit, because other writers store one bare block. */
function decompressHadoop(packed: Buffer, length: number): Uint8Array | undefined {
  const output = new Uint8Array(length)
  let [at, into] = [0, 0]
  while (at + 8 <= packed.length) {
    const [size, end] = [packed.readUInt32BE(at), at + 8 + packed.readUInt32BE(at + 4)]
    if (into + size > length || end > packed.length) return undefined
    output.set(decompressLz4Block(packed.subarray(at + 8, end), size), into)
    at = end
    into += size
  }
  return into === length ? output : undefined
}
