/**
 * A rank's part of a table that lies on disk, with the state of the optimiser of its rows. In the flat arrays the table has room for the
 * rows of one step: they come there before they are read, an update changes them there as it changes anything, and then they go back.
 *
 *   file          │ block 0     │ block 1     │ …          a row: │ parameters │ slot 0 │ … │
 *   cache           block 7, block 0, …                            the blocks that were used last
 *   flat arrays   │ rows of this step │ other parameters │
 *
 * What an update does to rows that it does not see must follow without them: nothing, or weight decay, which a row makes up for when it
 * comes again.
 * @packageDocumentation
 */
import { tmpdir } from 'node:os'
import type { F32, I32 } from '../../memory/dtype.ts'
import { permutation } from '../../rng.ts'
import type { ParameterRange } from '../parameters/layout.ts'
import { distinct, firstNotBelow, roomFor } from './sorted-numbers.ts'
import { BlockCache } from './block-cache.ts'
import { BlockFile } from './block-file.ts'
import { rowsTogether } from './rows-together.ts'

/** How a table lies on disk: part of a Program. */
export interface DiskSpec {
  /** Rows of a rank's part that one step reads, at most. */
  readonly rowsAtOnce: number
  readonly rowsPerBlock: number
  /** Blocks that a rank keeps in memory. */
  readonly blocksKept: number
}

/** Elements of the cache. @param arrays - Parameters, states of the optimiser, and the best parameters where they are kept */
export function cacheLength({ rowsPerBlock, blocksKept }: DiskSpec, { shape }: ParameterRange, arrays: number): number {
  return blocksKept * rowsPerBlock * shape[1] * arrays
}

/** What a table is made of on one rank. */
export interface DiskTableParts {
  readonly spec: DiskSpec
  /** Rows of this rank's part. */
  readonly rows: number
  /** Where rows of a step lie in each of the flat arrays. */
  readonly range: ParameterRange
  /** The flat arrays of which rows are kept, parameters first. What lies there now is what every row has at first. */
  readonly arrays: readonly F32[]
  readonly cache: F32
  /** Of the optimiser, where it holds for this table; otherwise 0. */
  readonly weightDecay: number
}

export class DiskTable {
  readonly rows: number
  /** Blocks that steps have read from the disk. */
  blockReads = 0
  readonly #parts: DiskTableParts
  readonly #width: number
  readonly #rowLength: number
  #file: BlockFile
  #blocks: BlockCache
  /** The row at each place of the file, and the place of each row. */
  #rowAt: I32
  readonly #placeOf: I32
  /** Places of the rows that are in the flat arrays, ascending. */
  #present: I32 = new Int32Array(0)
  #count = 0
  /** Σ log(1 − rate·decay) over all steps, and what of it each row has had, by place. */
  #decay = 0
  readonly #decayed: Float64Array | undefined
  /** Rows that batches read, before rows have found their places. */
  readonly #noted: Int32Array[] = []

