import { forestFrom, GrowingForest } from './parts/forest.ts'
import { layOutIsolation, openIsolation } from './parts/isolation.ts'
import { encodeTree } from './parts/tree.ts'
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
  evaluates: 'the mean anomaly score of the rows that the last tree has sampled',
  bytesPerStep: '(20 + 16(L−1) + 4L)·(p−1)/p for trees with L leaves',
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
      const { rank, width: d, rows: n, options, data } = site
      // Rows with weight 0 are never sampled, so they must not count for the expected depth.
      const samples = Math.min(data.weight?.filter((weight) => weight > 0).length ?? n, options.samples)
      const grow = openIsolation(site, samples, columnsOf(d, options))
      const learned = new GrowingForest(d, rank === 0 && site.resumed ? forestFrom(site.resumed) : undefined)
      const state = () => ({ ...learned.state, samples: { shape: [1], values: Float64Array.of(samples) } })
      const noGains = new Float64Array(0)
      yield* collectTrees(site, {
        grow(t) {
          const { tree, score } = grow(t)
          return [encodeTree(tree), Float64Array.of(score)]
        },
        add(_, tree, [score]) {
          learned.add(tree, noGains)
          return score
        },
        state,
      })
      return { state: state() }
    },
  },
})

function columnsOf(d: number, { columns }: { readonly columns: number }): number {
  return columns === 0 ? d : Math.min(d, columns)
}
