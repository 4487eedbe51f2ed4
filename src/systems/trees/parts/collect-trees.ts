import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import type { Grown } from './forest-site.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'

const treeTag = 1

/**
 * Lets each worker grow one tree at a time, and sends the trees to rank 0 in order.
 * @returns a function to call with consecutive values of t; it returns tree t on rank 0, and undefined on other workers
 */
export function collectTrees(
  { rank, worldSize: p, maxSteps, width: d, send, receive }: Pick<Site, 'rank' | 'worldSize' | 'maxSteps' | 'width' | 'send' | 'receive'>,
  grow: (t: number) => Grown,
): (t: number) => Task<Grown | undefined> {
  let left = 0
  const round: Grown[] = []
  return function* (t) {
    if (left === 0) {
      left = Math.min(p, maxSteps - t)
      const own = rank < left ? grow(t + rank) : undefined
      if (own && rank > 0) yield* send(0, treeTag, concatenate(Uint8Array, [bytesOf(own.gains), own.tree]))
      else if (own) round.push(own)
      for (let from = 1; rank === 0 && from < left; from++) round.push(decode((yield* receive([treeTag], from)).bytes, d))
    }
    left--
    return round.shift()
  }
}

/** Reads the gains, which are followed by the tree. */
function decode(bytes: Grown['tree'], d: number): Grown {
  return { gains: new Float64Array(bytes.slice(0, 8 * d).buffer), tree: bytes.subarray(8 * d) }
}

/** The fields that the systems which collect a forest have in common. */
export const forestSystem = {
  family: 'ensembles',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  faultOutcome: 2,
  rows: 'all',
  replicated: true,
  stateFrom: 'rank 0',
  takesMissing: true,
  takesWeights: true,
} as const