  /** @throws {ConfigError} when the system's folder for temporary files has no room */
  constructor(parts: DiskTableParts) {
    const { rows, range, arrays, spec, cache, weightDecay } = parts
    this.#parts = parts
    this.rows = rows
    this.#width = range.shape[1]
    this.#rowLength = this.#width * arrays.length
    this.#file = new BlockFile(tmpdir())
    this.#blocks = new BlockCache(this.#file, cache, spec.rowsPerBlock * this.#rowLength)
    this.#rowAt = Int32Array.from({ length: rows }, (_, row) => row)
    this.#placeOf = this.#rowAt.slice()
    this.#decayed = weightDecay === 0 ? undefined : new Float64Array(rows)
    const first = Float32Array.from(arrays.flatMap((flat) => [...flat.subarray(range.offset, range.offset + this.#width)]))
    for (let place = 0; place < rows; place++) this.#blockOf(place, true).set(first, this.#startOf(place))
  }

  /**
   * Brings rows into the flat arrays.
   * @param rows - In: rows of this part, any of them any number of times. Out: where each is among the
   * rows of the range
   */
  bring(rows: Int32Array): void {
    const before = this.#blocks.reads
    this.#present = roomFor(this.#present, rows.length)
    for (let n = 0; n < rows.length; n++) rows[n] = this.#placeOf[rows[n]]
    this.#count = distinct(rows, this.#present)
    const present = this.#present.subarray(0, this.#count)
    for (let n = 0; n < present.length; n++) this.#take(present[n], n)
    for (let n = 0; n < rows.length; n++) rows[n] = firstNotBelow(present, rows[n])
    this.blockReads += this.#blocks.reads - before
  }

  /** Takes the rows back that an update has changed. @param rate - of the update */
  putBack(rate: number): void {
    const before = this.#blocks.reads
    this.#decay += Math.log1p(-rate * this.#parts.weightDecay)
    // The last first: their blocks are still in memory, and those that come last here the next step finds there.
    for (let n = this.#count - 1; n >= 0; n--) this.#give(this.#present[n], n)
    this.#count = 0
    this.blockReads += this.#blocks.reads - before
  }

  /** Copies all rows, in the order of their numbers. @param own - The flat array whose rows they are */
  read(own: F32, into: F32): void {
    const width = this.#width
    const first = this.#parts.arrays.indexOf(own) * width
    for (let place = 0; place < this.rows; place++) {
      const block = this.#blockOf(place, false)
      const from = this.#startOf(place) + first
      const to = this.#rowAt[place] * width
      const factor = first === 0 ? this.#factorOf(place) : 1
      for (let j = 0; j < width; j++) into[to + j] = factor * block[from + j]
    }
  }

  /** Sets all rows; see {@link read}. */
  write(own: F32, values: F32): void {
    const width = this.#width
    const first = this.#parts.arrays.indexOf(own) * width
    for (let place = 0; place < this.rows; place++) {
      const from = this.#rowAt[place] * width
      this.#blockOf(place, true).set(values.subarray(from, from + width), this.#startOf(place) + first)
      if (first === 0 && this.#decayed) this.#decayed[place] = this.#decay
    }
  }

  /** Remembers rows that one batch reads, for {@link arrange}. */
  note(rows: Int32Array): void {
    const read = new Int32Array(rows.length)
    this.#noted.push(read.slice(0, distinct(rows, read)))
  }

  /**
   * Writes the file anew, before the first step: with rows together that noted batches read together, or anywhere, as a hash would have
   * them.
   */
  arrange(by: 'together' | 'hash'): void {
    const { rowsPerBlock } = this.#parts.spec
    const order = by === 'hash' ? permutation(1, 0, this.rows) : rowsTogether(this.#noted, this.rows)
    const file = new BlockFile(tmpdir())
    const block = new Float32Array(rowsPerBlock * this.#rowLength)
    for (const [place, row] of order.entries()) {
      const from = this.#placeOf[row]
      const start = this.#startOf(from)
      block.set(this.#blockOf(from, false).subarray(start, start + this.#rowLength), this.#startOf(place))
      if ((place + 1) % rowsPerBlock === 0 || place + 1 === this.rows) file.write(Math.floor(place / rowsPerBlock), block)
    }
    this.#file.close()
    this.#file = file
    this.#blocks = new BlockCache(file, this.#parts.cache, block.length)
    this.#rowAt = order
    for (const [place, row] of order.entries()) this.#placeOf[row] = place
    this.#noted.length = 0
  }

  close(): void {
    this.#file.close()
  }

  #blockOf(place: number, changes: boolean): F32 {
    return this.#blocks.block(Math.floor(place / this.#parts.spec.rowsPerBlock), changes)
  }

  /** Where in its block a row begins. */
  #startOf(place: number): number {
    return (place % this.#parts.spec.rowsPerBlock) * this.#rowLength
  }

  /** What weight decay has left of a row since it was last here. */
  #factorOf(place: number): number {
    return this.#decayed === undefined ? 1 : Math.exp(this.#decay - this.#decayed[place])
  }

  /** Row n of the flat arrays ← file */
  #take(place: number, n: number): void {
    const width = this.#width
    const block = this.#blockOf(place, false)
    let from = this.#startOf(place)
    let factor = this.#factorOf(place)
    for (const flat of this.#parts.arrays) {
      const to = this.#parts.range.offset + n * width
      for (let j = 0; j < width; j++) flat[to + j] = factor * block[from + j]
      from += width
      factor = 1
    }
  }

  /** File ← row n of the flat arrays */
  #give(place: number, n: number): void {
    const width = this.#width
    const block = this.#blockOf(place, true)
    let to = this.#startOf(place)
    for (const flat of this.#parts.arrays) {
      const from = this.#parts.range.offset + n * width
      for (let j = 0; j < width; j++) block[to + j] = flat[from + j]
      to += width
    }
    if (this.#decayed) this.#decayed[place] = this.#decay
  }
}
