/** Finds the tensors in a safetensors file, whatever their element type is. Checkpoints and pretrained models both use it. */
import { constants } from 'node:buffer'
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { kinds } from '../option-checks.ts'
import { changedBytes, type ChecksumMark, type ReadableBytes, stateOf } from './checksum.ts'
import { objectIn } from './object-in.ts'
import { mostAtOnce } from './replace-file.ts'

/** The source of a file's bytes. */
export interface ByteSource extends ReadableBytes {
  close(): void
}

/** Where a tensor is in its file. */
export interface TensorPlace {
  /** The element type, such as `F32`. */
  readonly code: string
  readonly shape: readonly number[]
  readonly at: number
  readonly sizeBytes: number
}

/** Makes the error for a damaged file. */
type Damaged = (what: string) => Error

const checksumKey = 'tutti.crc32'

/** The checksum is the first entry of the metadata. Other writers put no space before a colon. */
export const safetensorsMark: ChecksumMark = { at: 8, text: `{"__metadata__":{"${checksumKey}" :"` }

/** Reads the whole file once, if it has a checksum. */
export function requireIntact(source: ReadableBytes, damaged: Damaged): void {
  if (stateOf(source, safetensorsMark) === 'changed') throw damaged(changedBytes)
}

/** Opens a file. The caller closes it. */
export function fileSource(path: string, damaged: Damaged): ByteSource {
  const file = openSync(path, 'r')
  const copy = (at: number, into: Uint8Array): void => {
    for (let done = 0; done < into.length;) {
      const got = readSync(file, into, done, Math.min(into.length - done, mostAtOnce), at + done)
      if (got === 0) throw damaged('it became shorter while it was read')
      done += got
    }
  }
  return { size: fstatSync(file).size, copy, close: () => closeSync(file) }
}

/** Reads the header, and checks that every tensor is inside the file. */
export function readHeader(
  source: ByteSource,
  damaged: Damaged,
): { readonly metadata: Readonly<Record<string, string>>; readonly places: ReadonlyMap<string, TensorPlace> } {
  const { size } = source
  if (size < 8) throw damaged(`expected at least 8 bytes, got ${size}`)
  const lengthWord = new Uint8Array(8)
  source.copy(0, lengthWord)
  const headLength = Number(new DataView(lengthWord.buffer).getBigUint64(0, true))
  const first = 8 + headLength
  if (first > size) throw damaged(`header of ${headLength} bytes is longer than the file`)
  if (headLength > constants.MAX_STRING_LENGTH) throw damaged(`expected a header of at most 512 MiB, got ${headLength} bytes`)
  const head = new Uint8Array(headLength)
  source.copy(8, head)
  const header = objectIn(new TextDecoder().decode(head))
  if (header === undefined) throw damaged('its header is not JSON')
  const { __metadata__: metadata, ...entries } = header
  const places = new Map<string, TensorPlace>()
  for (const [name, entry] of Object.entries(entries)) {
    const { dtype, shape, data_offsets: offsets } = (entry ?? {}) as Readonly<Record<string, unknown>>
    if (typeof dtype !== 'string' || !areSizes(shape) || !areSizes(offsets)) throw damaged(`its header does not describe ${name}`)
    const [start = 0, end = -1] = offsets
    if (first + end > size) throw damaged(`${name} ends at byte ${first + end}, the file at ${size}`)
    if (end < start) throw damaged(`${name} goes from byte ${start} to ${end}`)
    places.set(name, { code: dtype, shape, at: first + start, sizeBytes: end - start })
  }
  if (!kinds.object.fits(metadata ?? {})) throw damaged('its metadata is not an object')
  const { [checksumKey]: _, ...notes } = (metadata ?? {}) as Readonly<Record<string, string>>
  return { metadata: notes, places }
}

function areSizes(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.every(kinds.wholeNumber.fits)
}
