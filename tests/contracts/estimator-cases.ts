/** A value for each option of each estimator and transformer, for estimator-options.test.ts. */
import { DecisionTreeClassifier, GaussianNB, LogisticRegression } from '../../dist/index.js'
import type { OptionCase, Options } from './option-contract.ts'

export type Input =
  'classes' | 'values' | 'nothing' | 'fewLabels' | 'ratings' | 'baskets' | 'gaps' | 'words' | 'texts' | 'names' | 'wide' | 'shops'

export interface Entry {
  readonly input: Input
  /** Options for all calls, mostly to make them quick. */
  readonly base: Options
  readonly cases: Readonly<Record<string, OptionCase>>
}

/** @param values - A value or a whole case for each option. `randomState` gets the case of `seed`. */
function entry(input: Input, values: Options, base: Options = {}): Entry {
  const caseOf = (value: unknown) => (Object.hasOwn(value as object, 'value') ? (value as OptionCase) : { value })
  const all = { ...values, ...('seed' in values && { randomState: values['seed'] }) }
  return { input, base, cases: Object.fromEntries(Object.entries(all).map(([name, value]) => [name, caseOf(value)])) }
}

const given = (others: Options, value: unknown): OptionCase => ({ value, with: others })
const same = (value: unknown, reason: string): OptionCase => ({ value, same: reason })
const noSeed = same(2, 'is documented to have no effect on these rows')
const classWeight = 'balanced'
const centres = (count: number) => Array.from({ length: count }, (_, c) => [c % 4, 1 + c / 4, 2, 2])

const tree = {
  maxDepth: 1,
  minSamplesSplit: 30,
  minSamplesLeaf: 15,
  minWeightFractionLeaf: 0.3,
  maxFeatures: 0.25,
  maxLeafNodes: 2,
  minImpurityDecrease: 0.05,
  ccpAlpha: 0.05,
  seed: given({ maxFeatures: 2 }, 2),
}
const ofClasses = { ...tree, criterion: given({ maxFeatures: 4 }, 'logLoss'), classWeight }
const ofValues = { ...tree, criterion: 'poisson' }
const forest = { nEstimators: 2, maxSamples: given({ bootstrap: true }, 0.5), oobScore: given({ bootstrap: true }, true) }
const few = { nEstimators: 4 }
const boosting = { learningRate: 0.5, maxDepth: 1, maxLeafNodes: 2, minSamplesLeaf: 30, l2Regularization: 9, maxBins: 5 }
const gradient = {
  ...boosting,
  nEstimators: 2,
  subsample: 0.5,
  nIterNoChange: 1,
  validationFraction: given({ nIterNoChange: 1 }, 0.5),
  seed: given({ subsample: 0.5 }, 2),
}
const stops = { earlyStopping: true }
const histogram = {
  ...boosting,
  ...stops,
  maxIter: 2,
  maxFeatures: 0.25,
  categoricalFeatures: [0],
  monotonicCst: [0, -1, 0, 0],
  nIterNoChange: given({ ...stops, tol: 9 }, 1),
  tol: given({ ...stops, nIterNoChange: 1 }, 9),
  validationFraction: given(stops, 0.5),
  seed: given(stops, 2),
}
const ada = { nEstimators: 2, learningRate: 0.3, maxDepth: 2 }
const exact = 'is not needed, because the first step is exact'
const penalised = { alpha: 0.3, fitIntercept: false, maxIter: same(1, exact), tol: 1e9, seed: noSeed }
const linear = { C: 0.01, fitIntercept: false, tol: 1e9, maxIter: 1, seed: noSeed }
const sgd = {
  penalty: 'l1',
  alpha: 0.1,
  l1Ratio: given({ penalty: 'elasticnet' }, 0.9),
  fitIntercept: false,
  maxIter: 1,
  tol: 99,
  nIterNoChange: 1,
  shuffle: false,
  epsilon: given({ loss: 'huber' }, 1),
  eta0: given({ learningRate: 'constant' }, 0.001),
  average: true,
  seed: 2,
  learningRate: 'constant',
  powerT: given({ learningRate: 'invscaling' }, 0.9),
}
const kernel = {
  C: 0.1,
  kernel: 'linear',
  gamma: 3,
  degree: given({ kernel: 'poly' }, 2),
  coef0: given({ kernel: 'poly' }, 1),
  tol: 0.5,
  maxIter: given({ kernel: 'poly', C: 1000 }, 1),
}
const network = {
  ...stops,
  hiddenLayerSizes: 3,
  activation: 'tanh',
  solver: { value: 'sgd', rejected: 'solver' },
  alpha: 9,
  batchSize: 16,
  learningRate: 'cosine',
  learningRateInit: 0.1,
  maxIter: 2,
  shuffle: given({ batchSize: 16 }, false),
  tol: given({ nIterNoChange: 1 }, 99),
  nIterNoChange: given({ tol: 99 }, 1),
  validationFraction: given(stops, 0.5),
  beta1: 0.1,
  beta2: 0.1,
  epsilon: 1,
  dropout: 0.5,
  weightDecay: 0.5,
  numericBins: 4,
  seed: 2,
}
const smallNetwork = { hiddenLayerSizes: 8, maxIter: 6 }
const neighbours = { nNeighbors: 2, weights: 'distance', metric: 'cityblock', p: 1 }
const graph = { kernel: 'knn', gamma: 1, nNeighbors: given({ kernel: 'knn' }, 3), tol: 99, maxIter: 1 }
const means = { k: 2, nClusters: 2, init: centres(8), maxIter: 1, seed: 2 }
const factors = { factors: 2, regularization: 1, maxIter: 1, seed: 2 }
const randomised = { svdSolver: 'randomized', nComponents: 2 }
const crossFitted = { targetType: 'continuous', cv: 2, shuffle: false, seed: 2 }
const terms = {
  analyzer: 'charWb',
  ngramRange: [1, 2],
  minDf: 2,
  hideRare: true,
  maxDf: 0.5,
  maxFeatures: 2,
  stopWords: 'english',
  lowercase: false,
  binary: true,
}

