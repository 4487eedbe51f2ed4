import type { SchemaElement } from 'hyparquet'
import { ByteWriter, ParquetWriter } from 'hyparquet-writer'
import { type Column, type ColumnType, type Encoder, millisOf, type Row, textOf } from './columns.ts'

const elements: Readonly<Record<ColumnType, Partial<SchemaElement>>> = {
  text: { type: 'BYTE_ARRAY', converted_type: 'UTF8' },
  number: { type: 'DOUBLE' },
  integer: { type: 'INT64' },
  boolean: { type: 'BOOLEAN' },
  date: { type: 'INT32', converted_type: 'DATE' },
  timestamp: { type: 'INT64', logical_type: { type: 'TIMESTAMP', unit: 'MICROS', isAdjustedToUTC: false } },
  instant: { type: 'INT64', logical_type: { type: 'TIMESTAMP', unit: 'MICROS', isAdjustedToUTC: true } },
}

/** A row group is written when it has this many cells. */
const groupCells = 2 ** 20

/** Writes Parquet, one row group after the other. */
export function parquetEncoder(columns: readonly Column[]): Encoder {
  const schemas = columns.map(({ name, type = 'text', schema: [own, ...children] = [] }): SchemaElement[] => [
    { ...(own ?? elements[type]), name, repetition_type: 'OPTIONAL' },
    ...children,
  ])
  const writer = new ByteWriter()
  const file = new ParquetWriter({ writer, schema: [{ name: 'root', num_children: columns.length }, ...schemas.flat().map(writable)] })
  const waiting: Row[] = []
  const flush = (isLast: boolean): Uint8Array => {
    const rows = waiting.splice(0)
    const columnData = schemas.map(([element], at) => ({ name: element!.name, data: rows.map((row) => stored(row[at], element!)) }))
    // Both calls are synchronous, because the writer is in memory.
    void file.write({ columnData, rowGroupSize: groupCells })
    if (isLast) void file.finish()
    const bytes = writer.getBytes().slice()
    writer.index = 0
    return bytes
  }
  return {
    add(rows) {
      for (const row of rows) waiting.push(row)
      return waiting.length * columns.length < groupCells ? '' : flush(false)
    },
    end: () => flush(true),
  }
}

/** The library writes the logical type of an integer so that pyarrow cannot open the file. Its converted type says the same. */
function writable({ logical_type: logical, ...element }: SchemaElement) {
  return !logical || logical.type === 'INTEGER' || logical.type === 'FILE' ? element : { ...element, logical_type: logical }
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
