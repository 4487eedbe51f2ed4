/**
 * The checksum of an ONNX file is in a `doc_string` that an empty `doc_string` follows. Protobuf keeps the last value of a field, so other
 * programs never see the checksum, and drop it when they save the model.
 */
import { DataError } from '../errors.ts'
import {
  blankDigits,
  changedBytes,
  type ChecksumMark,
  checksumOf,
  checksumOfFile,
  digitsAt,
  digitsOf,
  fillChecksum,
  inMemory,
  type ReadableBytes,
  stateOf,
} from './checksum.ts'

const [docStringTag, label] = [0x32, 'tutti.crc32 ']

/** The mark follows the nine bytes of the version and the producer. The digits of the file are followed by those of its external data. */
const mark: ChecksumMark = { at: 9, text: String.fromCharCode(docStringTag, label.length + 2 * blankDigits.length) + label }

/** Adds the checksum to the parts of a file from `OnnxBuilder`. @param external - The content of its external data file */
export function withChecksum([first, ...rest]: readonly Uint8Array[], external: readonly Uint8Array[] = []): Uint8Array[] {
  const field = Buffer.from(mark.text + blankDigits + digitsOf(checksumOf(external)))
  const parts = [Buffer.concat([first!, field, Uint8Array.of(docStringTag, 0)]), ...rest]
  fillChecksum(parts, mark)
  return parts
}

/** @param external - Its external data file @throws {DataError} if the file has a checksum, and bytes have changed */
export function requireIntactOnnx(file: ReadableBytes, external?: ReadableBytes): void {
  const damaged = (what: string): DataError => new DataError(`import: ${what} is damaged — ${changedBytes} (copy or save it again)`)
  const state = stateOf(file, mark)
  if (state === 'changed') throw damaged('the ONNX file')
  if (state === 'unknown' || external === undefined) return
  const written = Buffer.alloc(blankDigits.length)
  file.copy(digitsAt(mark) + blankDigits.length, written)
  if (written.toString() !== digitsOf(checksumOfFile(external))) throw damaged('the file with the weights')
}

/** Writes the checksum of a file again after its end has changed. A file without one stays as it is. */
export function renewChecksum(bytes: Buffer): void {
  if (stateOf(inMemory(bytes), mark) === 'unknown') return
  bytes.write(blankDigits, digitsAt(mark))
  fillChecksum([bytes], mark)
}
