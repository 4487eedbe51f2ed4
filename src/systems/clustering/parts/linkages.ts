/** The distances between clusters while they are merged. A cluster is named by its last row, and each worker searches its own clusters. */
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { inWholeTiles, placeInTiles, tileDistances, tilePoints } from '../../../base/kernels/tiles.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { copyPoint, type Points } from './points.ts'

export const linkageNames = ['ward', 'complete', 'average', 'single'] as const

/** The distance between two clusters. */
export type Linkage = (typeof linkageNames)[number]

/** The result of a search: a cluster and its distance, which is ∞ if there was none. */
export interface Found {
  cluster: number
  distance: number
}

/** One worker's view of the clusters. */
export interface Links {
  /** Finds the nearest of this worker's clusters. The cluster `preferred` wins a tie, and otherwise the lowest one. */
  nearest(cluster: number, preferred: number, found: Found): void
  /** Merges the cluster `gone` into `kept`. */
  merge(gone: number, kept: number): void
}

/** Like {@link Links}, for many searches at once. */
export interface BatchLinks extends Pick<Links, 'merge'> {
  /**
   * Finds the nearest of this worker's clusters for each of `clusters`. Its key is the XOR of both numbers, and the lowest key wins a tie.
   * So equal rows form many pairs, instead of all choosing the same row.
   */
  search(clusters: readonly number[], distances: F64, keys: I32): void
}

/** The most rows whose distances are stored. They need 3.6 GB. */
export const mostStoredRows = 30_000

/** Whether the distances between all pairs of rows are stored. Ward's linkage does so only if they are few, or costly to compute again. */
export function storesPairs(linkage: Linkage, rows: number, width: number): boolean {
  return linkage === 'ward' ? rows <= Math.min(mostStoredRows, Math.max(2000, 16 * width)) : linkage !== 'single'
}

/** The arrays of {@link tileDistances}. */
export type LinkMemory = Readonly<Record<'tiles' | 'queries' | 'into', F64>>

/** @param points - The number of points that a worker searches */
export function layOutLinks(points: number, width: number, allocate: Allocate): LinkMemory {
  return {
    tiles: allocate('float64', inWholeTiles(points) * width, 'points'),
    queries: allocate('float64', tilePoints * width, 'queries'),
    into: allocate('float64', tilePoints * inWholeTiles(points), 'distances'),
  }
}

/** A worker's place among all workers. */
type Share = Pick<Site, 'rank' | 'worldSize'>

/** Every `worldSize`-th point, in tiles without gaps. The last point takes the slot of a removed one. */
class OwnPoints {
  /** The point in each slot, and the slot of each point or −1. */
  readonly points: Int32Array
  readonly slots: Int32Array
  count = 0
  readonly #tiles: F64
  readonly #width: number

  constructor(points: Points, tiles: F64, { rank, worldSize }: Share) {
    this.#tiles = tiles.fill(0)
    this.#width = points.width
    this.points = new Int32Array(Math.ceil(points.count / worldSize))
    this.slots = new Int32Array(points.count).fill(-1)
    for (let point = rank; point < points.count; point += worldSize) {
      copyPoint(points, point, tiles, placeInTiles(this.count, points.width), tilePoints)
      this.points[this.count] = point
      this.slots[point] = this.count++
    }
  }

