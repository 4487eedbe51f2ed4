/**
 * How the parameters of a store are cut into messages: what the served store sends between processes, and what the passive store books where
 * nothing need be sent.
 *
 *   worker → server   push    [kind, clock, …16 words | tail | what is pushed of the shard]
 *   worker → server   word    [kind, clock, pushes before it, …]                                a pull alone, the end, a snapshot
 *   server → worker   reply   [lead, clock, …16 words | tail | parameters of the shard]
 *
 * The first words are whole numbers, all others floats.
 * @packageDocumentation
 */
import { blockRange } from '../../fabric/communicator.ts'
import type { F32, I32 } from '../../memory/dtype.ts'
import { tailLength } from '../parameters/layout.ts'
import type { Instruction, Program } from '../program/program.ts'

/** Words of a message before its shard: 16 of which the first two say what it is, then the tail (loss, stop, save). */
export const messageHead = 16 + tailLength
/** Where the tail begins. */
export const tailAt = 16
/** Length of a word. */
export const wordLength = 4

/** A message, and the whole numbers at its beginning. */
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

/** Bytes of the message between a rank and each owner, by owner, for `length` parameters. */
export function messageBytes(length: number, owners: number): number[] {
  return Array.from({ length: owners }, (_, owner) => {
    const { start, end } = blockRange(length, owners, owner)
    return Float32Array.BYTES_PER_ELEMENT * (messageHead + end - start)
  })
}

/**
 * Whether a push asks for the parameters as well: where a pull follows every push at once, one message does for both; otherwise a push gets no answer, and
 * a pull has a word of its own.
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
