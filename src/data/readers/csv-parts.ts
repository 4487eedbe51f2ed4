/** Reads the beginnings of the files that form one CSV table, to detect the layout and the first row of each file. */
import { mostRowBytes } from '../../base/files/limits.ts'
import { CellParser } from '../../base/kernels/cells.ts'
import { listed } from '../../base/text/fault-text.ts'
import { noRows } from '../files/file-fault.ts'
import { Letters, textBytes } from '../files/text-bytes.ts'
import { TextHead } from './csv-cells.ts'
import { findHeader } from './csv-header.ts'
import { countTitles, findLayout, sampledRows, withSample } from './csv-layout.ts'
import type { CsvLayout, TextRecord } from './detected.ts'
import type { CsvOptions } from './csv-options.ts'
import { withoutEmptyEnd } from './empty-end.ts'
import { withoutNotes } from './table-end.ts'
import type { Assumption } from '../assumption.ts'
import { columnOrder, partFault } from './parts.ts'
import type { PieceStream } from './splits/text-piece.ts'
import { withFolderKeys } from './csv-folders.ts'

/** The layout is detected from this many lines or bytes, whichever limit is reached first. */
const headLines = 1001
const headBytes = 2 ** 22
/** Minimum number of rows needed to detect the column types. */
const leastRows = 10

/** An open text file. */
export class TextFile implements AsyncDisposable {
  readonly stream: PieceStream
  /** The bytes after `head`. */
  pieces: AsyncGenerator<Uint8Array>
  readonly #source: AsyncGenerator<Uint8Array>
  head: Uint8Array = new Uint8Array(0)
  /** Whether `head` is the whole text. */
  isWhole = false
  /** Notes about the end of the table. They are complete when all pieces have been read. */
  readonly assumed: Assumption[] = []

  constructor(stream: PieceStream, { encoding }: CsvOptions, { dropsEmptyEnd = false, isSheet = false, hasOnlyRows = false } = {}) {
    this.stream = stream
    this.pieces = textBytes(stream, stream.path, 'csv', encoding)
    if (!stream.endsAtCut && !hasOnlyRows) this.pieces = withoutNotes(this.pieces, isSheet, (note) => this.assumed.push(note))
    if (!stream.endsAtCut && dropsEmptyEnd) this.pieces = withoutEmptyEnd(this.pieces)
    this.#source = this.pieces
  }

  /** Extends `head` until it has enough bytes or lines. */
  async takeHead(bytes = headBytes, mostLines = headLines): Promise<this> {
    const taken = [this.head]
    for (let lines = 0, { length } = this.head; length < bytes && lines < mostLines;) {
      const { value, done } = await this.pieces.next()
      this.isWhole = done === true
      if (done) break
      taken.push(value)
      length += value.length
      for (let at = value.indexOf(10); at >= 0 && lines < mostLines; at = value.indexOf(10, at + 1)) lines++
    }
    this.head = Buffer.concat(taken)
    return this
  }

  /** Passes the whole text through `change`, piece by piece. */
  convert(change: (piece: Uint8Array) => Uint8Array): void {
    this.head = change(this.head)
    this.pieces = changedPieces(this.#source, change)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#source.return(undefined)
  }
}

async function* changedPieces(pieces: AsyncIterable<Uint8Array>, change: (piece: Uint8Array) => Uint8Array): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) yield change(piece)
}

/** Where the rows of one file begin, and the order of its columns. */
export interface PartStart extends Pick<CsvLayout, 'skipLines' | 'sample'> {
  /** For each column of the table, its position in this file (default: the same position). */
  readonly order?: readonly number[]
}

/** How long the last head stays in memory, in ms. */
const keptMs = 2000
let last: { readonly key: string; readonly head: TextHead; readonly letters: Letters } | undefined
let forgetting: NodeJS.Timeout | undefined

/** A command opens its file up to six times: for the names, the splits, the targets and the features. They share the parsed records. */
function sharedHead({ head: bytes, isWhole }: TextFile, path: string, isEncodingKnown: boolean): NonNullable<typeof last> {
  const key = JSON.stringify([path, isWhole, isEncodingKnown])
  if (last?.key !== key || Buffer.compare(last.head.bytes, bytes) !== 0) {
    const letters = new Letters(path, isEncodingKnown)
    letters.sample(bytes)
    last = { key, head: new TextHead(bytes, isWhole, letters), letters }
  }
  clearTimeout(forgetting)
  forgetting = setTimeout(() => {
    last = undefined
  }, keptMs).unref()
  return last
}

