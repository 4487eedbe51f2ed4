import { throwIfAborted } from '../../base/abort.ts'
import type { LeaderboardRow, Search } from '../charts/leaderboard.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import type { ForecastResult } from '../forecast/fit-forecast.ts'
import type { ForecastOptions } from '../forecast/forecast-options.ts'
import type { Rows } from '../matrix.ts'
import type { AnyEstimator } from '../table.ts'
import type { Pipeline, RawRows } from '../pipeline.ts'
import { type Explanation, type ExplainOptions, explain } from '../explain/explain.ts'
import { type KnownOptions, kinds, oneOf, requireOptions, shown } from '../../base/option-checks.ts'
import { warn, warningScope } from '../../base/warn.ts'
import type { FitRun } from '../../run/fit.ts'
import { run as runOptions, spreadOptions } from '../../run/options/known-options.ts'
import type { Warning } from '../trust/warning.ts'
import type { AutofitOptions, Fitted, WorkflowOptions } from '../workflow/workflow.ts'
import { scoresOn } from './search-metrics.ts'
import type { Found } from './search-models.ts'
import { autoFolder, withAutoResume } from '../../run/options/auto-resume.ts'
import { fitStateFile } from '../workflow/fit-state.ts'
import { StageClock, type StageTime } from '../../base/stage-clock.ts'
import type { Ranker } from '../ranking/ranker.ts'
import type { LinkPredictor } from '../links/link-predictor.ts'
import { deviceOptions } from '../../nn/device-choice.ts'
import { withEncoderDevice } from '../../data/preprocessing/embedding/encoder-device.ts'
import { withListeners } from '../../base/callbacks.ts'
import { asPrivateAs } from '../../data/files/as-private-as.ts'

export type { AutofitOptions }

const searchOptions = ['minutes', 'trials', 'estimators', 'metric', 'positive', 'ensemble', 'onProgress'] as const

/** Options of {@link autofit} for one estimator. */
export interface OneEstimatorOptions extends Omit<AutofitOptions, (typeof searchOptions)[number]> {
  /** The id of the estimator, such as `random-forest` or `k-means`. It is fitted with the options in `set`, without a search. */
  readonly estimator: string
}

/** The last step of the best model. Its predictions are promises if it contains neighbours, so always await them. */
export type BestEstimator = AnyEstimator & { predictProba(x: Rows): Float64Array | Promise<Float64Array> }

/** The result of {@link autofit}. */
export interface AutofitResult extends Pick<Found, 'skipped' | 'tried' | 'positive'> {
  /** The best model, fitted on all rows. It accepts raw rows, and can be saved as safetensors or, without `embed`, as ONNX. */
  readonly model: Pipeline<BestEstimator>
  /** All models that were scored on every fold, from the best to the worst, including a baseline. */
  readonly leaderboard: readonly LeaderboardRow[]
  /** The metric of `score` in the leaderboard. */
  readonly metric: Search['metric']
  /** The scores of the best model on rows that the search never saw, by metric. It is absent with `test: 0`. */
  readonly testScores?: Readonly<Record<string, number>>
  /** Reasons to doubt the scores, such as a column that almost equals the target. */
  readonly warnings: readonly Warning[]
  /** The time of each stage, such as `search` and `second fit`. They add up to the time of the call. */
  readonly stages: readonly StageTime[]
  /** The record of the search. */
  readonly run: FitRun
  /** Explains the predictions of `model` for some rows, compared with the training rows. */
  explain(rows: RawRows, options?: Partial<ExplainOptions>): Promise<Explanation>
}

/** The result of {@link autofit} for one estimator. `testScores` has the accuracy, or `r2`, `rmse` and `mae`. */
export type OneEstimatorResult = Pick<AutofitResult, 'model' | 'testScores' | 'warnings' | 'stages' | 'explain'>

/** The options of a search or of one estimator, for another task than predicting the target. */
type TaskOptions<Task> = Omit<AutofitOptions, 'weight' | 'positive'> & { readonly task: Task; readonly estimator?: string }

/** The result for such a task. Only a search has a leaderboard. */
type TaskResult<Model, Kept extends keyof AutofitResult = never> = { readonly model: Model } & Pick<
  AutofitResult,
  'testScores' | 'warnings' | 'stages' | Kept
> &
  Partial<Pick<AutofitResult, 'leaderboard' | 'metric'>>

const known: KnownOptions = {
  ...spreadOptions,
  ...runOptions,
  ...deviceOptions,
  minutes: kinds.positive,
  trials: kinds.count,
  estimators: { expected: 'a list of ids, such as ["random-forest", "svm"]', fits: (ids) => Array.isArray(ids) && ids.length > 0 },
  set: kinds.object,
  metric: kinds.text,
  positive: { expected: 'the name of a class', fits: (name) => ['string', 'number', 'boolean'].includes(typeof name) },
  ensemble: kinds.flag,
  estimator: kinds.text,
  refit: kinds.flag,
  weight: kinds.text,
  embed: kinds.text,
  embedColumns: { expected: 'a list of column names', fits: (names) => Array.isArray(names) && names.length > 0 },
  onProgress: true,
  split: true,
  test: true,
}

/** Finds the best model to continue time series. It compares models on rolling windows, and scores the chosen one on later windows. */
export function autofit(table: Dataset, options: ForecastOptions): Promise<ForecastResult>
/**
 * Learns to order the rows of each query by the target, and scores the order of held-out queries.
 * @param options - `within` is the column of the queries (default: `qid` of a LIBSVM file)
 */
