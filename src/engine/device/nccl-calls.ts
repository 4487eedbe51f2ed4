/** Translates an operation of a communicator into calls of NCCL. They work in place, on one array that has room for all blocks. */
import type { NumericArray } from '../../base/memory/dtype.ts'
import { sumOf } from '../../base/sums.ts'
import type { Operation } from '../../fabric/communicator.ts'
import type { Call } from '../../nn/runtime/device/nccl.ts'

export type Collective = Extract<Operation, { kind: 'allReduce' | 'broadcast' | 'allGather' | 'reduceScatter' }>

/** A view of the host, and its position in the array. */
interface Placed {
  readonly host: NumericArray
  readonly start: number
}

export interface InPlace {
  readonly length: number
  readonly read: Placed
  readonly written: Placed
  callsAt(address: bigint): Call[]
}

const sum = 0

/** NCCL's number for the type of an array. */
export const typeOf = (host: NumericArray): number => (host instanceof Int32Array ? 2 : 7)

/** @param operation - A reduction must be a sum, and blocks must have `lengths` */
export function inPlace(operation: Collective, rank: number): InPlace {
  const { data } = operation
  const type = typeOf(data)
  if (operation.kind === 'allReduce' || operation.kind === 'broadcast') {
    const whole = { host: data, start: 0 }
    const [name, last] = operation.kind === 'allReduce' ? (['ncclAllReduce', sum] as const) : (['ncclBroadcast', operation.root] as const)
    return { length: data.length, read: whole, written: whole, callsAt: (address) => [[name, address, address, data.length, type, last]] }
  }
  const lengths = operation.lengths!
  const gathers = operation.kind === 'allGather'
  const startOf = (block: number): number => sumOf(lengths.slice(0, block))
  function callsAt(address: bigint): Call[] {
    const blockAt = (block: number): bigint => address + BigInt(4 * startOf(block))
    const own = lengths[rank]!
    if (lengths.every((length) => length === own))
      return [
        gathers ? ['ncclAllGather', blockAt(rank), address, own, type] : ['ncclReduceScatter', address, blockAt(rank), own, type, sum],
      ]
    // NCCL knows only equal blocks, so each one travels by itself.
    return lengths.flatMap((length, root): Call[] => {
      const block = [blockAt(root), blockAt(root), length, type]
      return length === 0 ? [] : [gathers ? ['ncclBroadcast', ...block, root] : ['ncclReduce', ...block, sum, root]]
    })
  }
  const read = { host: data, start: gathers ? startOf(rank) : 0 }
  const written = { host: operation.into, start: gathers ? 0 : startOf(rank) }
  return { length: sumOf(lengths), read, written, callsAt }
}
