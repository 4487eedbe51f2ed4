/**
 * A rank's shard of an embedding table on disk, with the optimiser state of its rows. The flat arrays have room for the rows of one step.
 * The rows are loaded there, updated like any other parameter, and then written back.
 *
 *   file          │ block 0     │ block 1     │ …          a row: │ parameters │ slot 0 │ … │
 *   cache           block 7, block 0, …                            the most recently used blocks
 *   flat arrays   │ rows of this step │ other parameters │
 *
 * The optimiser must not change rows that have no gradient, except by weight decay. A row catches up on that when it is loaded again.
 */
import { tmpdir } from 'node:os'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import { permutation } from '../../base/rng.ts'
import type { ParameterRange } from '../parameters/layout.ts'
import { distinct, firstNotBelow, roomFor } from './sorted-numbers.ts'
import { BlockCache } from './block-cache.ts'
import { BlockFile } from './block-file.ts'

/** The settings of a table on disk. They are part of the Program. */
export interface DiskSpec {
  /** The maximum number of rows that one step reads from a rank's shard. */
  readonly rowsAtOnce: number
  readonly rowsPerBlock: number
  /** Blocks that a rank keeps in memory. */
  readonly blocksKept: number
}

/**
 * The length of the cache, in floats. @param arrays - The number of arrays per row: parameters, optimiser state, and the best parameters
 * with `keepBest`
 */
export function cacheLength({ rowsPerBlock, blocksKept }: DiskSpec, { shape }: ParameterRange, arrays: number): number {
  return blocksKept * rowsPerBlock * shape[1] * arrays
}

/** The memory and settings of a table on one rank. */
export interface DiskTableParts {
  readonly spec: DiskSpec
  /** The number of rows in this rank's shard. */
  readonly rows: number
  /** The range of each flat array that holds the rows of a step. */
  readonly range: ParameterRange
  /** The flat arrays whose rows are stored, parameters first. Their current content is the initial value of every row. */
  readonly arrays: readonly F32[]
  readonly cache: F32
  /** The optimiser's weight decay if it applies to this table, and otherwise 0. */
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
  /** The row at each position in the file, and the position of each row. */
  #rowAt: I32
  readonly #placeOf: I32
  /** The file positions of the rows that are in the flat arrays, in ascending order. */
  #present: I32 = new Int32Array(0)
  #count = 0
  /** Σ log(1 − rate·decay) over all steps, and the part of it that each row has received, by position. */
  #decay = 0
  readonly #decayed: Float64Array | undefined
  /** The rows that batches read, collected for {@link arrange}. */
  readonly #noted: Int32Array[] = []

  /** @throws {ConfigError} if the folder for temporary files is full */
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
   * Loads rows into the flat arrays.
   * @param rows - Row numbers in this shard, which may repeat. Each is replaced by the index of its row in the range.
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

  /** Writes the updated rows back. @param rate - The learning rate of the update */
  putBack(rate: number): void {
    const before = this.#blocks.reads
    this.#decay += Math.log1p(-rate * this.#parts.weightDecay)
    // In reverse order, because the last blocks are still cached, and the next step starts with the first ones.
    for (let n = this.#count - 1; n >= 0; n--) this.#give(this.#present[n], n)
    this.#count = 0
    this.blockReads += this.#blocks.reads - before
  }

  /** Copies all rows to `into`, in row order. @param own - The flat array whose rows are copied */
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

  /** Records the rows that one batch reads, for {@link arrange}. */
  note(rows: Int32Array): void {
    const read = new Int32Array(rows.length)
    this.#noted.push(read.slice(0, distinct(rows, read)))
  }

  /**
   * Rewrites the file before the first step. `together` groups the rows that the recorded batches read together, and `hash` places them
   * randomly.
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

  /** The offset of a row in its block. */
  #startOf(place: number): number {
    return (place % this.#parts.spec.rowsPerBlock) * this.#rowLength
  }

  /** The factor of the weight decay that a row has missed since it was last loaded. */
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

/**
 * Orders the rows of a file so that a batch needs few blocks. Batches are random samples, so frequent rows occur together most often. They
 * fill the first blocks, which stay in the cache. Rows that are equally frequent are placed next to the rows of the same batch.
 * @see Song et al. 2022, parameter partitioning; only its objective of reading few blocks is used
 * @param batches - The distinct rows of each batch
 * @returns the row at each position in the file
 */
export function rowsTogether(batches: readonly Int32Array[], rows: number): I32 {
  const readers = new Int32Array(rows)
  const first = new Int32Array(rows).fill(batches.length)
  for (const [n, batch] of batches.entries()) {
    for (const row of batch) {
      readers[row] = readers[row] + 1
      first[row] = Math.min(first[row], n)
    }
  }
  const readMore = (a: number, b: number): number => readers[b] - readers[a]
  const readSooner = (a: number, b: number): number => first[a] - first[b]
  return Int32Array.from(readers.keys()).sort((a, b) => readMore(a, b) || readSooner(a, b) || a - b)
}
