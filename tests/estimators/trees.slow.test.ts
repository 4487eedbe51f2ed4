import {
  DecisionTreeClassifier,
  DecisionTreeRegressor,
  ExtraTreesClassifier,
  ExtraTreesRegressor,
  IsolationForest,
  RandomForestClassifier,
  RandomForestRegressor,
} from '../../dist/estimators/index.js'
import { type Case, conform } from './conformance.ts'

const ofTrees = [
  'criterion',
  'minSamplesSplit',
  'minSamplesLeaf',
  'minWeightFractionLeaf',
  'maxLeafNodes',
  'minImpurityDecrease',
  'ccpAlpha',
  'classWeight',
]

/** Forests are random, so the tolerances cover the variation of forests with this many trees. */
const forest = (make: Case['make'], target: 'classes' | 'values', golden: number): Case => ({
  make: (options) => make({ nEstimators: 30, ...options }),
  target,
  refuses: 'gbt-hist',
  apart: { order: target === 'classes' ? 0.1 : 1.5, weights: target === 'classes' ? 0.1 : 1.5, golden },
  alike: {
    ...Object.fromEntries(ofTrees.map((option) => [option, 'compared with the predictions of a single tree above'])),
    nEstimators: 'more trees have the same mean',
    oobScore: 'changes no prediction',
  },
})

conform('trees', {
  DecisionTreeClassifier: {
    make: (options) => new DecisionTreeClassifier(options) as never,
    target: 'classes',
    refuses: 'gbt-hist',
    alike: { maxFeatures: 'scikit-learn samples other columns', splitter: 'scikit-learn samples other thresholds' },
  },
  DecisionTreeRegressor: {
    make: (options) => new DecisionTreeRegressor(options) as never,
    target: 'values',
    refuses: 'gbt-hist',
    alike: { maxFeatures: 'scikit-learn samples other columns', splitter: 'scikit-learn samples other thresholds' },
  },
  RandomForestClassifier: forest((options) => new RandomForestClassifier(options) as never, 'classes', 0.15),
  RandomForestRegressor: forest((options) => new RandomForestRegressor(options) as never, 'values', 0.7),
  ExtraTreesClassifier: forest((options) => new ExtraTreesClassifier(options) as never, 'classes', 0.15),
  ExtraTreesRegressor: forest((options) => new ExtraTreesRegressor(options) as never, 'values', 0.7),
  IsolationForest: {
    make: (options) => new IsolationForest({ nEstimators: 30, ...options }) as never,
    target: null,
    method: 'decisionFunction',
    refuses: 'km-lloyd',
    apart: { order: 0.1, weights: 0.1, golden: 0.03 },
    alike: { nEstimators: 'more trees have the same mean', maxFeatures: 'scikit-learn samples other columns' },
  },
})
