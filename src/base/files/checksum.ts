/**
 * The checksum in the files that tutti writes: a mark at a fixed offset, and then the CRC-32 of all other bytes as eight hex digits.
 * Each mark is valid in its format, but no other writer produces its exact bytes. So a file that another program has edited and saved has
 * no mark, and opens without a check.
 */
import { crc32 } from 'node:zlib'
import { mostAtOnce } from './replace-file.ts'
import { pieceBytes, piecesOf } from '../memory/mapped.ts'

/** The bytes before the digits, as Latin-1 text, and their offset. */
export interface ChecksumMark {
  readonly at: number
  readonly text: string
}

/** Random access to the bytes of a file. */
export interface ReadableBytes {
  readonly size: number
  /** Fills `into` with the bytes from offset `at`. */
  copy(at: number, into: Uint8Array): void
  /** Computes {@link checksumOfFile} on the host that has the file. */
  checksum?(start: number, before: number): number
}

/** Stands in for the digits while the checksum is computed. */
export const blankDigits = '00000000'

/** The reason in the error for a file whose checksum is wrong. */
export const changedBytes = 'its checksum shows that bytes have changed since it was written'

/** The offset of the digits. */
export const digitsAt = ({ at, text }: ChecksumMark): number => at + text.length

export const digitsOf = (checksum: number): string => checksum.toString(16).padStart(blankDigits.length, '0')

/** @param before - The checksum of the bytes before these parts */
export function checksumOf(parts: readonly Uint8Array[], before = 0): number {
  let checksum = before
  for (const part of parts) for (const piece of piecesOf(part, mostAtOnce)) checksum = crc32(piece, checksum)
  return checksum
}

/** Replaces the blank digits in the first part of a file. */
export function fillChecksum(parts: readonly Uint8Array[], mark: ChecksumMark): void {
  parts[0]!.set(Buffer.from(digitsOf(checksumOf(parts))), digitsAt(mark))
}

/** The checksum of a file from offset `start` on. */
export function checksumOfFile(file: ReadableBytes, start = 0, before = 0): number {
  if (file.checksum) return file.checksum(start, before)
  const buffer = new Uint8Array(Math.min(pieceBytes, file.size))
  let checksum = before
  for (let at = start; at < file.size; at += pieceBytes) {
    const piece = buffer.subarray(0, file.size - at)
    file.copy(at, piece)
    checksum = crc32(piece, checksum)
  }
  return checksum
}

/** Checks a file. The result is `'unknown'` if it has no checksum. */
export function stateOf(file: ReadableBytes, mark: ChecksumMark): 'intact' | 'changed' | 'unknown' {
  const head = Buffer.alloc(Math.min(file.size, digitsAt(mark) + blankDigits.length))
  file.copy(0, head)
  if (head.toString('latin1', mark.at, digitsAt(mark)) !== mark.text) return 'unknown'
  const written = head.toString('latin1', digitsAt(mark))
  head.write(blankDigits, digitsAt(mark))
  return written === digitsOf(checksumOfFile(file, head.length, crc32(head))) ? 'intact' : 'changed'
}

/** Gives access to a file that is in memory. */
export function inMemory(bytes: Uint8Array): ReadableBytes {
  return { size: bytes.length, copy: (at, into) => into.set(bytes.subarray(at, at + into.length)) }
}
