/**
 * Spreads a large broadcast over a binary tree of the workers, so that the master sends it once instead of once per worker. If a parent is
 * lost, its children ask the master. The master waits until all have the bytes, because a worker that computes sends nothing on.
 */
import type { Site, Task } from '../roles/role.ts'
import { defineMessages } from '../roles/typed-messages.ts'

const messages = defineMessages({ copy: { bytes: 'uint8[]' }, orphaned: {}, received: {} }, 141)

/** The place of a worker in the tree. */
export type Branch = Readonly<{ parent: number; children: Int32Array }>

/** With fewer workers or bytes, the latency of the tree costs more than it saves. */
export const isWorthRelaying = (workers: number, bytes: number): boolean => workers > 4 && bytes >= 2 ** 12

/** The branch of each worker. The last one is the root, because it may be the companion of rank 0. */
export function treeOf(workers: readonly number[]): Map<number, Branch> {
  const order = Int32Array.from(workers).reverse()
  const branchAt = (at: number): Branch => ({ parent: order[(at - 1) >> 1] ?? 0, children: order.subarray(2 * at + 1, 2 * at + 3) })
  return new Map(Array.from(order, (worker, at) => [worker, branchAt(at)]))
}

/** The master's side. Each worker must know its branch. */
export function* sendRelayed(site: Site, tree: ReadonlyMap<number, Branch>, bytes: Uint8Array, onLost: (rank: number) => void): Task {
  const { send, receive } = messages.on(site)
  const [root] = tree.keys()
  yield* send(root!, 'copy', { bytes })
  for (const missing = new Set(tree.keys()); missing.size > 0;) {
    const { kind, from } = yield* receive(['received', 'orphaned', 'lost'])
    if (kind === 'orphaned') yield* send(from, 'copy', { bytes })
    else missing.delete(from)
    if (kind === 'lost') onLost(from)
  }
}

/** A worker's side. */
export function* receiveRelayed(site: Site, { parent, children }: Branch): Task<Uint8Array> {
  const { send, receive, poll } = messages.on(site)
  const message = site.lost.has(parent) ? yield* poll('copy', parent) : yield* receive(['copy', 'lost'], parent)
  if (message?.kind !== 'copy') yield* send(0, 'orphaned')
  const { bytes } = message?.kind === 'copy' ? message : yield* receive('copy', 0)
  for (const child of children) yield* send(child, 'copy', { bytes })
  yield* send(0, 'received')
  return bytes
}
