/**
 * Metrics with scikit-learn's names. They take the true values first, then the predictions. The package exports this module as `metrics`.
 */
export { type BleuOptions, bleuScore } from './bleu.ts'
export { accuracyScore, balancedAccuracyScore, confusionMatrix, type ConfusionOptions } from './classification.ts'
export { adjustedMutualInfoScore, adjustedRandScore, mutualInfoScore, normalizedMutualInfoScore } from './cluster-agreement.ts'
export type { ClassOptions, Label, Truth } from './labels.ts'
export { logLoss } from './log-loss.ts'
export { ndcgScore } from './ndcg.ts'
export {
  type AverageOptions,
  type ClassScores,
  f1Score,
  precisionRecallFscoreSupport,
  precisionScore,
  recallScore,
} from './precision-recall.ts'
export type { Scores } from './probabilities.ts'
export { averagePrecisionScore, type CurveOptions, precisionRecallCurve, type RankingOptions, rocAucScore, rocCurve } from './ranking.ts'
export { meanAbsoluteError, meanSquaredError, r2Score, rootMeanSquaredError } from './regression.ts'
export { classificationReport, report, type ReportOptions } from './report.ts'
export { type SilhouetteOptions, silhouetteScore } from './silhouette.ts'
export type { Weighted } from './weights.ts'
