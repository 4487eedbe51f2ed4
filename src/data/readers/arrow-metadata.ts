/**
 * Checks the lists in the metadata of Arrow before flechette decodes it. It trusts their lengths, so one changed byte could fill the heap.
 * @see Apache Arrow, format/File.fbs, Message.fbs and Schema.fbs
 */
import { hasMagic } from '../files/file-kinds.ts'

const typeIds = { union: 14, duration: 18 } as const

/** Walks over the parts of a FlatBuffer. Every read beyond the bytes throws a `RangeError`. */
export class Metadata {
  /** Whether a checked column has durations. */
  hasDurations = false
  readonly #view: DataView
  /** Each element of a list takes at least four bytes, so more elements mean a wrong length or a cycle. */
  #freeElements: number

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#freeElements = bytes.length / 4
  }

  checkFile(): void {
    this.#checkSchema(this.#field(this.#footer, 1))
    this.#list(this.#footer, 4)
    for (const { start } of [...this.blocks('dictionaries'), ...this.blocks('rows')]) this.#checkMessage(start)
  }

  /**
   * The `Block` entries of a file: their positions in the footer, and the offsets of their messages. An entry has that offset (8 bytes),
   * the size of the message's header (4), padding (4) and the size of its body (8).
   */
  blocks(kind: 'dictionaries' | 'rows'): { readonly place: number; readonly start: number }[] {
    return this.#list(this.#footer, kind === 'rows' ? 3 : 2, 24).map((place) => ({ place, start: this.#long(place) }))
  }

  get #footer(): number {
    const end = this.#view.byteLength - 10
    return end - this.#integer(end)
  }

  checkStream(): void {
    for (let at = 0; at + 8 <= this.#view.byteLength;) at = this.#checkMessage(at)
  }

  /** Returns the offset of the next message. */
  #checkMessage(start: number): number {
    const message = start + (this.#integer(start) === -1 ? 8 : 4)
    const length = this.#integer(message - 4)
    if (length === 0) return Number.POSITIVE_INFINITY
    const [kind, content, body] = [1, 2, 3].map((number) => this.#field(message, number))
    const bodyBytes = body && this.#long(body)
    if (length < 0 || bodyBytes < 0) throw new RangeError('a message with a negative length')
    const name = ['none', 'schema', 'dictionary', 'rows'][this.#view.getUint8(kind)]
    if (name === 'schema') this.#checkSchema(content)
    else this.#checkRows(name === 'dictionary' ? this.#field(content, 1) : content)
    this.#list(message, 4)
    return message + length + bodyBytes
  }

  #checkRows(batch: number): void {
    const [[firstColumn]] = [1, 2, 4].map((number) => this.#list(batch, number))
    const rows = this.#field(batch, 0)
    if (firstColumn && this.#long(firstColumn) > (rows && this.#long(rows))) throw new RangeError('a column that is longer than its table')
  }

  #checkSchema(schema: number): void {
    this.#list(schema, 2)
    for (const column of this.#list(schema, 1)) this.#checkColumn(column)
  }

  #checkColumn(column: number): void {
    const type = this.#view.getUint8(this.#field(column, 2))
    if (type === typeIds.duration) this.hasDurations = true
    if (type === typeIds.union) this.#list(this.#field(column, 3), 1)
    this.#list(column, 6)
    for (const child of this.#list(column, 5)) this.#checkColumn(child)
  }

  /** The offset of a field of the table that `pointer` leads to, or 0 if it is absent. */
  #field(pointer: number, number: number): number {
    const table = pointer + this.#integer(pointer)
    const places = table - this.#integer(table)
    const place = 4 + 2 * number < this.#view.getInt16(places, true) ? this.#view.getInt16(places + 4 + 2 * number, true) : 0
    return place && table + place
  }

  /** The offsets of the elements in a field that is a list. */
  #list(pointer: number, number: number, elementBytes = 4): number[] {
    const field = this.#field(pointer, number)
    if (field === 0) return []
    const start = field + this.#integer(field)
    const length = this.#view.getUint32(start, true)
    this.#freeElements -= length
    if (this.#freeElements < 0) throw new RangeError('a list that is longer than the file')
    return Array.from({ length }, (_, i) => start + 4 + i * elementBytes)
  }

  #integer(at: number): number {
    return this.#view.getInt32(at, true)
  }

  #long(at: number): number {
    return Number(this.#view.getBigInt64(at, true))
  }
}

/** Whether the bytes start like an Arrow file, as opposed to a stream. */
export const isArrowFile = (head: Uint8Array): boolean => hasMagic(head, 'ARROW1')

/** Returns the bytes of an Arrow file or stream. @throws {RangeError} if its metadata is damaged */
export function checkedArrow<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  checkedMetadata(bytes)
  return bytes
}

/** @throws {RangeError} if the metadata of an Arrow file or stream is damaged */
export function checkedMetadata(bytes: Uint8Array): Metadata {
  const metadata = new Metadata(bytes)
  if (isArrowFile(bytes)) metadata.checkFile()
  else metadata.checkStream()
  return metadata
}
