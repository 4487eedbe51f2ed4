import {
  type ColumnMetaData,
  type FileMetaData,
  parquetMetadataAsync,
  type ParquetParsers,
  parquetSchema,
  type SchemaElement,
} from 'hyparquet'
import { parquetReadAsync } from 'hyparquet/src/read.js'
import { assembleAsync } from 'hyparquet/src/rowgroup.js'
import { flatten } from 'hyparquet/src/utils.js'
import { checkedMetadata } from './arrow-metadata.ts'
import { kinds } from '../../base/option-checks.ts'
import { CellBlock } from '../../base/kernels/cell-block.ts'
import { ReservedMemory } from '../../base/kernels/kernel-memory.ts'
import { freePages } from '../../base/memory/pages.ts'
import { TextPool } from '../../base/kernels/text-pool.ts'
import { withOwnFields } from '../conversation.ts'
import type { DateOrder } from '../dates/date-text.ts'
import { dayColumn, daysIn, type TimeUnit } from '../dates/day-count.ts'
import type { FileBytes } from '../files/file-bytes.ts'
import { textOfBytes } from '../files/text-bytes.ts'
import type { ColumnBlock, Wanted } from './column-table.ts'
import { largest, pageType, ParquetNumbers } from './parquet-numbers.ts'
import { checkedPages, startOf } from './parquet-pages.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import type { FilePiece } from './splits/file-split.ts'

/** Number of values to read at once, per column and in total. A usual page has 20,000 values, and is decoded while it is in the cache. */
const columnValues = 20_000
const blockValues = 2 ** 20
/** Number of rows to decode at once for columns without a kernel. Typical row groups are not longer. */
const valueRows = 2 ** 20
/** Address space for the kernels' columns. Further columns are decoded without a kernel. */
const mostNumberBytes = 3 * 2 ** 30
/** Room in the pool for the texts of earlier row groups, in bytes of their pages. */
const keptTextBytes = 2 ** 21

interface Column {
  readonly name: string
  readonly element: SchemaElement
  /** Whether the column has one value per row. */
  readonly isFlat: boolean
  /** Whether the column has decimals without a fraction that float64 may round. Databases export their ids in this way. */
  readonly isLongInteger: boolean
  /** Whether the column has durations in months, days and milliseconds, as DuckDB writes them. */
  readonly isInterval: boolean
  /** The unit of a time of day or a duration. */
  readonly timeUnit: TimeUnit | undefined
  /** One chunk per row group. */
  readonly chunks: readonly ColumnMetaData[]
}

/** Cells, and a decoder for each column of numbers or texts. */
interface Decoders {
  readonly cells: CellBlock
  readonly texts: ColumnBlock['texts']
  readonly numbers: readonly (ParquetNumbers | undefined)[]
}

/** Reuses the decoders across the files of a table, because new pages are slow. */
export class ParquetBuffers implements Disposable {
  /** Whether they serve only the splits of one file. */
  readonly hasOneFile: boolean
  readonly #byTypes = new Map<string, Decoders>()

  constructor({ hasOneFile = false } = {}) {
    this.hasOneFile = hasOneFile
  }

  decodersFor(columns: readonly Column[], blockRows: number): Decoders {
    let [bytes, textBytes, packedBytes] = [0, 0, 0]
    const types = columns.map(({ element, isFlat, timeUnit: unit, chunks }) => {
      const type = isFlat && !unit && chunks.length > 0 ? pageType(element, chunks) : undefined
      const more = type === undefined ? 0 : ParquetNumbers.sizeBytes(chunks)
      const moreText = type === 'text' ? largest(chunks).unpacked : 0
      const packed = Math.max(packedBytes, type ? largest(chunks).packed : 0)
      if (bytes + more + packed + TextPool.sizes(textBytes + moreText).sizeBytes > mostNumberBytes) return undefined
      bytes += more
      packedBytes = packed
      textBytes += moreText
      return type
    })
    const key = columns.map(({ element }, c) => `${types[c]} ${element.repetition_type}`).join()
    const known = this.#byTypes.get(key)
    if (known?.numbers.every((column, c) => column?.fits(columns[c].chunks) !== false)) return known
    if (known) freePages(known.cells.segment.buffer)
    const pooled = new Set([...types.keys()].filter((c) => types[c] === 'text'))
    if (pooled.size > 0) textBytes += keptTextBytes
    const { sizeBytes, numTexts } = TextPool.sizes(textBytes)
    const cells = CellBlock.ofColumns(
      columns.length,
      blockRows,
      (own) => new ReservedMemory(own + bytes + packedBytes + sizeBytes),
      numTexts,
    )
    cells.pooled = pooled
    const pool = new TextPool(cells.segment, textBytes)
    const packed = cells.segment.allocate('uint8', packedBytes, 'packed')
    const numbers = columns.map(
      (column, c) => types[c] && new ParquetNumbers(cells.segment, types[c], column, packed, (page) => pool.intern(page, c)),
    )
    const decoders = { cells, numbers, texts: pooled.size > 0 ? pool : undefined }
    this.#byTypes.set(key, decoders)
    return decoders
  }

