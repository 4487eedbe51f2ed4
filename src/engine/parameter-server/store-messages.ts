/**
 * The messages of a parameter server. `ServedStore` sends them between processes, and `PassiveStore` counts them as if it did.
 *
 *   worker → server   push    [kind, clock, …16 words | tail | the pushed values of the shard]
 *   worker → server   word    [kind, clock, pushes before it, …]       a control message: pull, turn, retire, snapshot or close
 *   server → worker   reply   [lead, clock, turn, …16 words | tail | parameters of the shard]       only server 0 assigns turns
 *
 * The first 16 words are integers, and the others are floats.
 */
import { blockRange } from '../../fabric/communicator.ts'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import { tailLength } from '../parameters/layout.ts'
import type { Instruction, Program } from '../program/program.ts'

/** The number of 32-bit words before the shard: a header of 16, and then the tail (loss, stop, save). */
export const messageHead = 16 + tailLength
/** Where the tail begins. */
export const tailAt = 16
/** Where the turn begins in a reply. */
export const turnAt = 2
/** The length of a control message, in 32-bit words. */
export const wordLength = 4

/** A message, and an integer view of its header. */
export interface Message {
  readonly values: F32
  readonly head: I32
}

export function message(values: F32): Message {
  return { values, head: new Int32Array(values.buffer, values.byteOffset, Math.min(values.length, tailAt)) }
}

/** How many ranks hold a shard: rank s has shard s. */
export function ownerCount(shards: number, worldSize: number): number {
  return Math.min(shards, worldSize)
}

/** The size of the message between a rank and each server, in bytes, for `length` parameters. */
export function messageBytes(length: number, owners: number): number[] {
  return Array.from({ length: owners }, (_, owner) => {
    const { start, end } = blockRange(length, owners, owner)
    return Float32Array.BYTES_PER_ELEMENT * (messageHead + end - start)
  })
}

/**
 * Whether a push also requests the parameters. If a pull directly follows every push, one message serves both. Otherwise a push gets no
 * reply, and a pull sends its own control message.
 */
export function pushesAsk({ body }: Pick<Program, 'body'>): boolean {
  const asks = (instructions: readonly Instruction[]): boolean =>
    instructions.every((each, n) => {
      if ('loop' in each) return asks(each.body)
      const next = instructions[n + 1]
      return each.do !== 'push' || (next !== undefined && 'do' in next && next.do === 'pull')
    })
  return asks(body)
}
