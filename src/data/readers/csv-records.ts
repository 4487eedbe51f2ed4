import { CellParser, cellKinds } from '../../base/kernels/cells.ts'
import { memoryStream, openByteStream } from '../files/byte-stream.ts'
import { faultAt, rowTooLong } from '../files/file-fault.ts'
import { partFiles, totalBytes } from '../files/part-files.ts'
import { Letters } from '../files/text-bytes.ts'
import type { ReadContext } from '../read-context.ts'
import { Texts } from './csv-cells.ts'
import type { CsvLayout } from './detected.ts'
import { CsvHeads, type PartStart, TextFile } from './csv-parts.ts'
import type { CsvOptions } from './csv-options.ts'
import { Parts, withProgress } from './parts.ts'
import { copyNote, HeaderCopies, type Rows } from './repeated-header.ts'
import type { Assumption } from '../assumption.ts'
import { findColumns, refusesNumbers, settledColumns, type TableColumns } from './table-columns.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { filesOf, type OpenSplit, pieceOf } from './splits/file-split.ts'
import { openPiece } from './splits/text-piece.ts'
import { type LineNotes, listNotes } from './line-notes.ts'
import { fieldAdder, storedLayout } from './csv-folders.ts'

/** Consecutive records of a CSV file, with `layout.width` cells each. */
export interface RecordBlock {
  /** The file that has these records. Each file numbers its `texts` anew. */
  readonly path: string
  readonly layout: CsvLayout
  readonly columns: TableColumns
  readonly parser: CellParser
  readonly texts: Texts
  /** The parser's records `[first, end)` are rows. Titles and the header come before `first`. */
  readonly first: number
  readonly end: number
  /** Index of the first cell of record `first`. */
  readonly at: number
  /** The notes so far about lines that are not rows of their own, such as copies of the header. */
  readonly assumed: readonly Assumption[]
  /** The same notes by their kind. */
  readonly lineNotes: LineNotes
  /** The fraction of all files that has been read so far, 0 to 1. */
  readonly share: number
  /** Makes the parser read a column as numbers in the rest of this file. */
  readonly readAsNumbers: (column: number) => void
}

/** Where the records come from, and which of them count. */
export interface RecordSource {
  /** Whether rows without any value count, so that predictions match the rows. Those at the end of a file never do. */
  readonly keepsEmpty?: boolean
  /** Whether each block numbers its `texts` anew, so that a file of long, distinct texts needs little memory. */
  readonly forgetsTexts?: boolean
  /** The text to parse instead of the content of the file. */
  readonly content?: Uint8Array | undefined
  /** The files to read (default: those that the path matches). */
  readonly parts?: Parts
}

/** Above these numbers of bytes and rows, the parser uses a second thread. */
const [longBytes, manyRows] = [2 ** 24, 2 ** 13]

/**
 * Yields the records of one or several CSV files in blocks, with their layout.
 * @throws {DataError} if there are no records, or if a record has the wrong number of fields
 */
