import { grouped } from '../../base/text/format.ts'
import type { Table } from '@uwdata/flechette'
import { checkedArrow, isArrowFile, Metadata } from './arrow-metadata.ts'
import type { U8 } from '../../base/memory/dtype.ts'
import { requireRowMemory } from '../../base/memory/machine.ts'
import { TuttiError, messageOf } from '../../base/errors.ts'
import { readAll } from '../files/byte-stream.ts'
import { fileFault } from '../files/file-fault.ts'
import { unpackLz4Frame, unpackZstd } from '../files/page-codecs.ts'
import type { ReadContext } from '../read-context.ts'
import { type ColumnFile, readColumnFiles } from './column-parts.ts'
import { indexNames, indexNote } from './pandas-index.ts'
import { Parts } from './parts.ts'
import type { Reader } from './reader.ts'
import { type TableOptions, tableOptions } from './table-options.ts'

/** Reads Arrow files and streams, and Feather version 2, which is the same format. The index of a pandas frame is left out. */
export const arrow: Reader<TableOptions> = {
  id: 'arrow',
  title: 'Apache Arrow, Feather',
  extensions: ['.arrow', '.arrows', '.feather', '.ipc'],
  options: tableOptions,
  detect: (head) => isArrowFile(head) || isStream(head),
  joinsParts: true,
  read: (path, options = {}, context = {}, parts = new Parts([path])) =>
    readColumnFiles({ area: 'arrow', path, parts }, (file) => openArrow(file, options, context), options),
}

/** A stream begins with a marker, the length of its first message, and the offset of the schema within that message. */
function isStream(head: Uint8Array): boolean {
  if (head.length < 16) return false
  const view = new DataView(head.buffer, head.byteOffset)
  const [mark, bytes, schema] = [0, 4, 8].map((at) => view.getUint32(at, true))
  return mark === 0xffff_ffff && schema > 0 && schema < bytes && bytes < 2 ** 24
}

export async function openArrow(path: string, options: TableOptions, context: ReadContext): Promise<ColumnFile & { table: Table }> {
  const content = await readAll(path, { copies: 3, mend: 'save the table as Parquet, or as a folder of smaller files' }, context)
  const { CompressionType, setCompressionCodec, tableFromIPC } = await import('@uwdata/flechette')
  const { arrowColumn, dayUnit, extraction, isText } = await import('./arrow-columns.ts')
  const encode = (): never => {
    throw new Error('writing is not supported')
  }
  setCompressionCodec(CompressionType.LZ4_FRAME, { decode: unpackLz4Frame, encode })
  setCompressionCodec(CompressionType.ZSTD, { decode: (packed, length) => unpackZstd(packed, new Uint8Array(length)), encode })
  try {
    const table = tableFromIPC(dictionariesFirst(checkedArrow(content)), extraction)
    const index = indexNames(table.schema.metadata?.get('pandas'), options)
    // Columns are selected by position, because several may have the same name.
    const places = table.names.flatMap((name, place) => (index.includes(name) ? [] : [place]))
    const names = places.map((place) => table.names[place])
    const rows = table.numRows
    requireRowMemory(rows * names.length * (options.dtype === 'float64' ? 8 : 4), `${grouped(rows)} rows × ${names.length}`)
    const columns = places.map((place) => arrowColumn(table.getChildAt(place), table.schema.fields[place].name))
    return {
      table,
      rows,
      width: names.length,
      names,
      days: places.map((place) => dayUnit(table.schema.fields[place].type)?.order),
      types: places.map((place) => (isText(table.schema.fields[place].type) ? 'text' : undefined)),
      assumed: indexNote(table.names, index),
      async *blocks(order) {
        yield { columns: order.map((place) => columns[place]), rows, line: 1 }
      },
      [Symbol.asyncDispose]: () => Promise.resolve(),
    }
  } catch (error) {
    if (error instanceof TuttiError) throw error
    const got = messageOf(error) || 'different content'
    const mend = 'fetch or write the file again'
    throw fileFault({ area: 'arrow', path, byte: 0, what: 'the file cannot be read', expected: 'a complete Arrow file', got, mend }, error)
  }
}

/**
 * Reorders an Arrow file so that its dictionaries come before its rows, as the decoder expects. The format allows any order, and Polars
 * writes the dictionaries last. Any other content is returned unchanged.
 * @see Apache Arrow, IPC File Format; format/File.fbs
 */
function dictionariesFirst(content: U8): U8 {
  if (!isArrowFile(content) || content.length < 18) return content
  const [view, metadata] = [new DataView(content.buffer, content.byteOffset, content.length), new Metadata(content)]
  const [dictionaries, rows] = [metadata.blocks('dictionaries'), metadata.blocks('rows')]
  const firstRows = Math.min(...rows.map(({ start }) => start))
  if (dictionaries.every(({ start }) => start < firstRows)) return content
  const sizes = dictionaries.map(({ place }) => view.getInt32(place + 8, true) + Number(view.getBigInt64(place + 16, true)))
  const shift = 8 + sizes.reduce((sum, size) => sum + Math.ceil(size / 8) * 8, 0)
  if (shift > content.length) throw new Error('a damaged footer')
  const ordered = new Uint8Array(shift + content.length)
  ordered.set(content.subarray(0, 8))
  ordered.set(content, shift)
  const footer = new DataView(ordered.buffer)
  for (const { place, start } of rows) footer.setBigInt64(shift + place, BigInt(shift + start), true)
  let at = 8
  for (const [i, { place, start }] of dictionaries.entries()) {
    ordered.set(content.subarray(start, start + sizes[i]), at)
    footer.setBigInt64(shift + place, BigInt(at), true)
    at += Math.ceil(sizes[i] / 8) * 8
  }
  return ordered
}
