import { mostBins } from './parts/bins.ts'
import { boostedTreesFrom, GrowingTrees } from './parts/boosted-trees.ts'
import { layOutPairs, openPairs } from './parts/pair-site.ts'
import { rowLosses } from './parts/row-losses.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * Use this system first for classification or regression on tables. It is gradient boosting as in LightGBM.
 *
 *   F = F₀                                                   prior: log-odds of the classes, or the mean
 *   repeat:  g_i, h_i ← loss′, loss″ at F(x_i)               each worker for its rows
 *            H[f][b] = Σ (g, h) of the rows in bin b of f    one reduce-scatter has the histograms of several leaves
 *            split by G_L²/(H_L+λ) + G_R²/(H_R+λ), best leaf first; the workers exchange their best splits
 *            F ← F − η·G/(H+λ) in every leaf
 *
 *   small tables        a worker gets the bins of all rows, and grows the trees of some classes, or searches some columns
 *   parallel: columns   a worker has some columns of all rows, so no histogram is sent;
 *                       the owner of the best split broadcasts one bit per row: left or right
 *   parallel: voting    a worker votes for the k features that split its own rows best;
 *                       only the histograms of the 2k features with the most votes are summed
 */
export const gbtHist = defineRoleSystem({
  id: 'gbt-hist',
  title: 'Data-parallel histogram gradient boosting',
  family: 'boosting',
  module: import.meta.url,
  learns: 'boosted-trees',
  summary: 'Workers sum gradient histograms, and each searches some of the features for the best split.',
  reference: {
    authors: 'Ke, Meng, Finley, Wang, Chen, Ma, Ye, Liu',
    title: 'LightGBM: a highly efficient gradient boosting decision tree',
    venue: 'NIPS',
    year: 2017,
    place: 'data-parallel tree learner; Friedman 2001 for the losses; Meng et al., NIPS 2016, for voting (PV-Tree)',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  reveals: 'sums',
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the mean loss of the training rows, or of the held-out rows',
  bytesPerStep:
    'about K·leaves·d·256·8·(p−1)/p for K outputs, or twice that for two workers and few features; ' +
    'on small tables, 8·rows·(p−1)/p for one output, or about 6·K·rows·log₂(p)/p; ' +
    'by columns, K·r/8·(p−1)/p, where r is the sum of the rows of all split nodes; ' +
    'with k votes, K·(2·leaves−3)·(256·8·2k/p + 4k)·(p−1); each plus about 80·K·leaves·log₂(p) for the best splits',
  faultOutcome: 2,
  workloads: ['boosting/ringnorm', 'boosting/covtype', 'boosting/waveform', 'boosting/wide'],
  deviations: [
    'Gradients are quantised to integers whose sums fit into 31 bits, so the trees do not depend on the number of workers.',
    'Above a million rows, the gradients of the loss `auto` are dithered before they are rounded, so that their sums have no bias.',
    'Workers split promising leaves before it is their turn, and drop the splits that the tree does not reach. This saves messages, and does not change the trees.',
    'A feature has at most 255 bins, which are computed from a sample of 10,000 rows.',
    'The losses `quantile` and `huber` send the residual of every row in each round.',
    'By columns, every worker needs the targets. For features with two values, the workers also exchange once which rows have them.',
    'With voting, the trees depend on the number of workers. Among features with equally many votes, those that the workers ranked higher win.',
  ],
  tuning:
    'Lower `learningRate` and take more steps as long as the held-out loss falls. If it rises while the training loss falls, raise `minRows` or `l2`, or lower `leaves`. ' +
    'Communication grows with leaves × features, not with rows. If workers mostly wait, use fewer leaves or fewer workers. ' +
    'For many features and few rows, set `parallel` to `columns`. For many of both, set it to `voting`, and shuffle sorted rows with the partition `iid`. ' +
    'Raise `votes` if voting ends with a higher loss.',
  replicated: true,
  takesMissing: true,
  takesWeights: true,
  takesPasses: 'once',
  rowsOf: ({ parallel }) => (parallel === 'columns' ? 'columns' : 'own'),
  options: {
    leaves: option.integer({ default: 31, min: 2, doc: 'maximum number of leaves per tree' }),
    depth: option.integer({ default: 64, min: 1, max: 64, doc: 'maximum depth of a tree' }),
    learningRate: option.number({ default: 0.1, min: 0, max: 1, doc: 'η, shrinks the contribution of each tree' }),
    l2: option.number({ default: 0, min: 0, doc: 'λ, L2 regularisation of the leaf values' }),
    minRows: option.integer({ default: 20, min: 1, doc: 'minimum number of rows in a leaf' }),
    bins: option.integer({ default: mostBins, min: 2, max: mostBins, doc: 'maximum number of bins per feature' }),
    patience: option.integer({ default: 0, min: 0, doc: 'stop after this number of rounds without improvement; 0: never stop early' }),
    least: option.number({ default: 0, min: 0, doc: 'minimum change of the score that counts as an improvement' }),
    splits: option.choice(['hessian', 'rows'], {
      default: 'hessian',
      doc: 'weight rows by their Hessian, or equally as in Friedman 2001',
    }),
    loss: option.choice(['auto', ...rowLosses], {
      default: 'auto',
      doc: 'auto: log loss for classes, squared error for values; exponential is for two classes, and the others are for values',
    }),
    quantile: option.number({
      default: 0.5,
      min: 0,
      max: 1,
      doc: 'for the loss quantile: the quantile to predict; for huber: the fraction of rows that are not outliers',
    }),
    drawn: option.number({
      default: 1,
      min: 0.001,
      max: 1,
      doc: 'fraction of the rows to sample for each round',
    }),
    features: option.number({ default: 1, min: 0.001, max: 1, doc: 'fraction of the features to sample for each split' }),
    heldOut: option.number({ default: 0, min: 0, max: 0.9, doc: 'fraction of the rows to hold out for scoring' }),
    parallel: option.choice(['rows', 'columns', 'voting'], {
      default: 'rows',
      doc: 'workers have different rows, different columns, or different rows and vote on the features whose histograms they sum',
    }),
    copies: option.boolean({
      default: true,
      doc: 'with parallel rows: every worker may get the bins of a small table, instead of summing histograms',
    }),
    votes: option.integer({ default: 20, min: 1, doc: 'k, for voting: number of features that a worker votes for in each leaf' }),
  },
  metric: { name: 'loss', better: 'lower' },
  outboxBytes: 0,
  statisticLength: () => 1,
  layOut: layOutPairs,
  roles: {
    *site(site) {
      const before = site.resumed && boostedTreesFrom(site.resumed)
      const rows = yield* openPairs(site, before?.trees)
      const lossOfPrior = yield* rows.gradients()
      const learned = new GrowingTrees({ ...rows, lossOfPrior }, rows.gains, before)
      for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
        const round = yield* rows.grow()
        const loss = yield* rows.gradients()
        learned.add(round, loss, site.options.drawn < 1)
        site.endIf(!learned.mayImprove(site.options.patience, site.options.least))
        goesOn = yield* site.step(loss, () => ({ ...learned.state, ...rows.saved }))
      }
      return { state: learned.state }
    },
  },
})
