import { blockRange } from '../../base/block-range.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import { type ClusteredColumns, LabelGrid } from './parts/label-grid.ts'
import { centresState, knownCentres, layOutLocalMeans, LocalMeans, meansOfLabels } from './parts/local-means.ts'
import { packLabels, unpackLabels } from './parts/packed-labels.ts'
import { seedOnAllRows } from './parts/seed-centres.ts'
import { shifted } from './parts/shifted.ts'
import { defineRecord } from '../../engine/roles/records.ts'
import type { Outcome, State } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem } from '../define.ts'
import { meansSystem, wholeMeansOptions } from './parts/clustering-system.ts'

const localFields = { centres: 'float64[]', labels: 'uint8[]' } as const
const localTable = defineRecord('local', localFields)
const messages = defineMessages({
  local: localFields,
  final: { labels: 'uint8[]' },
  means: { inertia: 'float64', centres: 'float64[]' },
})

/**
 * Use this system for k-means if the workers own different columns of the same rows. They send a few bits per row instead of the columns.
 *
 *   step 1   worker l   G_l, label_l ← k-means on its columns
 *   step 2   worker l   send G_l and label_l to rank 0
 *            rank 0     cell (a_1 … a_p) ← the point (G_1[a_1] … G_p[a_p]), weighted by the number of rows with these labels
 *                       cluster the cells by weighted k-means;  send the cluster of each row to all
 *            worker l   send its columns of the means of these clusters
 *
 * If both k-means are exact, the inertia is at most 9 times the least possible.
 */
export const kmDistdim = defineRoleSystem({
  ...meansSystem,
  id: 'km-distdim',
  title: 'K-means with distributed dimensions',
  module: import.meta.url,
  summary: 'Each worker clusters its own columns. Rank 0 then clusters the weighted combinations of their labels.',
  reference: { authors: 'Ding, Liu, Huang, Li', title: 'K-Means Clustering with Distributed Dimensions', venue: 'ICML', year: 2016 },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the inertia of all rows in their clusters',
  bytesPerStep: '2⌈n·⌈log₂ k⌉/8⌉ + 16k·d_l + 36 between rank 0 and a worker with d_l columns of n rows, in the second of two steps',
  recovery: { fixedWorkers: 'each worker clusters its own columns' },
  workloads: ['kmeans/blobs-wide', 'kmeans/yearprediction'],
  deviations: [
    'The grid is our reading of the abstract. It counts all rows; the paper also describes a version that samples them.',
    'The second exchange is ours. It replaces the centres of the cells by the exact means, which never raises the inertia.',
    'A row belongs to the cluster of its cell, which is not always that of the nearest centre.',
  ],
  tuning:
    'Scale the columns first, or the worker with the widest columns decides alone. If the inertia is too high, use fewer workers, or continue from the centres with `km-lloyd`.',
  rows: 'columns',
  options: wholeMeansOptions,
  layOut: (shape, allocate) => ({
    ...layOutLocalMeans({ ...shape, width: Math.ceil(shape.width / shape.worldSize) }, shape.options.k, allocate),
    distances: allocate('float64', 2 * shape.rows, 'distances'),
  }),
  roles: {
    *holder(site) {
      const { data, range, rows: n, width: d, rank, worldSize: p, options } = site
      const { k } = options
      const { send, receive } = messages.on(site)
      const given = knownCentres(undefined, site.input)
      const columnsOf = (worker: number): number[] => indicesOf(blockRange(d, p, worker), k, d)
      if (site.firstStep > 1) return rank === 0 ? resultOf(site.resumed as State) : {}

      let [local] = localTable.fromState(site.resumed)
      if (local === undefined) {
        const means = new LocalMeans(site, site.memory, k)
        if (given) means.startAt(columnsOf(rank).map((at) => given[at]))
        else seedOnAllRows(site, n, means, site.memory.distances, site.rng(1))
        const inertia = means.converge(range, options).at(-1) as number
        local = { centres: Float64Array.from(means.centres), labels: packLabels(means.labels, k) }
        if (!(yield* site.step(inertia, localTable.toState([local]), 'later'))) return {}
      }
      if (site.maxSteps < 2) return {}
      const own = Float64Array.from(local.centres)

      if (rank > 0) {
        yield* send(0, 'local', local)
        const labels = unpackLabels((yield* receive('final')).labels, n, k)
        yield* send(0, 'means', { inertia: meansOfLabels(data, labels, own), centres: own })
        yield* site.step(Number.NaN, {})
        return {}
      }

      const blocks: ClusteredColumns[] = []
      for (let from = 0; from < p; from++) {
        const { centres, labels } = from === 0 ? local : yield* receive('local', from)
        blocks.push({ centres, labels: unpackLabels(labels, n, k) })
      }
      const grid = new LabelGrid(blocks, k)
      const centres = given ? shifted(given, -data.shift, new Float64Array(k * d)) : grid.seed(site.rng(2))
      const labels = grid.cluster(centres, options)
      const final = { labels: packLabels(labels, k) }
      for (let to = 1; to < p; to++) yield* send(to, 'final', final)

      let inertia = 0
      for (let from = 0; from < p; from++) {
        const part = from === 0 ? { inertia: meansOfLabels(data, labels, own), centres: own } : yield* receive('means', from)
        inertia += part.inertia
        for (const [i, at] of columnsOf(from).entries()) centres[at] = part.centres[i]
      }
      const state = {
        ...centresState(centres, k, data.shift, site.memory.centers instanceof Float64Array),
        labels: { shape: [n], values: labels },
      }
      yield* site.step(inertia, state)
      return resultOf(state)
    },
  },
})

/** The places of a block of columns in the centres `[k, d]`. */
function indicesOf({ start, end }: RowRange, k: number, d: number): number[] {
  const width = end - start
  return Array.from({ length: k * width }, (_, i) => Math.floor(i / width) * d + start + (i % width))
}

function resultOf({ labels, ...state }: State): Outcome {
  return { state, ofRows: { labels: labels.values as Int32Array } }
}
