/**
 * Rings: every rank sends to its right neighbour and receives from its left one; each step moves one chunk of n/p elements.
 *
 *   p = 4, chunk that rank r sends in step k (reduce-scatter: r−k, all-gather: r+1−k, modulo p)
 *
 *            reduce-scatter      all-gather
 *   step      0   1   2           0   1   2
 *   rank 0    0   3   2           1   0   3        after the first half rank r owns the finished chunk r+1;
 *   rank 1    1   0   3           2   1   0        the second half passes the finished chunks on
 *   rank 2    2   1   0           3   2   1
 *   rank 3    3   2   1           0   3   2
 *
 * All-reduce: 2(p−1) rounds, 2n(p−1)/p bytes sent per rank. Each half alone: p−1 rounds, n(p−1)/p bytes.
 * Every chunk is summed along one fixed path and then only copied, so all ranks hold the same bits.
 * @see Patarasuk & Yuan, "Bandwidth optimal all-reduce algorithms for clusters of workstations", J. Parallel Distrib. Comput. 69 (2009)
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { BlockLengths, ReduceOp } from '../communicator.ts'
import { copy } from '../core/fold.ts'
import type { Steps } from '../core/progress.ts'
import { blockOf } from './blocks.ts'
import { exchange, exchangeFold, type Link, part } from './link.ts'

/** Reduces `data` over all ranks, in place on every rank. */
export function* ringAllReduce(link: Link, data: NumericArray, op: ReduceOp): Steps {
  yield* passAround(link, data, op, 0)
  yield* passAround(link, data, undefined, 1)
}

/** Writes this rank's block of the reduction to `into`. Overwrites `data`. */
export function* ringReduceScatter(link: Link, data: NumericArray, into: NumericArray, op: ReduceOp, lengths?: BlockLengths): Steps {
  // Shifted by one compared with the all-reduce, so that rank r ends with chunk r.
  yield* passAround(link, data, op, -1, lengths)
  copy(chunk(link, data, link.rank, lengths), into)
}

/** Fills `into` with the blocks of all ranks, in rank order. `data` is this rank's block, and may already be its part of `into`. */
export function* ringAllGather(link: Link, data: NumericArray, into: NumericArray, lengths?: BlockLengths): Steps {
  copy(data, chunk(link, into, link.rank, lengths))
  yield* passAround(link, into, undefined, 0, lengths)
}

/** One half of the table above: with `op` the reduce-scatter, and without it the all-gather. */
function* passAround(link: Link, data: NumericArray, op: ReduceOp | undefined, shift: number, lengths?: BlockLengths): Steps {
  const { rank, size } = link
  const right = (rank + 1) % size
  const left = (rank + size - 1) % size
  for (let k = 0; k < size - 1; k++) {
    const leaving = chunk(link, data, rank + shift - k, lengths)
    const coming = chunk(link, data, rank + shift - k - 1, lengths)
    yield* op === undefined ? exchange(link, leaving, right, coming, left) : exchangeFold(link, op, leaving, right, coming, left)
  }
}

function chunk(link: Link, data: NumericArray, index: number, lengths?: BlockLengths): NumericArray {
  const { size } = link
  const { start, end } = blockOf(data.length, size, ((index % size) + size) % size, lengths)
  return part(data, start, end)
}
