import { openRounds, layOutRounds } from '../../learners/trees/adaboost-site.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * AdaBoost: trees that vote, each learned from rows that count more where those before it were wrong.
 *
 *   classes (SAMME)   ε = Σ w_i·[h(x_i) ≠ y_i];  α = η·(ln((1−ε)/ε) + ln(K−1));  w_i ← w_i·e^α where h was wrong
 *   values (R2)       L_i = (|h(x_i) − y_i| / max)^p;  ε = Σ w_i·L_i;  β = ε/(1−ε);  w_i ← w_i·β^(η(1−L_i));  α = η·ln(1/β)
 *
 * Every rank grows the tree; each looks at a part of the rows for what it got wrong.
 */
export const boostAdaboost = defineRoleSystem({
  id: 'boost-adaboost',
  title: 'AdaBoost',
  family: 'boosting',
  module: import.meta.url,
  learns: 'committee',
  summary: 'Trees vote by how right they were; the rows that a tree got wrong count more for the next.',
  reference: {
    authors: 'Hastie, Rosset, Zhu, Zou',
    title: 'Multi-class AdaBoost',
    venue: 'Statistics and Its Interface 2',
    year: 2009,
    place: 'SAMME; Drucker, Improving regressors using boosting techniques, ICML 1997, for values',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the last tree: its weighted error',
  bytesPerStep: '48·(p−1)/p for three sums of two numbers',
  faultOutcome: 2,
  workloads: ['boosting/waveform', 'boosting/covtype'],
  deviations: ['A column with more than 4,095 different values has as many codes: values that share one are not told apart.'],
  tuning: 'Raise depth while the error stays near that of guessing; lower learningRate when it rises fast from tree to tree.',
  replicated: true,
  takesMissing: true,
  takesWeights: true,
  rows: 'all',
  options: {
    depth: option.integer({ default: 1, min: 1, max: 1e9, doc: 'splits on the longest path of a tree' }),
    learningRate: option.number({ default: 1, min: 0, doc: 'η: how much a tree counts, and changes what rows count' }),
    power: option.choice(['linear', 'square', 'exponential'], { default: 'linear', doc: 'loss of a value by how far it is off' }),
  },
  metric: { name: 'error', better: 'lower' },
  layOutShared: (shape, allocate) => layOutRounds(shape, allocate),
  roles: {
    *site(site) {
      const rounds = yield* openRounds(site)
      for (let goesOn = site.firstStep < site.maxSteps && rounds.goesOn; goesOn; ) {
        const error = yield* rounds.next()
        goesOn = (yield* site.step(error, () => rounds.state)) && rounds.goesOn
      }
      return { state: rounds.state }
    },
  },
})
