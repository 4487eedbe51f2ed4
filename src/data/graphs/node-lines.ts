/** Splits a list of edges or nodes into fields. Tables go through their reader. The lists of SNAP, KONECT and Matrix Market have comments. */
import { present } from '../../base/present.ts'
import { note } from '../../base/warn.ts'
import { openByteStream } from '../files/byte-stream.ts'
import { excerpt, faultAt } from '../files/file-fault.ts'
import { Letters, textBytes } from '../files/text-bytes.ts'
import { findReader } from '../readers/find-reader.ts'
import { listNotes } from '../readers/line-notes.ts'
import { textLines } from '../readers/text-lines.ts'
import { warnOfUnused } from '../readers/unused-options.ts'
import { type CellContext, cellBlocks } from '../tables/cell-blocks.ts'
import { rowsOfCells } from '../tables/cells.ts'
import { textOf } from '../tables/columns.ts'
import { TextFile } from '../readers/csv-parts.ts'
import { csvLayout } from '../readers/csv-records.ts'

export interface LineOptions {
  /** The encoding of a text file (default: UTF-8, UTF-16 or Windows-1252, as detected). */
  readonly encoding?: string | undefined
  /** The sheet of an Excel workbook (default: the first). */
  readonly sheet?: string | number | undefined
}

export interface NodeLine {
  readonly fields: readonly string[]
  /** The line of a text file, or the row of another table, from 1. */
  readonly line: number
  /** The names of the fields, if the format has them. In a text file, the first line may be a header. */
  readonly names?: readonly string[]
}

/** @param mayHaveSpaces - Whether a line without another delimiter is one field */
export async function* nodeLines(
  path: string,
  options: LineOptions,
  context: CellContext,
  mayHaveSpaces: boolean,
): AsyncGenerator<NodeLine[]> {
  const { id } = await findReader(path)
  const isText = id === 'csv' || id === 'tsv'
  warnOfUnused('edges', options, [...(isText ? [] : ['encoding']), ...(id === 'xlsx' ? [] : ['sheet'])], `the format is ${id}`)
  if (isText && (await isPlainTable(path, mayHaveSpaces))) return yield* tableLines(path, options, context)
  if (isText) {
    const splitter = new LineSplitter(path, mayHaveSpaces)
    const bytes = textBytes(await openByteStream(path, context), path, 'edges', options.encoding)
    const letters = new Letters(path, options.encoding !== undefined)
    for await (const { first, lines } of textLines(withLineFeeds(asUtf8(bytes, letters)), path))
      yield lines.flatMap((text, at) => splitter.split(text, first + at) ?? [])
    for (const { text } of listNotes({ encoding: letters.encoding })) note(text)
    return
  }
  if (!['json', 'parquet', 'arrow', 'xlsx', 'numpy'].includes(id))
    throw faultAt({ area: 'edges', path }, 'the format has no edges', 'two nodes in each row', id, 'check the path')
  let line = 1
  for await (const { names, cellsAt } of cellBlocks(path, present({ sheet: options.sheet }), context))
    yield rowsOfCells(names.map((_, at) => cellsAt(at))).map((row) => ({ fields: row.map(fieldOf), line: line++, names }))
}

