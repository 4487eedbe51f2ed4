import { Readable, type Transform } from 'node:stream'
import { createGunzip, createInflateRaw } from 'node:zlib'
import { faultAt } from './file-fault.ts'
import type { RawFile } from './raw-file.ts'
import { onlyMember } from './zip-entries.ts'

/** The compression of a file, and the byte range of its compressed content. */
export interface Packing {
  readonly kind: 'gzip' | 'zstd' | 'zip' | 'stored'
  readonly start: number
  readonly end: number
}

const chunkBytes = 1 << 18
/** The first pieces are small, because they may unpack to a thousand times their size. */
export const firstPackedBytes = 1 << 12

/** Detects the compression from the first bytes. A zip archive counts only if it has a single member that is not a NumPy array. */
export async function packingOf(file: Pick<RawFile, 'sizeBytes' | 'read'>): Promise<Packing | undefined> {
  const magic = Buffer.alloc(4)
  await file.read(magic, 0)
  if (magic.readUInt16BE() === 0x1f8b) return { kind: 'gzip', start: 0, end: file.sizeBytes }
  if (magic.readUInt32LE() === 0xfd2f_b528) return { kind: 'zstd', start: 0, end: file.sizeBytes }
  if (magic.readUInt32LE() !== 0x0403_4b50) return undefined
  const member = await onlyMember(file)
  if (!member || member.name.endsWith('.npy')) return undefined
  return { kind: member.isStored ? 'stored' : 'zip', start: member.start, end: member.start + member.packedBytes }
}

/** Yields the unpacked content piece by piece. @param doneBytes - Returns the current file position, for error messages */
export async function* unpacked(
  raw: AsyncIterable<Uint8Array>,
  path: string,
  { kind }: Packing,
  doneBytes: () => number,
): AsyncGenerator<Uint8Array> {
  if (kind === 'stored') return yield* raw
  try {
    yield* kind === 'zstd' ? unzstd(raw) : inflated(raw, (kind === 'gzip' ? createGunzip : createInflateRaw)({ chunkSize: chunkBytes }))
  } catch (error) {
    const { code, message } = error as Error & { readonly code?: unknown }
    const isOfZstd = kind === 'zstd' && (typeof code === 'number' || error instanceof RangeError || error instanceof TypeError)
    if (!isOfZstd && !String(code).startsWith('Z_')) throw error
    const isCut = code === 'Z_BUF_ERROR' || message === 'unexpected EOF'
    const [what, got] = isCut ? ['ends too early', 'the end of the file'] : ['is damaged', message]
    const place = { area: kind, path, byte: doneBytes() }
    throw faultAt(place, `the ${kind} file ${what}`, 'more compressed data', got, 'fetch the file again', error)
  }
}

async function* inflated(raw: AsyncIterable<Uint8Array>, inflate: Transform): AsyncGenerator<Uint8Array> {
  const source = Readable.from(raw, { objectMode: false, highWaterMark: firstPackedBytes })
  // This avoids `pipeline`, which would report an unhandled premature close if the consumer stops early.
  source.on('error', (error) => inflate.destroy(error))
  source.pipe(inflate)
  try {
    for await (const piece of inflate as AsyncIterable<Buffer>) yield new Uint8Array(piece.buffer, piece.byteOffset, piece.length)
  } finally {
    source.destroy()
    inflate.destroy()
  }
}

async function* unzstd(raw: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { Decompress } = await import('fzstd')
  let pieces: Uint8Array[] = []
  const decoder = new Decompress((piece) => pieces.push(piece))
  const take = (): Uint8Array[] => {
    const taken = pieces.filter(({ length }) => length > 0)
    pieces = []
    return taken
  }
  for await (const bytes of raw) {
    // The decoder unpacks all that it gets at once, and zstd can expand 30,000 times.
    for (let at = 0; at < bytes.length; at += firstPackedBytes) {
      decoder.push(bytes.subarray(at, at + firstPackedBytes))
      yield* take()
    }
  }
  decoder.push(new Uint8Array(0), true)
  yield* take()
}
