/** A short all-gather or sum, as one all-gather of encrypted packets. MPI runs that in a single call, which saves the time of a schedule. */
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import { blockOf } from '../collectives/blocks.ts'
import { part } from '../collectives/link.ts'
import type { Operation } from '../communicator.ts'
import { copy, fold } from '../core/fold.ts'
import type { LaneChannel } from '../core/lane-channel.ts'
import { free, seal, sealBytes, unseal } from './sealing.ts'

type Gather = Operation & { kind: 'allGather' }
type Sum = Operation & { kind: 'allReduce' }

/** Every rank decrypts all terms of a sum, so more ranks are faster with a schedule. */
const most = { gatheredBytes: 2 ** 19, summedBytes: 2 ** 17, summedRanks: 8 }

/** All ranks get the same answer. */
export function isShortGather(operation: Operation, size: number): operation is Gather | Sum {
  if (operation.kind === 'allGather') return operation.into.byteLength <= most.gatheredBytes
  return operation.kind === 'allReduce' && size <= most.summedRanks && (size - 1) * operation.data.byteLength <= most.summedBytes
}

export interface SealedGather {
  readonly ofPackets: Gather
  /** Writes the result, after the packets have arrived. */
  finish(): void
}

export function sealedGather(group: LaneChannel, key: Uint8Array, operation: Gather | Sum, number: number): SealedGather {
  const { rank, size } = group
  const { data } = operation
  const into = operation.kind === 'allGather' ? operation.into : group.workspace.take(data, size * data.length)
  const blocks = upTo(size).map((other) => {
    const { start, end } = blockOf(into.length, size, other, operation.kind === 'allGather' ? operation.lengths : undefined)
    return part(into, start, end)
  })
  const addressOf = (other: number): string => `gather ${number} ${group.worldRank(other)}`
  const lengths = blocks.map(({ byteLength }) => byteLength + sealBytes)
  const [packet, packets] = [seal(key, addressOf(rank), bytesOf(data)), Buffer.allocUnsafe(into.byteLength + size * sealBytes)]
  function finish(): void {
    copy(data, blocks[rank]!)
    for (let other = 0, at = 0; other < size; at += lengths[other++]!)
      if (other !== rank) unseal(key, addressOf(other), packets.subarray(at, at + lengths[other]!), bytesOf(blocks[other]!))
    for (const buffer of [packet, packets]) free(buffer)
    if (operation.kind === 'allGather') return
    addInOrder(operation, blocks)
    group.workspace.giveBack(into)
  }
  return { ofPackets: { kind: 'allGather', data: packet, into: packets, lengths }, finish }
}

/** All ranks add in the same order, so they get the same bits. */
function addInOrder({ data, op }: Sum, [first, ...others]: readonly NumericArray[]): void {
  for (const [at, term] of others.entries()) fold(op, at === 0 ? first! : data, term, data)
}