/** A list of single nodes has no delimiter to detect, and only lists that are no tables begin with a comment. */
async function isPlainTable(path: string, hasOneColumn: boolean): Promise<boolean> {
  if (hasOneColumn || !/\.[ct]sv(\.(gz|zst|zip))?$/i.test(path)) return false
  await using file = await new TextFile(await openByteStream(path), {}).takeHead()
  return !/^\s*[#%](\s|%|$)/m.test(Buffer.from(file.head).toString())
}

/** The names of nodes look like those of columns, so the caller decides whether a single first line is a header. */
async function* tableLines(path: string, { encoding }: LineOptions, context: CellContext): AsyncGenerator<NodeLine[]> {
  const options = present({ encoding })
  const { skip, header } = await csvLayout(path, [path], options)
  const hasHeader = header !== undefined && skip > 1
  for await (const { names, cellsAt, lines } of cellBlocks(path, { ...options, header: hasHeader, keepsEmpty: false }, context)) {
    const starts = lines!()
    const rows = rowsOfCells(names.map((_, at) => cellsAt(at)))
    yield rows.map((row, at) => ({ fields: row.map((cell) => fieldOf(cell).trim()), line: starts[at], ...(hasHeader && { names }) }))
  }
}

/** A list or an object names no node. */
const fieldOf = (cell: unknown): string => (Array.isArray(cell) || (cell as object | null)?.constructor === Object ? '' : textOf(cell))

/** The bytes after the last ASCII character of a piece wait for the next one, because they may be half a letter. */
async function* asUtf8(pieces: AsyncIterable<Uint8Array>, letters: Letters): AsyncGenerator<Uint8Array> {
  let rest: Uint8Array = new Uint8Array()
  for await (const piece of pieces) {
    const bytes = Buffer.concat([rest, piece])
    const end = bytes.findLastIndex((byte) => byte < 128) + 1 || bytes.length
    yield Buffer.from(letters.decode(bytes.subarray(0, end)))
    rest = bytes.subarray(end)
  }
  yield Buffer.from(letters.decode(rest))
}

const [lineFeed, carriageReturn] = [10, 13]

/** Excel for the Mac ends lines with a carriage return alone. */
async function* withLineFeeds(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let hasLineFeeds = false
  for await (const piece of pieces) {
    hasLineFeeds ||= piece.subarray(0, -1).includes(lineFeed)
    yield hasLineFeeds ? piece : piece.map((byte) => (byte === carriageReturn ? lineFeed : byte))
  }
}

const quoted = /"(?:[^"]|"")*"/g

class LineSplitter {
  readonly #path: string
  readonly #fallback: string
  /** The first line with nodes decides it. */
  #delimiter: string | undefined
  #expectsSizes = false

  constructor(path: string, mayHaveSpaces: boolean) {
    this.#path = path
    this.#fallback = mayHaveSpaces ? ',' : ' '
  }

  /** Undefined if the line has no nodes. */
  split(whole: string, line: number): NodeLine | undefined {
    if (/^[\s,;]*$/.test(whole) || this.#isPreamble(whole.trim(), line)) return undefined
    // NetworkX writes the attributes of an edge in braces.
    const bare = whole.replace(/\s(#\s.*|\{('.*)?\}\s*)$/, '')
    this.#delimiter ??= ['\t', ';', ',', '|'].find((each) => bare.replaceAll(quoted, '').includes(each)) ?? this.#fallback
    const isBlank = this.#delimiter === ' ' || (this.#delimiter === '\t' && !bare.includes('\t'))
    if (isBlank) return { fields: this.#unquoted(bare.trim().split(/\s+/), ' ', line), line }
    return { fields: this.#unquoted((this.#delimiter === '\t' ? bare : whole).split(this.#delimiter), this.#delimiter, line), line }
  }

  /** Recognises comments, and the line of sizes in Matrix Market. Below the first row of a table, `#tag` is a name. */
  #isPreamble(text: string, line: number): boolean {
    if (/^% bip\b/.test(text)) throw this.#twoNumberings(text, line)
    if (text.startsWith('%%MatrixMarket')) this.#expectsSizes = true
    const mayBeName = this.#delimiter !== undefined && this.#delimiter !== ' '
    if ((mayBeName ? /^[#%]+(\s|$)/ : /^[#%]/).test(text)) return true
    if (!this.#expectsSizes) return false
    this.#expectsSizes = false
    const [rows, columns] = text.split(/\s+/)
    if (rows !== columns) throw this.#twoNumberings(text, line)
    return true
  }

  #twoNumberings(text: string, line: number): Error {
    const [what, fix] = ['each column numbers its own nodes', 'add a prefix to one column, and remove the header']
    return faultAt({ area: 'edges', path: this.#path, line }, what, 'one name for each node', excerpt(text), fix)
  }

  /** Joins the pieces of a field whose quotes contain the delimiter. */
  #unquoted(pieces: readonly string[], delimiter: string, line: number): string[] {
    const fields: string[] = []
    for (let at = 0; at < pieces.length; at++) {
      let field = pieces[at].trimStart()
      if (field.startsWith('"')) {
        for (let isOpen = hasOddQuotes(field); isOpen; isOpen = !hasOddQuotes(pieces[at])) {
          if (++at === pieces.length)
            throw faultAt({ area: 'edges', path: this.#path, line }, 'a quote is open', 'its end in this line', excerpt(field), 'close it')
          field += delimiter + pieces[at]
        }
        field = field.replace(/^"(.*)"\s*$/, '$1').replaceAll('""', '"')
      }
      fields.push(field.trim())
    }
    return fields
  }
}

const hasOddQuotes = (text: string): boolean => text.split('"').length % 2 === 0
