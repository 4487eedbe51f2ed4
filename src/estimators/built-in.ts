/** The classes of all built-in estimators, with their options. The package exports them, and `table.ts` gives them their ids. */
export { AssociationRules } from './association/association-rules.ts'
export { GaussianNB, type GaussianNBOptions } from './bayes/gaussian-nb.ts'
export { MultinomialNB, type MultinomialNBOptions } from './bayes/multinomial-nb.ts'
export { AgglomerativeClustering, type AgglomerativeClusteringOptions } from './clustering/agglomerative-clustering.ts'
export { ClusteredTreesClassifier, type ClusteredTreesOptions } from './clustering/clustered-trees.ts'
export { DBSCAN, type DBSCANOptions } from './clustering/dbscan.ts'
export { FuzzyCMeans, type FuzzyCMeansOptions } from './clustering/fuzzy-c-means.ts'
export { GaussianMixture, type GaussianMixtureOptions } from './clustering/gaussian-mixture.ts'
export { KMeans, type KMeansOptions } from './clustering/k-means.ts'
export { MiniBatchKMeans, type MiniBatchKMeansOptions } from './clustering/mini-batch-k-means.ts'
export { IncrementalPCA, type IncrementalPCAOptions } from './decomposition/incremental-pca.ts'
export { PCA, type PCAOptions } from './decomposition/pca.ts'
export { TruncatedSVD, type TruncatedSVDOptions } from './decomposition/truncated-svd.ts'
export { DummyClassifier, type DummyClassifierOptions, DummyRegressor, type DummyRegressorOptions } from './dummy.ts'
export { CalibratedClassifierCV, type CalibratedClassifierOptions } from './ensemble/calibrated-classifier.ts'
export { FixedThresholdClassifier, type FixedThresholdOptions } from './ensemble/fixed-threshold.ts'
export { StackingClassifier, type StackingClassifierOptions, type StackingOptions, StackingRegressor } from './ensemble/stacking.ts'
export { VotingClassifier, type VotingClassifierOptions, type VotingOptions, VotingRegressor } from './ensemble/voting.ts'
export {
  LabelPropagation,
  type LabelPropagationOptions,
  LabelSpreading,
  type LabelSpreadingOptions,
} from './few-labels/label-propagation.ts'
export { SelfTrainingClassifier, type SelfTrainingOptions } from './few-labels/self-training.ts'
export { ElasticNet, type ElasticNetOptions, Lasso, type LassoOptions } from './linear/elastic-net.ts'
export { LinearRegression, type LinearRegressionOptions } from './linear/linear-regression.ts'
export { LinearSVC, type LinearSVCOptions, LinearSVR, type LinearSVROptions } from './linear/linear-svm.ts'
export { LogisticRegression, type LogisticRegressionOptions } from './linear/logistic-regression.ts'
export { Ridge, type RidgeOptions } from './linear/ridge.ts'
export { SGDClassifier, type SGDClassifierOptions, SGDRegressor, type SGDRegressorOptions } from './linear/sgd.ts'
export { KNeighborsClassifier, KNeighborsRegressor } from './neighbours/k-neighbors.ts'
export { MLPClassifier, MLPRegressor, type MLPRegressorOptions } from './networks/mlp.ts'
export { ALS, type ALSOptions } from './recommendation/als.ts'
export { MatrixFactorization, type MatrixFactorizationOptions } from './recommendation/matrix-factorization.ts'
export { RFE, type RFEOptions } from './rfe.ts'
export { HalfSpaceTrees, type HalfSpaceTreesOptions } from './streams/half-space-trees.ts'
export { HoeffdingTreeClassifier, type HoeffdingTreeClassifierOptions } from './streams/hoeffding-tree-classifier.ts'
export { SVC, type SVCOptions } from './svm/svc.ts'
export { SVR, type SVROptions } from './svm/svr.ts'
export { AdaBoostClassifier, type AdaBoostOptions, AdaBoostRegressor, type AdaBoostRegressorOptions } from './trees/ada-boost.ts'
export {
  DecisionTreeClassifier,
  type DecisionTreeClassifierOptions,
  type DecisionTreeOptions,
  DecisionTreeRegressor,
} from './trees/decision-tree.ts'
export { ExtraTreesClassifier, ExtraTreesRegressor } from './trees/extra-trees.ts'
export {
  GradientBoostingClassifier,
  type GradientBoostingClassifierOptions,
  type GradientBoostingOptions,
  GradientBoostingRegressor,
  type GradientBoostingRegressorOptions,
} from './trees/gradient-boosting.ts'
export {
  HistGradientBoostingClassifier,
  type HistGradientBoostingClassifierOptions,
  type HistGradientBoostingOptions,
  HistGradientBoostingRegressor,
  type HistGradientBoostingRegressorOptions,
} from './trees/hist-gradient-boosting.ts'
export { IsolationForest, type IsolationForestOptions } from './trees/isolation-forest.ts'
export {
  type ForestClassifierOptions,
  type ForestOptions,
  RandomForestClassifier,
  RandomForestRegressor,
} from './trees/random-forest.ts'
