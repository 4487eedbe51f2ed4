/** Searches in a k-d tree (assembly/point-tree.ts). A point is named by its position in the leaves. */
import type { Allocate } from '../memory/allocate.ts'
import type { F64, I32, U8 } from '../memory/dtype.ts'
import { addressesOf, exportsOn } from './kernel-memory.ts'

/** The number of points in a leaf, and the largest number of queries in a search. */
export const leafPoints = 32

/** The number of values in the box of a node. */
export const boxLength = (width: number): number => 4 * Math.ceil(width / 2)

/** From this many columns on, Euclidean distances are filtered by codes. */
const codedFrom = 8

export type TreeMemory = ReturnType<typeof layOutTree>

/** The arrays of a tree, which must be in the same segment. */
export function layOutTree(points: number, width: number, allocate: Allocate) {
  const leaves = Math.ceil(points / leafPoints)
  return {
    tiles: allocate('float64', leaves * leafPoints * width, 'points'),
    /** The row at each position. */
    order: allocate('int32', points, 'order of the points'),
    /** Room for eight bytes per point. */
    spare: allocate('uint8', 8 * points, 'keys and links'),
    /** The bounds of each node, by pairs of columns: two lower bounds, then two upper bounds. */
    boxes: allocate('float64', 2 * leaves * boxLength(width), 'boxes'),
    /** For each leaf, a bit for each point that searches can find. */
    members: allocate('int32', leaves, 'members'),
    witnesses: allocate('int32', 2 * leaves, 'witnesses'),
    /** The points as pairs of 16-bit integers (assembly/point-codes.ts). It is empty for few columns. */
    codes: allocate('int32', width < codedFrom ? 0 : leaves * leafPoints * Math.ceil(width / 2), 'codes'),
    /** A limit, an answer and a distance for each query, followed by the queries and their codes. */
    scratch: allocate('float64', leafPoints * (4 + 2 * width), 'queries'),
  }
}

/** The raw kernels on the segment of a tree. */
export const treeExports = ({ scratch }: TreeMemory) => exportsOn(scratch)

/** Calls a kernel for short ranges, and returns its last result. V8 optimises a kernel only between calls. */
export function inBlocks(count: number, kernel: (...of: number[]) => unknown, ...of: number[]): number {
  let result = 0
  for (let start = 0; start < count; start += 4096) result = kernel(start, Math.min(count, start + 4096), ...of) as number
  return result
}

export type TreeSearches = ReturnType<typeof treeSearches>

/**
 * Searches among the members within `limit` of each query, where a distance has no root. `asking` has a bit for each query, and `leaf` is
 * the leaf whose points are the queries, or −1 if the caller has filled `queries`.
 * The arrays have a value for each point, and must be in the segment of the tree.
 * @param memory - A finished tree
 */
export function treeSearches(memory: TreeMemory, width: number, power: number, limit: number) {
  const { tiles, boxes, members, witnesses, codes, scratch } = memory
  const [wasm, leaves] = [treeExports(memory), members.length]
  const [a, b, c, d, e] = addressesOf(tiles, boxes, members, witnesses, scratch)
  const coded = power === 2 && codes.length > 0 ? codes.byteOffset : 0
  if (coded !== 0) wasm.codeTiles(a, 2 * leaves, width, b, coded)
  const search = (kind: number, leaf: number, asking: number, values: F64 | I32 | undefined, enough: number, from = 0, to = leaves) =>
    wasm.searchTree(kind, a, b, c, d, e, coded, values?.byteOffset ?? 0, leaves, width, power, limit, enough, leaf, asking, from, to)
  return {
    /** `[leafPoints, width]` */
    queries: scratch.subarray(3 * leafPoints),
    /** The result of the last search for each query. */
    answers: scratch.subarray(leafPoints, 2 * leafPoints),
    /** Sums the weights of the members, and stops at `enough`. Returns a bit for each query that has enough. */
    count: (leaf: number, asking: number, weights: F64 | undefined, enough: number): number => search(0, leaf, asking, weights, enough),
    /** Connects each query, which is a member, with the members of the leaves `[from, to)`, in the union-find forest `parents`. */
    join: (leaf: number, asking: number, parents: I32, from: number, to: number): void =>
      void search(1, leaf, asking, parents, 0, from, to),
    /** Finds the lowest value of a member, or ∞. The witnesses must have been reset with these values. */
    lowest: (leaf: number, asking: number, values: I32): void => void search(2, leaf, asking, values, 0),
    /** Finds the value of the nearest member, or ∞. The lowest value wins a tie. */
    nearest: (asking: number, values: I32): void => void search(3, -1, asking, values, 0),
  }
}

/** A union-find forest in which each point of a tree starts as its own root. The arrays must be in the segment of the tree. */
export function plantForest(tree: TreeMemory, parents: I32) {
  const { members, order, spare } = tree
  const wasm = treeExports(tree)
  inBlocks(parents.length, wasm.fillIndexes, parents.byteOffset)
  return {
    /** Runs searches that `join`, which is allowed only here. Returns the new links, which the next call of any method overwrites. */
    linksOf(join: () => void): U8 {
      wasm.startLinks(parents.byteOffset, members.byteOffset, tree.witnesses.byteOffset, members.length, spare.byteOffset)
      join()
      return spare.subarray(0, wasm.bytesOfLinks(spare.byteOffset))
    },
    addLinks(links: U8): void {
      spare.set(links)
      inBlocks(links.length / 8, wasm.addLinks, parents.byteOffset, spare.byteOffset)
    },
    /** Writes the cluster of each member, or −1, by row to `labels` and by position to `parents`. Returns the rows of the members. */
    numberClusters(labels: I32): I32 {
      inBlocks(parents.length, wasm.findRoots, parents.byteOffset, members.byteOffset, order.byteOffset, labels.byteOffset)
      const count = inBlocks(parents.length, wasm.numberRows, parents.byteOffset, labels.byteOffset, spare.byteOffset)
      inBlocks(parents.length, wasm.numberPoints, parents.byteOffset)
      return new Int32Array(spare.buffer, spare.byteOffset, count)
    },
  }
}
