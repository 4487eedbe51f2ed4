/** Decodes a Parquet column without expanding its dictionary, so that a writer converts each distinct value only once. */
import { parquetHeader, readPage } from 'hyparquet/src/column.js'
import { convert } from 'hyparquet/src/convert.js'
import { decompressPage, readDataPage, readDataPageV2 } from 'hyparquet/src/datapage.js'
import { requirePage } from '../readers/parquet-pages.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import type { Cells } from './cells.ts'

type Decoder = Parameters<typeof readPage>[2]
type Page = ReturnType<typeof readDataPage>

/**
 * @param bytes - The checked pages of a column that is not nested
 * @param range - Rows of its row group
 * @throws {Error} if the pages are damaged
 */
export function codedChunk(bytes: ArrayBuffer, decoder: Decoder, range: RowRange): Cells {
  const reader = { view: new DataView(bytes), offset: 0 }
  // The missing value comes first, then the dictionary, and then the values of pages that do not use it.
  const values: unknown[] = [null]
  const codes = new Int32Array(range.end - range.start)
  for (let first = 0; first < range.end;) {
    requirePage(reader.offset < bytes.byteLength)
    const header = parquetHeader(reader)
    if (header.type === 'DICTIONARY_PAGE') {
      requirePage(values.length === 1)
      for (const value of convert(readPage(reader, header, decoder, undefined, 0).data!, decoder)) values.push(value)
      continue
    }
    const packed = new Uint8Array(bytes, reader.offset, header.compressed_page_size)
    reader.offset += packed.length
    const { num_values: rows, encoding } = header.data_page_header ?? header.data_page_header_v2!
    if (first + rows > range.start) {
      const page = decodedPage(packed, header, decoder)
      const isCoded = encoding.endsWith('_DICTIONARY')
      const places = isCoded ? page.dataPage : Array.from(convert(page.dataPage, decoder), (value) => values.push(value) - 2)
      const own = codesOfRows(places as ArrayLike<number>, page.definitionLevels, rows, values.length)
      codes.set(own.subarray(Math.max(0, range.start - first), range.end - first), Math.max(0, first - range.start))
    }
    first += rows
  }
  return { values, codes }
}

function decodedPage(packed: Uint8Array, header: ReturnType<typeof parquetHeader>, decoder: Decoder): Page {
  if (!header.data_page_header) return readDataPageV2(packed, header, decoder)
  const bytes = decompressPage(packed, header.uncompressed_page_size, decoder.codec, decoder.compressors)
  return readDataPage(bytes, header.data_page_header, decoder)
}

/** @param places - For each row with a value, its position after the missing value @param levels - Empty if all rows have a value */
function codesOfRows(places: ArrayLike<number>, levels: Page['definitionLevels'], rows: number, numValues: number): Int32Array {
  const codes = new Int32Array(rows)
  for (let row = 0, next = 0; row < rows; row++) {
    if (levels?.length && levels[row] === 0) continue
    const code = places[next++] + 1
    requirePage(code > 0 && code < numValues)
    codes[row] = code
  }
  return codes
}
