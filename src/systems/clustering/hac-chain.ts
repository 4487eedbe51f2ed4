import { ConfigError } from '../../base/errors.ts'
import { type Dendrogram, dendrogramOf, type Merges, requireMeasured, roomForMerges } from './parts/dendrogram.ts'
import {
  layOutLinks,
  type Linkage,
  linkageNames,
  type Links,
  mostStoredRows,
  spanningLinks,
  storesPairs,
  wardLinks,
  type LinkMemory,
} from './parts/linkages.ts'
import { type Metric, metricNames, pointsOf, widthOfPoints } from './parts/points.ts'
import { linksByDistance, storedLinks } from './parts/stored-links.ts'
import { followManyChains } from './parts/many-chains.ts'
import { requireMemory } from '../../base/memory/machine.ts'
import type { Site, Task } from '../../engine/roles/role.ts'
import { passDown } from '../../engine/roles/rank-tree.ts'
import { defineRoleSystem, option } from '../define.ts'
import { clusteringSystem } from './parts/clustering-system.ts'

/**
 * Use this system for a hierarchy of clusters, which you can cut at any number of clusters or at any distance.
 *
 *   follow    append the nearest cluster of a chain's last one     each worker among its clusters; two minimums for up to 128 chains
 *   merge     the last two, if each is the other's nearest         on every worker
 *
 * Single linkage grows a minimum spanning tree instead, one row at a time.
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
  bytesPerStep: 'about 3n·12·2(p−1)/p, once; 16n(p−1) for single linkage; none if rank 0 searches alone',
  workloads: ['hac/blobs'],
  deviations: [
    'Complete and average linkage store the distances between all pairs, as does Ward’s linkage for few rows. Rank 0 then searches alone, as it does for single linkage on a small table.',
    'Ward’s linkage follows many chains at once, and merges all their reciprocal nearest neighbours in one round. So it may break ties differently from a single chain.',
  ],
  tuning:
    'The time grows with rows² × columns. With single linkage, the workers synchronise for every row, so they help only if rows × columns is large.',
  rows: 'all',
  replicated: true,
  options: {
    linkage: option.choice(linkageNames, { default: 'ward', doc: 'the distance between clusters' }),
    distance: option.choice(metricNames, { default: 'euclidean', doc: 'the distance between rows; ward needs euclidean' }),
  },
  metric: { name: 'merge distance', better: 'lower' },
  layOut({ rows, width, worldSize, options: { linkage, distance } }, allocate) {
    requireLinkable('hac-chain', linkage, distance, rows, width)
    return layOutLinks(searchesAlone(linkage, rows, width) ? rows : Math.ceil(rows / worldSize), widthOfPoints(width, distance), allocate)
  },
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { rank, rows } = site
      const { linkage, distance } = site.options
      const isAlone = searchesAlone(linkage, rows, site.width)
      const merges = roomForMerges(rows)
      if (!isAlone || rank === 0) yield* findMerges(isAlone ? { ...site, worldSize: 1 } : site, linkage, distance, merges)
      // A collective could time out during a long search of rank 0, so the others wait for a message.
      if (isAlone) yield* passDown(site, new Uint8Array(0))
      site.endIf(true)
      if (rank > 0) {
        yield* site.step(0, {})
        return {}
      }
      // scikit-learn orders the two nodes of a merge, except in its own code for single linkage, which has no cosine distance.
      const { children, distances } = dendrogramOf(merges.rows, merges.distances, linkage !== 'single' || distance === 'cosine')
      const state = { children: { shape: [rows - 1, 2], values: children }, distances: { shape: [rows - 1], values: distances } }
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
export function averageLinkage(count: number, distance: (a: number, b: number) => number): Dendrogram {
  const merges = roomForMerges(count)
  followChain(linksByDistance(count, distance, 'average'), merges)
  return dendrogramOf(merges.rows, merges.distances, true)
}

/** Up to this many values in a table, one search takes no longer than a collective. */
const fewValues = 2 ** 15

function searchesAlone(linkage: Linkage, rows: number, width: number): boolean {
  return linkage === 'single' ? rows * width <= fewValues : storesPairs(linkage, rows, width)
}

function* findMerges(site: Site<LinkMemory>, linkage: Linkage, metric: Metric, merges: Merges): Task {
  const points = pointsOf(site.data, metric)
  if (linkage === 'single') yield* growTree(site, spanningLinks(points, site.memory, site), merges)
  else if (storesPairs(linkage, site.rows, site.width)) followChain(storedLinks(points, site.memory, linkage), merges)
  else yield* followManyChains(site, wardLinks(points, site.memory, site), merges)
}

function* growTree({ rank, worldSize, gatherBlocks }: Site, links: Pick<Links, 'nearest'>, { rows, distances }: Merges): Task {
  const [found, all] = [{ cluster: 0, distance: 0 }, new Float64Array(2 * worldSize)]
  for (let merge = 0; merge < distances.length; merge++) {
    rows[2 * merge] = found.cluster
    links.nearest(found.cluster, -1, found)
    all[2 * rank] = found.cluster
    all[2 * rank + 1] = found.distance
    if (worldSize > 1) yield* gatherBlocks(all)
    for (let at = 0; at < all.length; at += 2) {
      if (all[at + 1] > found.distance || (all[at + 1] === found.distance && all[at] >= found.cluster)) continue
      found.cluster = all[at]
      found.distance = all[at + 1]
    }
    requireMeasured(found.distance)
    rows[2 * merge + 1] = found.cluster
    distances[merge] = found.distance
  }
}

function followChain(links: Links, { rows, distances }: Merges): void {
  const found = { cluster: 0, distance: 0 }
  const isGone = new Uint8Array(distances.length + 1)
  const chain: number[] = []
  for (let merge = 0, first = 0; merge < distances.length;) {
    while (isGone[first]) first++
    if (chain.length === 0) chain.push(first)
    const last = chain[chain.length - 1]
    const previous = chain.length > 1 ? chain[chain.length - 2] : -1
    links.nearest(last, previous, found)
    requireMeasured(found.distance)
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
