/**
 * The safetensors format: the header length as a little-endian u64, a JSON header `{name: {dtype, shape, data_offsets}}`, and the raw
 * bytes. All major frameworks can read it, and reading it never executes code.
 */
import { concatenate } from '../memory/concatenate.ts'
import { whileDecoding } from './while-decoding.ts'
import { CheckpointError } from '../errors.ts'
import { bytesOf } from '../memory/bytes-of.ts'
import { arrayConstructor, type DType, dtypeOf, type NumericArray } from '../memory/dtype.ts'
import { brief, shownText } from '../text/fault-text.ts'
import { blankDigits, checksumOf, digitsAt, digitsOf, fillChecksum, inMemory } from './checksum.ts'
import type { FileWriter, SeekingWriter } from './replace-file.ts'
import { type ByteSource, fileSource, readHeader, requireIntact, safetensorsMark, type TensorPlace } from './safetensors-header.ts'

const codes = { float32: 'F32', float64: 'F64', int32: 'I32', uint8: 'U8', bool: 'BOOL' } as const satisfies Record<DType, string>
const dtypes = new Map<string, DType>(Object.entries(codes).map(([dtype, code]) => [code, dtype as DType]))

/** A named array with its shape. */
export interface NamedTensor {
  readonly shape: readonly number[]
  readonly values: NumericArray
}

type Tensors = Readonly<Record<string, NamedTensor>>
type Metadata = Readonly<Record<string, string>>

/** The content of a file. */
export interface Safetensors {
  readonly tensors: Record<string, NamedTensor>
  readonly metadata: Metadata
}

/** The header entry of a tensor. */
export interface TensorForm {
  readonly dtype: DType
  readonly shape: readonly number[]
  readonly sizeBytes: number
}

/** Encodes the header for tensors that follow in the given order. Its checksum is blank. */
function safetensorsHead(forms: Readonly<Record<string, TensorForm>>, metadata: Metadata = {}): Uint8Array {
  const header: Record<string, unknown> = {}
  let offset = 0
  for (const [name, { dtype, shape, sizeBytes }] of Object.entries(forms)) {
    header[name] = { dtype: codes[dtype], shape, data_offsets: [offset, offset + sizeBytes] }
    offset += sizeBytes
  }
  const text = new TextEncoder().encode(`${safetensorsMark.text}${blankDigits}"${furtherEntries(metadata)}}${furtherEntries(header)}}`)
  const head = new Uint8Array(8 + Math.ceil(text.length / 8) * 8).fill(0x20)
  new DataView(head.buffer).setBigUint64(0, BigInt(head.length - 8), true)
  head.set(text, 8)
  return head
}

/** The JSON that adds these entries to an open object. */
function furtherEntries(entries: object): string {
  const text = JSON.stringify(entries).slice(1, -1)
  return text === '' ? '' : `,${text}`
}

/** Writes a file whose tensors are not in memory at once. The caller writes their bytes in the order of `forms`. */
export class SafetensorsWriter implements FileWriter {
  readonly #file: SeekingWriter
  #checksum = 0
  /** All parts pass through it, because V8 would let dozens of used copies pile up. */
  #copy = new Uint8Array()

  constructor(file: SeekingWriter, forms: Readonly<Record<string, TensorForm>>, metadata: Metadata) {
    this.#file = file
    try {
      this.write(safetensorsHead(forms, metadata))
    } catch (error) {
      file[Symbol.dispose]()
      throw error
    }
  }

