import type { RowOrder } from '../dataset.ts'
import { drawnOrder, epochOrder, sortByKey } from './order.ts'

/** The random stream for shuffling the batches of a block. */
const dealStream = 12

/** Options of {@link visitOrder}. */
export interface VisitOptions {
  readonly seed: number
  /** The order of the dataset (default: random). */
  readonly order?: RowOrder | undefined
  /** Number of rows in a batch, for `bucketed`. */
  readonly batchSize: number
  /** For `bucketed`: the length of each row, or one length for all rows. */
  readonly units: number | Int32Array
  /** For `bucketed` texts: the number of tokens in each row. It replaces `units`. */
  readonly lengths?: Int32Array | undefined
}

/**
 * Puts row numbers into the random or bucketed order of an epoch. It depends only on the arguments, so all workers compute the same order.
 *
 *     bucketed   shuffled  │ 7 2 9 4 0 5 │ 1 8 3 6 │      blocks of 6, batches of 2
 *                by length │ 9 0 2 7 4 5 │ 6 1 3 8 │
 *                batches   │ 4 5 9 0 2 7 │ 6 1 3 8 │      shuffled within a block; an incomplete batch stays last
 */
export function visitOrder({ seed, order, batchSize, units, lengths }: VisitOptions, epoch: number, rows: Int32Array): void {
  epochOrder(seed, epoch, rows, rows)
  if (order?.kind !== 'bucketed') return
  // A block contains only complete batches, so that only the last batch of an epoch can be incomplete.
  const block = Math.max(1, Math.floor(order.block / batchSize)) * batchSize
  // The incomplete batch may be dropped. It stays unsorted, because otherwise the longest texts would never be learned.
  const sorted = lengths ? rows.subarray(0, rows.length - (rows.length % batchSize)) : rows
  for (let start = 0; start < sorted.length; start += block)
    bucket(sorted.subarray(start, start + block), seed, epoch, batchSize, lengths ?? units)
}

function bucket(rows: Int32Array, seed: number, epoch: number, batchSize: number, units: number | Int32Array): void {
  // The first row of the block offsets the random numbers, so that each block is shuffled differently.
  const first = rows[0]
  const lengths = Uint32Array.from(rows, (row) => (typeof units === 'number' ? units : units[row]))
  sortByKey(lengths, rows)
  const whole = Math.floor(rows.length / batchSize)
  const sorted = rows.slice()
  const batches = Int32Array.from({ length: whole }, (_, batch) => first + batch)
  drawnOrder(seed, dealStream, epoch, batches).forEach((drawn, to) => {
    const from = (drawn - first) * batchSize
    rows.set(sorted.subarray(from, from + batchSize), to * batchSize)
  })
}
