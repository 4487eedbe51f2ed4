/** Exchanges along a tree with rank 0 at its root. A worker has only a few neighbours there, so its messages do not grow with the workers. */
import { blockRange } from '../../base/block-range.ts'
import type { Messages, Sums, Task } from './role.ts'

type TreeSite = Messages & Sums & { readonly rank: number; readonly worldSize: number }

/** The ranks `[start, end)`, whose first one is the root of the others. */
export interface Subtree {
  readonly start: number
  readonly end: number
}

/** The subtree of a worker, and its neighbours. */
export interface RankTree extends Subtree {
  readonly parent: number | undefined
  /** In ascending order. */
  readonly children: readonly Subtree[]
}

const mergeTag = 880

/** Finds the position of a worker in the tree. @param fanOut - The largest number of children */
export function rankTree({ rank, worldSize }: Pick<TreeSite, 'rank' | 'worldSize'>, fanOut = 4): RankTree {
  function find({ start, end }: Subtree, parent?: number): RankTree {
    const below = end - start - 1
    const children = Array.from({ length: Math.min(fanOut, below) }, (_, child) => {
      const block = blockRange(below, fanOut, child)
      return { start: start + 1 + block.start, end: start + 1 + block.end }
    })
    return rank === start ? { start, end, parent, children } : find(children.find((child) => rank < child.end)!, start)
  }
  return find({ start: 0, end: worldSize })
}

/** Whether {@link mergeAll} needs an outbox. Two workers exchange their bytes in one collective. */
export const usesTree = ({ worldSize }: { readonly worldSize: number }): boolean => worldSize > 2

/**
 * An all-reduce for summaries of any length. All workers get the same bytes.
 * @param merge - Combines the summaries of consecutive ranks, which it gets in ascending order
 */
export function* mergeAll(site: TreeSite, own: Uint8Array, merge: (parts: readonly Uint8Array[]) => Uint8Array): Task<Uint8Array> {
  if (site.worldSize === 1) return own
  if (!usesTree(site)) return merge(yield* site.gather(own))
  const { parent, children } = rankTree(site, 2)
  const parts = [own]
  for (const child of children) parts.push((yield* site.receive(mergeTag, child.start)).bytes)
  const merged = children.length === 0 ? own : merge(parts)
  if (parent !== undefined) yield* site.send(parent, mergeTag, merged)
  return yield* passDown(site, merged)
}

/** Gives all workers the bytes of rank 0. Unlike a broadcast, it does not time out while rank 0 computes. */
export function* passDown(site: TreeSite, own: Uint8Array): Task<Uint8Array> {
  const { parent, children } = rankTree(site, 2)
  const bytes = parent === undefined ? own : (yield* site.receive(mergeTag, parent)).bytes
  for (const child of children) yield* site.send(child.start, mergeTag, bytes)
  return bytes
}
