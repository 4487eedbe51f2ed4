import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'
import type { Compressors } from 'hyparquet'
import { loadLz4 } from '../../base/memory/optional-packages.ts'

/**
 * Decompressors for Parquet pages, in addition to the built-in Snappy. Those of hyparquet-compressors take three times as long for
 * Zstandard, and do not stop at the end of a damaged LZ4 page.
 */
export const pageCodecs: Compressors = {
  GZIP: (packed, length) => gunzipSync(packed, { maxOutputLength: length + 1 }),
  BROTLI: (packed, length) => brotliDecompressSync(packed, { maxOutputLength: length + 1 }),
  ZSTD: (packed, length) => unpackZstd(packed, new Uint8Array(length)),
  LZ4_RAW: unpackLz4Block,
  LZ4: (packed, length) => unpackHadoop(Buffer.from(packed), length) ?? unpackLz4Block(packed, length),
}

/** Fills `into` with unpacked Zstandard, and returns it. @throws {Error} if the bytes are damaged */
export function unpackZstd(packed: Uint8Array, into: Uint8Array): Uint8Array {
  const { length } = into
  if (length > 0 && zstdDecompressSync(packed, { maxOutputLength: length, chunkSize: length + 64 }).copy(into) !== length)
    throw new Error('a damaged page')
  return into
}

/** Unpacks a buffer of Arrow, which is an LZ4 frame. @throws {Error} if the bytes are damaged */
export function unpackLz4Frame(packed: Uint8Array, length: number): Uint8Array {
  return withLength(loadLz4().decompressFrameSync(Buffer.from(packed)), length)
}

/** The library expects the unpacked length before a block. */
function unpackLz4Block(packed: Uint8Array, length: number): Uint8Array {
  const prefix = Buffer.alloc(4)
  prefix.writeUInt32LE(length)
  return withLength(loadLz4().uncompressSync(Buffer.concat([prefix, packed])), length)
}

function withLength(unpacked: Buffer, length: number): Uint8Array {
  if (unpacked.length !== length) throw new Error('a damaged LZ4 block')
  return new Uint8Array(unpacked)
}

/** Hadoop writes both sizes before each LZ4 block. Returns undefined if they do not fit, because other writers store one bare block. */
function unpackHadoop(packed: Buffer, length: number): Uint8Array | undefined {
  const output = new Uint8Array(length)
  let [at, into] = [0, 0]
  while (at + 8 <= packed.length) {
    const [size, end] = [packed.readUInt32BE(at), at + 8 + packed.readUInt32BE(at + 4)]
    if (into + size > length || end > packed.length) return undefined
    output.set(unpackLz4Block(packed.subarray(at + 8, end), size), into)
    at = end
    into += size
  }
  return into === length ? output : undefined
}
