import { layOutRounds, openRounds } from './parts/adaboost-site.ts'
import { offersLength } from './parts/best-stump.ts'
import { defineRoleSystem, option } from '../define.ts'
import { committeeSystem } from './parts/vote-options.ts'

/**
 * Use this system for classic AdaBoost, as in scikit-learn. For large tables, use `gbt-hist`.
 *
 *   classes (SAMME)   ε = Σ w_i·[h(x_i) ≠ y_i];  α = η·(ln((1−ε)/ε) + ln(K−1));  w_i ← w_i·e^α where h was wrong
 *   values (R2)       L_i = (|h(x_i) − y_i| / max)^p;  ε = Σ w_i·L_i;  β = ε/(1−ε);  w_i ← w_i·β^(η(1−L_i));  α = η·ln(1/β)
 *
 * For stumps of classes, each worker searches some of the columns. Every worker grows the whole of any other tree.
 */
export const boostAdaboost = defineRoleSystem({
  ...committeeSystem,
  id: 'boost-adaboost',
  title: 'AdaBoost',
  module: import.meta.url,
  summary: 'Each tree focuses on the errors of the trees before it. Better trees have more votes.',
  reference: {
    authors: 'Hastie, Rosset, Zhu, Zou',
    title: 'Multi-class AdaBoost',
    venue: 'Statistics and Its Interface 2',
    year: 2009,
    place: 'SAMME; for regression: Drucker, Improving regressors using boosting techniques, ICML 1997',
  },
  rung: 'bit',
  evaluates: 'the weighted error of the last tree',
  bytesPerStep: '16·(11 + 2K + 2/p)·(p−1) for stumps of K classes, or 16·(14 + 2K)·(p−1)/p from 8 workers on; 0 for other trees',
  workloads: ['boosting/waveform', 'boosting/covtype'],
  deviations: ['A column is encoded with at most 4095 bins. Values in the same bin cannot be separated.'],
  tuning: 'Raise `depth` if the error stays near that of guessing. Lower `learningRate` if the error rises quickly from tree to tree.',
  replicated: true,
  takesWeights: true,
  rows: 'all',
  options: {
    depth: option.integer({ default: 1, min: 1, max: 1e9, doc: 'maximum depth of a tree' }),
    learningRate: option.number({ default: 1, min: 0, doc: 'η, scales the vote of each tree and its change of the row weights' }),
    power: option.choice(['linear', 'square', 'exponential'], {
      default: 'linear',
      doc: 'for regression: the loss as a function of the error',
    }),
  },
  metric: { name: 'error', better: 'lower' },
  outboxBytes: 0,
  statisticLength: offersLength,
  layOutShared: layOutRounds,
  roles: {
    *site(site) {
      const rounds = yield* openRounds(site)
      for (let goesOn = site.firstStep < site.maxSteps && rounds.goesOn(); goesOn;) {
        const error = yield* rounds.next()
        site.endIf(!rounds.goesOn())
        goesOn = yield* site.step(error, rounds.state)
      }
      return { state: rounds.state() }
    },
  },
})
