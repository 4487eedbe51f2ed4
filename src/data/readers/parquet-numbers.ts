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
type StoredColumn = { readonly element: SchemaElement; readonly chunks: readonly ColumnMetaData[] }

function roomIn(buffer: U8, sizeBytes: number): U8 {
  requirePage(sizeBytes >= 0 && sizeBytes + slackBytes <= buffer.length)
  return buffer.subarray(0, sizeBytes)
}

/** Decodes a column of numbers or texts. It reads the bytes from the file into a segment, and converts them to cells. */
export class ParquetNumbers {
  readonly #isOptional: boolean
  readonly #packed: U8
  readonly #window: U8
  readonly #page: U8
  readonly #dictionary: U8
  readonly #pages: NumberPages
  readonly #valueBytes: number
  readonly #asNumbers: Intern
  #file: FileBytes | undefined
  #codec: ColumnMetaData['codec'] = 'UNCOMPRESSED'
  /** The position of the next page in the file, and the end of the column chunk. */
  #next = 0
  #end = 0
  /** The bytes from `#next` on that were read already. */
  #ahead: U8
  /** Number of unread values in the current page. */
  #left = 0
  /** Number of values that are still to be passed over. */
  #unwanted = 0
  /** The place of the chunk in its file, and the number of its next value. The number is NaN after a failed read. */
  #start = -1
  #position = Number.NaN

  /** The address space that a column needs, in bytes. */
  static sizeBytes(chunks: readonly ColumnMetaData[]): number {
    return 2 * largest(chunks).unpacked + windowBytes + 1024
  }

  /** @param packed - A buffer for large compressed pages, which all columns share @param intern - Replaces plain texts by their ids */
  constructor(segment: KernelMemory, type: PageType, { element, chunks }: StoredColumn, packed: U8, intern: Intern) {
    this.#isOptional = element.repetition_type !== 'REQUIRED'
    this.#packed = packed
    this.#window = this.#ahead = segment.allocate('uint8', windowBytes, 'window')
    this.#page = segment.allocate('uint8', largest(chunks).unpacked + slackBytes, 'page')
    this.#dictionary = segment.allocate('uint8', this.#page.length, 'dictionary')
    this.#pages = new NumberPages(segment, type)
    this.#valueBytes = type === 'float64' || type === 'int64' ? 8 : 4
    this.#asNumbers = type === 'text' ? intern : (values) => values
  }

  /** Whether the buffers are large enough for a column of another file. */
  fits(chunks: readonly ColumnMetaData[]): boolean {
    const { packed, unpacked } = largest(chunks, 1)
    return packed <= this.#packed.length && unpacked + slackBytes <= this.#page.length
  }

  /**
   * Continues with the column chunk of the next row group, from its value `first` on.
   * @param isSameFile - Whether the last chunk came from this file. A later part of that chunk then needs no page a second time
   */
  load(file: FileBytes, chunk: ColumnMetaData, first: number, isSameFile: boolean): void {
    const goesOn = isSameFile && startOf(chunk) === this.#start && first >= this.#position
    this.#unwanted = goesOn ? this.#unwanted + first - this.#position : first
    this.#position = first
    this.#file = file
    if (goesOn) return
    this.#start = startOf(chunk)
    this.#codec = chunk.codec
    this.#next = this.#start
    this.#end = this.#next + Number(chunk.total_compressed_size)
    this.#ahead = this.#window.subarray(0, 0)
    this.#left = 0
    this.#pages.takeDictionary(this.#dictionary, 0)
  }

