import { forestFrom, GrowingForest } from '../../learners/trees/forest.ts'
import { layOutForest, openForest } from '../../learners/trees/forest-site.ts'
import { defineRoleSystem, option } from '../define.ts'
import { collectTrees } from './collect-trees.ts'

/**
 * Random forest, trees dealt out over the ranks.
 *
 *   tree t:  draw n rows, with replacement          by the random numbers of t alone
 *            split every node by the best of a few features, until its rows are alike
 *   ranks grow p trees at a time; rank 0 collects them
 */
export const rfDist = defineRoleSystem({
  id: 'rf-dist',
  title: 'Random forest over ranks',
  family: 'ensembles',
  module: import.meta.url,
  learns: 'forest',
  summary: 'Ranks grow trees of their own on rows that each draws by the number of the tree; the forest answers with their mean.',
  reference: { authors: 'Breiman', title: 'Random forests', venue: 'Machine Learning 45', year: 2001, place: 'Forest-RI' },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the trees of rank 0: their error on up to 1,000 rows that they have not drawn (share of wrong classes, 1 − R² of values)',
  bytesPerStep: '(12 + 16(L−1) + 4KL + 8d)·(p−1)/p for trees of L leaves, K classes, d columns',
  faultOutcome: 2,
  workloads: ['forest/waveform', 'boosting/covtype'],
  deviations: [
    'A column with more than 4,095 different values has as many codes, each with as many rows as can be: values that share one are not told apart.',
    'Rows are drawn by what they weigh.',
  ],
  tuning:
    'Take more steps while the error still falls. Raise minLeaf, or lower features, when it stays above that of fewer, deeper trees; thresholds: random grows faster ' +
    'and needs more trees.',
  replicated: true,
  takesMissing: true,
  takesWeights: true,
  rows: 'all',
  options: {
    criterion: option.choice(['gini', 'entropy', 'squared_error', 'poisson'], {
      default: 'gini',
      doc: 'what a split lowers; of values gini is squared_error',
    }),
    thresholds: option.choice(['best', 'random'], { default: 'best', doc: 'searched for, or drawn between lowest and highest value' }),
    features: option.integer({ default: 0, min: 0, doc: 'columns that a split chooses from (0: all)' }),
    depth: option.integer({ default: 1e9, min: 0, doc: 'splits on the longest path of a tree' }),
    leaves: option.integer({ default: 0, min: 0, doc: 'most leaves of a tree, the best first (0: any number)' }),
    minSplit: option.integer({ default: 2, min: 2, doc: 'fewest rows of a node that is split' }),
    minLeaf: option.integer({ default: 1, min: 1, doc: 'fewest rows of a leaf' }),
    minLeafWeight: option.number({ default: 0, min: 0, max: 0.5, doc: 'least share of the weight of all rows in a leaf' }),
    minDecrease: option.number({ default: 0, min: 0, doc: 'least fall of the impurity by a split, as a share of all rows' }),
    pruning: option.number({ default: 0, min: 0, doc: 'α: what a leaf must lower the impurity by to stay, as a share of all rows' }),
    bootstrap: option.boolean({ default: true, doc: 'each tree draws rows, with replacement' }),
    drawn: option.number({ default: 1, min: 0, doc: 'rows that a tree draws: up to 1 a share of them, above a number' }),
    classWeight: option.choice(['none', 'balanced', 'subsample'], {
      default: 'none',
      doc: 'makes classes weigh the same: in all rows, or in those of each tree',
    }),
    scoreAll: option.boolean({ default: false, doc: 'scores the forest on all rows, each by the trees that have not drawn it' }),
  },
  metric: { name: 'error', better: 'lower' },
  layOutShared: (shape, allocate) => layOutForest(shape as never, allocate),
  roles: {
    *grower(site) {
      const { rank, worldSize: p, firstStep, maxSteps, width: d } = site
      const forest = yield* openForest(site as never)
      const before = site.resumed && forestFrom(site.resumed)
      for (const [t, tree] of before?.trees.entries() ?? []) if (t % p === rank) forest.count(t, tree)
      const learned = new GrowingForest(d, rank === 0 ? before : undefined)
      learned.centre = forest.centre
      const trees = collectTrees(site, (t) => forest.grow(t))
      for (let t = firstStep, goesOn = t < maxSteps; goesOn; t++) {
        const next = yield* trees(t)
        if (next) learned.add(next.tree, next.gains)
        goesOn = yield* site.step(forest.error(), () => learned.state)
      }
      if (site.options.scoreAll) learned.error = yield* forest.errorOfAll()
      return { state: learned.state }
    },
  },
})