  /** Removes a point, if it is one of these. @param values - One value for each slot, which moves with its point */
  remove(point: number, values: Float64Array): void {
    const slot = this.slots[point]
    if (slot < 0) return
    const last = --this.count
    const to = placeInTiles(slot, this.#width)
    const from = placeInTiles(last, this.#width)
    for (let at = 0; at < this.#width * tilePoints; at += tilePoints) this.#tiles[to + at] = this.#tiles[from + at]
    values[slot] = values[last]
    this.points[slot] = this.points[last]
    this.slots[this.points[slot]] = slot
    this.slots[point] = -1
  }
}

/** All searches of a batch visit this many values before the next ones, so that they stay in the cache. */
const cachedValues = 2 ** 15

/** Ward's linkage from the centres of the clusters: the distance is √(2ab / (a + b))·|centre − centre|, for the sizes a and b. */
export function wardLinks(points: Points, memory: LinkMemory, share: Share): BatchLinks {
  const { count, width } = points
  const { tiles, queries, into } = memory
  // Centres are relative to the first row, so that the means of timestamps keep their precision.
  const moved = { ...points, at: (point: number, column: number) => points.at(point, column) - points.at(0, column) }
  const own = new OwnPoints(moved, tiles, share)
  const centres = new Float64Array(count * width)
  for (let point = 0; point < count; point++) copyPoint(moved, point, centres, point * width)
  const [sizes, ownSizes] = [new Float64Array(count).fill(1), new Float64Array(own.count).fill(1)]
  const { nextNearTile } = exportsOn(tiles)
  const [tilesAt, queryAt, intoAt] = addressesOf(tiles, queries, into)
  const cachedTiles = Math.max(8, Math.floor(cachedValues / (tilePoints * width)))

  /** Continues the search at place `at` of the results, in the tiles `[first, end)`. */
  function searchTiles(cluster: number, first: number, end: number, distances: F64, keys: I32, at: number): void {
    for (let j = 0; j < width; j++) queries[j] = centres[cluster * width + j]
    const size = sizes[cluster]
    // No cluster has a smaller factor than a single row, so the kernel can rule out most clusters.
    const widening = ((size + 1) / (2 * size)) * (1 + 1e-12)
    for (let tile = first; tile < end; tile++) {
      const limit = distances[at] * distances[at] * widening
      tile = nextNearTile(tilesAt, tile, end, queryAt, width, limit, intoAt)
      if (tile === end) return
      for (let lane = 0, slot = tile * tilePoints; lane < tilePoints && slot < own.count; lane++, slot++) {
        if (!(into[lane] <= limit)) continue
        const key = own.points[slot] ^ cluster
        const distance = Math.sqrt(((2 * size * ownSizes[slot]) / (size + ownSizes[slot])) * into[lane])
        if (key === 0 || distance > distances[at] || (distance === distances[at] && key > keys[at])) continue
        distances[at] = distance
        keys[at] = key
      }
    }
  }

  return {
    search(clusters, distances, keys) {
      distances.fill(Number.POSITIVE_INFINITY)
      for (let first = 0, end = Math.ceil(own.count / tilePoints); first < end; first += cachedTiles)
        for (let at = 0; at < clusters.length; at++)
          searchTiles(clusters[at], first, Math.min(end, first + cachedTiles), distances, keys, at)
    },
    merge(gone, kept) {
      own.remove(gone, ownSizes)
      sizes[kept] += sizes[gone]
      const slot = own.slots[kept]
      for (let j = 0, at = kept * width; j < width; j++, at++) {
        centres[at] += (centres[gone * width + j] - centres[at]) * (sizes[gone] / sizes[kept])
        if (slot >= 0) tiles[placeInTiles(slot, width) + j * tilePoints] = centres[at]
      }
      if (slot >= 0) ownSizes[slot] = sizes[kept]
    },
  }
}

/** Single linkage by Prim's algorithm. `nearest` adds a row to the spanning tree, and finds the row that is nearest to the tree. */
export function spanningLinks(points: Points, memory: LinkMemory, share: Share): Pick<Links, 'nearest'> {
  const { tiles, queries, into } = memory
  const own = new OwnPoints(points, tiles, share)
  const fromTree = new Float64Array(own.count).fill(Number.POSITIVE_INFINITY)
  const measure = tileDistances(memory, points.width, points)
  return {
    nearest(row, _, found) {
      own.remove(row, fromTree)
      copyPoint(points, row, queries, 0)
      measure(own.count, 1)
      let least = Number.POSITIVE_INFINITY
      let best = -1
      for (let slot = 0, end = own.count; slot < end; slot++) {
        if (into[slot] < fromTree[slot]) fromTree[slot] = into[slot]
        if (fromTree[slot] > least || (fromTree[slot] === least && own.points[slot] > best)) continue
        least = fromTree[slot]
        best = own.points[slot]
      }
      found.cluster = best
      found.distance = least
    },
  }
}
