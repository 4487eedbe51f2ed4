import { constants, gunzipSync, inflateRawSync } from 'node:zlib'
import { firstPackedBytes, type Packing, packingOf } from './packing.ts'
import { openRawFile } from './raw-file.ts'

/** The beginning of a file, unpacked. */
export interface ContentSample {
  readonly head: Uint8Array
  /** Size of the whole content in bytes. It is an estimate if the file is compressed. */
  readonly contentBytes: number
}

const sampleBytes = 2 ** 19

/** Reads the beginning of a file. A damaged file gives an empty sample, because its reader reports the damage. */
export async function contentSample(path: string): Promise<ContentSample> {
  await using file = await openRawFile(path)
  const { kind, start, end } = (await packingOf(file)) ?? { kind: 'stored', start: 0, end: file.sizeBytes }
  const packed = Buffer.alloc(Math.min(sampleBytes, end - start))
  await file.read(packed, start)
  const [head, usedBytes] = await unpackSome(packed, kind).catch(() => [new Uint8Array(0), 0] as const)
  return { head, contentBytes: Math.round(head.length * ((end - start) / Math.max(1, usedBytes))) }
}

async function unpackSome(packed: Uint8Array, kind: Packing['kind']): Promise<readonly [head: Uint8Array, usedBytes: number]> {
  if (kind === 'stored') return [packed, packed.length]
  if (kind === 'zstd') return await unzstdSome(packed)
  for (let bytes = firstPackedBytes; ; bytes *= 4) {
    const some = packed.subarray(0, bytes)
    const head = (kind === 'gzip' ? gunzipSync : inflateRawSync)(some, { finishFlush: constants.Z_SYNC_FLUSH })
    if (head.length >= sampleBytes || bytes >= packed.length) return [head, some.length]
  }
}

async function unzstdSome(packed: Uint8Array): Promise<readonly [head: Uint8Array, usedBytes: number]> {
  const { Decompress } = await import('fzstd')
  const pieces: Uint8Array[] = []
  let [length, pushed, used] = [0, 0, 0]
  const decoder = new Decompress((piece) => {
    pieces.push(piece)
    length += piece.length
    used = pushed
  })
  while (pushed < packed.length && length < sampleBytes) {
    const piece = packed.subarray(pushed, pushed + 1024)
    pushed += piece.length
    decoder.push(piece)
  }
  return [Buffer.concat(pieces), used]
}
