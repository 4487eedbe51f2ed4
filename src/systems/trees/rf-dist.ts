import { forestFrom, GrowingForest } from './parts/forest.ts'
import { layOutForest, openForest } from './parts/forest-site.ts'
import { defineRoleSystem, option } from '../define.ts'
import { collectTrees, forestSystem } from './parts/collect-trees.ts'

/**
 * Use this system for an accurate model of a table that needs little tuning. Every worker must have all rows.
 *
 *   tree t:  sample n rows with replacement          the random numbers depend only on t
 *            split every node by the best of a few random features, until it is pure
 *   the workers grow p trees at a time, and rank 0 collects them
 */
export const rfDist = defineRoleSystem({
  ...forestSystem,
  id: 'rf-dist',
  title: 'Distributed random forest',
  module: import.meta.url,
  learns: 'forest',
  summary: 'Each worker trains some of the trees on random rows. The forest averages their predictions.',
  reference: { authors: 'Breiman', title: 'Random forests', venue: 'Machine Learning 45', year: 2001, place: 'Forest-RI' },
  evaluates: 'the out-of-bag error of the trees of rank 0, on up to 1000 rows (error rate for classes, 1 − R² for values)',
  bytesPerStep: '(12 + 16(L−1) + 4KL + 8d)·(p−1)/p for trees with L leaves, K classes and d columns',
  workloads: ['forest/waveform', 'boosting/covtype'],
  deviations: [
    'A column is encoded with at most 4095 quantile bins. Values in the same bin cannot be separated.',
    'Rows are sampled in proportion to their weights.',
  ],
  tuning:
    'Each step adds a tree. Take more steps as long as the error falls. If the forest overfits, raise `minLeaf` or lower `features`. ' +
    'With `thresholds` set to `random`, trees grow faster, but you need more of them.',
  options: {
    criterion: option.choice(['gini', 'entropy', 'squared_error', 'poisson'], {
      default: 'gini',
      doc: 'impurity that a split reduces; for values, gini means squared_error',
    }),
    thresholds: option.choice(['best', 'random'], {
      default: 'best',
      doc: 'best: search for the threshold; random: draw it from the range of the feature',
    }),
    features: option.integer({ default: 0, min: 0, doc: 'number of features to consider per split; 0: all' }),
    depth: option.integer({ default: 1e9, min: 0, doc: 'maximum depth of a tree' }),
    leaves: option.integer({ default: 0, min: 0, doc: 'maximum number of leaves per tree, grown best first; 0: no limit' }),
    minSplit: option.integer({ default: 2, min: 2, doc: 'minimum number of rows to split a node' }),
    minLeaf: option.integer({ default: 1, min: 1, doc: 'minimum number of rows in a leaf' }),
    minLeafWeight: option.number({ default: 0, min: 0, max: 0.5, doc: 'minimum fraction of the total weight in a leaf' }),
    minDecrease: option.number({
      default: 0,
      min: 0,
      doc: 'minimum decrease of the impurity for a split, weighted by its fraction of the rows',
    }),
    pruning: option.number({
      default: 0,
      min: 0,
      doc: 'α of cost-complexity pruning: the weighted decrease of the impurity that a leaf must bring',
    }),
    bootstrap: option.boolean({ default: true, doc: 'sample the rows of each tree with replacement' }),
    drawn: option.number({ default: 1, min: 0, doc: 'rows to sample per tree: a fraction up to 1, or a count above 1' }),
    classWeight: option.choice(['none', 'balanced', 'subsample'], {
      default: 'none',
      doc: 'give all classes the same total weight; balanced: in all rows; subsample: in the sample of each tree',
    }),
    scoreAll: option.boolean({ default: false, doc: 'compute the out-of-bag error of the whole forest on all rows' }),
  },
  metric: { name: 'error', better: 'lower' },
  layOutShared: (shape, allocate) => layOutForest(shape, allocate, shape.options.leaves, true),
  roles: {
    *grower(site) {
      const { rank, worldSize: p, maxSteps, width: d } = site
      const forest = yield* openForest(site as never)
      const before = site.resumed && forestFrom(site.resumed)
      for (const [t, tree] of before?.trees.entries() ?? []) if (t % p === rank) forest.count(t, tree)
      const learned = new GrowingForest(d, rank === 0 ? before : undefined)
      learned.centre = forest.centre
      let error = 1
      yield* collectTrees(site, {
        grow(t) {
          const { tree, gains } = forest.grow(t)
          if (rank === 0) error = forest.error()
          return [tree, gains]
        },
        add(t, tree, gains) {
          learned.add(tree, gains, maxSteps - t - 1)
          return error
        },
        state: () => learned.state,
      })
      if (site.options.scoreAll) learned.error = yield* forest.errorOfAll()
      return { state: learned.state }
    },
  },
})
