import { ConfigError, DataError } from '../../base/errors.ts'
import { type Dendrogram, dendrogramOf } from './parts/dendrogram.ts'
import {
  type Found,
  layOutLinks,
  type Linkage,
  linkageNames,
  type Links,
  mostStoredRows,
  spanningLinks,
  storesPairs,
  wardLinks,
  winsTie,
} from './parts/linkages.ts'
import { type Metric, metricNames, pointsOf, widthOfPoints } from './parts/points.ts'
import { linksByDistance, storedLinks } from './parts/stored-links.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { requireMemory } from '../../base/memory/machine.ts'
import type { Site, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { clusteringSystem } from './parts/clustering-system.ts'

/**
 * Use this system for a hierarchy of clusters, which you can cut at any number of clusters or at any distance.
 *
 *   follow    append the nearest cluster of the chain's last one     each worker among its clusters; one all-reduce of 2p numbers
 *   merge     the last two, if each is the other's nearest           on every worker
 *
 * Single linkage grows a minimum spanning tree instead, with the same search.
 */
export const hacChain = defineRoleSystem({
  ...clusteringSystem,
  id: 'hac-chain',
  title: 'Agglomerative clustering by nearest-neighbour chains',
  module: import.meta.url,
  learns: 'dendrogram',
  summary: 'Each worker searches its own clusters for the nearest neighbour. Two clusters merge if each is the nearest of the other.',
  reference: {
    authors: 'Murtagh; Olson',
    title: 'A survey of recent advances in hierarchical clustering algorithms; Parallel algorithms for hierarchical clustering',
    venue: 'The Computer Journal; Parallel Computing',
    year: 1983,
  },
  rung: 'bit',
  evaluates: 'the mean distance of a merge',
  bytesPerStep: 'at most 3n·2p·8·2(p−1)/p, once',
  workloads: ['hac/blobs'],
  deviations: [
    'Complete and average linkage store the distances between all pairs, as does Ward’s linkage for few rows. Rank 0 then searches alone.',
  ],
  tuning: 'The time grows with rows² × columns. The workers synchronise at every search, so they help only if rows × columns is large.',
  rows: 'all',
  replicated: true,
  options: {
    linkage: option.choice(linkageNames, { default: 'ward', doc: 'the distance between clusters' }),
    distance: option.choice(metricNames, { default: 'euclidean', doc: 'the distance between rows; ward needs euclidean' }),
  },
  metric: { name: 'merge distance', better: 'lower' },
  layOut({ rows, width, worldSize, options: { linkage, distance } }, allocate) {
    requireLinkable('hac-chain', linkage, distance, rows, width)
    return layOutLinks(storesPairs(linkage, rows, width) ? rows : Math.ceil(rows / worldSize), widthOfPoints(width, distance), allocate)
  },
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { rows, memory, options } = site
      const { linkage, distance } = options
      const points = pointsOf(site.data, distance)
      const merges = roomForMerges(rows)
      if (linkage === 'single') yield* growTree(site, spanningLinks(points, memory, site), merges)
      else if (!storesPairs(linkage, rows, site.width)) yield* followChains(site, wardLinks(points, memory, site), merges)
      else yield* followChains(site, site.rank === 0 ? storedLinks(points, memory, linkage) : noLinks, merges)
      // scikit-learn orders the two nodes of a merge, except in its own code for single linkage, which has no cosine distance.
      const { children, distances } = dendrogramOf(merges.rows, merges.distances, linkage !== 'single' || distance === 'cosine')
      const state = { children: { shape: [rows - 1, 2], values: children }, distances: { shape: [rows - 1], values: distances } }
      site.endIf(true)
      yield* site.step(distances.reduce((a, b) => a + b, 0) / (rows - 1), state)
      return { state }
    },
  },
})

/**
 * @throws {ConfigError} if the linkage does not suit the distance or the number of rows
 * @throws {MemoryError} if the distances between all pairs do not fit into the free memory
 */
