import type { ColumnMetaData, SchemaElement } from 'hyparquet'
import { parquetHeader } from 'hyparquet/src/column.js'
import { NumberPages, type PageType } from '../../base/kernels/number-pages.ts'
import type { U8 } from '../../base/memory/dtype.ts'
import type { KernelMemory } from '../../base/kernels/kernel-memory.ts'
import type { FileBytes } from '../files/file-bytes.ts'
import { pageCodecs, unpackZstd } from '../files/page-codecs.ts'
import { requirePage, startOf } from './parquet-pages.ts'

/** Spark lists `BIT_PACKED` for the levels that a flat column does not have. */
const knownEncodings = ['PLAIN', 'RLE', 'BIT_PACKED', 'PLAIN_DICTIONARY', 'RLE_DICTIONARY']
/** Padding, because vector instructions may read and write beyond the end of the data. */
const slackBytes = 16
/** Number of bytes to read from a column at once, unless a page is larger. A small reused buffer is fastest. */
const windowBytes = 2 ** 14
/** Buffers are larger than one file needs by this factor, so that the next file also fits. */
const spare = 1.25
/** Only the header of a page with long texts is larger than this. */
const headerBytes = 2 ** 8

/** The type of a column of texts, or of numbers that float64 stores exactly, if a kernel can decode its encoding. Otherwise undefined. */
export function pageType(element: SchemaElement, chunks: readonly ColumnMetaData[]): PageType | undefined {
  const { type, converted_type: converted, logical_type: logical, repetition_type: repetition } = element
  const isPlain = /^(U?INT_\d+)?$/.test(converted ?? '') && (logical === undefined || logical.type === 'INTEGER')
  if (repetition === 'REPEATED') return undefined
  if (!chunks.every(({ encodings }) => encodings.every((encoding) => knownEncodings.includes(encoding)))) return undefined
  if (type === 'BYTE_ARRAY' && (converted === 'UTF8' || logical?.type === 'STRING')) return 'text'
  if (!isPlain) return undefined
  if (type === 'FLOAT') return 'float32'
  if (type === 'DOUBLE') return 'float64'
  if (type === 'INT32') return converted === 'UINT_32' ? 'uint32' : 'int32'
  if (type !== 'INT64' || converted === 'UINT_64') return undefined
  const isExact = (value: unknown): boolean => typeof value === 'bigint' && Number.isSafeInteger(Number(value))
  return chunks.every(({ statistics }) => isExact(statistics?.min_value) && isExact(statistics?.max_value)) ? 'int64' : undefined
}

type Intern = (values: Uint8Array) => Uint8Array

/** Decodes a column of numbers or texts. It reads the bytes from the file into a segment, and converts them to cells. */
export class ParquetNumbers {
  readonly #isOptional: boolean
  readonly #packed: U8
  readonly #unpacked: Uint8Array
  readonly #dictionary: Uint8Array
  readonly #pages: NumberPages
  readonly #valueBytes: number
  readonly #asNumbers: Intern
  #file: FileBytes | undefined
  #codec: ColumnMetaData['codec'] = 'UNCOMPRESSED'
  /** The next byte to read from the file, and the end of the column chunk. */
  #next = 0
  #end = 0
  /** The bytes that were read from the file, and the position within them. */
  #reader = { view: new DataView(new ArrayBuffer(0)), offset: 0 }
  /** Number of unread values in the current page. */
  #left = 0

  /** The address space that a column needs, in bytes. */
  static sizeBytes(chunks: readonly ColumnMetaData[]): number {
    const { packed, unpacked } = largest(chunks)
    return packed + 2 * unpacked + 1024
  }

  /** @param intern - Replaces plain texts by their ids */
  constructor(segment: KernelMemory, type: PageType, element: SchemaElement, chunks: readonly ColumnMetaData[], intern: Intern) {
    const { packed, unpacked } = largest(chunks)
    this.#isOptional = element.repetition_type !== 'REQUIRED'
    this.#packed = segment.allocate('uint8', packed + slackBytes, 'packed')
    this.#unpacked = segment.allocate('uint8', unpacked + slackBytes, 'unpacked')
    this.#dictionary = segment.allocate('uint8', unpacked + slackBytes, 'dictionary')
    this.#pages = new NumberPages(segment, type)
    this.#valueBytes = type === 'float64' || type === 'int64' ? 8 : 4
    this.#asNumbers = type === 'text' ? intern : (values) => values
  }

  /** Whether the buffers are large enough for a column of another file. */
  fits(chunks: readonly ColumnMetaData[]): boolean {
    const { packed, unpacked } = largest(chunks, 1)
    return packed + slackBytes <= this.#packed.length && unpacked + slackBytes <= this.#unpacked.length
  }

  /** Continues with the column chunk of the next row group. */
  load(file: FileBytes, chunk: ColumnMetaData): void {
    this.#file = file
    this.#codec = chunk.codec
    this.#next = startOf(chunk)
    this.#end = this.#next + Number(chunk.total_compressed_size)
    this.#reader.offset = this.#reader.view.byteLength
    this.#left = 0
    this.#pages.takeDictionary(this.#dictionary, 0)
  }

