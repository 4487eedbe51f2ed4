import type { SchemaElement } from 'hyparquet'
import { ByteWriter, ParquetWriter } from 'hyparquet-writer'
import { rowCount } from './cells.ts'
import type { Column, ColumnType } from './columns.ts'
import type { Encoder } from './encoder.ts'
import { type ColumnChunk, parquetChunk, type RowGroup } from './parquet-chunk.ts'

const elements: Readonly<Record<ColumnType, Partial<SchemaElement>>> = {
  text: { type: 'BYTE_ARRAY', converted_type: 'UTF8' },
  number: { type: 'DOUBLE' },
  integer: { type: 'INT64' },
  boolean: { type: 'BOOLEAN' },
  date: { type: 'INT32', converted_type: 'DATE' },
  timestamp: { type: 'INT64', logical_type: { type: 'TIMESTAMP', unit: 'MICROS', isAdjustedToUTC: false } },
  instant: { type: 'INT64', logical_type: { type: 'TIMESTAMP', unit: 'MICROS', isAdjustedToUTC: true } },
}

/** Writes Parquet, with one row group for each piece. */
export function parquetEncoder(columns: readonly Column[]): Encoder {
  const schemas = columns.map(({ name, type = 'text', schema: [own, ...children] = [] }) =>
    [{ ...(own ?? elements[type]), name, repetition_type: 'OPTIONAL' as const }, ...children].map(writable),
  )
  const writer = new ByteWriter()
  const file = new ParquetWriter({ writer, schema: [{ name: 'root', num_children: columns.length }, ...schemas.flat()] })
  const written = (): Uint8Array => {
    const bytes = writer.getBytes().slice()
    writer.index = 0
    return bytes
  }
  return {
    encode(blocks) {
      const own = new ByteWriter()
      const rows = blocks.reduce((sum, [first]) => sum + rowCount(first), 0)
      const cellsAt = (at: number) => blocks.map((block) => block[at])
      const chunks = rows === 0 ? [] : schemas.flatMap((schema, at) => parquetChunk(own, schema, cellsAt(at), rows))
      return { bytes: own.getBytes().slice(), group: groupOf(chunks, rows, own.offset) }
    },
    before({ group }) {
      if (!group?.num_rows) return written()
      file.row_groups.push({ ...group, columns: group.columns.map((chunk) => moved(chunk, BigInt(writer.offset))) })
      file.num_rows += group.num_rows
      writer.offset += Number(group.total_compressed_size)
      return written()
    },
    end() {
      // The call is synchronous, because the writer is in memory.
      void file.finish()
      return written()
    },
  }
}

function groupOf(columns: ColumnChunk[], rows: number, sizeBytes: number): RowGroup {
  const unpacked = columns.reduce((sum, chunk) => sum + chunk.meta_data!.total_uncompressed_size, 0n)
  return { columns, num_rows: BigInt(rows), total_byte_size: unpacked, total_compressed_size: BigInt(sizeBytes) }
}

/** The offsets in a piece count from its start, because a worker does not know its place in the file. */
function moved({ file_offset: start, meta_data: chunk }: ColumnChunk, by: bigint): ColumnChunk {
  const { data_page_offset: data, dictionary_page_offset: dictionary } = chunk!
  const offsets = { data_page_offset: data + by, ...(dictionary !== undefined && { dictionary_page_offset: dictionary + by }) }
  return { file_offset: start + by, meta_data: { ...chunk!, ...offsets } }
}

/** The library writes the logical type of an integer so that pyarrow cannot open the file. Its converted type says the same. */
function writable({ logical_type: logical, ...element }: SchemaElement) {
  return !logical || logical.type === 'INTEGER' || logical.type === 'FILE' ? element : { ...element, logical_type: logical }
}
