/** The estimators by id, for `tutti fit --estimator ID` and for loading saved files. To register a new estimator, add one row. */
import * as preprocessing from '../data/preprocessing/index.ts'
import { Transformer } from '../data/preprocessing/transformer.ts'
import * as builtIn from './built-in.ts'
import type { Estimator } from './estimator.ts'
import type { Rows, Task } from './matrix.ts'

/** Any estimator that has `predict`. */
export type AnyEstimator = Estimator<object, unknown> & { predict(x: Rows): ArrayLike<number> | Promise<ArrayLike<number>> }

type EstimatorClass = new (options?: object) => unknown

/** For each id, the estimator class for each task that it supports. */
export const estimators: Readonly<Record<string, Partial<Readonly<Record<Task, EstimatorClass>>>>> = {
  'ada-boost': { classes: builtIn.AdaBoostClassifier, values: builtIn.AdaBoostRegressor },
  'decision-tree': { classes: builtIn.DecisionTreeClassifier, values: builtIn.DecisionTreeRegressor },
  dummy: { classes: builtIn.DummyClassifier, values: builtIn.DummyRegressor },
  'extra-trees': { classes: builtIn.ExtraTreesClassifier, values: builtIn.ExtraTreesRegressor },
  'gradient-boosting': { classes: builtIn.GradientBoostingClassifier, values: builtIn.GradientBoostingRegressor },
  'hist-gradient-boosting': { classes: builtIn.HistGradientBoostingClassifier, values: builtIn.HistGradientBoostingRegressor },
  'hoeffding-tree': { classes: builtIn.HoeffdingTreeClassifier },
  'half-space-trees': { nothing: builtIn.HalfSpaceTrees },
  'isolation-forest': { nothing: builtIn.IsolationForest },
  'k-means': { nothing: builtIn.KMeans },
  'label-propagation': { classes: builtIn.LabelPropagation },
  'label-spreading': { classes: builtIn.LabelSpreading },
  'self-training': { classes: builtIn.SelfTrainingClassifier },
  'linear-regression': { values: builtIn.LinearRegression },
  'logistic-regression': { classes: builtIn.LogisticRegression },
  mlp: { classes: builtIn.MLPClassifier, values: builtIn.MLPRegressor },
  ridge: { values: builtIn.Ridge },
  lasso: { values: builtIn.Lasso },
  'elastic-net': { values: builtIn.ElasticNet },
  sgd: { classes: builtIn.SGDClassifier, values: builtIn.SGDRegressor },
  'linear-svm': { classes: builtIn.LinearSVC, values: builtIn.LinearSVR },
  svm: { classes: builtIn.SVC, values: builtIn.SVR },
  als: { values: builtIn.ALS },
  'matrix-factorization': { values: builtIn.MatrixFactorization },
  'random-forest': { classes: builtIn.RandomForestClassifier, values: builtIn.RandomForestRegressor },
  pca: { nothing: builtIn.PCA },
  'incremental-pca': { nothing: builtIn.IncrementalPCA },
  'truncated-svd': { nothing: builtIn.TruncatedSVD },
  'mini-batch-k-means': { nothing: builtIn.MiniBatchKMeans },
  'fuzzy-c-means': { nothing: builtIn.FuzzyCMeans },
  'gaussian-mixture': { nothing: builtIn.GaussianMixture },
  dbscan: { nothing: builtIn.DBSCAN },
  agglomerative: { nothing: builtIn.AgglomerativeClustering },
  'clustered-trees': { classes: builtIn.ClusteredTreesClassifier },
  'gaussian-nb': { classes: builtIn.GaussianNB },
  'multinomial-nb': { classes: builtIn.MultinomialNB },
  'k-neighbors': { classes: builtIn.KNeighborsClassifier, values: builtIn.KNeighborsRegressor },
}

/** Estimators that can be loaded and named in recipes, but that `tutti fit` does not offer. */
const withoutId: readonly (new (options: never) => object)[] = [
  builtIn.AssociationRules,
  builtIn.CalibratedClassifierCV,
  builtIn.FixedThresholdClassifier,
  builtIn.RFE,
  builtIn.StackingClassifier,
  builtIn.StackingRegressor,
  builtIn.VotingClassifier,
  builtIn.VotingRegressor,
]

const offered = Object.values(estimators).flatMap((row) => Object.values(row))
const transformers = Object.values<{ readonly name: string; readonly prototype?: unknown }>(preprocessing).filter(
  ({ prototype }) => prototype instanceof Transformer,
)

/** The classes that saved files and recipes may name. */
export const knownModels = [...offered, ...withoutId, ...transformers] as readonly (new () => object)[]