  [Symbol.dispose](): void {
    for (const { cells } of this.#byTypes.values()) freePages(cells.segment.buffer)
  }
}

/** The table in a Parquet file. */
export class ParquetTable {
  readonly rows: number
  readonly #file: FileBytes
  readonly #metadata: FileMetaData
  readonly #columns: readonly Column[]
  readonly #byName: ReadonlyMap<string, Column>

  private constructor(file: FileBytes, metadata: FileMetaData, durations: ReadonlyMap<string, TimeUnit>) {
    // Some writers leave the total in the footer at 0.
    this.rows = metadata.row_groups.reduce((sum, group) => sum + Number(group.num_rows), 0)
    this.#file = file
    this.#metadata = metadata
    const groups = metadata.row_groups.map(({ columns }) => new Map(columns.map(({ meta_data: each }) => [each?.path_in_schema[0], each])))
    this.#columns = parquetSchema(metadata).children.map(({ element, children }) => ({
      name: element.name,
      element,
      isFlat: children.length === 0,
      isLongInteger: element.converted_type === 'DECIMAL' && !element.scale && (element.precision ?? 0) > 15,
      isInterval: element.converted_type === 'INTERVAL',
      timeUnit: timeUnit(element) ?? durations.get(element.name),
      chunks: groups.map((chunks) => {
        const chunk = chunks.get(element.name)
        if (!chunk || !isWithin(chunk, file.byteLength)) throw new Error('a column that is outside the file')
        return chunk
      }),
    }))
    this.#byName = new Map(this.#columns.map((column) => [column.name, column]))
    // hyparquet converts decimals to float64, but leaves the values of a column without a type as they are.
    for (const { element } of this.#columns.filter(({ isLongInteger, isInterval }) => isLongInteger || isInterval)) {
      delete element.converted_type
      delete element.logical_type
    }
  }

  static async open(file: FileBytes): Promise<ParquetTable> {
    const metadata = await parquetMetadataAsync(file, { geoparquet: false, initialFetchSize: 2 ** 13 })
    const names = parquetSchema(metadata).children.map(({ element }) => element.name)
    const counts = metadata.row_groups.map(({ num_rows: rows }) => Number(rows))
    if (!counts.every(kinds.wholeNumber.fits) || !names.every(kinds.text.fits)) throw new Error('a damaged footer')
    const twice = [...Map.groupBy(names, (name) => name)].find(([, equal]) => equal.length > 1)?.[0]
    if (twice !== undefined) throw new Error(`several columns with the name ${twice}`)
    return new ParquetTable(file, metadata, await durationsIn(metadata))
  }

  get names(): readonly string[] {
    return this.#columns.map(({ name }) => name)
  }

  /** The value of a key in the file's metadata. */
  note(key: string): string | undefined {
    return this.#metadata.key_value_metadata?.find((note) => note.key === key)?.value
  }

  /** The order of a column of dates or times. Undefined for other columns. */
  dayOrder(name: string): DateOrder | undefined {
    const { element, timeUnit: unit, isInterval } = this.#byName.get(name)!
    if (unit || isInterval) return 'time'
    const { type, converted_type: converted = '', logical_type: logical } = element
    return /^(DATE|TIMESTAMP)/.test(converted) || /^(DATE|TIMESTAMP)$/.test(logical?.type ?? '') || type === 'INT96' ? 'year' : undefined
  }

  /** Whether a column has texts. Old writers store them as unmarked bytes. */
  isText(name: string): boolean {
    const { element, isLongInteger, isInterval } = this.#byName.get(name)!
    const { type = '', converted_type: converted, logical_type: logical } = element
    return (
      type.endsWith('BYTE_ARRAY') && !isLongInteger && !isInterval && /^(UTF8|STRING|ENUM|UUID|)$/.test(converted ?? logical?.type ?? '')
    )
  }

  /** The rows of a piece. A row group is cut only if it is longer than a share. */
  rowsOf(piece: FilePiece | undefined): RowRange {
    if (!piece) return { start: 0, end: this.rows }
    const cutAt = (share: number): number => {
      const row = Math.floor((this.rows * share) / piece.shares)
      let first = 0
      for (const group of this.#metadata.row_groups) {
        const rows = Number(group.num_rows)
        if (row < first + rows) return rows * piece.shares > this.rows ? row : first + rows * Math.round((row - first) / rows)
        first += rows
      }
      return row
    }
    return { start: cutAt(piece.start), end: cutAt(piece.end) }
  }

  /** Yields the rows of the named columns: as cells if a kernel reads them, else as values. @param check - Called regularly; throws to stop */
  async *blocks(
    names: readonly string[],
    wanted: Wanted,
    buffers: ParquetBuffers,
    check: () => void,
    range = this.rowsOf(undefined),
  ): AsyncGenerator<Omit<ColumnBlock, 'path'>> {
    const columns = names.map((name) => this.#byName.get(name)!)
    const blockRows = Math.max(2048, Math.min(columnValues, Math.floor(blockValues / names.length)))
    const { cells, numbers, texts } = buffers.decodersFor(columns, blockRows)
    let next = 0
    for (const [g, group] of this.#metadata.row_groups.entries()) {
      const first = next
      next += Number(group.num_rows)
      const [before, rows] = [Math.max(0, range.start - first), Math.min(next, range.end) - first]
      if (before >= rows) continue
      const needed = columns.filter((_, c) => !wanted.ignored?.has(c)).map(({ chunks }) => bytesOfChunk(chunks[g]))
      // Before the column types are known, the caller may need only the first rows.
      this.#file.expect?.(needed, wanted.areTypesKnown === true && rows - before === next - first)
      // The pool may forget the texts of a page.
      for (const [c, column] of columns.entries())
        numbers[c]?.load(this.#file, column.chunks[g], before, buffers.hasOneFile && !cells.pooled!.has(c))
      texts?.makeRoom([...cells.pooled!].reduce((sum, c) => sum + Number(columns[c].chunks[g].total_uncompressed_size), 0))
      for (let start = before, end = 0; start < rows; start = end) {
        check()
        if (wanted.skip >= rows - start) {
          yield { columns: columns.map(() => []), rows: rows - start, line: first + start + 1 }
          break
        }
        // The first block is short, because the caller may need only these rows, and uses them to decide which columns to ignore.
        end = Math.min(rows, start + (wanted.areTypesKnown ? valueRows : blockRows))
        const values = await Promise.all(
          columns.map(async (column, c) =>
            wanted.ignored?.has(c) ? [] : numbers[c] ? undefined : await this.#values(column, g, first + start, first + end),
          ),
        )
        for (let from = 0; from < end - start; from += blockRows) {
          check()
          const count = Math.min(blockRows, end - start - from)
          for (const [c, column] of numbers.entries()) if (!values[c]) await column!.read(cells.cells, c * cells.columnStep, count)
          const slices = values.map((column) => column?.slice(from, from + count))
          yield { cells, texts, columns: slices, rows: count, line: first + start + from + 1 }
        }
      }
    }
  }

  /** Decodes rows of one row group to values that tables accept: numbers and texts. Dates and times become days. */
  async #values(
    { name, element, timeUnit: unit, isLongInteger, isFlat, isInterval }: Column,
    groupNumber: number,
    rowStart: number,
    rowEnd: number,
  ): Promise<ArrayLike<unknown> & { slice(from: number, to: number): ArrayLike<unknown> }> {
    const schema = parquetSchema(this.#metadata)
    const chunks = this.#metadata.row_groups[groupNumber].columns.flatMap(({ meta_data: chunk }) =>
      chunk?.path_in_schema[0] === name ? [chunk] : [],
    )
    const [group] = parquetReadAsync({
      ...checkedPages(this.#file, chunks, schema),
      metadata: this.#metadata,
      columns: [name],
      rowStart,
      rowEnd,
      // Impala, Hive and old versions of Spark store text as unmarked bytes.
      utf8: false,
      parsers,
    })
    const { data, skipped } = await assembleAsync(group, schema, parsers).asyncColumns[0].data
    // Whole pages are decoded, so they may begin before the first row.
    const first = group.groupStart + skipped
    const values = flatten(data).slice(rowStart - first, rowEnd - first)
    if (values.length !== rowEnd - rowStart) throw new Error(`too few values in the column ${name}`)
    if (!isFlat) return withOwnFields(values, name)
    if (isLongInteger) return Array.from(values, integerOfBytes)
    if (unit) return dayColumn(values, unit)
    if (isInterval) return Array.from(values, daysOfInterval)
    const { type = '', converted_type: converted, logical_type: logical } = element
    const isMarked = (converted ?? logical?.type ?? 'ENUM') !== 'ENUM'
    return !isMarked && type.endsWith('BYTE_ARRAY') ? Array.from(values, textOfBytes) : values
  }
}

/** Decodes a big-endian integer with a sign. Other values are unchanged. */
export function integerOfBytes(value: unknown): unknown {
  if (!(value instanceof Uint8Array)) return value
  return BigInt.asIntN(8 * value.length, BigInt(`0x0${Buffer.from(value).toString('hex')}`))
}

/** A month counts as 30 days, as in DuckDB. */
export function daysOfInterval(value: unknown): unknown {
  if (!(value instanceof Uint8Array)) return value
  const bytes = Buffer.from(value)
  return 30 * bytes.readInt32LE(0) + bytes.readInt32LE(4) + bytes.readInt32LE(8) / 86_400_000
}

const parsers: Partial<ParquetParsers> = {
  timestampFromMilliseconds: (count) => daysIn(count, 'ms'),
  timestampFromMicroseconds: (count) => daysIn(count, 'us'),
  timestampFromNanoseconds: (count) => daysIn(count, 'ns'),
  dateFromDays: (days) => days,
  jsonFromBytes: (bytes) => bytes && Buffer.from(bytes).toString(),
}

const units = { MILLIS: 'ms', MICROS: 'us', NANOS: 'ns' } as const

/** The unit of a time of day. */
export function timeUnit({ converted_type: converted, logical_type: logical }: SchemaElement): TimeUnit | undefined {
  if (logical?.type === 'TIME') return units[logical.unit]
  return converted === 'TIME_MILLIS' ? 'ms' : converted === 'TIME_MICROS' ? 'us' : undefined
}

/** Finds the duration columns. Parquet stores them as plain integers, so only the embedded Arrow schema identifies them. */
export async function durationsIn({ key_value_metadata: notes, schema }: FileMetaData): Promise<ReadonlyMap<string, TimeUnit>> {
  const note = notes?.find(({ key }) => key === 'ARROW:schema')?.value
  if (note === undefined || !schema.some(({ type, logical_type: logical }) => type === 'INT64' && !logical)) return new Map()
  const bytes = Buffer.from(note, 'base64')
  // Loading the decoder takes each worker a tenth of a second.
  if (!checkedMetadata(bytes).hasDurations) return new Map()
  const [{ tableFromIPC, Type }, { dayUnit }] = await Promise.all([import('@uwdata/flechette'), import('./arrow-columns.ts')])
  const { fields } = tableFromIPC(bytes).schema
  return new Map(fields.flatMap(({ name, type }) => (type.typeId === Type.Duration ? [[name, dayUnit(type)!.unit]] : [])))
}

const bytesOfChunk = (chunk: ColumnMetaData): RowRange => ({
  start: startOf(chunk),
  end: startOf(chunk) + Number(chunk.total_compressed_size),
})

function isWithin(chunk: ColumnMetaData, fileBytes: number): boolean {
  const start = startOf(chunk)
  const bytes = Number(chunk.total_compressed_size)
  return start >= 0 && bytes >= 0 && start + bytes <= fileBytes && chunk.total_uncompressed_size >= 0
}