/** Detects the layout of CSV files from their beginnings. */
export class CsvHeads {
  readonly #options: CsvOptions
  readonly #letters: Letters
  /** One parser serves all parts, because the memory of a parser is released late. */
  #parser: CellParser | undefined

  constructor(options: CsvOptions, letters: Letters) {
    this.#options = options
    this.#letters = letters
  }

  /** Detects the layout from the first file with rows, and from later files if it has few. @throws {DataError} if all are empty */
  async layoutOf(path: string, files: readonly string[], open: (file: string) => Promise<TextFile>): Promise<CsvLayout> {
    let layout: CsvLayout | undefined
    let got = 'an empty file'
    const more: TextRecord[] = []
    for (const name of files) {
      const wanted = layout ? sampledRows(layout, this.#options) - layout.sample.length - more.length : 1
      if (wanted <= 0) break
      await using file = await open(name)
      const own = (layout?.sample.length ?? 0) + more.length === 0 ? await this.#ownLayout(file) : undefined
      // A file with rows gives a more reliable layout than a file with only a header.
      if (!layout || own?.header) layout = own
      else more.push(...this.startOf(file, layout, wanted).sample)
      if (file.head.length > 0) got = file.head.includes(34) ? 'a quoted field that does not end' : 'empty lines'
      if (!file.isWhole) break
    }
    if (layout && more.length > 0) layout = withSample(layout, [...layout.sample, ...more], this.#options)
    if (layout) return withFolderKeys(layout, files[0], this.#options)
    throw noRows({ area: 'csv', path, line: 1 }, got, 'check the path')
  }

  /** Finds the header of a part, which may lack one, as the output of `split` does. @throws {DataError} if it has other columns */
  startOf({ head, isWhole, stream: { path } }: TextFile, layout: CsvLayout, rows = leastRows): PartStart {
    const { header, units, width, point, skip } = layout
    this.#parser ??= new CellParser(headBytes, layout, new Uint8Array(0))
    const records = new TextHead(head, isWhole, this.#letters, this.#parser).records(layout, skip + Math.max(rows, leastRows), headBytes)
    const isDeclared = records[0]?.fields[0]?.startsWith('sep=') === true
    const copy = records.slice(0, skip).findIndex(({ fields }) => header?.every((name) => fields.includes(name)))
    const titles = copy >= 0 ? copy : Math.min(countTitles(records, width, isDeclared), skip - (header ? 1 : 0) - (units ? 1 : 0))
    const from = (first: number): PartStart => ({ skipLines: records[first - 1]?.line ?? 0, sample: records.slice(first, first + rows) })
    const own = records[titles]?.fields
    if (!header || !own) return from(titles)
    const hasUnits = units && records[titles + 1]?.fields.every((field) => units.includes(field))
    const firstRow = titles + (hasUnits ? 2 : 1)
    if (own.length === header.length && own.every((name, at) => name === header[at])) return from(firstRow)
    const names = new Set(header)
    const hasNames = own.filter((name) => name !== '' && names.has(name)).length * 2 > own.length
    const { headerRow: _, ...options } = this.#options
    if (!hasNames && !findHeader(records.slice(titles), width, point, { ...options, header: 'auto' }).isThere) return from(titles)
    const order = columnOrder('csv', path, header, own)
    if (order.length !== width) throw partFault('csv', path, `the columns ${listed(header)}`, 'a different order')
    const { skipLines, sample } = from(firstRow)
    return { skipLines, order, sample: sample.map(({ fields, line }) => ({ fields: order.map((place) => fields[place] ?? ''), line })) }
  }

  async #ownLayout(file: TextFile): Promise<CsvLayout | undefined> {
    this.#letters.sample(file.head)
    for (;;) {
      const { head, letters } = sharedHead(file, this.#letters.path, this.#options.encoding !== undefined)
      const layout = findLayout(head, this.#options)
      this.#letters.adopt(letters)
      if (file.isWhole || file.head.length > mostRowBytes || (layout?.sample.length ?? 0) >= leastRows) return layout
      // The head grows, because a single record may be longer than the head.
      await file.takeHead(Math.min(4 * file.head.length, mostRowBytes) + 1, Number.POSITIVE_INFINITY)
    }
  }
}
