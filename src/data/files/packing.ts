import { Readable, type Transform } from 'node:stream'
import { constants, createGunzip, createInflateRaw, createZstdDecompress, type Zlib } from 'node:zlib'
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
    yield* piped(raw, decompressorOf(kind))
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (!/^(Z_|ZSTD_|ERR_TRAILING_JUNK)/.test(String(code))) throw error
    const [what, got] = code === 'Z_BUF_ERROR' ? ['ends too early', 'the end of the file'] : ['is damaged', message]
    const place = { area: kind, path, byte: doneBytes() }
    throw faultAt(place, `the ${kind} file ${what}`, 'more compressed data', got, 'fetch the file again', error)
  }
}

/** `zstd --long` may write windows of up to 1 GiB, but the decompressor accepts only 128 MiB by default. */
const zstdOptions = { params: { [constants.ZSTD_d_windowLogMax]: 30 }, rejectGarbageAfterEnd: true }

/** @param mayBeCut - Whether the input may end in the middle */
export function decompressorOf(kind: Exclude<Packing['kind'], 'stored'>, mayBeCut = false): Transform & Zlib {
  const flush = kind === 'zstd' ? constants.ZSTD_e_flush : constants.Z_SYNC_FLUSH
  const options = { chunkSize: chunkBytes, ...(mayBeCut && { finishFlush: flush }) }
  if (kind === 'zstd') return createZstdDecompress({ ...options, ...zstdOptions })
  return kind === 'gzip' ? createGunzip(options) : createInflateRaw(options)
}

/** Yields the output of a decompressor. This avoids `pipeline`, which would report a premature close if the consumer stops early. */
export async function* piped(raw: Iterable<Uint8Array> | AsyncIterable<Uint8Array>, decompressor: Transform): AsyncGenerator<Uint8Array> {
  const source = Readable.from(raw, { objectMode: false, highWaterMark: firstPackedBytes })
  source.on('error', (error) => decompressor.destroy(error))
  source.pipe(decompressor)
  try {
    for await (const piece of decompressor as AsyncIterable<Buffer>) yield new Uint8Array(piece.buffer, piece.byteOffset, piece.length)
  } finally {
    source.destroy()
    decompressor.destroy()
  }
}
