/**
 * Assigns rows to batches. The result depends only on (seed, epoch, batch), so all workers compute the same assignment.
 *
 *   shared order   the epoch order of all n rows is cut into global batches of B; rank r takes `blockRange(B, p, r)` of each
 *
 *     order   │ 7 2 9 4 │ 0 5 1 8 │ 3 6 · · │        n = 10, B = 4, p = 2
 *     rank 0  │ 7 2     │ 0 5     │ 3 6     │
 *     rank 1  │     9 4 │     1 8 │     · · │        the last batch is dropped, or padded (·, weight 0)
 *
 *   own rows       each worker has its own rows and epoch order; a global batch is the union of the workers' batches
 *
 * The epoch order is random, unless the dataset defines a `RowOrder`.
 */
import { ConfigError } from '../../base/errors.ts'
import { blockRange } from '../../base/block-range.ts'
import type { RowOrder } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { countOf, numberAt, type RowNumbers } from './row-numbers.ts'
import { type VisitOptions, visitOrder } from './visit-order.ts'

/** Options of {@link Batches}. */
export interface BatchOptions {
  /** The number of rows for a shared order, or the row numbers of each worker (`Partition.rows`). */
  readonly rows: number | readonly RowNumbers[]
  readonly globalBatchSize: number
  /** Number of workers (default: 1). */
  readonly worldSize?: number
  /** Rank of this worker (default: 0). */
  readonly rank?: number
  /** Seed of the row order (default: 1). */
  readonly seed?: number
  /** Whether to drop or pad the last batch of an epoch if it is incomplete (default: `drop`). */
  readonly lastBatch?: 'drop' | 'pad'
  /** Order in which an epoch visits the rows (default: random). */
  readonly order?: RowOrder | undefined
  /** Number of targets that count in the loss: one value per row, or one value for all rows (default: 1). */
  readonly units?: number | Int32Array
  /** For texts in a `bucketed` order: the number of tokens in each row. */
  readonly lengths?: Int32Array | undefined
  /** Another worker's batches with the same rows, seed and order. Both then share the cached epoch orders. */
  readonly like?: Batches | undefined
}

/** The position of the next batch, as plain data for a checkpoint. */
export interface BatchCursor {
  readonly epoch: number
  readonly batch: number
}

/** One worker's part of a global batch. */
export interface Batch extends BatchCursor {
  /** Exactly `Batches.batchSize` row numbers. Those from `count` on are padding with weight 0. The next batch reuses the array. */
  readonly rows: Int32Array
  /** Number of rows without padding. */
  readonly count: number
  /** Number of rows in the global batch, without padding. */
  readonly globalCount: number
  /** Number of targets in the global batch that count in the loss. The loss is divided by it. */
  readonly globalUnits: number
}

/** Iterates over the batches of one worker, epoch after epoch. Its cursor can be saved and restored. */
export class Batches {
  /** Number of rows that this worker takes from a full global batch. */
  readonly batchSize: number
  readonly batchesPerEpoch: number
  readonly #rank: number
  readonly #globalBatchSize: number
  readonly #visit: Omit<VisitOptions, 'batchSize'>
  /** The row numbers of each worker, or the number of rows for a shared order. */
  readonly #dealt: number | readonly RowNumbers[]
  /** The number of rows of each worker. A shared order has one element. */
  readonly #counts: readonly number[]
  /** The epoch order of each worker, computed on demand. A shared order is in element 0. */
  readonly #orders: { rows?: Int32Array; epoch: number }[]
  /** Position of this worker's rows within a shared batch. */
  readonly #offset: number
  #epoch = 0
  #batch = 0
  readonly #rows: Int32Array

