import { forestFrom, forestMeans, GrowingForest } from '../../learners/trees/forest.ts'
import { anomalyScores, layOutIsolation, openIsolation } from '../../learners/trees/isolation.ts'
import { decodeTrees, encodeTree } from '../../learners/trees/tree.ts'
import { defineRoleSystem, option } from '../define.ts'
import { collectTrees } from './collect-trees.ts'

/**
 * Isolation forest: rows that few splits by chance set apart are odd.
 *
 *   tree t:  draw ψ rows;  split a column by chance, between its lowest and highest value, ⌈log₂ ψ⌉ deep
 *   score    2^(−h/c(ψ)), h the mean path to a row's leaf, c that of a search that fails
 */
export const adIforest = defineRoleSystem({
  id: 'ad-iforest',
  title: 'Isolation forest over ranks',
  family: 'ensembles',
  module: import.meta.url,
  learns: 'isolation',
  summary: 'Ranks grow small trees by chance; rows that are soon alone in them are odd.',
  reference: { authors: 'Liu, Ting, Zhou', title: 'Isolation forest', venue: 'ICDM', year: 2008 },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the last tree: the mean score of up to 1,000 rows',
  bytesPerStep: '(12 + 16(L−1) + 4L + 8d)·(p−1)/p for trees of L leaves, d columns',
  faultOutcome: 2,
  workloads: ['forest/waveform', 'kmeans/blobs'],
  deviations: ['Rows of weight 0 are not drawn; other weights change nothing.'],
  tuning: 'Take more steps while scores still change from one seed to another; raise samples where odd rows lie close to others.',
  replicated: true,
  takesMissing: true,
  takesWeights: true,
  rows: 'all',
  options: {
    samples: option.integer({ default: 256, min: 1, doc: 'ψ: rows of a tree' }),
    columns: option.integer({ default: 0, min: 0, doc: 'columns that a tree looks at, drawn for each (0: all)' }),
  },
  metric: { name: 'score', better: 'lower' },
  layOut: ({ options, rows, width, featureDtype }, allocate) =>
    layOutIsolation(Math.min(rows, options.samples), { width: columnsOf(width, options), featureDtype }, allocate),
  roles: {
    *grower(site) {
      const { rank, firstStep, maxSteps, width: d, rows: n, options, data } = site
      // Rows without weight are not drawn, so the mean path is that of the others.
      const samples = Math.min(data.weight?.filter((weight) => weight > 0).length ?? n, options.samples)
      const grow = openIsolation(site, samples, columnsOf(d, options))
      const learned = new GrowingForest(d, rank === 0 && site.resumed ? forestFrom(site.resumed) : undefined)
      const trees = collectTrees(site, (t) => ({ tree: encodeTree(grow(t)), gains: new Float64Array(d) }))
      const some = Float64Array.from(data.features.subarray(0, Math.min(n, 1000) * d), (value) => value * data.scale + data.shift)
      const state = () => ({ ...learned.state, samples: { shape: [1], values: Float64Array.of(samples) } })
      let score = 0.5
      for (let t = firstStep, goesOn = t < maxSteps; goesOn; t++) {
        const next = yield* trees(t)
        if (next) {
          learned.add(next.tree, next.gains)
          const own = anomalyScores(forestMeans({ trees: decodeTrees(next.tree) }, some, d), samples)
          score = own.reduce((a, b) => a + b, 0) / own.length
        }
        goesOn = yield* site.step(score, state)
      }
      return { state: state() }
    },
  },
})

function columnsOf(d: number, { columns }: { readonly columns: number }): number {
  return columns === 0 ? d : Math.min(d, columns)
}
