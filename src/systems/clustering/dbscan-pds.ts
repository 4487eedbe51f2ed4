import { layOutTree, leafPoints, plantForest, treeSearches } from '../../base/kernels/point-tree.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { U8 } from '../../base/memory/dtype.ts'
import type { Site, Task } from '../../engine/roles/role.ts'
import { buildTree, orderPoints, resetWitnesses } from './parts/build-tree.ts'
import { metricNames, pointsOf, widthOfPoints, withoutRoot } from './parts/points.ts'
import { defineRoleSystem, option } from '../define.ts'

/** Each worker gets this many blocks of leaves. More blocks balance the work better, but have more neighbours on other workers. */
const blocksPerWorker = 4

/**
 * Use this system to find clusters of any shape, and the noise between them, without knowing their number.
 *
 *   tree      split the rows at medians                        each worker for its subtrees; one all-reduce of the order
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
  bytesPerStep: 'about 12·n·2(p−1)/p for the tree and the forests, and 8·(p−1) for each border row of a worker, once',
  faultOutcome: 2,
  workloads: ['dbscan/blobs'],
  deviations: [
    'Every worker stores all rows, and the forests are merged in two exchanges.',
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
    labels: allocate('int32', rows, 'labels'),
    weights: allocate('float64', rows, 'weights'),
  }),
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { data, rows, rank, worldSize } = site
      const { eps, minSamples, distance, power } = site.options
      const { tree, parents, labels } = site.memory
      const { order, members } = tree
      // The cosine distance between all-zero rows is 1, so they are kept apart if eps is smaller.
      const points = pointsOf(data, distance, power, eps < 1 ? (row) => 2 * (row + 1) : undefined)
      const { width } = points
      orderPoints(points, tree, worldSize, rank)
      yield* site.sum(order)
      buildTree(points, tree)
      const weights = data.weight && site.memory.weights
      if (weights) for (let at = 0; at < rows; at++) weights[at] = data.weight![order[at]]
      const search = treeSearches(tree, width, points.power, withoutRoot(eps, distance, points.power))
      const { answers } = search

      /** Calls `ask` for each of this worker's leaves, unless `asking` has no bit for it. */
      const eachLeaf = (asking: Int32Array, ask: (leaf: number, bits: number) => void): void => {
        const firstLeafOf = (block: number): number => Math.floor((block * asking.length) / (blocksPerWorker * worldSize))
        for (let turn = 0; turn < blocksPerWorker; turn++) {
          // Later leaves have more leaves to join, so every second turn reverses the order of the workers.
          const block = turn * worldSize + (turn % 2 === 0 ? rank : worldSize - 1 - rank)
          for (let leaf = firstLeafOf(block), end = firstLeafOf(block + 1); leaf < end; leaf++)
            if (asking[leaf] !== 0) ask(leaf, asking[leaf])
        }
      }

      const [cores, others] = [new Int32Array(members.length), new Int32Array(members.length)]
      eachLeaf(members, (leaf, bits) => {
        cores[leaf] = search.count(leaf, bits, weights, minSamples)
        eachBit(bits & ~cores[leaf], (q) => {
          if (weights || answers[q] > 1) others[leaf] |= 1 << q
        })
      })
      const ownCores = cores.slice()
      yield* site.sum(cores)

      const forest = plantForest(tree, parents)
      // Workers first join their own rows. The clusters are then almost complete, so searches among the other rows skip most leaves.
      for (const some of worldSize > 1 ? [ownCores, cores.map((bits, leaf) => bits & ~ownCores[leaf])] : [cores]) {
        members.set(some)
        const own = forest.linksOf(() => eachLeaf(cores, (leaf, bits) => search.join(leaf, bits, parents)))
        if (worldSize > 1) for (const links of yield* linksOfOthers(site, own)) forest.addLinks(links)
      }
      members.set(cores)
      const coreRows = forest.numberClusters(labels)
      const clusters = parents

      /** Pairs of a border row and its cluster. */
      const borders: number[] = []
      resetWitnesses(tree, clusters)
      eachLeaf(others, (leaf, bits) => {
        search.lowest(leaf, bits, clusters)
        eachBit(bits, (q) => {
          if (answers[q] < rows) borders.push(order[leaf * leafPoints + q], answers[q])
        })
      })
      let clustered = coreRows.length
      for (const { buffer } of yield* site.gather(bytesOf(new Int32Array(borders)))) {
        const pairs = new Int32Array(buffer)
        for (let at = 0; at < pairs.length; at += 2) labels[pairs[at]] = pairs[at + 1]
        clustered += pairs.length / 2
      }

      const state = { labels: { shape: [rows], values: labels }, coreRows: { shape: [coreRows.length], values: coreRows } }
      site.endIf(true)
      yield* site.step(clustered / rows, state)
      return { state }
    },
  },
})

/** Exchanges links by a sum, which is faster than `site.gather` for long lists, and does not pad them to the longest one. */
function* linksOfOthers({ rank, worldSize, sum }: Site, own: U8): Task<U8[]> {
  const starts = new Float64Array(worldSize + 1).fill(own.length, rank + 1)
  yield* sum(starts)
  const all = new Uint8Array(starts[worldSize])
  all.set(own, starts[rank])
  yield* sum(new Int32Array(all.buffer))
  return Array.from({ length: worldSize }, (_, each) => all.subarray(starts[each], starts[each + 1])).toSpliced(rank, 1)
}

function eachBit(bits: number, visit: (bit: number) => void): void {
  for (let left = bits; left !== 0; left &= left - 1) visit(31 - Math.clz32(left & -left))
}
