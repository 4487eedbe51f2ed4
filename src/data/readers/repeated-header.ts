/** Finds the copies of a header among the rows, as `cat a.csv b.csv` leaves them. */
import { type CellParser, cellKinds } from '../../base/kernels/cells.ts'
import { listed } from '../../base/text/fault-text.ts'
import type { Assumption } from '../assumption.ts'
import { fileFault } from '../files/file-fault.ts'
import type { Texts } from './csv-cells.ts'
import type { CsvLayout, TextRecord } from './detected.ts'
import { numberOf } from './number-text.ts'

const isWord = (name: string): boolean => name !== '' && Number.isNaN(numberOf(name))

/** A byte-order mark in the middle of a file hides the quotes of the name behind it from the parser. */
const isName = (field: string, name: string): boolean => field === name || field === `"${name}"`

/** One name, or names that are all numbers, cannot be told from a row. */
const isDistinct = (header: readonly string[]): boolean => header.length > 1 && header.some(isWord)

/** The rows that are not copies of the header. */
export function withoutCopies(header: readonly string[], rows: readonly TextRecord[]): readonly TextRecord[] {
  return isDistinct(header) ? rows.filter(({ fields }) => !header.every((name, at) => isName(fields[at], name))) : rows
}

/** Whether each name is also a value of its column, so that a row may equal the header. */
export function areValues(header: readonly string[], rows: readonly TextRecord[]): boolean {
  return isDistinct(header) && header.every((name, at) => rows.some(({ fields }) => fields[at] === name))
}

/** Whether a first record that occurs `count` times is about as frequent as the other rows, in a table of a few distinct rows. */
export function isUsualRow(count: number, others: readonly TextRecord[]): boolean {
  if (count === 1) return false
  const distinct = new Set(others.map(({ fields }) => fields.join())).size
  const usualCount = others.length / distinct
  return distinct === 0 || (usualCount >= 2 && 2 * count > usualCount && (count > 3 || distinct < 3))
}

/** The note about the first copy of the header. */
export function copyNote(line: number): Assumption {
  return { kind: 'rows', text: `line ${line} repeats the header; all such lines were skipped` }
}

/** The parser's records `[first, end)`, which begin at cell `at`. */
export interface Rows {
  readonly path: string
  readonly parser: CellParser
  readonly texts: Texts
  readonly first: number
  readonly end: number
  readonly at: number
}

/** The fast path: counts the leading cells of a column that are numbers, or texts that are known not to be names. */
function countValues(cells: Float64Array, words: Uint32Array, isValue: Uint8Array, start: number, step: number, count: number): number {
  for (let i = 0, cell = start; i < count; i++, cell += step) if (Number.isNaN(cells[cell]) && isValue[words[2 * cell]] !== 1) return i
  return count
}

/** Removes the copies of a header from parsed records. For an ordinary row, it looks at one cell. */
export class HeaderCopies {
  /** The line of the first copy. */
  line: number | undefined
  readonly #header: readonly string[]
  readonly #names: ReadonlySet<string>
  /** The columns that the parser reads. */
  readonly #columns: readonly number[]
  /** The column that is tested first. Undefined if copies cannot be recognised. */
  readonly #probe: number | undefined
  /** Marks the numbers of the texts that are not names. */
  readonly #isValue = new Uint8Array(2 ** 16)
  #texts: Texts | undefined

  /** @param kinds - {@link cellKinds} of the columns. If only one text is read, this adds a column, because a text may equal its name. */
  constructor({ header = [], width, areNamesValues }: CsvLayout, kinds: Uint8Array) {
    const isPossible = header.length === width && isDistinct(header) && !areNamesValues
    const read = (): number[] => (isPossible ? [...kinds.keys()].filter((column) => kinds[column] !== cellKinds.unwanted) : [])
    if (read().length === 1 && kinds.includes(cellKinds.text)) kinds[kinds.indexOf(cellKinds.unwanted)] = cellKinds.number
    this.#header = header
    this.#names = new Set(header)
    this.#columns = read()
    const named = this.#columns.filter((column) => isWord(header[column]))
    this.#probe = named.findLast((column) => kinds[column] === cellKinds.number) ?? named.at(-1)
  }

  /** Moves the other records up, and returns their new end. @throws {DataError} if a copy has another order of the columns */
  remove(rows: Rows): number {
    const { parser, texts, first, end, at } = rows
    const [probe, width, isValue] = [this.#probe, this.#header.length, this.#isValue]
    if (probe === undefined) return end
    if (texts !== this.#texts) isValue.fill(0)
    this.#texts = texts
    const { cells, words } = parser.block
    let kept = first + countValues(cells, words, isValue, at + probe, width, end - first)
    for (let record = kept, start = at + (kept - first) * width; record < end; record++, start += width) {
      const mayBeName = Number.isNaN(cells[start + probe]) && isValue[words[2 * (start + probe)]] !== 1
      if (mayBeName && this.#isName(texts, words[2 * (start + probe)]) && this.#isCopy(rows, record, start)) continue
      if (kept < record) {
        cells.copyWithin(at + (kept - first) * width, start, start + width)
        parser.records[2 * kept + 1] = parser.records[2 * record + 1]
      }
      kept++
    }
    return kept
  }

  #isName(texts: Texts, number: number): boolean {
    const text = texts.at(number)
    if (text !== '' && (this.#names.has(text) || isName(text, this.#header[0]))) return true
    this.#isValue[number] = 1
    return false
  }

  #isCopy({ path, parser, texts }: Rows, record: number, start: number): boolean {
    const { cells, words } = parser.block
    const line = parser.records[2 * record + 1]
    const textAt = (cell: number): string => (Number.isNaN(cells[cell]) ? texts.at(words[2 * cell]) : String(cells[cell]))
    const fields = this.#columns.map((column) => textAt(start + column))
    if (this.#columns.every((column, at) => isName(fields[at], this.#header[column]))) {
      this.line ??= line
      return true
    }
    const isReordered = new Set(fields.filter((field) => this.#names.has(field))).size === this.#header.length
    if (!isReordered) return false
    const [what, mend] = ['the header occurs again in another order', 'name the separate files with a pattern, such as parts/*.csv']
    throw fileFault({ area: 'csv', path, line, what, expected: listed(this.#header), got: listed(fields), mend })
  }
}