export async function* csvRecords(
  path: string,
  options: CsvOptions,
  context: ReadContext,
  {
    keepsEmpty = false,
    forgetsTexts = false,
    content,
    parts: { files, settled, workers, split: planned } = new Parts(filesOf(context.split) ?? partFiles(path) ?? [path]),
  }: RecordSource = {},
): AsyncGenerator<RecordBlock> {
  const allBytes = content?.length ?? totalBytes(files)
  const isLong = allBytes > longBytes && (options.skipRows ?? 0) + (options.rows ?? Number.POSITIVE_INFINITY) > manyRows
  using thread =
    isLong && !context.split && !workers?.areCertain && !forgetsTexts && availableCores() > 1 ? CellParser.startThread() : undefined
  const letters = new Letters(path, options.encoding !== undefined)
  const heads = new CsvHeads(options, letters)
  const { onProgress: _, split, ...silent } = context
  const ending = { dropsEmptyEnd: keepsEmpty, isSheet: content !== undefined, hasOnlyRows: split?.layout?.types !== undefined }
  const open = async (file: string, how: ReadContext = silent): Promise<TextFile> => {
    const stream = content ? memoryStream(file, content) : await openPiece(file, how, split?.layout, options.encoding)
    // Nothing is detected in the head of a piece.
    return await new TextFile(stream, options, ending).takeHead(pieceOf(how.split) ? 1 : undefined)
  }
  const layout = split?.layout ?? settled?.layout ?? (await heads.layoutOf(path, files, open))
  const { width, names, point, types, sample } = layout
  const rows = sample.map(({ fields }) => fields)
  const columns =
    planned?.plan.columns ??
    (settled
      ? settledColumns('csv', path, settled.columns)
      : findColumns({ area: 'csv', path, width, names, point, types, rows, lineOf: (row) => sample[row].line }, options))
  const kinds = Uint8Array.from(columns.roles, (role, column) => {
    if (role === 'ignored') return cellKinds.unwanted
    if (refusesNumbers(columns, column)) return cellKinds.text
    return role === 'numeric' || (role === 'label' && options.task === 'regression') ? cellKinds.number : cellKinds.text
  })
  const copies = new HeaderCopies(layout, kinds)
  const isAlone = split?.isAlone ?? (files.length === 1 && !settled)
  const startOf = async (file: TextFile): Promise<PartStart> => {
    await using whole = pieceOf(split) && (await open(file.stream.path))
    letters.sample((whole ?? file).head)
    const start: PartStart = isAlone ? layout : heads.startOf(whole ?? file, storedLayout(layout))
    const keys = layout.folderKeys ?? []
    if (keys.length > 0) file.convert(fieldAdder(layout, file.stream.path))
    const order = start.order && [...keys.keys(), ...start.order.map((place) => keys.length + place)]
    return { ...start, ...(order && { order }), ...(file.stream.startsAtCut && { skipLines: 0 }) }
  }
  let parser: CellParser | undefined
  let quoteNote: Assumption | undefined
  let endNotes: readonly Assumption[] = []
  try {
    for (const { file: name, before, context: own } of withProgress(files, context)) {
      await using file = await open(name, own)
      const { stream } = file
      const start = await startOf(file)
      if (!parser) {
        // Conversion to UTF-8 can grow UTF-16 by a factor of 1.5, and other encodings by a factor of 3.
        const contentBytes =
          stream.isPacked || files.length > 1 || layout.folderKeys
            ? Infinity
            : stream.fileBytes * (options.encoding === undefined ? 1.5 : 3)
        const fullRecords = split ? 0 : layout.skip
        parser = new CellParser(contentBytes, layout, kinds, keepsEmpty ? fullRecords : undefined, thread, split !== undefined)
      }
      parser.restart(layout, split?.line)
      const setKind = (column: number, kind: number): void => parser!.setKind(start.order?.[column] ?? column, kind)
      for (const [column, kind] of kinds.entries()) setKind(column, kind)
      const readAsNumbers = (column: number): void => setKind(column, cellKinds.number)
      const same = { path: name, layout, columns, parser, texts: new Texts(parser, letters), readAsNumbers }
      for await (const { doneBytes, ...block } of recordsOf(file, parser, width, start, split)) {
        quoteNote ??= strayQuoteNote({ ...same, ...block }, layout, columns)
        if (endNotes.length === 0) endNotes = file.assumed
        const end = copies.remove({ ...same, ...block })
        const lineNotes = { copy: copies.line === undefined ? undefined : copyNote(copies.line), quote: quoteNote, end: endNotes }
        yield { ...same, ...block, end, lineNotes, assumed: listNotes(lineNotes), share: Math.min(1, (before + doneBytes) / allBytes) }
        if (!forgetsTexts) continue
        parser.forgetTexts()
        same.texts = new Texts(parser, letters)
      }
    }
  } finally {
    parser?.close()
  }
}

/** Detects the layout of a table. @throws {DataError} if it has no records */
export function csvLayout(path: string, files: readonly string[], options: CsvOptions): Promise<CsvLayout> {
  const heads = new CsvHeads(options, new Letters(path, options.encoding !== undefined))
  return heads.layoutOf(path, files, async (file) => new TextFile(await openByteStream(file), options).takeHead())
}

/** Passes one file through the parser. */
async function* recordsOf(
  { stream, pieces, head, isWhole: isShort }: TextFile,
  parser: CellParser,
  width: number,
  { skipLines, order }: PartStart,
  split: OpenSplit | undefined,
): AsyncGenerator<Pick<RecordBlock, 'first' | 'end' | 'at'> & { readonly doneBytes: number }> {
  const { path } = stream
  let isWhole = isShort
  stream.reuseMemory()
  let fault = parser.push(head, isWhole) ? undefined : tooLong(path, parser.line)
  let { doneBytes } = stream
  const nextPiece = () => pieces.next().catch((error: unknown) => ({ done: true as const, value: undefined, error }))
  let staged: Awaited<ReturnType<typeof nextPiece>> | undefined
  for (let isDone = false; !isDone;) {
    if (fault) throw fault
    if (parser.isAhead && !isWhole && !staged) {
      staged = await nextPiece()
      if (!staged.done) parser.stage(staged.value)
    }
    const end = parser.next()
    const { numRecords, line } = parser
    if (end === 'open-quote') fault = openQuote(path, line)
    if (end === 'open-quote' && stream.endsAtCut) split!.isMiscut = true
    if (end === 'long-record') fault = rowTooLong('csv', path, line)
    if (end === 'no-room') fault = tooLong(path, line)
    isDone = end === 'needs-bytes' && isWhole
    if (end === 'needs-bytes' && !isWhole) {
      // The next piece is pushed before the records are yielded, so that the second thread can parse it meanwhile. Any error is thrown
      // after them.
      const next = staged ?? (await nextPiece())
      staged = undefined
      doneBytes = stream.doneBytes
      isWhole = next.done === true
      fault =
        'error' in next ? (next.error as Error) : parser.push(next.value ?? new Uint8Array(0), isWhole) ? undefined : tooLong(path, line)
    }
    let first = 0
    while (first < numRecords && parser.records[2 * first + 1] <= skipLines) first++
    const at = square(parser, first, width, path)
    if (order) reorder(parser.block.words, at, numRecords - first, order)
    yield { first, end: numRecords, at, doneBytes }
  }
  if (split) split.lines = parser.line - (split.line ?? 1)
  if (stream.endsAtCut && parser.line <= skipLines) split!.isMiscut = true
}

