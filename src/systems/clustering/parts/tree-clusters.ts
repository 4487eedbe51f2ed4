/** One tree for each database, and clusters of the trees that agree. A row gets the majority vote of the cluster of its database. */
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import { decodeTrees, encodeTree, leafOf, type Tree } from '../../trees/parts/tree.ts'
import { TreeBytes } from '../../trees/parts/tree-bytes.ts'
import type { State } from '../../../engine/roles/role.ts'

/** The trees of M databases. */
export interface TreeClusters {
  /** The column that names the database of a row. */
  readonly column: number
  /** The value of each database in this column, ascending. */
  readonly databases: F64
  readonly trees: readonly Tree[]
  /** The cluster of each tree. */
  readonly clusters: I32
  /** The fraction of rows on which two trees disagree, `[M, M]`. */
  readonly distances: F64
}

/** The model as the learned state of a run. */
export function treeClustersState({ column, databases, trees, clusters, distances }: TreeClusters): State {
  const bytes = new TreeBytes()
  for (const tree of trees) bytes.add(encodeTree(tree))
  const M = trees.length
  return {
    column: { shape: [1], values: Int32Array.of(column) },
    databases: { shape: [M], values: databases },
    trees: bytes.tensor,
    clusters: { shape: [M], values: clusters },
    distances: { shape: [M, M], values: distances },
  }
}

/** The model in the learned state of a run. */
export function treeClustersFrom(state: Readonly<Record<string, { readonly values: ArrayLike<number> }>>): TreeClusters {
  return {
    column: state['column'].values[0],
    databases: Float64Array.from(state['databases'].values),
    trees: decodeTrees(state['trees'].values as Uint8Array),
    clusters: Int32Array.from(state['clusters'].values),
    distances: Float64Array.from(state['distances'].values),
  }
}

/** The class that a tree predicts for the row that starts at `x[at]`. The lowest class wins a tie. */
export function classOf(tree: Tree, x: ArrayLike<number>, at: number): number {
  const { leaves, outputs } = tree
  const first = leafOf(tree, x, at) * outputs
  let best = 0
  for (let c = 1; c < outputs; c++) if (leaves[first + c] > leaves[first + best]) best = c
  return best
}

/** The fraction of the votes for each class, `[n, classes]`, for the rows `x` `[n, d]`. All trees vote for rows of an unknown database. */
export function clusterVotes({ column, databases, trees, clusters }: TreeClusters, x: ArrayLike<number>, d: number): F64 {
  const voters = new Map(Array.from(databases, (value, own) => [value, trees.filter((_, t) => clusters[t] === clusters[own])]))
  const classes = trees[0].outputs
  const votes = new Float64Array((x.length / d) * classes)
  for (let at = 0, first = 0; at < x.length; at += d, first += classes) {
    // The training rows may have been stored as float32.
    const asked = voters.get(x[at + column]) ?? voters.get(Math.fround(x[at + column])) ?? trees
    for (const tree of asked) votes[first + classOf(tree, x, at)]++
    for (let c = first; c < first + classes; c++) votes[c] /= asked.length
  }
  return votes
}

/** The mean silhouette of items with the distances `[M, M]`, in at least two clusters. An item that is alone in its cluster scores 0. */
export function silhouetteOf(distances: F64, clusters: I32): number {
  const M = clusters.length
  const sizes = new Float64Array(Math.max(...clusters) + 1)
  for (const cluster of clusters) sizes[cluster]++
  let score = 0
  for (const [i, own] of clusters.entries()) {
    if (sizes[own] === 1) continue
    const sums = new Float64Array(sizes.length)
    for (const [j, other] of clusters.entries()) sums[other] += distances[i * M + j]
    const within = sums[own] / (sizes[own] - 1)
    const between = Math.min(...sums.map((sum, c) => (c === own ? Number.POSITIVE_INFINITY : sum / sizes[c])))
    score += (between - within) / (Math.max(within, between) || 1)
  }
  return score / M
}
