/** Writes one column of a row group. The library visits each cell many times, so it gets only the columns that have no faster form. */
import { ByteWriter, ParquetWriter, type SchemaElement } from 'hyparquet-writer'
import { writePageHeader } from 'hyparquet-writer/src/datapage.js'
import { writeRleBitPackedHybrid } from 'hyparquet-writer/src/encoding.js'
import { writePlain } from 'hyparquet-writer/src/plain.js'
import { snappyCompress } from 'hyparquet-writer/src/snappy.js'
import { unconvert } from 'hyparquet-writer/src/unconvert.js'
import { type Cells, distinctCells, listOfCells, mapCells } from './cells.ts'
import { millisOf, textOf } from './columns.ts'

export type RowGroup = ParquetWriter['row_groups'][number]
export type ColumnChunk = RowGroup['columns'][number]
type ColumnMetaData = NonNullable<ColumnChunk['meta_data']>

/** A column with more distinct values gets no dictionary. */
const mostDistinct = 2 ** 13

/** @param schema - The column, and then its children @returns one chunk for each leaf of the schema */
export function parquetChunk(writer: ByteWriter, schema: SchemaElement[], blocks: readonly Cells[], rows: number): ColumnChunk[] {
  const [element] = schema
  const distinct = schema.length === 1 && element.type !== 'BOOLEAN' ? distinctCells(blocks, Math.min(mostDistinct, rows / 4)) : undefined
  if (distinct?.values.length) return [writePages(writer, element, rows, dictionaryPages(element, distinct.values, distinct.codes))]
  if (element.type === 'DOUBLE' && blocks.every(({ values, codes }) => values instanceof Float64Array && !codes))
    return [writePages(writer, element, rows, doublePages(blocks, rows))]
  return byLibrary(writer, schema, listOfCells(blocks.map((cells) => mapCells(cells, (cell) => stored(cell, element)))))
}

function byLibrary(writer: ByteWriter, schema: SchemaElement[], data: unknown[]): ColumnChunk[] {
  const file = new ParquetWriter({ writer: new ByteWriter(), schema: [{ name: 'root', num_children: 1 }, ...schema] })
  // The constructor writes the first bytes of a file, which must not be in the piece.
  file.writer = writer
  void file.write({ columnData: [{ name: schema[0].name, data, offsetIndex: false }], rowGroupSize: data.length })
  return file.row_groups[0].columns
}

/** The content of a chunk, before its compression. */
interface Pages {
  readonly dictionary?: { readonly count: number; readonly bytes: Uint8Array }
  readonly data: Uint8Array
  readonly statistics: NonNullable<ColumnMetaData['statistics']>
}

function dictionaryPages(element: SchemaElement, distinct: readonly unknown[], codes: Int32Array): Pages {
  const values = distinct.map((cell) => stored(cell, element))
  const dictionary = new ByteWriter()
  writePlain(dictionary, unconvert(element, values), element.type!, element.type_length)
  const levels = codes.includes(-1) ? codes.map((code) => Number(code >= 0)) : undefined
  const present = levels ? codes.filter((code) => code >= 0) : codes
  const page = startPage(codes.length, levels)
  const bits = Math.max(1, 32 - Math.clz32(values.length - 1))
  page.appendUint8(bits)
  writeRleBitPackedHybrid(page, present, bits)
  const { min_value, max_value } = byLibrary(new ByteWriter(), [element], values)[0].meta_data!.statistics!
  const range = min_value !== undefined && max_value !== undefined && { min_value, max_value }
  const statistics = { ...range, null_count: BigInt(codes.length - present.length) }
  return { dictionary: { count: values.length, bytes: dictionary.getBytes() }, data: page.getBytes(), statistics }
}

