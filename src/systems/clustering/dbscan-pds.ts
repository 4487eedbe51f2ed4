import { layOutTree, leafPoints, treeSearches } from '../../base/kernels/point-tree.ts'
import { placeInTiles, tilePoints } from '../../base/kernels/tiles.ts'
import { buildTree, resetWitnesses } from './parts/build-tree.ts'
import { metricNames, pointsOf, widthOfPoints, withoutRoot } from './parts/points.ts'
import { rootOf } from './parts/root-of.ts'
import { defineRoleSystem, option } from '../define.ts'

/** Workers take turns at this many leaves, so that each gets a part of every dense region. */
const leavesPerTurn = 8

/**
 * Use this system to find clusters of any shape, and the noise between them, without knowing their number.
 *
 *   core      x has at least minSamples rows within eps        each worker for its rows; one all-reduce of a bit per row
 *   cluster   unite core rows within eps of each other         each worker in its own union-find forest; the forests are merged
 *   border    the first cluster with a core row within eps     each worker for its rows; the other rows are noise
 */
export const dbscanPds = defineRoleSystem({
  id: 'dbscan-pds',
  title: 'Parallel DBSCAN with disjoint sets',
  family: 'clustering',
  module: import.meta.url,
  learns: 'core-rows',
  summary:
    'Workers search the neighbours of their rows in a k-d tree, and connect dense rows in union-find forests, which are then merged.',
  reference: {
    authors: 'Patwary, Palsetia, Agrawal, Liao, Manne, Choudhary',
    title: 'A new scalable parallel DBSCAN algorithm using the disjoint-set data structure',
    venue: 'SC',
    year: 2012,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the fraction of the rows that are in a cluster',
  bytesPerStep: '4·n·(p−1) for the forests and 4·n·2(p−1)/p for the labels, once',
  faultOutcome: 2,
  workloads: ['dbscan/blobs'],
  deviations: [
    'Every worker stores all rows, and the forests are merged in one exchange.',
    'A border row joins the cluster with the lowest number, as in sequential DBSCAN, instead of the first one that reaches it.',
    'Searches skip the parts of the tree that are already in the same cluster, so a large `eps` costs no memory and little time.',
  ],
  tuning: 'Scale the columns first. Raise `eps` if most rows are noise, and lower it if clusters merge.',
  rows: 'all',
  replicated: true,
  takesWeights: true,
  options: {
    eps: option.number({ default: 0.5, min: 0, doc: 'largest distance between neighbours' }),
    minSamples: option.integer({ default: 5, min: 1, doc: 'number of neighbours that makes a core row, including the row itself' }),
    distance: option.choice([...metricNames, 'minkowski'], { default: 'euclidean', doc: 'the distance between rows' }),
    power: option.number({ default: 2, min: 1, doc: 'p of the Minkowski distance' }),
  },
  metric: { name: 'clustered', better: 'higher' },
  layOut: ({ rows, width, options }, allocate) => ({
    tree: layOutTree(rows, widthOfPoints(width, options.distance), allocate),
    parents: allocate('int32', rows, 'forest'),
    clusters: allocate('int32', rows, 'clusters'),
    weights: allocate('float64', rows, 'weights'),
  }),
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { data, rows, rank, worldSize } = site
      const { eps, minSamples, distance, power } = site.options
      const { tree, parents, clusters } = site.memory
      const { tiles, members } = tree
      // The cosine distance between all-zero rows is 1, so they are kept apart if eps is smaller.
      const points = pointsOf(data, distance, power, eps < 1 ? (row) => 2 * (row + 1) : undefined)
      const { width } = points
      const order = new Int32Array(rows)
      buildTree(points, tree, order)
      const weights = data.weight && site.memory.weights
      if (weights) for (let at = 0; at < rows; at++) weights[at] = data.weight![order[at]]
      const search = treeSearches(tree, width, points.power, withoutRoot(eps, distance, points.power))
      const { queries, answers } = search

      /** Makes the points of each of this worker's leaves the queries, and calls `ask` unless `asking` has no bit for them. */
      const eachLeaf = (asking: Int32Array, ask: (leaf: number, bits: number) => void): void => {
        for (let leaf = 0; leaf < asking.length; leaf++) {
          if (asking[leaf] === 0 || Math.floor(leaf / leavesPerTurn) % worldSize !== rank) continue
          for (let q = 0; q < leafPoints; q++)
            for (let j = 0, from = placeInTiles(leaf * leafPoints + q, width); j < width; j++, from += tilePoints)
              queries[q * width + j] = tiles[from]
          ask(leaf, asking[leaf])
        }
      }

      const [cores, others] = [new Int32Array(members.length), new Int32Array(members.length)]
      eachLeaf(members, (leaf, bits) => {
        search.count(leaf, bits, weights, minSamples)
        for (let q = 0; q < leafPoints; q++)
          if (answers[q] >= minSamples) cores[leaf] |= 1 << q
          else if (weights || answers[q] > 1) others[leaf] |= bits & (1 << q)
      })
      yield* site.sum(cores)

      members.set(cores)
      resetWitnesses(tree)
      for (let at = 0; at < rows; at++) parents[at] = at
      eachLeaf(cores, (leaf, bits) => search.join(leaf, bits, parents))
      const forests = worldSize > 1 ? yield* site.gather(new Uint8Array(parents.buffer, parents.byteOffset, parents.byteLength)) : []
      for (const { buffer } of forests) uniteForests(parents, new Int32Array(buffer))
      const coreRows = numberClusters(order, cores, parents, clusters)

      // A border row contributes its cluster plus 1, so that 0 means noise in the sum.
      const labels = new Int32Array(rows)
      resetWitnesses(tree, clusters)
      eachLeaf(others, (leaf, bits) => {
        search.lowest(leaf, bits, clusters)
        for (let q = 0; q < leafPoints; q++) if (answers[q] < rows) labels[order[leaf * leafPoints + q]] = answers[q] + 1
      })
      yield* site.sum(labels)
      for (let at = 0; at < rows; at++) labels[order[at]] = Math.max(clusters[at], labels[order[at]] - 1)

      const state = { labels: { shape: [rows], values: labels }, coreRows: { shape: [coreRows.length], values: coreRows } }
      site.endIf(true)
      yield* site.step(labels.reduce((sum, label) => sum + Number(label >= 0), 0) / rows, state)
      return { state }
    },
  },
})

function uniteForests(parents: Int32Array, other: Int32Array): void {
  for (let at = 0; at < other.length; at++) {
    if (other[at] === at) continue
    const [a, b] = [rootOf(parents, at), rootOf(parents, other[at])]
    parents[Math.max(a, b)] = Math.min(a, b)
  }
}

/**
 * Numbers the clusters in the order of their first core rows, and returns the core rows.
 * @param clusters - Receives the cluster at each position of the tree, or −1 if it has no core row
 */
function numberClusters(order: Int32Array, cores: Int32Array, parents: Int32Array, clusters: Int32Array): Int32Array<ArrayBuffer> {
  const positions = new Int32Array(order.length)
  for (let at = 0; at < order.length; at++) positions[order[at]] = at
  const coreRows = new Int32Array(order.length)
  let [found, next] = [0, 0]
  clusters.fill(-1)
  for (let row = 0; row < order.length; row++) {
    const at = positions[row]
    if (((cores[Math.floor(at / leafPoints)] >>> (at % leafPoints)) & 1) === 0) continue
    const root = rootOf(parents, at)
    if (clusters[root] < 0) clusters[root] = next++
    clusters[at] = clusters[root]
    coreRows[found++] = row
  }
  return coreRows.slice(0, found)
}
