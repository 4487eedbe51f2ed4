/**
 * Reads the directory of a zip archive. The library yauzl refuses bytes after the archive, such as the padding of bsdtar, or the line end
 * that a web server adds to a workbook. `zlib.ZipFile` prints a warning that it is experimental.
 */
import { crc32, inflateRawSync } from 'node:zlib'
import type { U8 } from '../../base/memory/dtype.ts'
import type { RawFile } from './raw-file.ts'
import { requireWhole, type WholeLimit } from './whole-limit.ts'

/** A file in a zip archive, as the directory at the end of the archive describes it. */
export interface ZipEntry {
  readonly name: string
  readonly isStored: boolean
  readonly packedBytes: number
  readonly sizeBytes: number
  /** CRC-32 of the content, or 0 if the writer has left it out. */
  readonly checksum: number
  /** Offset of the local header in the archive. */
  readonly header: number
}

/** Size of the end record that follows the directory, without its comment. */
const endBytes = 22
/** The tail of an archive must be large enough for the longest comment (64 KiB) and the directory. */
const mostTailBytes = 2 ** 16 + 2 ** 12

/**
 * Unpacks the files of a zip archive and returns them by name. Returns undefined if the bytes are not an archive.
 * @param isWanted - Whether a file is needed
 * @throws {MemoryError} if an unpacked file does not fit into memory
 */
export function zipEntries(archive: U8, limit: WholeLimit, isWanted: (name: string) => boolean): ReadonlyMap<string, U8> | undefined {
  const directory = directoryOf(archive, 0)
  if (!directory) return undefined
  const entries = new Map<string, U8>()
  const allBytes = directory.reduce((sum, { name, sizeBytes }) => sum + (isWanted(name) ? sizeBytes : 0), 0)
  requireWhole('the content of the archive', allBytes, { mend: limit.mend })
  for (const { name, isStored, packedBytes, sizeBytes, checksum, header } of directory) {
    if (!isWanted(name)) continue
    const from = header + headerBytes(archive.subarray(header))
    const packed = archive.subarray(from, from + packedBytes)
    requireWhole(`${name} of the archive`, sizeBytes, limit)
    const content = isStored ? packed : new Uint8Array(inflateRawSync(packed, { maxOutputLength: Math.max(1, sizeBytes) }))
    if (checksum !== 0 && checksum !== crc32(content)) throw new Error(`a wrong checksum of ${name}`)
    entries.set(name, content)
  }
  return entries
}

/** Returns the member of a single-file archive with the offset of its content. Metadata files of macOS are ignored. */
export async function onlyMember(file: Pick<RawFile, 'sizeBytes' | 'read'>): Promise<(ZipEntry & { readonly start: number }) | undefined> {
  const fileBytes = file.sizeBytes
  const tail = new Uint8Array(Math.min(fileBytes, mostTailBytes))
  await file.read(tail, fileBytes - tail.length)
  const members = readable(() => directoryOf(tail, fileBytes - tail.length))?.filter(({ name }) => !/\/$|^__MACOSX\//.test(name))
  const [member] = members ?? []
  if (member === undefined || members!.length > 1 || member.header >= fileBytes) return undefined
  const header = new Uint8Array(30)
  await file.read(header, member.header)
  return { ...member, start: member.header + headerBytes(header) }
}

/** Returns undefined for a damaged archive. The reader of the content reports the damage later. */
function readable<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}

/** Lists the members of an archive. Returns undefined if `tail` has no directory. @param from - Offset of `tail` in the archive */
export function directoryOf(tail: Uint8Array, from: number): readonly ZipEntry[] | undefined {
  const view = new DataView(tail.buffer, tail.byteOffset, tail.length)
  let end = tail.length - endBytes
  while (end >= 0 && view.getUint32(end, true) !== 0x0605_4b50) end--
  if (end < 0) return undefined
  const entries: ZipEntry[] = []
  const long = (byte: number): number => Number(view.getBigUint64(byte, true))
  // ZIP64 archives have a second end record. The 20 bytes before the first record contain its offset.
  const isLarge = end >= 20 && view.getUint32(end - 20, true) === 0x0706_4b50
  let at = (isLarge ? long(long(end - 12) - from + 48) : view.getUint32(end + 16, true)) - from
  if (at < 0) return undefined
  for (let left = view.getUint16(end + 10, true); left > 0; left--) {
    const [nameBytes, extraBytes, commentBytes] = [28, 30, 32].map((offset) => view.getUint16(at + offset, true))
    // Values above 32 bits are stored consecutively in the extra field with id 1.
    let extra = at + 46 + nameBytes
    while (extra < at + 46 + nameBytes + extraBytes && view.getUint16(extra, true) !== 1) extra += 4 + view.getUint16(extra + 2, true)
    let longs = 0
    const numberAt = (offset: number): number => {
      const short = view.getUint32(at + offset, true)
      return short === 0xffff_ffff ? long(extra + 4 + 8 * longs++) : short
    }
    entries.push({
      name: Buffer.from(tail.subarray(at + 46, at + 46 + nameBytes)).toString(),
      isStored: view.getUint16(at + 10, true) === 0,
      checksum: view.getUint32(at + 16, true),
      sizeBytes: numberAt(24),
      packedBytes: numberAt(20),
      header: numberAt(42),
    })
    at += 46 + nameBytes + extraBytes + commentBytes
  }
  return entries
}

/** Length of the header before the content of a file. */
export function headerBytes(header: Uint8Array): number {
  const view = new DataView(header.buffer, header.byteOffset, header.length)
  return 30 + view.getUint16(26, true) + view.getUint16(28, true)
}