  write(part: Uint8Array): void {
    // The bytes are copied first, because other workers may change shared parameters between the checksum and the write.
    const length = Math.min(part.length, 2 ** 20)
    if (this.#copy.length < length) this.#copy = new Uint8Array(length)
    const copy = this.#copy
    for (let at = 0; at < part.length; at += copy.length) {
      const piece = copy.subarray(0, part.length - at)
      piece.set(part.subarray(at, at + piece.length))
      this.#checksum = checksumOf([piece], this.#checksum)
      this.#file.write(piece)
    }
  }

  finish(isDurable?: boolean): void {
    this.#file.overwrite(Buffer.from(digitsOf(this.#checksum)), digitsAt(safetensorsMark))
    this.#file.finish(isDurable)
  }

  [Symbol.dispose](): void {
    this.#file[Symbol.dispose]()
  }
}

/** The header entries of existing tensors. */
export function formsOf(tensors: Tensors): Record<string, TensorForm> {
  const form = ({ shape, values }: NamedTensor): TensorForm => ({ dtype: dtypeOf(values), shape, sizeBytes: values.byteLength })
  return Object.fromEntries(Object.entries(tensors).map(([name, tensor]) => [name, form(tensor)]))
}

/** Encodes tensors and string metadata. */
export function encodeSafetensors(tensors: Tensors, metadata: Metadata = {}): Uint8Array {
  return concatenate(Uint8Array, safetensorsParts(tensors, metadata))
}

/** The file of {@link encodeSafetensors} in parts, without a copy of the tensors. */
export function safetensorsParts(tensors: Tensors, metadata: Metadata = {}): Uint8Array[] {
  const parts = [safetensorsHead(formsOf(tensors), metadata), ...Object.values(tensors).map(({ values }) => bytesOf(values))]
  fillChecksum(parts, safetensorsMark)
  return parts
}

/** Decodes the bytes of a file. @throws {CheckpointError} naming `path` if they are incomplete */
export function decodeSafetensors(bytes: Uint8Array, path: string): Safetensors {
  return wholeOf(new SafetensorsReader({ ...inMemory(bytes), close() {} }, path))
}

/**
 * Builds a model from the bytes of a file, starting with its metadata. `build` must decode the tensors, which tests the checksum.
 * @throws {CheckpointError} if the file is damaged. Without a checksum, that shows only when `build` fails.
 */
export function buildFromSafetensors<Model>(bytes: Uint8Array, path: string, build: (metadata: Metadata) => Model): Model {
  const file = new SafetensorsReader({ ...inMemory(bytes), close() {} }, path)
  try {
    return whileDecoding(
      () => build(file.metadata),
      (cause) => damaged(path, 'its content does not describe a model', cause),
    )
  } catch (error) {
    file.verify()
    throw error
  }
}

/** Reads a file of any size, with a separate array for each tensor. @throws {CheckpointError} if it is incomplete */
export function readSafetensors(path: string, source?: ByteSource): Safetensors {
  using file = openSafetensors(path, source)
  return wholeOf(file)
}

function wholeOf(reader: SafetensorsReader): Safetensors {
  reader.verify()
  return { tensors: Object.fromEntries(reader.names.map((name) => [name, reader.read(name) as NamedTensor])), metadata: reader.metadata }
}

/** A file whose tensors are read one at a time. Its header is read and checked at once. */
export class SafetensorsReader {
  readonly metadata: Metadata
  readonly #places = new Map<string, TensorPlace & { readonly dtype: DType; readonly length: number }>()
  readonly #source: ByteSource
  readonly #path: string
  #isVerified = false

  /** @throws {CheckpointError} if the file is incomplete */
  constructor(source: ByteSource, path: string) {
    this.#source = source
    this.#path = path
    const { metadata, places } = readHeader(source, (what) => damaged(path, what))
    this.metadata = metadata
    for (const [name, place] of places) {
      const dtype = dtypes.get(place.code)
      if (dtype === undefined) throw damaged(path, `${name} has dtype ${place.code}, expected one of ${[...dtypes.keys()].join(', ')}`)
      const length = place.sizeBytes / arrayConstructor(dtype).BYTES_PER_ELEMENT
      if (!Number.isInteger(length)) throw damaged(path, `${name} has ${place.sizeBytes} bytes, which are no whole elements`)
      this.#places.set(name, { ...place, dtype, length })
    }
  }

  get names(): readonly string[] {
    return [...this.#places.keys()]
  }

  /** Tests the checksum. Reading the first tensor does this too. @throws {CheckpointError} if bytes have changed */
  verify(): void {
    if (!this.#isVerified) requireIntact(this.#source, (what) => damaged(this.#path, what))
    this.#isVerified = true
  }

  /** Reads a tensor into a new array. Returns undefined if there is no tensor with this name. */
  read(name: string): NamedTensor | undefined {
    this.verify()
    const place = this.#places.get(name)
    if (place === undefined) return undefined
    const values = new (arrayConstructor(place.dtype))(place.length)
    this.#source.copy(place.at, bytesOf(values))
    return { shape: place.shape, values }
  }

  /**
   * Reads a tensor into `into` if their lengths match.
   * @param span - The only elements that the caller needs (default: all)
   * @returns the length of the tensor in the file
   */
  readInto(name: string, into: NumericArray, [start, end]: readonly [number, number] = [0, into.length]): number {
    this.verify()
    const { at, dtype, length } = this.#places.get(name) ?? { at: 0, dtype: undefined, length: 0 }
    if (length !== into.length || dtype === undefined) return length
    if (dtype === dtypeOf(into)) this.#source.copy(at + start * into.BYTES_PER_ELEMENT, bytesOf(into.subarray(start, end)))
    else into.set(this.read(name)!.values as Float32Array)
    return length
  }

  [Symbol.dispose](): void {
    this.#source.close()
  }
}

/** Opens a file to read its tensors one at a time. @throws {CheckpointError} if it is incomplete */
export function openSafetensors(path: string, source = tensorSource(path)): SafetensorsReader {
  try {
    return new SafetensorsReader(source, path)
  } catch (error) {
    source.close()
    throw error
  }
}

export function tensorSource(path: string): ByteSource {
  return fileSource(path, (what) => damaged(path, what))
}

function damaged(path: string, what: string, cause?: unknown): CheckpointError {
  return new CheckpointError(
    `checkpoint: ${path} is damaged — ${shownText(brief(what))} (use a complete copy, or start a new run)`,
    { path },
    cause,
  )
}
