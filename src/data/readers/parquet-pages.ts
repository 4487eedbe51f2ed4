/**
 * Checks the pages of a column before hyparquet decodes them. It trusts every count in a page, so one changed byte could make it fill the
 * heap, which ends the process.
 */
import type { AsyncBuffer, ColumnMetaData, Compressors, SchemaTree } from 'hyparquet'
import { parquetHeader } from 'hyparquet/src/column.js'
import { decompressPage } from 'hyparquet/src/datapage.js'
import { getMaxDefinitionLevel, getMaxRepetitionLevel, getTreePath } from 'hyparquet/src/schema.js'
import { readVarInt } from 'hyparquet/src/thrift.js'
import { pageCodecs } from '../files/page-codecs.ts'

type PageHeader = ReturnType<typeof parquetHeader>
type Check = (page: Uint8Array) => void

/** Usual writers put about 20,000 values into a page. */
const mostPageValues = 2 ** 25
/** Writers may pad the last run of a page. */
const mostPadding = 2 ** 12

/** @throws {Error} that describes a damaged page, unless `isRight` */
export function requirePage(isRight: boolean): asserts isRight {
  if (!isRight) throw new Error('a damaged page')
}

/** The offset of the first page of a column chunk. */
export const startOf = (chunk: ColumnMetaData): number => Number(chunk.dictionary_page_offset || chunk.data_page_offset)

/** The options for hyparquet to read these chunks. A compressed page is checked when hyparquet unpacks it, so it is unpacked once. */
export function checkedPages(
  file: AsyncBuffer,
  chunks: readonly ColumnMetaData[],
  schema: SchemaTree,
): { readonly file: AsyncBuffer; readonly compressors: Compressors } {
  const waiting = new Map<ArrayBufferLike, ReadonlyMap<number, Check>>()
  const slice = async (start: number, end?: number): Promise<ArrayBuffer> => {
    const chunk = chunks.find((each) => startOf(each) === start)
    requirePage(chunk !== undefined)
    const buffer = await file.slice(start, end)
    waiting.set(buffer, checkChunk(new Uint8Array(buffer), chunk, getTreePath(schema, chunk.path_in_schema)))
    return buffer
  }
  const compressors: Compressors = {}
  for (const { codec } of chunks)
    compressors[codec] = (packed, size) => {
      const page = decompressPage(packed, size, codec, pageCodecs)
      waiting.get(packed.buffer)?.get(packed.byteOffset + packed.length)?.(page)
      return page
    }
  return { file: { byteLength: file.byteLength, slice }, compressors }
}

/** Returns the checks of the compressed pages, by the offsets of their ends. */
function checkChunk(bytes: Uint8Array, chunk: ColumnMetaData, path: SchemaTree[]): ReadonlyMap<number, Check> {
  const widths = [getMaxRepetitionLevel(path), getMaxDefinitionLevel(path)].map((level) => 32 - Math.clz32(level))
  const waiting = new Map<number, Check>()
  const reader = readerOf(bytes)
  for (let left = Number(chunk.num_values); reader.offset < bytes.length - 1;) {
    const header = parquetHeader(reader)
    const { type, compressed_page_size: size, data_page_header: first, data_page_header_v2: second } = header
    const count = (type === 'DATA_PAGE' ? first : type === 'DATA_PAGE_V2' ? second : header.dictionary_page_header)?.num_values ?? -1
    requirePage(size >= 0 && count >= 0 && count <= mostPageValues)
    let page = bytes.subarray(reader.offset, reader.offset + size)
    reader.offset += size
    if (type === 'DICTIONARY_PAGE') continue
    left -= count
    requirePage(left >= 0)
    let check: Check = (unpacked) => checkValues(afterLevels(unpacked, widths, count), first!.encoding, chunk, count)
    if (type === 'DATA_PAGE_V2') {
      page = afterPlainLevels(page, widths, second!)
      check = (unpacked) => checkValues(unpacked, second!.encoding, chunk, count)
    }
    if (chunk.codec === 'UNCOMPRESSED' || second?.is_compressed === false) check(page)
    else waiting.set(reader.offset, check)
    if (left === 0) break
  }
  return waiting
}

/** Checks the levels of a page of version 1, each of which follows its length, and returns the rest. */
function afterLevels(page: Uint8Array, widths: readonly number[], count: number): Uint8Array {
  let rest = page
  for (const width of widths.filter((each) => each > 0)) {
    checkRuns(rest.subarray(4), width, count)
    rest = rest.subarray(4 + readerOf(rest).view.getUint32(0, true))
  }
  return rest
}

/** Like {@link afterLevels} for version 2, whose levels are never compressed. */
function afterPlainLevels(page: Uint8Array, widths: readonly number[], header: NonNullable<PageHeader['data_page_header_v2']>): Uint8Array {
  let rest = page
  for (const [at, length] of [header.repetition_levels_byte_length, header.definition_levels_byte_length].entries()) {
    requirePage(length >= 0 && header.num_nulls >= 0)
    if (widths[at] > 0) checkRuns(rest, widths[at], header.num_values)
    rest = rest.subarray(length)
  }
  return rest
}

function checkValues(values: Uint8Array, encoding: string, { type }: ColumnMetaData, count: number): void {
  if (!/RLE|DICTIONARY/.test(encoding)) return
  if (type === 'BOOLEAN') checkRuns(values.subarray(4), 1, count)
  else checkRuns(values.subarray(1), values[0], count)
}

/** Walks over runs of repeated or bit-packed values of `width` bits, without decoding them. */
function checkRuns(bytes: Uint8Array, width: number, count: number): void {
  const reader = readerOf(bytes)
  for (let seen = 0; seen < count && reader.offset < bytes.length;) {
    const head = readVarInt(reader)
    const [isPacked, length] = [(head & 1) === 1, head >>> 1]
    seen += isPacked ? 8 * length : length
    // hyparquet reads one byte even for a packed run without bits.
    reader.offset += isPacked ? Math.max(1, length * width) : Math.ceil(width / 8)
    requirePage(seen <= count + mostPadding)
  }
}

const readerOf = (bytes: Uint8Array) => ({ view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 })