function doublePages(blocks: readonly Cells[], rows: number): Pages {
  const page = startPage(rows)
  page.ensure(8 * rows)
  let least = Infinity
  let most = -Infinity
  for (const block of blocks) {
    const values = block.values as Float64Array
    page.appendBytes(new Uint8Array(values.buffer, values.byteOffset, values.byteLength))
    for (let row = 0; row < values.length; row++) {
      if (values[row] < least) least = values[row]
      if (values[row] > most) most = values[row]
    }
  }
  // The format demands that a range with a zero at its end includes both zeros.
  return { data: page.getBytes(), statistics: { null_count: 0n, ...(least <= most && { min_value: least || -0, max_value: most || 0 }) } }
}

/** @param levels - 1 for each row with a value, and otherwise 0 (default: all rows have one) */
function startPage(rows: number, levels?: Int32Array): ByteWriter {
  const page = new ByteWriter()
  page.appendUint32(0)
  if (levels) writeRleBitPackedHybrid(page, levels, 1)
  else {
    // One run of ones.
    page.appendVarInt(rows << 1)
    page.appendUint8(1)
  }
  page.view.setUint32(0, page.offset - 4, true)
  return page
}

type PageHeader = Omit<Parameters<typeof writePageHeader>[1], 'compressed_page_size' | 'uncompressed_page_size'>

/** Snappy cannot shorten distinct fractions, so only a chunk with a dictionary is compressed. */
function writePages(writer: ByteWriter, { name, type }: SchemaElement, rows: number, { dictionary, data, statistics }: Pages): ColumnChunk {
  let savedBytes = 0
  const writePage = (header: PageHeader, bytes: Uint8Array): void => {
    const packed = dictionary ? snappyCompress(bytes) : bytes
    writePageHeader(writer, { ...header, uncompressed_page_size: bytes.length, compressed_page_size: packed.length })
    writer.appendBytes(packed)
    savedBytes += bytes.length - packed.length
  }
  const start = writer.offset
  if (dictionary)
    writePage({ type: 'DICTIONARY_PAGE', dictionary_page_header: { num_values: dictionary.count, encoding: 'PLAIN' } }, dictionary.bytes)
  const dataStart = writer.offset
  const encoding = dictionary ? 'RLE_DICTIONARY' : 'PLAIN'
  const levels = { definition_level_encoding: 'RLE', repetition_level_encoding: 'RLE' } as const
  writePage({ type: 'DATA_PAGE', data_page_header: { num_values: rows, encoding, ...levels } }, data)
  const chunk: ColumnMetaData = {
    type: type!,
    encodings: dictionary ? ['PLAIN', 'RLE', encoding] : ['PLAIN', 'RLE'],
    path_in_schema: [name],
    codec: dictionary ? 'SNAPPY' : 'UNCOMPRESSED',
    num_values: BigInt(rows),
    total_compressed_size: BigInt(writer.offset - start),
    total_uncompressed_size: BigInt(writer.offset - start + savedBytes),
    data_page_offset: BigInt(dataStart),
    ...(dictionary && { dictionary_page_offset: BigInt(start) }),
    statistics,
  }
  return { file_offset: BigInt(start), meta_data: chunk }
}

function stored(cell: unknown, { type, converted_type: converted, logical_type: logical }: SchemaElement): unknown {
  if (cell === null || cell === undefined) return null
  if (converted === 'UTF8') return textOf(cell)
  if (converted === 'DECIMAL') return BigInt(textOf(cell).replace('.', ''))
  if (converted === 'DATE') return typeof cell === 'string' ? millisOf(cell) / 86_400_000 : cell
  if (logical?.type === 'TIMESTAMP' && typeof cell === 'string') {
    const digits = { MILLIS: 3, MICROS: 6, NANOS: 9 }[logical.unit]
    const fraction = (/\.(\d+)/.exec(cell)?.[1] ?? '').padEnd(digits, '0').slice(0, digits)
    return BigInt(Math.floor(millisOf(cell) / 1000)) * 10n ** BigInt(digits) + BigInt(fraction)
  }
  return type === 'INT64' ? BigInt(cell as number) : type === 'DOUBLE' ? Number(cell) : cell
}
