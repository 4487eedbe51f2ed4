import { decompressorOf, firstPackedBytes, type Packing, packingOf, piped } from './packing.ts'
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
  const decompressor = decompressorOf(kind, true)
  const pieces: Uint8Array[] = []
  let length = 0
  for await (const piece of piped(smallPieces(packed), decompressor)) {
    pieces.push(piece)
    length += piece.length
    if (length >= sampleBytes) break
  }
  return [Buffer.concat(pieces), decompressor.bytesWritten]
}

/** Small pieces keep zstd from reading a whole block ahead, which would spoil the estimate. */
function* smallPieces(packed: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < packed.length; at += firstPackedBytes) yield packed.subarray(at, at + firstPackedBytes)
}
