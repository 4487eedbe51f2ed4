/**
 * Reads lines of JSON that all have the same keys in the same order, and no nested values, straight into columns. Most tables are saved like
 * this. An object for each line would take several times as long, above all with hundreds of keys.
 */

const [space, quote, comma, minus, point, zero, nine, backslash, openObject, closeObject] = Buffer.from(' ",-.09\\{}')
/** Up to 15 digits are exact in float64, so a division by a power of ten rounds them correctly. */
const exactDigits = 15
const powersOfTen = Array.from({ length: exactDigits + 1 }, (_, exponent) => Number(`1e${exponent}`))
/** Matches the start of a nested value, and a long integer, which may be an id that must keep all its digits. */
const needsGeneralParser = /[[{"]|^\s*-?\d{16,}\s*$/

/** A column stays an array of numbers until it gets another value. */
export type JsonColumn = Float64Array | unknown[]

/** The values of each key. Undefined if a line has any other form, or is invalid. */
export function columnsOfLines(lines: readonly string[], keys: readonly string[]): JsonColumn[] | undefined {
  // Each key takes at least five letters. Without this test, one long line among short ones would reserve far more memory than they need.
  if (lines.some((line) => line.length < 5 * keys.length)) return undefined
  const scanner = new LineScanner(keys, lines.length)
  return lines.every((line, row) => scanner.read(line, row)) ? scanner.columns : undefined
}

/** Its methods that take a position return the one after the value, or −1. */
class LineScanner {
  readonly columns: JsonColumn[]
  readonly #rows: number
  /** The numbers of all columns, one column after the other. */
  readonly #numbers: Float64Array
  readonly #keys: readonly Uint8Array[]
  /** The current line. Its bytes are read several times faster than the letters of a text. */
  #bytes = Buffer.alloc(0)
  #length = 0
  #row = 0

  constructor(keys: readonly string[], rows: number) {
    this.#rows = rows
    this.#keys = keys.map((key) => Buffer.from(`${JSON.stringify(key)}:`))
    this.#numbers = new Float64Array(keys.length * rows)
    this.columns = keys.map((_, column) => this.#numbers.subarray(column * rows, (column + 1) * rows))
  }

  read(line: string, row: number): boolean {
    if (this.#bytes.length <= 3 * line.length) this.#bytes = Buffer.alloc(4 * line.length + 1)
    const bytes = this.#bytes
    this.#length = bytes.write(line)
    // This byte ends every number and key, so no loop needs to check the length.
    bytes[this.#length] = 0
    this.#row = row
    let at = 0
    for (let column = 0; column < this.#keys.length; column++) {
      if (bytes[at++] !== (column === 0 ? openObject : comma)) return false
      if (bytes[at] === space) at++
      const key = this.#keys[column]
      for (let letter = 0; letter < key.length; letter++) if (bytes[at++] !== key[letter]) return false
      if (bytes[at] === space) at++
      at = bytes[at] === quote ? this.#readText(at, column) : this.#readNumber(at, column)
      if (at < 0) return false
    }
    return bytes[at] === closeObject && at === this.#length - 1
  }

  #readNumber(start: number, column: number): number {
    const bytes = this.#bytes
    const first = bytes[start] === minus ? start + 1 : start
    let at = first
    let digits = 0
    for (; bytes[at] >= zero && bytes[at] <= nine; at++) digits = 10 * digits + (bytes[at] - zero)
    const pointAt = at
    if (bytes[at] === point) for (at++; bytes[at] >= zero && bytes[at] <= nine; at++) digits = 10 * digits + (bytes[at] - zero)
    const isValid = pointAt > first && at !== pointAt + 1 && (pointAt === first + 1 || bytes[first] !== zero)
    if (!isValid || at - first > exactDigits || (bytes[at] !== comma && bytes[at] !== closeObject)) return this.#readOther(start, column)
    const size = at === pointAt ? digits : digits / powersOfTen[at - pointAt - 1]
    this.#setNumber(column, first > start ? -size : size)
    return at
  }

  #readText(start: number, column: number): number {
    let end = start + 1
    while (end < this.#length && this.#bytes[end] !== quote) end += this.#bytes[end] === backslash ? 2 : 1
    return end < this.#length ? this.#parse(this.#bytes.toString('utf8', start, end + 1), column, end + 1) : -1
  }

  /** Reads null, a boolean, or a number with an exponent or many digits. */
  #readOther(start: number, column: number): number {
    let end = start
    while (end < this.#length && this.#bytes[end] !== comma && this.#bytes[end] !== closeObject) end++
    const text = this.#bytes.toString('latin1', start, end)
    return needsGeneralParser.test(text) ? -1 : this.#parse(text, column, end)
  }

  #parse(text: string, column: number, end: number): number {
    let value: unknown
    try {
      value = JSON.parse(text)
    } catch {
      return -1
    }
    if (Number.isFinite(value)) this.#setNumber(column, value as number)
    else this.#listOf(column)[this.#row] = value
    return end
  }

  #setNumber(column: number, value: number): void {
    const values = this.columns[column]
    if (Array.isArray(values)) values[this.#row] = value
    else this.#numbers[column * this.#rows + this.#row] = value
  }

  #listOf(column: number): unknown[] {
    const values = this.columns[column]
    if (Array.isArray(values)) return values
    const list = [...values.subarray(0, this.#row)]
    this.columns[column] = list
    return list
  }
}
