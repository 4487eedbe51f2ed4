import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from 'node:zlib'
import type { Compressors } from 'hyparquet'
import { decompressLz4Block } from './lz4-frame.ts'

/** Decompressors for Parquet pages, in addition to the built-in Snappy. */
export const pageCodecs: Compressors = {
  GZIP: (packed, length) => gunzipSync(packed, { maxOutputLength: length + 1 }),
  BROTLI: (packed, length) => brotliDecompressSync(packed, { maxOutputLength: length + 1 }),
  ZSTD: (packed, length) => unpackZstd(packed, new Uint8Array(length)),
  LZ4_RAW: decompressLz4Block,
  LZ4: (packed, length) => decompressHadoop(Buffer.from(packed), length) ?? decompressLz4Block(packed, length),
}

/** Fills `into` with unpacked Zstandard, and returns it. @throws {Error} if the bytes are damaged */
export function unpackZstd(packed: Uint8Array, into: Uint8Array): Uint8Array {
  const { length } = into
  if (length > 0 && zstdDecompressSync(packed, { maxOutputLength: length, chunkSize: length + 64 }).copy(into) !== length)
    throw new Error('a damaged page')
  return into
}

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
