import { forestFrom, forestMeans, GrowingForest } from './parts/forest.ts'
import { anomalyScores, layOutIsolation, openIsolation } from './parts/isolation.ts'
import { decodeTrees, encodeTree } from './parts/tree.ts'
import { defineRoleSystem, option } from '../define.ts'
import { collectTrees, forestSystem } from './parts/collect-trees.ts'

/**
 * Use this system to find outliers in a table without labels.
 *
 *   tree t:  sample ψ rows;  split a random column at a random value within its range, up to depth ⌈log₂ ψ⌉
 *   score    2^(−h/c(ψ)), where h is the mean depth of a row and c the mean depth of an unsuccessful search
 */
export const adIforest = defineRoleSystem({
  ...forestSystem,
  id: 'ad-iforest',
  title: 'Distributed isolation forest',
  module: import.meta.url,
  learns: 'isolation',
  summary: 'Detects outliers: rows that a few random splits isolate.',
  reference: { authors: 'Liu, Ting, Zhou', title: 'Isolation forest', venue: 'ICDM', year: 2008 },
  evaluates: 'the mean anomaly score of up to 1000 rows in the last tree',
  bytesPerStep: '(12 + 16(L−1) + 4L + 8d)·(p−1)/p for trees with L leaves and d columns',
  workloads: ['forest/waveform', 'kmeans/blobs'],
  deviations: ['Rows with weight 0 are never sampled. Other weights have no effect.'],
  tuning:
    'Each step adds a tree. Take more steps if the scores still depend on the seed. Raise `samples` if outliers are close to normal rows.',
  options: {
    samples: option.integer({ default: 256, min: 1, doc: 'ψ, rows per tree' }),
    columns: option.integer({ default: 0, min: 0, doc: 'number of random columns per tree; 0: all' }),
  },
  epochsPerStep: ({ samples }, rows) => Math.min(1, samples / rows),
  metric: { name: 'score', better: 'lower' },
  layOut: ({ options, rows, width, featureDtype }, allocate) =>
    layOutIsolation(Math.min(rows, options.samples), { width: columnsOf(width, options), featureDtype }, allocate),
  roles: {
    *grower(site) {
      const { rank, firstStep, maxSteps, width: d, rows: n, options, data } = site
      // Rows with weight 0 are never sampled, so they must not count for the expected depth.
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