export function requireLinkable(who: string, linkage: Linkage, metric: Metric, rows: number, width: number): void {
  if (linkage === 'ward' && metric !== 'euclidean')
    throw new ConfigError(`${who}: ward linkage cannot use this distance — expected euclidean, got ${metric} (use average linkage)`)
  if (rows < 2) throw new ConfigError(`${who}: too few rows to merge — expected at least 2, got ${rows}`)
  if (!storesPairs(linkage, rows, width)) return
  const fix = linkage === 'ward' ? 'use fewer rows' : 'use ward or single linkage, or fewer rows'
  if (rows > mostStoredRows)
    throw new ConfigError(
      `${who}: ${linkage} linkage stores the distances between all pairs of rows — expected at most ${mostStoredRows} rows, got ${rows} (${fix})`,
    )
  requireMemory(4 * rows * rows, `the distances between ${rows} rows`, undefined, fix)
}

/** Average linkage of `count` items with any distance, on the calling worker alone. @param distance - Is called with b < a */
export function* averageLinkage({ sum }: Workers, count: number, distance: (a: number, b: number) => number): Task<Dendrogram> {
  const merges = roomForMerges(count)
  yield* followChains({ rank: 0, worldSize: 1, sum }, linksByDistance(count, distance, 'average'), merges)
  return dendrogramOf(merges.rows, merges.distances, true)
}

/** The merges in the order in which they are found: a row from each of the two clusters, and their distance. */
const roomForMerges = (count: number) => ({ rows: new Int32Array(2 * (count - 1)), distances: new Float64Array(count - 1) })
type Merges = ReturnType<typeof roomForMerges>

/** The view of a worker without clusters. */
const noLinks: Links = {
  nearest(_cluster, _preferred, found) {
    found.distance = Number.POSITIVE_INFINITY
  },
  merge: () => undefined,
}

type Workers = Pick<Site, 'rank' | 'worldSize' | 'sum'>

/** Replaces what this worker has found by the nearest cluster of all workers. @param all - Two numbers for each worker */
function* agree({ rank, sum }: Workers, found: Found, preferred: number, all: F64): Task {
  all.fill(0)
  all[2 * rank] = found.cluster
  all[2 * rank + 1] = found.distance
  yield* sum(all)
  for (let at = 0; at < all.length; at += 2) {
    if (all[at + 1] > found.distance || (all[at + 1] === found.distance && !winsTie(all[at], found.cluster, preferred))) continue
    found.cluster = all[at]
    found.distance = all[at + 1]
  }
}

function requireMeasured({ distance }: Found): void {
  if (!Number.isFinite(distance))
    throw new DataError(
      `hac-chain: rows cannot be compared — expected distances that fit into float64, got ${distance} (scale the columns)`,
    )
}

function* growTree(workers: Workers, links: Pick<Links, 'nearest'>, { rows, distances }: Merges): Task {
  const [found, all] = [{ cluster: 0, distance: 0 }, new Float64Array(2 * workers.worldSize)]
  for (let merge = 0; merge < distances.length; merge++) {
    rows[2 * merge] = found.cluster
    links.nearest(found.cluster, -1, found)
    if (workers.worldSize > 1) yield* agree(workers, found, -1, all)
    requireMeasured(found)
    rows[2 * merge + 1] = found.cluster
    distances[merge] = found.distance
  }
}

function* followChains(workers: Workers, links: Links, { rows, distances }: Merges): Task {
  const [found, all] = [{ cluster: 0, distance: 0 }, new Float64Array(2 * workers.worldSize)]
  const isGone = new Uint8Array(distances.length + 1)
  const chain: number[] = []
  for (let merge = 0, first = 0; merge < distances.length; ) {
    while (isGone[first]) first++
    if (chain.length === 0) chain.push(first)
    const last = chain[chain.length - 1]
    const previous = chain.length > 1 ? chain[chain.length - 2] : -1
    links.nearest(last, previous, found)
    if (workers.worldSize > 1) yield* agree(workers, found, previous, all)
    requireMeasured(found)
    if (found.cluster !== previous) {
      // Rounding in a merge can lead the chain back into itself. It then starts again.
      if (chain.includes(found.cluster)) chain.length = 0
      chain.push(found.cluster)
      continue
    }
    chain.length -= 2
    const gone = Math.min(last, previous)
    const kept = Math.max(last, previous)
    links.merge(gone, kept)
    isGone[gone] = 1
    rows[2 * merge] = gone
    rows[2 * merge + 1] = kept
    distances[merge++] = found.distance
  }
}