export const entries: Readonly<Record<string, Entry>> = {
  ALS: entry('ratings', { ...factors, implicit: true, confidence: given({ implicit: true }, 9) }),
  AdaBoostClassifier: entry('classes', { ...ada, seed: noSeed }, few),
  AdaBoostRegressor: entry('values', { ...ada, loss: 'square', seed: 2 }, few),
  AgglomerativeClustering: entry('nothing', {
    nClusters: 4,
    distanceThreshold: 2,
    linkage: 'single',
    metric: given({ linkage: 'complete' }, 'cosine'),
  }),
  AssociationRules: entry('baskets', {
    minSupport: 0.3,
    maxLength: 2,
    maxResults: { value: 1, rejected: 'maxResults' },
    minConfidence: 0.9,
  }),
  ClusteredTreesClassifier: entry('shops', { groupColumn: 1, nClusters: 4, maxDepth: 1, seed: noSeed }),
  ColumnTransformer: entry('words', { remainder: 'passthrough', sparseThreshold: 0 }),
  CountVectorizer: entry('texts', terms),
  DBSCAN: entry('nothing', { eps: 2, minSamples: 2, metric: 'l1', p: given({ metric: 'minkowski' }, 1) }, { eps: 1.3 }),
  DecisionTreeClassifier: entry('classes', { ...ofClasses, splitter: 'random' }),
  DecisionTreeRegressor: entry('values', { ...ofValues, splitter: 'random' }),
  DummyClassifier: entry('classes', {
    strategy: 'most_frequent',
    constant: given({ strategy: 'constant', constant: 0 }, 1),
    seed: given({ strategy: 'uniform' }, 2),
  }),
  DummyRegressor: entry('values', {
    strategy: 'median',
    constant: given({ strategy: 'constant', constant: 0 }, 1),
    quantile: given({ strategy: 'quantile' }, 0.9),
  }),
  ElasticNet: entry('values', { ...penalised, positive: true, l1Ratio: 0.9 }, { alpha: 0.01 }),
  ExtraTreesClassifier: entry('classes', { ...ofClasses, ...forest, bootstrap: true }, few),
  ExtraTreesRegressor: entry('values', { ...ofValues, ...forest, bootstrap: true }, few),
  FuzzyCMeans: entry('nothing', { ...means, m: 1.5, tol: 1, maxK: { value: 2, with: { nClusters: 'auto' } } }),
  GaussianMixture: entry(
    'nothing',
    {
      nComponents: 3,
      nClusters: given({ nComponents: undefined }, 3),
      covarianceType: 'diag',
      tol: 9,
      regCovar: 1,
      maxIter: 1,
      initParams: 'randomFromData',
      weightsInit: [0.1, 0.9],
      meansInit: centres(2),
      precisionsInit: given({ covarianceType: 'spherical' }, [1, 9]),
      nInit: given({ nComponents: 5 }, 6),
      seed: given({ nComponents: 5 }, 2),
    },
    { nComponents: 2 },
  ),
  GaussianNB: entry('classes', { priors: [0.1, 0.9], varSmoothing: 1 }),
  GradientBoostingClassifier: entry('classes', { ...gradient, loss: 'exponential' }, few),
  GradientBoostingRegressor: entry('values', { ...gradient, loss: 'absolute_error', alpha: given({ loss: 'huber' }, 0.3) }, few),
  HistGradientBoostingClassifier: entry('classes', { ...histogram, classWeight }, { maxIter: 4, minSamplesLeaf: 3 }),
  HistGradientBoostingRegressor: entry(
    'values',
    { ...histogram, loss: 'absolute_error', quantile: given({ loss: 'quantile' }, 0.9) },
    { maxIter: 4, minSamplesLeaf: 3 },
  ),
  IncrementalPCA: entry('nothing', { nComponents: 1, whiten: true, batchSize: 7 }, { nComponents: 2 }),
  IsolationForest: entry('nothing', { nEstimators: 2, maxSamples: 10, contamination: 0.01, maxFeatures: 2, seed: 2 }, few),
  KBinsDiscretizer: entry('nothing', { nBins: 2, strategy: 'uniform', encode: 'ordinal', randomState: noSeed }),
  KMeans: entry('nothing', { ...means, maxIterations: 1, tol: 99, numInit: 6, nInit: 6 }),
  KNNImputer: entry('gaps', { nNeighbors: 1, weights: 'distance' }),
  KNeighborsClassifier: entry('classes', neighbours),
  KNeighborsRegressor: entry('values', neighbours),
  LabelPropagation: entry('fewLabels', graph, { gamma: 2 }),
  LabelSpreading: entry('fewLabels', { ...graph, alpha: 0.9 }, { gamma: 2 }),
  Lasso: entry('values', { ...penalised, positive: true }, { alpha: 0.01 }),
  LinearRegression: entry('values', { fitIntercept: false, alpha: 9 }),
  LinearSVC: entry('classes', { ...linear, interceptScaling: 9, loss: 'hinge', penalty: 'l1', classWeight }),
  LinearSVR: entry('values', { ...linear, interceptScaling: 9, epsilon: 1, loss: 'squared_epsilon_insensitive' }),
  LogisticRegression: entry('classes', { ...linear, penalty: 'l1', l1Ratio: 0.5, classWeight }),
  MLPClassifier: entry('classes', network, smallNetwork),
  MLPRegressor: entry('values', { ...network, scaleTarget: true }, smallNetwork),
  MatrixFactorization: entry('ratings', { ...factors, learningRate: 0.001, slowing: 1 }),
  MinMaxScaler: entry('nothing', { featureRange: [1, 2], clip: true, hideExtremes: true }),
  MiniBatchKMeans: entry('nothing', { ...means, batchSize: 16, maxNoImprovement: 1 }),
  MultinomialNB: entry('classes', { alpha: 99, fitPrior: false, classPrior: [0.1, 0.9] }),
  Normalizer: entry('nothing', { norm: 'l1' }),
  OneHotEncoder: entry('words', {
    categories: [
      ['c', 'b', 'a', null],
      [1, 0],
    ],
    handleUnknown: given({ minFrequency: 2 }, 'infrequentIfExist'),
    minFrequency: 2,
    maxCategories: 2,
    hideRare: given({ handleUnknown: 'infrequentIfExist' }, true),
  }),
  OrdinalEncoder: entry('words', {
    categories: [
      ['c', 'b', 'a', null],
      [1, 0],
    ],
    unknownValue: 9,
    encodedMissingValue: 8,
    minFrequency: 3,
    hideRare: true,
    maxCategories: 2,
    handleUnknown: given({ minFrequency: 2 }, 'infrequentIfExist'),
  }),
  PCA: entry(
    'wide',
    {
      nComponents: 1,
      whiten: true,
      svdSolver: given({ nComponents: 2 }, 'randomized'),
      iteratedPower: given(randomised, 1),
      nOversamples: given(randomised, 1),
      seed: given(randomised, 2),
    },
    { nComponents: 3 },
  ),
  PolynomialFeatures: entry('nothing', { degree: 3, interactionOnly: true, includeBias: false }),
  RFE: entry(
    'wide',
    { estimator: new DecisionTreeClassifier(), nFeaturesToSelect: 2, step: 99 },
    { estimator: new LogisticRegression(), step: 5 },
  ),
  RandomForestClassifier: entry('classes', { ...ofClasses, ...forest, bootstrap: false }, few),
  RandomForestRegressor: entry('values', { ...ofValues, ...forest, bootstrap: false }, few),
  Ridge: entry('values', penalised),
  RobustScaler: entry('nothing', { withCentering: false, withScaling: false, quantileRange: [10, 90], unitVariance: true }),
  SGDClassifier: entry('classes', { ...sgd, loss: 'log_loss', classWeight }),
  SGDRegressor: entry('values', { ...sgd, loss: 'epsilon_insensitive' }),
  SVC: entry('shops', { ...kernel, classWeight, decisionFunctionShape: 'ovo', probability: true, seed: given({ probability: true }, 2) }),
  SVR: entry('values', { ...kernel, epsilon: 1 }),
  SelectKBest: entry('wide', { scoreFunc: 'mutual_info_classif', k: 2 }),
  SelfTrainingClassifier: entry(
    'fewLabels',
    { estimator: new LogisticRegression(), criterion: 'k_best', threshold: 0.99, kBest: given({ criterion: 'kBest' }, 1), maxIter: 1 },
    { estimator: new GaussianNB() },
  ),
  SimpleImputer: entry('gaps', { strategy: 'mostFrequent', fillValue: given({ strategy: 'constant' }, 9) }),
  StandardScaler: entry('nothing', { withMean: false, withStd: false }),
  StringEncoder: entry('names', { ...crossFitted, analyzer: 'word', nComponents: 1, maxScores: 1, hideRare: true }),
  TargetEncoder: entry('names', {
    ...crossFitted,
    smooth: 9,
    poolRare: true,
    hideRare: same(true, 'the only rare name has the mean of all rows in any case'),
  }),
  TfidfVectorizer: entry('texts', { ...terms, sublinearTf: true, norm: 'l1', useIdf: false, smoothIdf: false }),
  TruncatedSVD: entry('wide', { nComponents: 1, algorithm: 'arpack', nIter: 1, nOversamples: 1, seed: 2 }),
}

/** Classes without options, and those whose options are tested with the searches, the streams or the pretrained models. */
export const testedElsewhere: readonly string[] = [
  'LabelEncoder',
  'Pipeline',
  'GridSearchCV',
  'RandomizedSearchCV',
  'HalvingGridSearchCV',
  'HalvingRandomSearchCV',
  'CalibratedClassifierCV',
  'FixedThresholdClassifier',
  'StackingClassifier',
  'StackingRegressor',
  'VotingClassifier',
  'VotingRegressor',
  'HalfSpaceTrees',
  'HoeffdingTreeClassifier',
  'TextEmbedder',
]
