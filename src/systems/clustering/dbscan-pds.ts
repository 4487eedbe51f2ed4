import { blockRange } from '../../base/block-range.ts'
import { layOutTree, leafPoints, plantForest, treeSearches } from '../../base/kernels/point-tree.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { F64, I32 } from '../../base/memory/dtype.ts'
import type { Site } from '../../engine/roles/role.ts'
import { buildTree, fillLeaves, orderPoints, resetWitnesses } from './parts/build-tree.ts'
import { metricNames, pointsOf, widthOfPoints, withoutRoot } from './parts/points.ts'
import { fillBorder, gatherBoxes, gatherPoints } from './parts/tree-regions.ts'
import { defineRoleSystem, option } from '../define.ts'
import { clusteringSystem } from './parts/clustering-system.ts'

/** Without regions, each worker gets this many blocks of leaves. More blocks balance the work better, but have more neighbours on other workers. */
const blocksPerWorker = 8

type Ask = (leaf: number, bits: number, firstOfBlock: number) => void

/**
 * Use this system to find clusters of any shape, and the noise between them, without knowing their number.
 *
 *   tree      split the rows at medians                        each worker for its subtrees; one all-gather of the order
 *   region    copy the own leaves, and those within eps        one all-gather of the boxes
 *   core      x has at least minSamples rows within eps        each worker for its rows; one all-reduce of a bit per row
 *   cluster   unite core rows within eps of each other         each worker in its own union-find forest; the forests are merged
 *   border    the first cluster with a core row within eps     each worker for its rows; the other rows are noise
 */
export const dbscanPds = defineRoleSystem({
  ...clusteringSystem,
  id: 'dbscan-pds',
  title: 'Parallel DBSCAN with disjoint sets',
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
  rung: 'bit',
  evaluates: 'the fraction of the rows that are in a cluster',
  bytesPerStep: 'about (8 + d)·n·(p−1)/p for the tree and the forests, or 12·n·(p−1)/p without regions, and 8 for each border row, once',
  workloads: ['dbscan/blobs'],
  deviations: [
    'Every process stores all rows, so the workers exchange row numbers and boxes instead of rows. The forests are merged in two exchanges.',
    'Each worker has one region of the space only if there are more than two workers and fewer than eight columns. Otherwise, and on threads, they take turns on the whole tree.',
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
    taken: allocate('int32', 3, 'taken blocks'),
  }),
  roles: {
    *site(site) {
      if (site.firstStep > 0) return { state: site.resumed! }
      const { data, rows, rank, worldSize, inPlace } = site
      const { eps, minSamples, distance, power } = site.options
      const { tree: ownTree, parents, labels } = site.memory
      const tree = { ...ownTree, tiles: shared(site, ownTree.tiles), boxes: shared(site, ownTree.boxes) }
      const taken = shared(site, site.memory.taken)
      const { order, members } = tree
      // The cosine distance between all-zero rows is 1, so they are kept apart if eps is smaller.
      const points = pointsOf(data, distance, power, eps < 1 ? (row) => 2 * (row + 1) : undefined)
      const { width } = points
      const ownLeaves = blockRange(members.length, worldSize, rank)
      const limit = withoutRoot(eps, distance, points.power)
      // In many columns, most leaves border on every region. Threads share one tree, and two workers gain more from a good balance.
      const hasRegions = !inPlace && worldSize > 2 && tree.codes.length === 0
      orderPoints(points, ownTree, ownLeaves)
      yield* gatherPoints(site, order)
      fillLeaves(points, tree, inPlace || hasRegions ? ownLeaves : undefined)
      inPlace?.meet(0, 0)
      if (hasRegions) yield* gatherBoxes(site, tree, width)
      buildTree(points, tree)
      if (hasRegions) fillBorder(points, tree, ownLeaves, limit)
      const weights = data.weight && site.memory.weights
      if (weights) for (let at = 0; at < rows; at++) weights[at] = data.weight![order[at]]
      const search = treeSearches(tree, width, points.power, limit)
      const { answers } = search

      /** Calls `ask` for this worker's leaves that have a bit in `asking`. Threads take the next free block, by the counter of the pass. */
      const eachLeaf = (pass: number, asking: Int32Array, ask: Ask): void => {
        const askBlock = (first: number, end: number): void => {
          for (let leaf = first; leaf < end; leaf++) if (asking[leaf] !== 0) ask(leaf, asking[leaf], first)
        }
        if (hasRegions) return askBlock(ownLeaves.start, ownLeaves.end)
        for (let turn = 0, blocks = worldSize === 1 ? 1 : blocksPerWorker * worldSize; ; turn++) {
          // Later leaves have more leaves to join, so they come first, and every second turn reverses the order of the workers.
          const next = inPlace ? Atomics.add(taken, pass, 1) : turn * worldSize + (turn % 2 === 0 ? rank : worldSize - 1 - rank)
          if (next >= blocks) return
          const [first, end] = [blocks - 1 - next, blocks - next].map((block) => Math.floor((block * asking.length) / blocks))
          askBlock(first, end)
        }
      }

      const [cores, others] = [new Int32Array(members.length), new Int32Array(members.length)]
      eachLeaf(0, members, (leaf, bits) => {
        cores[leaf] = search.count(leaf, bits, weights, minSamples)
        eachBit(bits & ~cores[leaf], (q) => {
          if (weights || answers[q] > 1) others[leaf] |= 1 << q
        })
      })
      yield* site.sum(cores)

      const forest = plantForest(tree, parents)
      members.set(cores)
      // The later leaf of each pair joins it. After the pairs within blocks, the clusters are almost complete, so searches skip most leaves.
      const within: Ask = (leaf, bits, first) => search.join(leaf, bits, parents, first, leaf + 1)
      const between: Ask = (leaf, bits, first) => search.join(leaf, bits, parents, 0, first)
      for (const [pass, join] of [within, between].slice(0, worldSize).entries()) {
        const own = forest.linksOf(() => eachLeaf(1 + pass, cores, join))
        // The forests of regions do not overlap, so only the links across their borders must be added one by one.
        if (hasRegions && join === within) yield* gatherPoints(site, parents)
        else if (worldSize > 1) for (const links of (yield* site.gather(own)).toSpliced(rank, 1)) forest.addLinks(links)
      }
      const coreRows = forest.numberClusters(labels)
      const clusters = parents

      /** Pairs of a border row and its cluster. */
      const borders: number[] = []
      resetWitnesses(tree, clusters)
      others.forEach((bits, leaf) => {
        if (bits === 0) return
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

/** On threads, rank 0's version of an array of `site.memory`. */
function shared<A extends F64 | I32>({ rank, inPlace }: Site, own: A): A {
  return Reflect.construct(own.constructor, [own.buffer, own.byteOffset - rank * (inPlace?.stride ?? 0), own.length])
}

function eachBit(bits: number, visit: (bit: number) => void): void {
  for (let left = bits; left !== 0; left &= left - 1) visit(31 - Math.clz32(left & -left))
}
