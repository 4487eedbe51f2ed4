import { excerpt } from '../../../data/files/file-fault.ts'
import { kinds, shown } from '../../../base/option-checks.ts'
import { type FileMark, markedBytes, markOf, type Piece } from '../sources/source.ts'
import { CsvLines, type CsvPlace } from './csv-lines.ts'
import { cellOf, parseLine } from './first-rows.ts'
import type { RowBatch } from './row-batch.ts'
import { isList, lineLimitOf } from './stream-table.ts'

/** Text is parsed in slices of this many bytes. */
const sliceBytes = 2 ** 16
const nothing: Buffer = Buffer.alloc(0)

/** The position in a text after the last complete row, as plain data. */
export interface TextPlace extends CsvPlace {
  file?: FileMark | undefined
  offset: number
  /** Identifies the bytes before `offset`, because another file may begin with the same long header. */
  tail?: FileMark | undefined
  /** The number of the next line. */
  line: number
  /** The next bytes belong to a line that was rejected for its length. */
  isInLongLine: boolean
}

/** The position at the beginning of a text. */
export const startOfText = (skipLines = 0): TextPlace => ({
  file: undefined,
  offset: 0,
  tail: undefined,
  line: 1,
  isInLongLine: false,
  skipLines,
  isAtStart: true,
})

/** Reads the pieces of a source into a batch. It keeps only an incomplete line. */
export class PieceReader {
  readonly batch: RowBatch
  readonly place: TextPlace
  readonly #csv: CsvLines | undefined
  readonly #newline: number
  readonly #cells: unknown[] = []
  #rest = nothing

  constructor(batch: RowBatch, place: TextPlace) {
    const { csv } = batch.table
    this.batch = batch
    this.place = place
    this.#csv = csv && new CsvLines(csv, batch, place)
    this.#newline = csv?.newline.charCodeAt(0) ?? 10
  }

  /** It stops early only after the last row that the batch wants. */
  read(piece: Piece): void {
    if (this.batch.isComplete) return
    if (piece.kind === 'item') this.#addItem(piece.item, undefined)
    else if (piece.kind === 'restart') this.#restart()
    else if (piece.kind !== 'idle') {
      const { bytes } = piece
      if (piece.kind === 'bytes') {
        this.place.file = piece.file
        this.place.offset += piece.skippedBytes ?? 0
      }
      for (let at = 0; at < bytes.length && !this.batch.isComplete; at += sliceBytes) {
        this.#rest = Buffer.concat([this.#rest, bytes.subarray(at, at + sliceBytes)])
        if (piece.kind === 'bytes' || at + sliceBytes < bytes.length) this.#readLines(false)
      }
      if (piece.kind === 'message') this.#readRest()
    }
  }

  /** The bytes after the last complete row. */
  get rest(): Buffer {
    return this.#rest
  }

  /** Whether a line that the batch still wants has no line end yet. */
  get isWithinLine(): boolean {
    return this.#rest.length > 0 && this.#rest.at(-1) !== this.#newline && !this.batch.isComplete
  }

  /**
   * Reads the last line of a text. It needs no line end, unless it looks half written: it is bad, or it ends with the beginning of a class.
   * @param mayLeave - Whether such a line stays unread, instead of becoming a bad row
   * @returns whether the line was read
   */
  end(mayLeave = false): boolean {
    const { batch, place } = this
    const { names, target, csv } = batch.table
    const before = { ...place }
    const mayCutTarget = csv !== undefined && target?.field === (place.fields?.at(-1) ?? names.length - 1)
    if (this.isWithinLine) batch.openLine = { mayCutTarget, leavesBad: mayLeave && !this.#rest.includes(this.#newline) }
    this.#readRest()
    const isLeft = batch.openLine?.isLeft === true
    batch.openLine = undefined
    if (isLeft) Object.assign(place, before)
    return !isLeft
  }

  #readRest(): void {
    this.#readLines(true)
    if (!this.batch.isComplete) this.place.isInLongLine = false
  }

  /** The last line of a file that was truncated or replaced may be half written, so it is not trusted. */
  #restart(): void {
    const cut = this.#rest.subarray(this.#rest.lastIndexOf(this.#newline) + 1)
    this.#rest = this.#rest.subarray(0, this.#rest.length - cut.length)
    this.#readRest()
    if (this.batch.isComplete) return
    if (cut.length > 0) this.batch.reject(this.place.line, 'the file was replaced within a line — expected a line end, got none')
    Object.assign(this.place, startOfText())
  }

  #readLines(isWhole: boolean): void {
    const { place, batch } = this
    const mostLineBytes = lineLimitOf(batch.table)
    while (this.#rest.length > 0 && !batch.isComplete) {
      const rest = this.#rest
      const firstEnd = rest.indexOf(this.#newline)
      if (place.isInLongLine || (firstEnd < 0 ? rest.length : firstEnd) > mostLineBytes) {
        if (!place.isInLongLine) batch.reject(place.line, `the line is too long — expected at most ${mostLineBytes} bytes, got more`)
        place.isInLongLine = firstEnd < 0
        this.#consume(firstEnd < 0 ? rest.length : firstEnd + 1, firstEnd < 0 ? 0 : 1)
        continue
      }
      const whole = isWhole ? rest : rest.subarray(0, rest.lastIndexOf(this.#newline) + 1)
      const used = whole.length === 0 ? 0 : (this.#csv?.read(whole, place.line, isWhole) ?? this.#readJson(whole))
      if (used === 0) return
      let [end, lines] = [0, 0]
      for (; lines < used && end < whole.length; lines++) end = whole.indexOf(this.#newline, end) + 1 || whole.length
      this.#consume(end, lines)
    }
  }

  #consume(bytes: number, lines: number): void {
    if (this.place.file) this.place.tail = markOf(this.#rest.subarray(Math.max(0, bytes - markedBytes), bytes))
    this.#rest = this.#rest.subarray(bytes)
    this.place.offset += bytes
    this.place.line += lines
  }

  /** Returns the number of lines that it has used. */
  #readJson(bytes: Buffer): number {
    const lines = bytes.toString().split('\n')
    for (const [at, text] of lines.entries()) {
      if (this.batch.isComplete) return at
      if (text.trim() === '') continue
      const item = parseLine(text, this.batch.table.kept.length > 0)
      if (item !== undefined) this.#addItem(item, this.place.line + at)
      else this.batch.reject(this.place.line + at, `the line is not JSON — expected one object or array, got ${excerpt(text)}`)
    }
    return lines.length
  }

  #addItem(item: unknown, line: number | undefined): void {
    const { batch } = this
    const { names, features } = batch.table
    if (isList(item)) {
      if (item.length === names.length) batch.add(item, line)
      else batch.reject(line, `wrong number of fields — expected ${names.length}, got ${item.length}`)
      return
    }
    if (!kinds.object.fits(item)) return batch.reject(line, `the row cannot be read — expected an object or an array, got ${shown(item)}`)
    const cells = this.#cells
    let numKnown = 0
    for (let field = 0; field < names.length; field++) {
      cells[field] = cellOf(item as Record<string, unknown>, names[field]!)
      if (cells[field] !== undefined) numKnown++
    }
    let numKeys = 0
    for (const _ in item as object) numKeys++
    if (numKeys > numKnown && numKnown > 0) batch.noteColumns(Object.keys(item as object))
    if (features.some(({ field }) => cells[field] !== undefined)) batch.add(cells, line)
    else batch.reject(line, `the row has none of the columns — expected keys such as ${excerpt(features[0]!.name)}`)
  }
}
