/** Prices a whole collective by its formula (collectives/costs.ts), without visiting its ranks. */
import { bruckRounds, usesBruck } from '../collectives/all-to-all.ts'
import { gathersInTree } from '../collectives/gather-scatter.ts'
import { goesInBlocks } from '../collectives/route.ts'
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
  switch (operation.kind) {
    case 'broadcast':
    case 'reduce': {
      if (!goesInBlocks(n, size)) return { rounds: levels, bytes, chain: levels * n }
      const toRoot = operation.kind === 'broadcast' ? bytes / size : 0
      return { rounds: 2 * levels, bytes: bytes - toRoot + (n * levels) / (2 * size), chain: 2 * bytes }
    }
    case 'gather':
    case 'scatter': {
      const chain = (size - 1) * n
      return gathersInTree(size) ? { rounds: levels, bytes: (n * levels) / 2, chain } : { rounds: Math.min(1, levels), bytes, chain }
    }
    case 'allToAll':
      if (!usesBruck(operation, size)) return { rounds: Math.min(1, levels), bytes }
      return { rounds: levels, bytes: (n * bruckRounds(size).flat().length) / size }
    case 'allGather':
    case 'reduceScatter': {
      // Each round lasts as long as its longest message.
      const longest = operation.lengths ? Math.max(...operation.lengths) * operation.data.BYTES_PER_ELEMENT : n / size
      let chain = 0
      for (let held = 1; held < size; held *= 2) chain += Math.min(n, Math.min(held, size - held) * longest)
      return { rounds: levels, bytes, chain }
    }
    case 'allReduce': {
      if (operation.algorithm === 'tree') return { rounds: 2 * levels, bytes: 2 * bytes, chain: 2 * levels * n }
      if (operation.algorithm !== 'halving-doubling') return { rounds: 2 * (size - 1), bytes: 2 * bytes }
      const load = { rounds: 2 * levels, bytes: 2 * bytes, chain: size < 2 ** levels ? 2 * n : 0 }
      for (let parts = 2; parts <= size; parts *= 2) load.chain += (2 * n) / parts
      return load
    }
  }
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