  /** Writes the next `count` values to the cells from `at` on. @throws {Error} if the column is damaged */
  async read(cells: Float64Array, at: number, count: number): Promise<void> {
    for (let done = 0; done < count; ) {
      while (this.#left === 0) await this.#nextPage()
      requirePage(this.#left > 0)
      const part = Math.min(count - done, this.#left)
      requirePage(this.#pages.read(cells, at + done, part))
      this.#left -= part
      done += part
    }
  }

  /** Ensures that `sizeBytes` bytes are buffered, or all remaining bytes of the chunk. */
  async #need(sizeBytes: number): Promise<void> {
    const { view, offset } = this.#reader
    const kept = view.byteLength - offset
    const least = Math.min(sizeBytes, kept + this.#end - this.#next)
    if (kept >= least) return
    const start = view.byteOffset - this.#packed.byteOffset + offset
    this.#packed.copyWithin(0, start, start + kept)
    const more = Math.min(Math.max(least + headerBytes, windowBytes) - kept, this.#end - this.#next)
    await this.#file!.read(this.#packed.subarray(kept, kept + more), this.#next)
    this.#next += more
    this.#reader = { view: new DataView(this.#packed.buffer, this.#packed.byteOffset, kept + more), offset: 0 }
  }

  async #nextHeader(sizeBytes = headerBytes): Promise<ReturnType<typeof parquetHeader>> {
    await this.#need(sizeBytes)
    const { view, offset } = this.#reader
    requirePage(offset < view.byteLength)
    try {
      const header = parquetHeader(this.#reader)
      if (this.#reader.offset < view.byteLength || this.#next === this.#end) return header
    } catch (error) {
      if (this.#next === this.#end) throw error
    }
    this.#reader.offset = offset
    return await this.#nextHeader(16 * sizeBytes)
  }

  async #nextPage(): Promise<void> {
    const header = await this.#nextHeader()
    const { uncompressed_page_size: size, compressed_page_size: packedSize, data_page_header: first, data_page_header_v2: second } = header
    requirePage(packedSize >= 0)
    await this.#need(packedSize)
    const reader = this.#reader
    requirePage(reader.offset + packedSize <= reader.view.byteLength)
    const from = reader.view.byteOffset - this.#packed.byteOffset + reader.offset
    const packed = this.#packed.subarray(from, from + packedSize)
    reader.offset += packedSize
    if (header.type === 'DICTIONARY_PAGE') {
      const { num_values: count } = header.dictionary_page_header!
      const values = this.#asNumbers(this.#unpack(packed, size, this.#dictionary))
      requirePage(count >= 0 && count * this.#valueBytes <= values.length)
      // An uncompressed dictionary is copied, because the next read overwrites the buffer.
      if (this.#codec === 'UNCOMPRESSED') this.#dictionary.set(values)
      this.#pages.takeDictionary(this.#dictionary, count)
    } else if (first) {
      const page = this.#unpack(packed, size)
      const levelBytes = this.#isOptional ? new DataView(page.buffer, page.byteOffset).getUint32(0, true) : 0
      const start = this.#isOptional ? 4 + levelBytes : 0
      requirePage(start <= page.length)
      const levels = this.#isOptional ? page.subarray(4, start) : undefined
      this.#takePage(levels, page.subarray(start), first)
    } else if (second) {
      const start = second.repetition_levels_byte_length + second.definition_levels_byte_length
      requirePage(start <= packedSize)
      const levels = this.#isOptional ? packed.subarray(second.repetition_levels_byte_length, start) : undefined
      const rest = packed.subarray(start)
      const page = second.is_compressed === false || size === start ? rest : this.#unpack(rest, size - start)
      this.#takePage(levels, page, second)
    }
  }

  #takePage(levels: Uint8Array | undefined, values: Uint8Array, header: { encoding: string; num_values: number }): void {
    const isPlain = header.encoding === 'PLAIN'
    this.#pages.takePage(levels, isPlain ? this.#asNumbers(values) : values, !isPlain, header.num_values)
    this.#left = header.num_values
  }

  #unpack(packed: Uint8Array, size: number, into = this.#unpacked): Uint8Array {
    const codec = this.#codec
    if (codec === 'UNCOMPRESSED') return packed
    requirePage(size >= 0 && size <= into.length - slackBytes)
    const page = into.subarray(0, size)
    if (codec === 'SNAPPY') requirePage(this.#pages.unpackSnappy(packed, page))
    else if (codec === 'ZSTD') unpackZstd(packed, page)
    else {
      const unpack = pageCodecs[codec]
      if (!unpack) throw new Error(`the unsupported compression ${codec}`)
      page.set(unpack(packed, size))
    }
    return page
  }
}

/** The sizes of the largest chunks, times `factor`. */
export function largest(chunks: readonly ColumnMetaData[], factor = spare): { readonly packed: number; readonly unpacked: number } {
  const most = (size: 'total_compressed_size' | 'total_uncompressed_size'): number =>
    Math.ceil(factor * chunks.reduce((bytes, chunk) => Math.max(bytes, Number(chunk[size])), 0))
  return { packed: most('total_compressed_size'), unpacked: most('total_uncompressed_size') }
}
