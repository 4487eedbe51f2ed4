import { DataError } from '../../../base/errors.ts'
import type { F64, I32 } from '../../../base/memory/dtype.ts'

/** The merges of n rows, by ascending distance. Node i is row i if i < n, and otherwise the result of merge i − n. */
export interface Dendrogram {
  /** The two nodes of each merge, `[n − 1, 2]`. */
  readonly children: I32
  readonly distances: F64
}

/** The merges in the order in which they are found: a row from each of the two clusters, and their distance. */
export const roomForMerges = (count: number) => ({ rows: new Int32Array(2 * (count - 1)), distances: new Float64Array(count - 1) })
export type Merges = ReturnType<typeof roomForMerges>

/** @throws {DataError} if the distance of a nearest cluster has overflowed */
export function requireMeasured(distance: number): void {
  if (!Number.isFinite(distance))
    throw new DataError(
      `hac-chain: rows cannot be compared — expected distances that fit into float64, got ${distance} (scale the columns)`,
    )
}

/**
 * Sorts merges by their distance.
 * @param rows - One row from each of the two clusters of every merge, `[n − 1, 2]`
 * @param lowerFirst - Whether the lower node of a merge comes first; otherwise the nodes keep the order of `rows`
 */
export function dendrogramOf(rows: I32, distances: F64, lowerFirst: boolean): Dendrogram {
  const n = distances.length + 1
  const order = Int32Array.from(distances.keys()).sort((a, b) => distances[a] - distances[b] || a - b)
  const parents = new Int32Array(2 * n - 1).map((_, node) => node)
  const children = new Int32Array(rows.length)
  for (const [at, merge] of order.entries()) {
    const [a, b] = [rootOf(parents, rows[2 * merge]), rootOf(parents, rows[2 * merge + 1])]
    children.set(lowerFirst && b < a ? [b, a] : [a, b], 2 * at)
    parents[a] = parents[b] = n + at
  }
  return { children, distances: Float64Array.from(order, (merge) => distances[merge]) }
}

/** The root of an element in a union-find forest, where a root is its own parent. It halves the path for later calls. */
function rootOf(parents: Int32Array, element: number): number {
  while (parents[element] !== element) {
    parents[element] = parents[parents[element]]
    element = parents[element]
  }
  return element
}

/** The cluster of each row if the last `k` − 1 merges are undone. As in scikit-learn, a cluster's number is its place in a heap of nodes. */
export function cutDendrogram(children: I32, k: number): I32 {
  const n = children.length / 2 + 1
  const heap = [2 * n - 2]
  while (heap.length < k) {
    const merge = heap[0] - n
    const [pushed, replacing] = [children[2 * merge], children[2 * merge + 1]]
    let at = heap.length
    for (; at > 0 && heap[(at - 1) >> 1] < pushed; at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1]
    heap[at] = pushed
    at = 0
    for (let below = 1; below < heap.length; at = below, below = 2 * at + 1) {
      if (below + 1 < heap.length && heap[below + 1] > heap[below]) below++
      if (heap[below] < replacing) break
      heap[at] = heap[below]
    }
    heap[at] = replacing
  }
  const labels = new Int32Array(2 * n - 1)
  for (const [label, node] of heap.entries()) labels[node] = label
  for (let merge = n - k - 1; merge >= 0; merge--) labels[children[2 * merge]] = labels[children[2 * merge + 1]] = labels[n + merge]
  return labels.slice(0, n)
}
