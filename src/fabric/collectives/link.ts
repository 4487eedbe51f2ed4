/**
 * The interface that schedules use: send and receive between the ranks of one collective, and scratch memory.
 * A schedule implements a collective as a generator that yields the requests it waits for. So it runs on every fabric, including `virtual`.
 *
 * Arrays longer than `pieceBytes` are sent as several messages, in order. Sender and receiver split them in the same way.
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { ReduceOp } from '../communicator.ts'
import { fold } from '../core/fold.ts'
import type { Steps, Waitable } from '../core/progress.ts'

/** Scratch memory for schedules. */
export interface Workspace {
  /** Largest piece in bytes that a schedule sends at once; the same on every rank of a group. */
  readonly pieceBytes: number
  /** A scratch array with the type of `like`. If the segment has no room, it is on the heap, because waiting for room could deadlock. */
  take<A extends NumericArray>(like: A, length: number): A
  giveBack(array: NumericArray): void
}

/** One rank's end of a running collective. */
export interface Link {
  readonly rank: number
  readonly size: number
  readonly hostOf: readonly number[]
  readonly workspace: Workspace
  send(data: NumericArray, to: number): Waitable
  recv(into: NumericArray, from: number): Waitable
}

/** A subarray `[start, end)` that keeps the type of `array`. */
export function part<A extends NumericArray>(array: A, start: number, end: number): A {
  return array.subarray(start, end) as A
}

/** Splits an array into messages. An empty array is one empty message. */
function* pieces<A extends NumericArray>(array: A, pieceBytes: number): Generator<A> {
  const length = Math.max(1, Math.floor(pieceBytes / array.BYTES_PER_ELEMENT))
  if (array.length <= length) yield array
  else for (let start = 0; start < array.length; start += length) yield part(array, start, Math.min(array.length, start + length))
}

/** Starts sending `data`. Wait for the result with {@link all}. */
export function startSend(link: Link, data: NumericArray, to: number): Waitable[] {
  return Array.from(pieces(data, link.workspace.pieceBytes), (piece) => link.send(piece, to))
}

/** Starts receiving `into`. */
export function startRecv(link: Link, into: NumericArray, from: number): Waitable[] {
  return Array.from(pieces(into, link.workspace.pieceBytes), (piece) => link.recv(piece, from))
}

export function* all(waitables: readonly Waitable[]): Steps {
  for (const waitable of waitables) yield waitable
}

/** Sends `data` to `to` while `into` arrives from `from`. */
export function* exchange(link: Link, data: NumericArray, to: number, into: NumericArray, from: number): Steps {
  const receiving = startRecv(link, into, from)
  const sending = startSend(link, data, to)
  yield* all(receiving)
  yield* all(sending)
}

/** Sends `data` to `to`, and meanwhile reduces the array from `from` into `target`: received (op) own. */
export function* exchangeFold(link: Link, op: ReduceOp, data: NumericArray, to: number, target: NumericArray, from: number): Steps {
  const sending = startSend(link, data, to)
  yield* recvFold(link, op, target, from)
  yield* all(sending)
}

/** Reduces the array that `from` sends into `target`. Two messages are in flight at a time. */
export function* recvFold(link: Link, op: ReduceOp, target: NumericArray, from: number): Steps {
  const cut = [...pieces(target, link.workspace.pieceBytes)]
  const longest = (cut[0] as NumericArray).length
  // With a second buffer, the next message can arrive while the current one is reduced.
  const scratch = cut.slice(0, 2).map(() => link.workspace.take(target, longest))
  try {
    const start = (index: number): { into: NumericArray; waitable: Waitable } => {
      const into = part(scratch[index % scratch.length] as NumericArray, 0, (cut[index] as NumericArray).length)
      return { into, waitable: link.recv(into, from) }
    }
    const coming = scratch.map((_, index) => start(index))
    for (const [index, piece] of cut.entries()) {
      const { into, waitable } = coming[index % scratch.length] as { into: NumericArray; waitable: Waitable }
      yield waitable
      fold(op, into, piece, piece)
      if (index + scratch.length < cut.length) coming[index % scratch.length] = start(index + scratch.length)
    }
  } finally {
    for (const array of scratch) link.workspace.giveBack(array)
  }
}
