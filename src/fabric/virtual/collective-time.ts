/** Prices a whole collective by its formula (collectives/costs.ts), without visiting its ranks. */
import type { CollectiveOperation } from '../core/header.ts'
import type { VirtualCosts } from './virtual-group.ts'

interface Load {
  readonly rounds: number
  /** The mean bytes that a rank sends. */
  readonly bytes: number
  /** The bytes on the longest chain of messages (default: `bytes`). */
  readonly chain?: number
}

export function loadOf(operation: CollectiveOperation, size: number): Load {
  const levels = Math.ceil(Math.log2(size))
  if (operation.kind === 'barrier') return { rounds: levels, bytes: 0 }
  const n = (operation.kind === 'allGather' || operation.kind === 'scatter' ? operation.into : operation.data).byteLength
  const bytes = (n * (size - 1)) / size
  if (operation.kind === 'broadcast' || operation.kind === 'reduce') return { rounds: levels, bytes, chain: levels * n }
  if (operation.kind === 'gather' || operation.kind === 'scatter') return { rounds: Math.min(1, levels), bytes, chain: (size - 1) * n }
  if (operation.kind !== 'allReduce') return { rounds: size - 1, bytes }
  if (operation.algorithm === 'tree') return { rounds: 2 * levels, bytes: 2 * bytes, chain: 2 * levels * n }
  if (operation.algorithm !== 'halving-doubling') return { rounds: 2 * (size - 1), bytes: 2 * bytes }
  const load = { rounds: 2 * levels, bytes: 2 * bytes, chain: size < 2 ** levels ? 2 * n : 0 }
  for (let parts = 2; parts <= size; parts *= 2) load.chain += (2 * n) / parts
  return load
}

export function collectiveSeconds(operation: CollectiveOperation, size: number, costs: VirtualCosts): number {
  const { rounds, bytes, chain = bytes } = loadOf(operation, size)
  const { latencySeconds, secondsPerByte } = costs.collectives ?? costs
  return rounds * latencySeconds + chain * secondsPerByte
}

/**
 * On a network, a `native` all-reduce becomes the faster of ring and halving-doubling. The tree never beats both. Machines with several
 * ranks first add within their memory, as on `hybrid`.
 */
export function withBestAlgorithm(operation: CollectiveOperation, size: number, costs: VirtualCosts): CollectiveOperation {
  if (!costs.isNetwork || operation.kind !== 'allReduce' || (operation.algorithm ?? 'native') !== 'native') return operation
  if (costs.machineOf) return { ...operation, algorithm: 'hierarchical' }
  const halving = { ...operation, algorithm: 'halving-doubling' } as const
  return collectiveSeconds(halving, size, costs) < collectiveSeconds(operation, size, costs) ? halving : operation
}
