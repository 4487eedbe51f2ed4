import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { decompress } from 'fzstd'
import type { Compressors } from 'hyparquet'
import { decompressLz4Block } from './lz4-frame.ts'

/** Decompressors for Parquet pages, in addition to the built-in Snappy. */
export const pageCodecs: Compressors = {
  GZIP: (packed) => gunzipSync(packed),
  BROTLI: (packed) => brotliDecompressSync(packed),
  ZSTD: (packed, length) => decompress(packed, new Uint8Array(length)),
  LZ4_RAW: decompressLz4Block,
}
