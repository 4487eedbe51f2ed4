import { rowTooLong, tooManyColumns } from '../files/file-fault.ts'
import { mostColumns } from '../../base/files/limits.ts'
import { CellParser, type CellSyntax } from '../../base/kernels/cells.ts'
import type { Letters } from '../files/text-bytes.ts'
import type { TextRecord } from './detected.ts'

/** Matches any character outside printable ASCII. */
const notPlain = /[^ -~]/
/** Only this many texts are cached, so that a column of ids does not fill the heap. */
const keptTexts = 2 ** 19

/** Decodes and caches the texts of a parser by their number. Texts are trimmed and normalised to NFC with LF line ends. */
export class Texts {
  readonly #parser: CellParser
  readonly #letters: Letters
  readonly #known: string[] = ['']

  constructor(parser: CellParser, letters: Letters) {
    this.#parser = parser
    this.#letters = letters
  }

  /** The encoding that was detected in the texts so far. */
  get encoding(): string | undefined {
    return this.#letters.encoding
  }

  at(number: number): string {
    const known = this.#known[number]
    if (known !== undefined) return known
    const letters = this.#parser.letters(number)
    const text = notPlain.test(letters) ? this.#decode(number) : letters.trim()
    if (number < keptTexts) this.#known[number] = text
    return text
  }

  /** The text without trimming and normalising. */
  unchanged(number: number): string {
    const letters = number === 0 ? '' : this.#parser.letters(number)
    return notPlain.test(letters) ? this.#letters.decode(this.#parser.text(number)) : letters
  }

  #decode(number: number): string {
    return this.#letters.decode(this.#parser.text(number)).trim().normalize('NFC').replaceAll(/\r\n?/g, '\n')
  }
}

/** The beginning of a text file, which can be parsed repeatedly with different syntaxes. */
export class TextHead {
  readonly bytes: Uint8Array
  readonly isWhole: boolean
  readonly #letters: Letters
  #parser: CellParser | undefined
  /** The longest list of records so far for each syntax, and the limit that it was parsed with. */
  readonly #parsed = new Map<string, { readonly limit: number; readonly records: readonly TextRecord[] }>()

  constructor(bytes: Uint8Array, isWhole: boolean, letters: Letters, parser?: CellParser) {
    this.#parser = parser
    this.bytes = bytes
    this.isWhole = isWhole
    this.#letters = letters
  }

  /** Parses up to `limit` records from the first `mostBytes` bytes. A last record that may be incomplete is left out. */
  records(syntax: CellSyntax, limit: number, mostBytes = Number.POSITIVE_INFINITY): TextRecord[] {
    const key = JSON.stringify([syntax.newline, syntax.delimiter, syntax.quote, syntax.point, mostBytes])
    const known = this.#parsed.get(key)
    if (known && known.limit >= limit) return known.records.slice(0, limit)
    const records = this.#parse(syntax, limit, mostBytes)
    this.#parsed.set(key, { limit, records })
    return [...records]
  }

  #parse(syntax: CellSyntax, limit: number, mostBytes: number): TextRecord[] {
    this.#parser ??= new CellParser(this.bytes.length, syntax, new Uint8Array(0))
    const parser = this.#parser
    parser.restart(syntax)
    parser.push(this.bytes.subarray(0, mostBytes), this.isWhole && this.bytes.length <= mostBytes)
    const texts = new Texts(parser, this.#letters)
    const found: TextRecord[] = []
    for (let end = parser.next(); ; end = parser.next()) {
      for (let r = 0, at = 0; r < parser.numRecords && found.length < limit; r++) {
        if (parser.records[2 * r] - at > mostColumns) throw tooManyColumns('csv', this.#letters.path)
        const fields: string[] = []
        for (const last = parser.records[2 * r]; at < last; at++) fields.push(texts.at(parser.block.words[2 * at]))
        found.push({ fields, line: parser.records[2 * r + 1] })
      }
      if (end === 'long-record') throw rowTooLong('csv', this.#letters.path, parser.line)
      if (end === 'no-room') throw tooManyColumns('csv', this.#letters.path)
      if (end !== 'full' || found.length >= limit) return found
    }
  }
}
