import { CellParser, type CellSyntax } from '../../kernels/cells.ts'
import type { Letters } from '../files/text-bytes.ts'

/** Anything but letters, digits, signs and blanks of ASCII. */
const notPlain = /[^ -~]/
/** Later texts are decoded each time, so that ids do not fill the heap. */
const keptTexts = 2 ** 19

/** The texts of a parser by number, each decoded once: without blanks around it, in one Unicode form, with LF as its line ends. */
export class Texts {
  readonly #parser: CellParser
  readonly #letters: Letters
  readonly #known: string[] = ['']

  constructor(parser: CellParser, letters: Letters) {
    this.#parser = parser
    this.#letters = letters
  }

  /** What letters beyond ASCII were written in, as far as texts were read. */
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

  #decode(number: number): string {
    return this.#letters.decode(this.#parser.text(number)).trim().normalize('NFC').replaceAll(/\r\n?/g, '\n')
  }
}

/** The beginning of a text, which can be cut in several ways. */
export class TextHead {
  readonly bytes: Uint8Array
  readonly isWhole: boolean
  readonly #letters: Letters
  #parser: CellParser | undefined

  constructor(bytes: Uint8Array, isWhole: boolean, letters: Letters, parser?: CellParser) {
    this.#parser = parser
    this.bytes = bytes
    this.isWhole = isWhole
    this.#letters = letters
  }

  /** Its first records, of the first `mostBytes`. One that the end may have cut short is left out. */
  records(syntax: CellSyntax, limit: number, mostBytes = Number.POSITIVE_INFINITY): { fields: string[]; line: number }[] {
    this.#parser ??= new CellParser(this.bytes.length, syntax, new Uint8Array(0))
    const parser = this.#parser
    parser.restart(syntax)
    parser.push(this.bytes.subarray(0, mostBytes), this.isWhole && this.bytes.length <= mostBytes)
    const texts = new Texts(parser, this.#letters)
    const found: { fields: string[]; line: number }[] = []
    for (let end = parser.next(); ; end = parser.next()) {
      for (let r = 0, at = 0; r < parser.numRecords && found.length < limit; r++) {
        const fields: string[] = []
        for (const last = parser.records[2 * r]; at < last; at++) fields.push(texts.at(parser.block.words[2 * at]))
        found.push({ fields, line: parser.records[2 * r + 1] })
      }
      if (end !== 'full' || found.length >= limit) return found
    }
  }
}