  /**
   * @throws {ConfigError} if the global batch has more rows than the dataset or fewer than there are workers, if an epoch would have no
   * batch, or if the batches do not match the streams of sequential rows
   */
  constructor(options: BatchOptions) {
    const { rows, globalBatchSize, worldSize = 1, rank = 0, seed = 1, lastBatch = 'drop', order, units = 1, lengths, like } = options
    checkSizes(options, globalBatchSize, worldSize, rank)
    checkStreams(options)
    const block = blockRange(globalBatchSize, worldSize, rank)
    this.batchSize = block.end - block.start
    this.#rank = rank
    this.#globalBatchSize = globalBatchSize
    this.#dealt = rows
    this.#offset = typeof rows === 'number' ? block.start : 0
    this.#counts = typeof rows === 'number' ? [rows] : rows.map(countOf)
    this.#orders = like ? like.#orders : this.#counts.map(() => ({ epoch: -1 }))
    this.#visit = { seed, order, units, lengths }
    this.batchesPerEpoch = batchesPerEpoch(this.#counts, globalBatchSize, lastBatch)
    this.#rows = new Int32Array(this.batchSize)
    if (this.batchesPerEpoch > 0) return
    const isOwn = typeof rows !== 'number'
    const expected = `at least globalBatchSize ${globalBatchSize} rows${isOwn ? ' in total, with enough on each worker' : ''}`
    const got = `${Math.min(...this.#counts)}${isOwn ? ' on one worker' : ''}`
    throw refusal('an epoch has no batch', expected, got, "choose a smaller globalBatchSize, or lastBatch: 'pad'")
  }

  /** The position of the batch that {@link next} returns next. */
  get cursor(): BatchCursor {
    return { epoch: this.#epoch, batch: this.#batch }
  }

  /** Continues from a saved cursor. */
  restore({ epoch, batch }: BatchCursor): void {
    if (!(Number.isInteger(epoch) && epoch >= 0 && Number.isInteger(batch) && batch >= 0 && batch < this.batchesPerEpoch)) {
      const [expected, got] = [`a batch below ${this.batchesPerEpoch}`, `epoch ${epoch}, batch ${batch}`]
      throw refusal('the cursor is out of range', expected, got, 'resume with the same rows and globalBatchSize')
    }
    this.#epoch = epoch
    this.#batch = batch
  }

  /**
   * Returns the next batch. A new epoch starts after the last batch.
   * @param into - Array of `batchSize` elements for the row numbers (default: an array that the next call overwrites).
   */
  next(into: Int32Array = this.#rows): Batch {
    const { epoch, batch } = this.cursor
    const batchOfAll = this.at(epoch, batch, into)
    this.#batch++
    if (this.#batch === this.batchesPerEpoch) {
      this.#batch = 0
      this.#epoch++
    }
    return batchOfAll
  }

  /** Returns any batch without moving the cursor. Each change of the epoch recomputes the row order. */
  at(epoch: number, batch: number, into: Int32Array = this.#rows): Batch {
    const isShared = typeof this.#dealt === 'number'
    const order = this.#order(isShared ? 0 : this.#rank, epoch)
    const start = batch * (isShared ? this.#globalBatchSize : this.batchSize) + this.#offset
    const count = Math.max(0, Math.min(this.batchSize, countOf(order) - start))
    for (let i = 0; i < this.batchSize; i++) {
      const at = i < count ? start + i : 0
      into[i] = order instanceof Int32Array ? (order[at] ?? 0) : order.start + at
    }
    const globalCount = this.#globalCount(batch)
    const { units } = this.#visit
    const globalUnits = typeof units === 'number' ? units * globalCount : this.#globalUnits(epoch, batch, units)
    return { epoch, batch, rows: into, count, globalCount, globalUnits }
  }

  #order(owner: number, epoch: number): RowNumbers {
    const own = typeof this.#dealt === 'number' ? { start: 0, end: this.#dealt } : this.#dealt[owner]
    if (this.#visit.order?.kind === 'sequential') return own
    const kept = this.#orders[owner]
    kept.rows ??= new Int32Array(countOf(own))
    if (kept.epoch !== epoch) {
      const numberOf = numberAt(own)
      for (let i = 0; i < kept.rows.length; i++) kept.rows[i] = numberOf(i)
      visitOrder({ ...this.#visit, batchSize: this.#ownBatchSize(owner) }, epoch, kept.rows)
      kept.epoch = epoch
    }
    return kept.rows
  }

  /** Number of rows that a batch takes from the order of `owner`. For a shared order, this is the global batch size. */
  #ownBatchSize(owner: number): number {
    return typeof this.#dealt === 'number' ? this.#globalBatchSize : blockSize(this.#globalBatchSize, this.#counts.length, owner)
  }

  #globalCount(batch: number): number {
    let sum = 0
    for (const [owner, count] of this.#counts.entries()) {
      const size = this.#ownBatchSize(owner)
      sum += Math.max(0, Math.min(size, count - batch * size))
    }
    return sum
  }

  #globalUnits(epoch: number, batch: number, units: Int32Array): number {
    let sum = 0
    for (let owner = 0; owner < this.#counts.length; owner++) {
      const size = this.#ownBatchSize(owner)
      const numberOf = numberAt(this.#order(owner, epoch))
      for (let at = batch * size; at < Math.min(this.#counts[owner], (batch + 1) * size); at++) sum += units[numberOf(at)]
    }
    return sum
  }
}

function blockSize(length: number, size: number, rank: number): number {
  const { start, end } = blockRange(length, size, rank)
  return end - start
}

// All workers take the same number of steps. The worker with the fewest rows sets it for `drop`, and the one with the most for `pad`.
export function batchesPerEpoch(counts: readonly number[], globalBatchSize: number, lastBatch: 'drop' | 'pad'): number {
  const perRank = counts.map(
    (count, rank) => count / (counts.length === 1 ? globalBatchSize : blockSize(globalBatchSize, counts.length, rank)),
  )
  return lastBatch === 'drop' ? Math.floor(Math.min(...perRank)) : Math.ceil(Math.max(...perRank))
}

function checkSizes({ rows }: BatchOptions, globalBatchSize: number, worldSize: number, rank: number): void {
  if (!(Number.isInteger(worldSize) && worldSize >= 1 && Number.isInteger(rank) && rank >= 0 && rank < worldSize))
    throw refusal('rank is out of range', `0 to ${worldSize - 1}`, rank, 'correct rank or worldSize')
  if (!(Number.isInteger(globalBatchSize) && globalBatchSize >= worldSize)) {
    const expected = `at least one row for each of ${worldSize} workers`
    throw refusal('globalBatchSize is too small', expected, globalBatchSize, 'raise globalBatchSize or use fewer workers')
  }
  if (typeof rows !== 'number' && rows.length !== worldSize) {
    const expected = `rows for ${worldSize} workers`
    throw refusal('the partition has the wrong size', expected, rows.length, 'partition for the same number of workers')
  }
}

function checkStreams({ rows, globalBatchSize, order }: BatchOptions): void {
  if (order?.kind !== 'sequential' || order.streams === undefined) return
  if (globalBatchSize !== order.streams) {
    const fix = 'load the dataset with the option streams set to the batch size'
    throw refusal('the batch size differs from the number of streams', `globalBatchSize ${order.streams}`, globalBatchSize, fix)
  }
  if (typeof rows !== 'number')
    throw refusal('streams cannot be partitioned', 'one order that all workers share', 'a partition', "choose partition 'shared'")
}

function refusal(what: string, expected: string, got: string | number, fix: string): ConfigError {
  return new ConfigError(faultText(`data: ${what}`, expected, got, fix))
}