  /** Writes the next `count` values to the cells from `at` on. @throws {Error} if the column is damaged */
  async read(cells: Float64Array, at: number, count: number): Promise<void> {
    const end = this.#position + count
    this.#position = Number.NaN
    for (let done = 0; done < count;) {
      while (this.#left === 0) await this.#nextPage()
      requirePage(this.#left > 0)
      const part = Math.min(count - done, this.#left, this.#unwanted || count)
      requirePage(this.#pages.read(cells, at + done, part))
      this.#left -= part
      if (this.#unwanted > 0) this.#unwanted -= part
      else done += part
    }
    this.#position = end
  }

  /** Reads at least `sizeBytes` bytes from `#next` on, or all remaining bytes of the chunk. */
  async #readAhead(sizeBytes: number): Promise<void> {
    const buffer = sizeBytes <= windowBytes ? this.#window : this.#packed.subarray(0, sizeBytes)
    this.#ahead = buffer.subarray(0, this.#end - this.#next)
    await this.#file!.read(this.#ahead, this.#next)
  }

  #skip(sizeBytes: number): void {
    this.#next += sizeBytes
    this.#ahead = this.#ahead.subarray(sizeBytes)
  }

  /** Returns undefined if `#ahead` is too short. */
  #nextHeader(): ReturnType<typeof parquetHeader> | undefined {
    requirePage(this.#next < this.#end)
    const { buffer, byteOffset, length } = this.#ahead
    if (length < Math.min(headerBytes, this.#end - this.#next)) return undefined
    const [reader, isAll] = [{ view: new DataView(buffer, byteOffset, length), offset: 0 }, this.#next + length === this.#end]
    try {
      const header = parquetHeader(reader)
      if (reader.offset >= length && !isAll) return undefined
      this.#skip(reader.offset)
      return header
    } catch (error) {
      if (isAll) throw error
      return undefined
    }
  }

  async #nextPage(): Promise<void> {
    const header = this.#nextHeader()
    if (!header) return await this.#readAhead(16 * this.#ahead.length)
    const { uncompressed_page_size: size, compressed_page_size: packedSize, data_page_header: first, data_page_header_v2: second } = header
    requirePage(packedSize >= 0 && this.#next + packedSize <= this.#end)
    const numValues = (first ?? second)?.num_values ?? 0
    if (numValues > 0 && numValues <= this.#unwanted) {
      this.#unwanted -= numValues
      return this.#skip(packedSize)
    }
    if (this.#ahead.length < packedSize) await this.#readAhead(packedSize + headerBytes)
    const packed = this.#ahead.subarray(0, packedSize)
    this.#skip(packedSize)
    if (packed.byteOffset < this.#window.byteOffset) {
      // The next column overwrites the shared buffer, which lies before the window.
      const kept = this.#ahead.subarray(0, windowBytes)
      this.#ahead = this.#window.subarray(0, kept.length)
      this.#ahead.set(kept)
    }
    if (header.type === 'DICTIONARY_PAGE') {
      const { num_values: count } = header.dictionary_page_header!
      const values = this.#asNumbers(this.#unpack(packed, roomIn(this.#dictionary, size)))
      requirePage(count >= 0 && count * this.#valueBytes <= values.length)
      this.#pages.takeDictionary(values, count)
    } else if (first) {
      const page = this.#unpack(packed, roomIn(this.#page, size))
      const levelBytes = this.#isOptional ? new DataView(page.buffer, page.byteOffset).getUint32(0, true) : 0
      const start = this.#isOptional ? 4 + levelBytes : 0
      requirePage(start <= page.length)
      const levels = this.#isOptional ? page.subarray(4, start) : undefined
      this.#takePage(levels, page.subarray(start), first)
    } else if (second) {
      const start = second.repetition_levels_byte_length + second.definition_levels_byte_length
      requirePage(start >= 0 && start <= Math.min(size, packedSize))
      const page = roomIn(this.#page, size)
      page.set(packed.subarray(0, start))
      const levels = this.#isOptional ? page.subarray(second.repetition_levels_byte_length, start) : undefined
      const codec = second.is_compressed === false || size === start ? 'UNCOMPRESSED' : this.#codec
      this.#takePage(levels, this.#unpack(packed.subarray(start), page.subarray(start), codec), second)
    }
  }

  #takePage(levels: Uint8Array | undefined, values: Uint8Array, header: { encoding: string; num_values: number }): void {
    const isPlain = header.encoding === 'PLAIN'
    this.#pages.takePage(levels, isPlain ? this.#asNumbers(values) : values, !isPlain, header.num_values)
    this.#left = header.num_values
  }

  #unpack(packed: Uint8Array, page: Uint8Array, codec = this.#codec): Uint8Array {
    if (codec === 'UNCOMPRESSED') {
      requirePage(packed.length >= page.length)
      page.set(packed.subarray(0, page.length))
    } else if (codec === 'SNAPPY') requirePage(this.#pages.unpackSnappy(packed, page))
    else if (codec === 'ZSTD') unpackZstd(packed, page)
    else {
      const unpack = pageCodecs[codec]
      if (!unpack) throw new Error(`the unsupported compression ${codec}`)
      page.set(unpack(packed, page.length))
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
