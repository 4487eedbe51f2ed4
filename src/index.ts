/**
 * tutti: parallel and distributed machine learning. You define a model or an estimator once. A system determines how its training is
 * distributed, and a fabric determines where the workers run.
 */
export * as data from './data/index.ts'
export * as nn from './nn/index.ts'
export { optim } from './nn/optim.ts'
export { schedule } from './nn/schedule.ts'
export type { Model } from './nn/model.ts'
export type { Dataset } from './data/dataset.ts'
export { runWorkload } from './workflows/run/run-workload.ts'
export { train, type TrainRun } from './run/train.ts'
export { plan, type Plan, type PlanOptions, type PlanSpec, type Way } from './run/plan/plan.ts'
export * as planners from './nn/planners/index.ts'
export type { AgentRun, AgentSpec } from './run/agents/train-agent.ts'
export type { Policy } from './run/agents/policy.ts'
export { loadPolicy } from './run/agents/load-policy.ts'
export type { Environment, EnvironmentSpec, Figure, GameSpec } from './systems/reinforcement/parts/environment.ts'
export { fit, type FitRun, type FitSpec } from './run/fit.ts'
export type { RunOptions, SpreadOptions, TrainSpec } from './run/options/spec.ts'
export type { RunEvent } from './run/options/events.ts'
export { runFile } from './workflows/run/run-file.ts'
export { predictFile } from './workflows/predict/predict-file.ts'
export { evaluateFile } from './workflows/evaluate/evaluate-file.ts'
export { explainFile } from './workflows/explain/explain-file.ts'
export { load, type LoadedModel, type LoadOptions } from './estimators/load.ts'
export type { Prediction, PredictOptions } from './nn/inference/prediction.ts'
export { loadModel, TrainedModel } from './nn/inference/trained-model.ts'
export type { GenerationOptions } from './nn/inference/generation/generation-options.ts'
export { loadPretrained, type PretrainedOptions } from './nn/inference/load-pretrained.ts'
export { loadSystem } from './run/user-code/load-system.ts'
export { compare, type CompareSpec, type Comparison } from './experiments/compare/compare.ts'
export { workloads } from './experiments/workloads/index.ts'
export { systems } from './systems/index.ts'
export { defineStatisticSystem, defineSystem, option } from './systems/define.ts'
export { readRun } from './engine/records/run-folder.ts'
export { type RunRow, summarizeRun } from './engine/records/summary.ts'
export type { RunRecord } from './engine/records/record.ts'
export * from './estimators/index.ts'
export { countWords } from './estimators/computations/count-words.ts'
export { type RecommendedText, recommendTexts, type RecommendTextsOptions } from './estimators/computations/recommend-texts.ts'
export { matmul, type MatmulOptions, type Product } from './estimators/computations/matmul.ts'
export * from './estimators/explain/index.ts'
export * from './estimators/trust/index.ts'
export * from './run/stream/index.ts'
export * as metrics from './data/metrics/index.ts'
export * as charts from './estimators/charts/index.ts'
export {
  crossValidate,
  crossValScore,
  GroupKFold,
  holdOut,
  KFold,
  rowsToLabel,
  type RowsToLabelOptions,
  type RowToLabel,
  StratifiedKFold,
  TimeSeriesSplit,
  trainTestSplit,
} from './estimators/model-selection/index.ts'
export * from './estimators/model-selection/search/index.ts'
export { autofit, type AutofitOptions, type AutofitResult } from './workflows/fit/autofit.ts'
export type { ForecastOptions } from './workflows/forecast/forecast-options.ts'
export type { ForecastResult } from './workflows/forecast/fit-forecast.ts'
export type { Forecaster, ForecastRow } from './estimators/forecast/forecaster.ts'
export type { LeaderboardRow } from './estimators/charts/leaderboard.ts'
export { openGroup } from './sites/open-group.ts'
export type { Group, GroupTable } from './sites/group-types.ts'
export { TuttiError } from './base/errors.ts'
