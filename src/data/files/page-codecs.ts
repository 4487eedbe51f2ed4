import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { decompress } from 'fzstd'
import type { Compressors } from 'hyparquet'
import { decompressLz4Block } from './lz4-frame.ts'

/** Decompressors for Parquet pages, in addition to the built-in Snappy. */
export const pageCodecs: Compressors = {
  GZIP: (packed, length) => gunzipSync(packed, { maxOutputLength: length + 1 }),
  BROTLI: (packed, length) => brotliDecompressSync(packed, { maxOutputLength: length + 1 }),
  ZSTD: (packed, length) => decompress(packed, new Uint8Array(length)),
  LZ4_RAW: decompressLz4Block,
  LZ4: (packed, length) => decompressHadoop(Buffer.from(packed), length) ?? decompressLz4Block(packed, length),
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
