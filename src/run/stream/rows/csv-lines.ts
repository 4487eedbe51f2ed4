import { listed } from '../../../base/text/fault-text.ts'
import { Letters, windows1252 } from '../../../data/files/text-bytes.ts'
import { Texts } from '../../../data/readers/csv-cells.ts'
import { DataError } from '../../../base/errors.ts'
import { CellParser, cellKinds } from '../../../base/kernels/cells.ts'
import type { RowBatch } from './row-batch.ts'
import { type CsvFormat, lineLimitOf, textOfCell } from './stream-table.ts'

/** A quoted field that has not ended after this many lines is a stray quote. */
const mostQuotedLines = 100

/** Decodes each text as UTF-8, or else as Windows-1252. One damaged byte must not decide the encoding of an endless stream. */
export class MixedLetters extends Letters {
  constructor() {
    super('', true)
  }

  override decode(bytes: Uint8Array): string {
    const text = super.decode(bytes)
    return text.includes('\uFFFD') ? windows1252.decode(bytes) : text
  }
}

/** The state of the CSV reader between two lines. */
export interface CsvPlace {
  /** Records that begin on this line or earlier are titles or the header. */
  skipLines: number
  /** No row of this text has been read, so a header may come. */
  isAtStart: boolean
  /** For each field of this text, its position in the table, or −1 (default: the same position). */
  fields?: readonly number[]
}

/** Parses whole lines of CSV into a batch. */
export class CsvLines {
  readonly #format: CsvFormat
  readonly #batch: RowBatch
  readonly #place: CsvPlace
  readonly #letters = new MixedLetters()
  #parser: CellParser

  constructor(format: CsvFormat, batch: RowBatch, place: CsvPlace) {
    this.#format = format
    this.#batch = batch
    this.#place = place
    this.#parser = this.#newParser()
  }

