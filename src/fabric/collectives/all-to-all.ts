/**
 * All-to-all: block s of `into` becomes block `rank` of the `data` of rank s.
 *
 *   pairwise   p−1 messages that leave at once, to r+1, r+2, …; n(p−1)/p bytes
 *   Bruck      round k passes to r+2^k the blocks whose distance has bit k; ⌈log₂ p⌉ messages of about n/2 bytes each
 *
 * @see Bruck et al., "Efficient algorithms for all-to-all communications in multiport message-passing systems", IEEE TPDS 8 (1997)
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import type { Operation } from '../communicator.ts'
import { copy } from '../core/fold.ts'
import type { Steps } from '../core/progress.ts'
import { all, exchange, type Link, part, startRecv, startSend } from './link.ts'

type AllToAll = Extract<Operation, { kind: 'allToAll' }>

/** Bruck's algorithm sends more bytes, so it suits only blocks that cost less than a message does. */
export const usesBruck = ({ data, isDirect }: AllToAll, size: number): boolean => !isDirect && size >= 8 && data.byteLength <= 256 * size

/** For each round of Bruck's algorithm, the distances of the blocks that move. */
export function bruckRounds(size: number): number[][] {
  return upTo(Math.ceil(Math.log2(size))).map((round) => upTo(size).filter((distance) => (distance >> round) % 2 === 1))
}

export function* allToAll(link: Link, operation: AllToAll): Steps {
  const { data, into } = operation
  const { rank, size, workspace } = link
  const length = data.length / size
  const at = (array: NumericArray, index: number): NumericArray => part(array, index * length, (index + 1) * length)
  const right = (distance: number): number => (rank + distance) % size
  const left = (distance: number): number => (rank + size - distance) % size

  if (!usesBruck(operation, size)) {
    copy(at(data, rank), at(into, rank))
    const distances = upTo(size).slice(1)
    const receiving = distances.map(left).flatMap((from) => startRecv(link, at(into, from), from))
    const sending = distances.map(right).flatMap((to) => startSend(link, at(data, to), to))
    return yield* all([...receiving, ...sending])
  }

  // On every rank, a block waits at the place where the block of the same distance will end.
  for (let distance = 0; distance < size; distance++) copy(at(data, right(distance)), at(into, left(distance)))
  const scratch = workspace.take(data, data.length)
  try {
    for (const [round, distances] of bruckRounds(size).entries()) {
      const leaving = part(scratch, 0, distances.length * length)
      const coming = part(scratch, leaving.length, 2 * leaving.length)
      for (const [index, distance] of distances.entries()) copy(at(into, left(distance)), at(leaving, index))
      yield* exchange(link, leaving, right(2 ** round), coming, left(2 ** round))
      for (const [index, distance] of distances.entries()) copy(at(coming, index), at(into, left(distance)))
    }
  } finally {
    workspace.giveBack(scratch)
  }
}
