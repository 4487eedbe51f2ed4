import type { Site, Task } from '../../engine/roles/role.ts'

const treeTag = 1

/**
 * An all-reduce for bytes of any length. They pass up and down a binary tree, so each worker sends at most three messages. Unlike a
 * collective, it does not time out while a worker computes.
 * @param merge - Combines the bytes of a worker with those of its child (default: all get the bytes of rank 0)
 */
export function* mergeOverTree(
  { rank, worldSize, send, receive }: Site,
  own: Uint8Array,
  merge?: (own: Uint8Array, other: Uint8Array) => Uint8Array,
): Task<Uint8Array> {
  const [parent, children] = [(rank - 1) >> 1, [2 * rank + 1, 2 * rank + 2].filter((child) => child < worldSize)]
  let bytes = own
  if (merge) {
    for (const child of children) bytes = merge(bytes, (yield* receive(treeTag, child)).bytes)
    if (rank > 0) yield* send(parent, treeTag, bytes)
  }
  if (rank > 0) bytes = (yield* receive(treeTag, parent)).bytes
  for (const child of children) yield* send(child, treeTag, bytes)
  return bytes
}
