import { setImmediate } from 'node:timers/promises'
import { within } from '../../fabric/within.ts'
import { FirstRows } from './rows/first-rows.ts'
import type { PieceReader } from './rows/piece-reader.ts'
import type { Piece, Source } from './sources/source.ts'

/** The feed stops reading when this many rows or values wait for the workers. */
const [mostRows, mostValues] = [4096, 2 ** 17]
/** Each step has a cost for each column, so even very wide rows are collected up to this number. */
const leastRows = 32
/** How long the first rows are collected from a source that cannot say when it is idle, in ms. */
const samplingMs = 100
/** How long a stopped feed waits for a piece that it has already asked for, in ms. */
const lastPieceMs = 100

/** Creates the reader from the first rows, or returns undefined to wait for more. It must throw if `isLast` and there are none. */
export type OpenReader = (first: FirstRows, isWhole: boolean, isLast: boolean) => PieceReader | undefined

/** Reads a source in the background, at most one batch ahead of the workers. A slow source never waits for a full batch. */
export class RowFeed {
  /** Resolves when the columns are known; with undefined if the feed has ended before. */
  readonly opened: Promise<PieceReader | undefined>
  /** The error that ended the source. The rows before it are still delivered. */
  error: unknown
  /** Whether the feed reads no more pieces. */
  hasEnded = false
  /** Whether pieces were read since the last {@link taken}. */
  hasNews = false
  /** Whether a file has ended without a line end. The reader still has that line. */
  hasOpenLine = false
  readonly #source: Source
  readonly #open: OpenReader
  readonly #first = new FirstRows()
  readonly #onPiece: (piece: Piece) => void
  readonly #pumped: Promise<void>
  #reader: PieceReader | undefined
  #resolveOpened: (reader: PieceReader | undefined) => void = () => {}
  #sampling: NodeJS.Timeout | undefined
  #wakeTaker: (() => void) | undefined
  #wakeReader: (() => void) | undefined
  #isClosed = false

  /** @param reader - The reader of a resumed run, which needs no first rows */
  constructor(source: Source, reader: PieceReader | undefined, open: OpenReader, onPiece: (piece: Piece) => void) {
    this.#source = source
    this.#open = open
    this.#onPiece = onPiece
    this.#reader = reader
    this.hasNews = reader !== undefined && reader.batch.rows > 0
    this.opened = reader ? Promise.resolve(reader) : new Promise((resolve) => (this.#resolveOpened = resolve))
    this.hasEnded = reader?.batch.isComplete === true
    this.#pumped = this.#pump().catch((error: unknown) => this.interrupt(error))
  }

  /** Stops reading. Rows that were read are still delivered. */
  stop(error?: unknown): void {
    if (this.hasEnded) return
    this.error = error
    this.hasEnded = true
    clearTimeout(this.#sampling)
    this.#resolveOpened(this.#reader)
    this.#wakeTaker?.()
    this.#wakeReader?.()
  }

  /** Like {@link stop}, but the first rows are delivered too, even if they are only a few. */
  interrupt(error?: unknown): void {
    try {
      if (!this.#reader && !this.hasEnded) this.#tryToOpen(false, false)
    } catch {
      // The interruption is the cause.
    }
    this.error ??= error
    this.stop(this.error)
  }

  /** Call it after a stop. An iterator cannot take back the piece that it is fetching, but a queue can. */
  async awaitLastPiece(): Promise<void> {
    if (this.#source.queue) return
    await setImmediate()
    await within(lastPieceMs, this.#pumped)
  }

  /** Call it when the workers take no more rows. */
  close(): void {
    this.#isClosed = true
  }

  /** Waits until there are news, the feed has ended, or the time is up. */
  async wait(timeoutMs: number | undefined): Promise<void> {
    if (this.hasNews || this.hasEnded) return
    let timer: NodeJS.Timeout | undefined
    await new Promise<void>((resolve) => {
      this.#wakeTaker = resolve
      if (timeoutMs !== undefined) timer = setTimeout(resolve, Math.min(timeoutMs, 2 ** 31 - 1))
    })
    clearTimeout(timer)
    this.#wakeTaker = undefined
    // A fast source can add the rows that it has ready.
    await setImmediate()
  }

  /** Call it after taking the rows of the batch. */
  taken(): void {
    this.hasNews = false
    this.#wakeReader?.()
  }

  async #pump(): Promise<void> {
    const { pieces } = this.#source
    for (let count = 1; !this.hasEnded; count++) {
      const { done, value: piece } = await pieces.next()
      // A piece that arrives after a stop is still read, because an iterator cannot take it back.
      if (this.#isClosed || (this.hasEnded && !this.#reader)) {
        if (!done) this.#source.onDropped?.(piece)
        return
      }
      if (done) break
      this.#onPiece(piece)
      if (this.#reader) this.#read(this.#reader, piece)
      else this.#sample(piece)
      const batch = this.#reader?.batch
      if (batch && !this.hasEnded && batch.rows >= Math.max(leastRows, Math.min(mostRows, mostValues / batch.width)))
        await new Promise<void>((resolve) => (this.#wakeReader = resolve))
      // An iterable that never waits, and has only bad rows, must not block signals and timers.
      else if (count % (2 * mostRows) === 0) await setImmediate()
    }
    if (this.hasEnded) return
    if (!this.#reader) this.#tryToOpen(true, true)
    const rows = this.#reader?.batch.counts.rows
    this.hasOpenLine = this.#reader?.place.file !== undefined && this.#reader.isWithinLine
    if (!this.hasOpenLine) this.#reader?.end()
    this.hasNews ||= this.#reader?.batch.counts.rows !== rows
    this.stop()
  }

  #sample(piece: Piece): void {
    const { saysIdle, mostRows: wanted = Number.POSITIVE_INFINITY, queue } = this.#source
    this.#first.add(piece)
    if (this.#first.isFull || piece.kind === 'idle' || this.#first.lines >= wanted) this.#tryToOpen(false, this.#first.isFull)
    if (!this.#reader && !saysIdle)
      this.#sampling ??= setTimeout(() => {
        try {
          this.#tryToOpen(false, false)
          if (!this.#reader) queue?.takeMore().catch((error: unknown) => this.stop(error))
        } catch (error) {
          this.stop(error)
        }
      }, samplingMs)
  }

  #tryToOpen(isWhole: boolean, isLast: boolean): void {
    clearTimeout(this.#sampling)
    this.#sampling = undefined
    const reader = this.#open(this.#first, isWhole, isLast)
    if (reader === undefined) return
    this.#reader = reader
    this.#resolveOpened(reader)
    for (const piece of this.#first.pieces.splice(0)) this.#read(reader, piece)
  }

  #read(reader: PieceReader, piece: Piece): void {
    if (piece.kind === 'idle' || reader.batch.isComplete) return
    this.hasNews = true
    const { batch } = reader
    if (piece.kind === 'message' && piece.onRead) {
      // A queue cannot take back a part of a message.
      const before = batch.counts.rows
      batch.withoutLimit(() => reader.read(piece))
      piece.onRead(batch.counts.rows - before, batch.counts.rows)
    } else reader.read(piece)
    if (reader.batch.isComplete) this.stop()
    else this.#wakeTaker?.()
  }
}