export function autofit(
  table: Dataset,
  options: TaskOptions<'ranking'> & { readonly within?: string },
): Promise<TaskResult<Ranker, 'explain'>>
/** Learns which nodes are likely to be linked, and scores that on held-out edges. @param edges - The result of `data.readEdges` */
export function autofit(edges: Dataset, options: TaskOptions<'links'>): Promise<TaskResult<LinkPredictor>>
/** Fits one estimator with the preprocessing that it needs, scores it on held-out rows, and fits it again on all rows. */
export function autofit(table: Dataset, options: OneEstimatorOptions): Promise<OneEstimatorResult>
/**
 * Finds the best model for a table. It compares several kinds of models by cross-validation, tunes their options, averages the best ones,
 * scores the result on held-out rows, and fits it again on all rows. With `out`, it writes the same folder as `tutti fit`.
 * @example
 * ```ts
 * const best = await autofit(await data.readCsv('churn.csv', { target: 'left' }), { minutes: 5, workers: 8 })
 * best.model.save('churn.onnx')
 * ```
 * @throws {ConfigError} for invalid options; {@link DataError} if the table has no target, or no estimator can learn it
 * @throws The reason of an aborted `signal`. With `out`, the search can then be resumed
 */
export function autofit(table: Dataset, options?: AutofitOptions): Promise<AutofitResult>
export function autofit(table: Dataset, options: WorkflowOptions | ForecastOptions = {}): Promise<TaskResult<object> | ForecastResult> {
  return withListeners(options, (watched) => fitOrResume(table, watched))
}

async function fitOrResume(table: Dataset, options: WorkflowOptions | ForecastOptions): Promise<TaskResult<object> | ForecastResult> {
  using _warnings = warningScope()
  using _private = asPrivateAs(table)
  if (!isDataset(table))
    throw new ConfigError(
      `autofit: the table cannot be read — expected a dataset, got ${shown(table)} (use data.readFile or data.fromRecords)`,
    )
  const dir = autoFolder(options)
  if (dir === undefined) return await fitTable(table, options)
  const { fitOnce } = await import('./fit-once.ts')
  return await fitOnce(dir, table, options, async () => fitTable(table, await withAutoResume(options, [fitStateFile])))
}

async function fitTable(
  table: Dataset,
  options: WorkflowOptions | ForecastOptions,
): Promise<(TaskResult<object> & Partial<Omit<AutofitResult, 'model'>>) | ForecastResult> {
  if (asksForForecast(options)) {
    const { requireForecastOptions } = await import('../forecast/forecast-options.ts')
    requireForecastOptions(options, known)
    const { result, file } = await (await import('../forecast/fit-forecast.ts')).fitForecast(table, options, { onNote: warn })
    if (file?.error) warn(file.error.message)
    return result
  }
  requireOptions('autofit', options, { ...known, task: oneOf('ranking', 'links'), within: kinds.text })
  if (options.embedColumns && options.embed === undefined)
    throw new ConfigError('autofit: embedColumns has no encoder — expected embed, too (name one, such as hf:OWNER/MODEL)')
  const ofSearch = searchOptions.find((name) => options[name] !== undefined)
  if (options.estimator !== undefined && ofSearch !== undefined)
    throw new ConfigError(
      `autofit: ${ofSearch} needs a search, but estimator fits one model — expected estimators: ['${options.estimator}']`,
    )
  if (options.estimator === undefined && (options.system ?? options.systemOptions) !== undefined)
    warn('autofit: system and systemOptions have no effect, because a search chooses its own systems (name one estimator)')
  throwIfAborted(options.signal)
  const clock = new StageClock('start')
  // The workflow and its report are imported late, so that importing the package stays fast.
  const { runWorkflow } = await import('../workflow/run-workflow.ts')
  const fit = await runWorkflow(table, options, { onNote: warn, clock })
  if (fit.failure !== undefined) throw fit.failure
  // Throwing this would make the caller lose the model.
  if (fit.files?.model.error) warn(fit.files.model.error.message)
  const { model, warnings, parts, search } = fit
  clock.enter('score')
  const testScores = await withEncoderDevice(options, () => testScoresOf(fit))
  const explainRows: AutofitResult['explain'] = (rows, more) => explain(model, rows, { background: parts.all, ...more })
  const result = {
    model: fit.complete,
    warnings,
    stages: clock.times(),
    ...(testScores && { testScores }),
    ...(options.task !== 'links' && { explain: explainRows }),
  }
  if (!search) return result
  const { leaderboard, metric, positive, skipped, tried, run } = search
  return { ...result, leaderboard, metric, positive, skipped, tried, run }
}

function asksForForecast(options: object): options is ForecastOptions {
  const { time, horizon, by } = { ...options } as Partial<ForecastOptions>
  return (time ?? horizon ?? by) !== undefined
}

/** Unlike the result of a search, one estimator may have no probabilities, which most metrics need. */
async function testScoresOf({ parts: { test, weights }, scored, scores, order, search }: Fitted): Promise<AutofitResult['testScores']> {
  if (order) return (await import('../trust/order-scores.ts')).scoresById(order)
  if (!test || !scores) return undefined
  return search || scores.task === 'values'
    ? scoresOn(scored, test, scores, search?.positive, weights?.forFit.test)
    : { accuracy: scores.accuracy }
}
