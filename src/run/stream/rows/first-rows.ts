/** Collects the first pieces of a source, and finds their format and their rows. */
import { parseRows } from '../../../base/files/parse-json.ts'
import { TextHead } from '../../../data/readers/csv-cells.ts'
import { findLayout } from '../../../data/readers/csv-layout.ts'
import type { CsvOptions } from '../../../data/readers/csv-options.ts'
import type { CsvLayout } from '../../../data/readers/detected.ts'
import { libsvm } from '../../../data/readers/libsvm.ts'
import { DataError } from '../../../base/errors.ts'
import { kinds } from '../../../base/option-checks.ts'
import type { Piece } from '../sources/source.ts'
import { MixedLetters } from './csv-lines.ts'
import { type CsvFormat, isList, textOfCell } from './stream-table.ts'

/** The first rows end at this number of lines or bytes. */
export const [sampledLines, sampledBytes] = [1001, 2 ** 22]

/** The first rows of a stream, as text. */
export interface Sample extends Pick<CsvLayout, 'names' | 'width' | 'assumed'> {
  readonly rows: readonly (readonly string[])[]
  /** The fields that hold lists or objects. */
  readonly nested: readonly number[]
  readonly csv?: CsvFormat
  /** The line on which the header begins, or 0. */
  readonly skipLines: number
}

export class FirstRows {
  readonly pieces: Piece[] = []
  lines = 0
  #bytes = 0

  add(piece: Piece): void {
    if (piece.kind === 'restart') this.pieces.length = this.lines = this.#bytes = 0
    else if (piece.kind !== 'idle') this.pieces.push(piece)
    if (piece.kind === 'item' || (piece.kind === 'message' && piece.bytes.at(-1) !== 10)) this.lines++
    // A value counts as one byte, which limits the sample of very wide rows.
    if (piece.kind === 'item') this.#bytes += isList(piece.item) ? piece.item.length : Object.keys(piece.item ?? {}).length
    if (piece.kind !== 'bytes' && piece.kind !== 'message') return
    const { bytes } = piece
    this.#bytes += bytes.length
    for (let at = bytes.indexOf(10); at >= 0 && this.lines < sampledLines; at = bytes.indexOf(10, at + 1)) this.lines++
  }

  get isFull(): boolean {
    return this.lines >= sampledLines || this.#bytes >= sampledBytes
  }

  /** Returns undefined if there is no complete row yet. @param isWhole - Whether the source has ended */
  sample(options: CsvOptions, isWhole: boolean): Sample | undefined {
    const items = this.pieces.flatMap((piece) => (piece.kind === 'item' ? [piece.item] : []))
    if (items.length > 0) return sampleOfItems(items, options.columns)
    const newline = Uint8Array.of(10)
    const text = Buffer.concat(
      this.pieces.flatMap((piece) => (piece.kind === 'bytes' ? [piece.bytes] : piece.kind === 'message' ? [piece.bytes, newline] : [])),
    ).subarray(0, sampledBytes)
    const lines = text
      .toString()
      .split('\n', sampledLines)
      .filter((line) => line.trim() !== '')
    const jsonLines = lines.filter((line) => /^\s*[{[]/.test(line) && !/^\s*\[[^\]]*\]\s*[,;\t]/.test(line))
    if (/^\s*\[\s*[{[]/.test(text.toString('latin1', 0, 100)))
      throw new DataError("stream: the text is one JSON array — expected one row per line (convert it with jq -c '.[]')")
    if (2 * jsonLines.length >= lines.length)
      return sampleOfItems(
        jsonLines.map((line) => parseLine(line, false)),
        options.columns,
      )
    if (options.delimiter === undefined && libsvm.detect(text))
      throw new DataError('stream: the text is in the LIBSVM format — expected CSV or JSON Lines (convert it, or use tutti fit)')
    const layout = findLayout(new TextHead(text, isWhole, new MixedLetters()), options)
    if (layout === undefined) return undefined
    const { delimiter, quote = '"', point, header, names, width, skipLines, types, assumed } = layout
    const rows = layout.sample.map(({ fields }) => fields).filter((fields) => fields.length >= width && !fields.slice(width).some(Boolean))
    const csv = { delimiter, newline: layout.newline, quote, point, header, ...(types && { types }) }
    return rows.length === 0 ? undefined : { names, width, rows, nested: [], csv, skipLines, assumed }
  }
}

/**
 * Parses a line of JSON Lines, or returns undefined if it is invalid.
 * @param isExact - Whether long integers keep all digits, which takes longer
 */
export function parseLine(line: string, isExact: boolean): unknown {
  try {
    return isExact ? parseRows(line) : JSON.parse(line)
  } catch {
    // `parseRows` also accepts the NaN that Python writes.
    return isExact ? undefined : parseLine(line, true)
  }
}

function sampleOfItems(items: readonly unknown[], columns: readonly string[] | undefined): Sample | undefined {
  const lists = items.filter(isList).map((list) => Array.from(list))
  const objects = items.filter((item) => kinds.object.fits(item) && !isList(item)) as Readonly<Record<string, unknown>>[]
  const names = objects.length > lists.length ? [...new Set(objects.flatMap((object) => Object.keys(object)))] : undefined
  const width = names?.length ?? columns?.length ?? lists.map(({ length }) => length).sort((a, b) => a - b)[lists.length >> 1]
  const cells = names ? objects.map((object) => names.map((name) => cellOf(object, name))) : lists.filter(({ length }) => length === width)
  if (!width || cells.length === 0) return undefined
  const nested = [...cells[0]!.keys()].filter(
    (field) => 2 * cells.filter((row) => textOfCell(row[field]) === undefined).length > cells.length,
  )
  const rows = cells.map((row) => row.map((cell) => textOfCell(cell)?.trim() ?? ''))
  return { names: names ?? columns, width, rows, nested, skipLines: 0, assumed: [] }
}

/** An inherited property, such as `constructor`, counts as a missing value. */
export function cellOf(object: Readonly<Record<string, unknown>>, name: string): unknown {
  return Object.hasOwn(object, name) ? object[name] : undefined
}