/**
 * Moves the cells of records into the table's column order. It copies 32-bit words, because copying a NaN may lose the text number in it.
 */
function reorder(words: Uint32Array, at: number, count: number, order: readonly number[]): void {
  const row = new Uint32Array(2 * order.length)
  for (let r = 0, start = 2 * at; r < count; r++, start += row.length) {
    for (let i = 0; i < row.length; i++) row[i] = words[start + 2 * order[i >> 1] + (i & 1)]
    words.set(row, start)
  }
}

/** Ensures that each record has `width` cells, and drops empty extra cells. Returns the index of the first cell of record `first`. */
function square(parser: CellParser, first: number, width: number, path: string): number {
  const { records, numRecords, block } = parser
  const { cells, words } = block
  const start = first > 0 ? records[2 * first - 2] : 0
  let at = start
  let into = start
  for (let r = first; r < numRecords; r++) {
    const end = records[2 * r]
    const length = end - at
    let isRight = length === width
    if (length > width) {
      isRight = true
      for (let i = at + width; i < end; i++) if (!Number.isNaN(cells[i]) || words[2 * i] !== 0) isRight = false
    }
    if (!isRight) {
      const [place, mend] = [{ area: 'csv', path, line: records[2 * r + 1] }, 'fix the line, or check whether the file is complete']
      throw faultAt(place, 'wrong number of fields', `${width}, as in the first line`, `${length}`, mend)
    }
    if (at > into) cells.copyWithin(into, at, at + width)
    at = end
    into += width
  }
  return start
}

function openQuote(path: string, line: number): Error {
  return faultAt({ area: 'csv', path, line }, 'a quoted field does not end', 'a closing quote', 'none', 'close the quote in this line')
}

function tooLong(path: string, line: number): Error {
  const got = 'more than 1 GiB of distinct texts, or a line with far too many fields'
  return faultAt(
    { area: 'csv', path, line },
    'the file has too much text',
    'a table of numbers and classes',
    got,
    'ignore the text columns',
  )
}

/** The text of an ignored column is unknown, so such a field is suspicious only if it has this many lines. */
const manyLines = 50

/** The note about the first record of a block in which a quoted field seems to contain other rows. */
function strayQuoteNote({ parser, texts, first, end, at }: Rows, layout: CsvLayout, columns: TableColumns): Assumption | undefined {
  const { records, block } = parser
  const { width, delimiter } = layout
  const lineOf = (record: number): number => (record < end ? records[2 * record + 1] : parser.line)
  if (layout.types || width < 2 || lineOf(end) - lineOf(first) <= end - first) return undefined
  const hasRows = (text: string): boolean => {
    const lines = text.split('\n').slice(1, -1)
    const rows = lines.filter((line) => line.split(delimiter).length === width).length
    return rows * (width - 1) >= 4 && rows >= 0.8 * lines.length
  }
  for (let record = first, cell = at; record < end; record++, cell += width) {
    const [line, count] = [lineOf(record), lineOf(record + 1) - lineOf(record)]
    if (count < 3) continue
    const spread = columns.roles
      .map((role, i) => (role !== 'ignored' && Number.isNaN(block.cells[cell + i]) ? texts.at(block.words[2 * (cell + i)]) : ''))
      .filter((text) => text.includes('\n'))
    const isHidden = spread.length === 0 && count >= manyLines && record < end - 1 && columns.roles.includes('ignored')
    if (!isHidden && !spread.some(hasRows)) continue
    const text = `${count} lines from line ${line} on are read as one row (if they are separate rows, remove the stray quote in line ${line})`
    return { kind: 'rows', text }
  }
  return undefined
}
