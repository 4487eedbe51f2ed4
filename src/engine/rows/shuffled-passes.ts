/**
 * A random order for rows on the disk. Each epoch visits short blocks of rows in random order. The window holds many such blocks, and its
 * rows are shuffled again, so that batches are well mixed even if the file is sorted by class.
 *
 *     file      │ 0 1 │ 2 3 │ 4 5 │ 6 7 │
 *     blocks    │ 4 5 │ 0 1 ║ 6 7 │ 2 3 │      two windows
 *     rows        1 4   5 0 ║ 2 7   3 6
 *
 * The order depends only on the seed and the epoch, so a run can resume at any position.
 * @see Xu et al., In-database machine learning with CorgiPile, SIGMOD 2022
 */
import { drawnOrder } from '../../data/rows/order.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import { word } from '../../base/rng.ts'
import type { RowWindow } from './row-window.ts'

const [blockStream, turnStream, rowStream] = [31, 32, 33]

const blocksInWindow = 256

/** Visits a range of rows in a new random order in every epoch. */
export class ShuffledPasses {
  readonly #windowRows: number
  /** The first window is this much shorter than the others. It mixes the fewest blocks, and early rows change the final model least. */
  readonly #lack: number
  readonly #window: RowWindow
  readonly #start: number
  readonly #rows: number
  readonly #seed: number
  readonly #blockRows: number
  readonly #blocks: Int32Array
  readonly #places: Int32Array
  #epoch = -1
  #first = -1

  /** @param batchSize - No batch of this size spans two windows */
  constructor(window: RowWindow, { start, end }: RowRange, seed: number, batchSize = 1) {
    this.#windowRows = Math.floor(window.data.rows / batchSize) * batchSize
    const batched = Math.ceil((end - start) / batchSize) * batchSize
    this.#lack = (this.#windowRows - (batched % this.#windowRows)) % this.#windowRows
    this.#window = window
    this.#start = start
    this.#rows = end - start
    this.#seed = seed
    this.#blockRows = Math.ceil(this.#windowRows / blocksInWindow)
    this.#blocks = new Int32Array(Math.floor(this.#rows / this.#blockRows))
    this.#places = new Int32Array(this.#windowRows)
  }

  /** Loads the row that an epoch visits at a position (from 0), and returns its place in the window. */
  placeAt(epoch: number, position: number): number {
    const first = Math.max(0, position - ((position + this.#lack) % this.#windowRows))
    if (epoch !== this.#epoch || first !== this.#first) this.#load(epoch, first)
    return this.#places[position - first]!
  }

  /** The position after the last one of the window that starts at `first`. */
  endOf(first: number): number {
    return Math.min(this.#rows, first + this.#windowRows - (first === 0 ? this.#lack : 0))
  }

  #load(epoch: number, first: number): void {
    if (epoch !== this.#epoch) drawnOrder(this.#seed, blockStream, epoch, this.#blocks.length, this.#blocks)
    this.#epoch = epoch
    this.#first = first
    this.#eachBlock(first, (start, end, place) => this.#window.read(start, end, place))
    this.#eachBlock(this.endOf(first), (start, end) => this.#window.expect(start, end))
    // Fisher and Yates, with a xorshift generator: a counter-based draw for each row would cost more than reading the row.
    const places = this.#places
    let state = word(this.#seed, rowStream, first, epoch) | 1
    for (let i = 0, count = this.endOf(first) - first; i < count; i++) {
      state ^= state << 13
      state ^= state >>> 17
      state ^= state << 5
      const other = Math.floor(((state >>> 0) / 2 ** 32) * (i + 1))
      places[i] = places[other]!
      places[other] = i
    }
  }

  /** Visits the consecutive rows of the window that starts at position `first`. */
  #eachBlock(first: number, visit: (start: number, end: number, place: number) => void): void {
    const [rows, size] = [this.#rows, this.#blockRows]
    // The incomplete block comes last. Every epoch starts its blocks at another row, so that this block has other rows each time.
    const turn = word(this.#seed, turnStream, 0, this.#epoch) % rows
    const last = this.endOf(first)
    for (let position = first; position < last;) {
      const block = Math.floor(position / size)
      const row = ((this.#blocks[block] ?? block) * size + (position % size) + turn) % rows
      const count = Math.min(size - (position % size), last - position, rows - row)
      visit(this.#start + row, this.#start + row + count, position - first)
      position += count
    }
  }
}