  /**
   * @param firstLine - The number of the first line in its text
   * @param isWhole - Whether no more lines can complete a quoted field
   * @returns the number of lines that it has used, which is 0 if it needs more; Infinity for all
   * @throws {DataError} if a new header lacks a column of the model
   */
  read(bytes: Uint8Array, firstLine: number, isWhole: boolean): number {
    const [parser, batch, place] = [this.#parser, this.#batch, this.#place]
    const { fields } = place
    const width = fields?.length ?? batch.table.names.length
    const firstName = this.#format.header?.[0]
    parser.restart(this.#format)
    parser.push(bytes, true)
    const texts = new Texts(parser, this.#letters)
    const newline = this.#format.newline.charCodeAt(0)
    const cursor = { line: 1, at: 0 }
    const own: unknown[] = []
    const ordered: unknown[] = []
    for (;;) {
      const end = parser.next()
      const { records, numRecords } = parser
      const { cells, words } = parser.block
      for (let r = 0, at = 0; r < numRecords; r++) {
        const line = records[2 * r + 1]!
        if (batch.isComplete) return line - 1
        const count = records[2 * r]! - at
        if (own.length !== count) own.length = count
        for (let i = 0; i < count; i++, at++) own[i] = Number.isNaN(cells[at]) ? texts.at(words[2 * at]!) : cells[at]
        if (firstLine + line - 1 <= place.skipLines) continue
        if (batch.table.isNamed && (place.isAtStart || own[0] === firstName) && this.#isHeader(own)) {
          if (place.fields === fields) continue
          // The parser has read the later records with the old order of the columns.
          this.#parser = this.#newParser()
          return line + lineBreaksIn(own)
        }
        const nextLine = r + 1 < numRecords ? records[2 * r + 3]! : parser.line
        const lineBreaks = nextLine > line + 1 ? lineBreaksIn(own) : 0
        const isSpread = lineBreaks > 0
        for (; isSpread && cursor.line < line; cursor.line++) cursor.at = bytes.indexOf(newline, cursor.at) + 1
        const isWide = count > width && own.slice(width).some((cell) => cell !== '')
        if (count < width || isWide || lineBreaks >= mostQuotedLines || (isSpread && !closesQuotes(bytes, cursor.at, this.#format))) {
          batch.reject(firstLine + line - 1, isSpread ? strayQuote : `wrong number of fields — expected ${width}, got ${count}`)
          if (isSpread) return line
          continue
        }
        place.isAtStart = false
        if (fields) for (let i = 0; i < width; i++) if (fields[i]! >= 0) ordered[fields[i]!] = own[i]
        batch.add(fields ? ordered : own, firstLine + line - 1)
      }
      if (end === 'needs-bytes') return Number.POSITIVE_INFINITY
      if (end === 'full') continue
      if (parser.line > 1 || batch.isComplete) return parser.line - 1
      const mayEnd =
        !isWhole && bytes.length <= lineLimitOf(batch.table) && bytes.filter((byte) => byte === newline).length < mostQuotedLines
      if (end === 'open-quote' && mayEnd) return 0
      batch.reject(firstLine, end === 'open-quote' ? strayQuote : `wrong number of fields — expected ${width}, got far more`)
      return 1
    }
  }

  /** Whether a record repeats the names of the columns. If their order is new, it changes `place.fields`. */
  #isHeader(cells: readonly unknown[]): boolean {
    const { names, features } = this.#batch.table
    const own = cells.map((cell) => textOfCell(cell) ?? '')
    const header = this.#format.header ?? names
    if (own.length === header.length && own.every((name, at) => name === header[at])) {
      delete this.#place.fields
      return true
    }
    const positions = new Map(names.map((name, field) => [name, field]))
    const fields = own.map((name) => (name === '' ? -1 : (positions.get(name) ?? -1)))
    if (2 * fields.filter((field) => field >= 0).length <= Math.min(own.length, names.length)) return false
    const present = new Set(fields)
    const absent = features.filter(({ field }) => !present.has(field)).map(({ name }) => name)
    if (absent.length > 0 && !this.#place.isAtStart) return false
    if (absent.length > 0)
      throw new DataError(
        `stream: the new header lacks columns of the model — expected ${listed(absent)} too (use the same names as before)`,
      )
    this.#place.fields = fields
    this.#batch.noteColumns(own)
    return true
  }

  #newParser(): CellParser {
    const { names, features, target, kept } = this.#batch.table
    const columns = target ? [...features, target] : features
    const numeric = new Set(columns.flatMap(({ field, words, date }) => (words || date || kept.includes(field) ? [] : [field])))
    const kinds = Uint8Array.from(this.#place.fields ?? names.keys(), (field) => (numeric.has(field) ? cellKinds.number : cellKinds.text))
    return new CellParser(2 * lineLimitOf(this.#batch.table), this.#format, kinds)
  }
}

const strayQuote = 'a quoted field does not end — expected a closing quote, got none'

/**
 * Whether each quoted field of the record at `start` ends before a delimiter or a line end. If not, a stray quote has swallowed the rows up
 * to the next quote.
 */
function closesQuotes(bytes: Uint8Array, start: number, format: CsvFormat): boolean {
  const [quote, delimiter, newline] = [format.quote ?? '"', format.delimiter, format.newline].map((text) => text.charCodeAt(0))
  let state: 'start' | 'plain' | 'quoted' | 'closed' = 'start'
  for (const byte of bytes.subarray(start)) {
    if (state === 'quoted') state = byte === quote ? 'closed' : 'quoted'
    else if (byte === newline) break
    else if (byte === delimiter) state = 'start'
    else if (byte === quote && state !== 'plain') state = 'quoted'
    else if (byte > 32 && state === 'closed') return false
    else if (byte > 32) state = 'plain'
  }
  return true
}

function lineBreaksIn(cells: readonly unknown[]): number {
  return cells.reduce<number>((sum, cell) => sum + (typeof cell === 'string' ? cell.split('\n').length - 1 : 0), 0)
}
