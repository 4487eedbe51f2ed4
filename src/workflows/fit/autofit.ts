import { throwIfAborted } from '../../base/abort.ts'
import type { LeaderboardRow, Search } from '../../estimators/charts/leaderboard.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import type { ForecastResult } from '../forecast/fit-forecast.ts'
import type { ForecastOptions } from '../forecast/forecast-options.ts'
import type { Rows } from '../../estimators/matrix.ts'
import type { AnyEstimator } from '../../estimators/table.ts'
import type { Pipeline, RawRows } from '../../estimators/pipeline.ts'
import { type Explanation, type ExplainOptions, explain } from '../../estimators/explain/explain.ts'
import { kinds, type KnownOptions, oneOf, requireKind, requireOptions, shown } from '../../base/option-checks.ts'
import { warn, warningScope } from '../../base/warn.ts'
import type { FitRun } from '../../run/fit.ts'
import { run as runOptions, spreadOptions } from '../../run/options/known-options.ts'
import { type SplitFacts, splitFacts } from '../../estimators/model-selection/split-rule.ts'
import type { Verdict } from '../../estimators/trust/verdict.ts'
import type { Warning } from '../../estimators/trust/warning.ts'
import type { AutofitOptions, Fitted, WorkflowListener, WorkflowOptions } from './workflow.ts'
import { scoresOn } from '../../estimators/automl/search-metrics.ts'
import type { Found } from '../../estimators/automl/search-models.ts'
import { autoFolder, withAutoResume } from '../../run/options/auto-resume.ts'
import { fitStateFile } from './fit-state.ts'
import { StageClock, type StageTime } from '../../base/stage-clock.ts'
import type { Ranker } from '../../estimators/ranking/ranker.ts'
import type { LinkPredictor } from '../../estimators/links/link-predictor.ts'
import { deviceOptions } from '../../nn/device-choice.ts'
import { withEncoderDevice } from '../../data/preprocessing/embedding/encoder-device.ts'
import { withListeners } from '../../base/callbacks.ts'
import { asPrivateAs } from '../../data/files/as-private-as.ts'
import type { Reporter } from '../caller.ts'
import { asScript, scriptChecks, type ScriptOptions } from '../as-script.ts'
import { tableChecks, type TableSettings } from '../read/reading-settings.ts'
import { present } from '../../base/present.ts'
import { balancedAccuracyOf, positiveScores } from '../../estimators/trust/positive-scores.ts'
import { isTable } from '../../data/is-table.ts'
import { workerOptionsOf } from '../../data/readers/splits/worker-options.ts'
import type { FitSettings } from './read-for-fit.ts'

export type { AutofitOptions }

const searchOptions = ['minutes', 'trials', 'estimators', 'metric', 'ensemble', 'onProgress'] as const

/** The options of {@link autofit} that apply only to a path. Its rows are then read as by `tutti fit`, with the same notes. */
type FileOptions = Omit<TableSettings, 'task'> & Pick<ScriptOptions, 'onNote'> & Pick<FitSettings, 'sides'>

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
  /** With the option `threshold`: the probability from which the model predicts the positive class. */
  readonly threshold?: number
  /** Which rows were held out, such as `by:patient`, and why. */
  readonly split: SplitFacts
  /** How the model compares with the simplest baseline on those rows. */
  readonly verdict?: Verdict | undefined
  /** Reasons to doubt the scores, such as a column that almost equals the target. */
  readonly warnings: readonly Warning[]
  /** The time of each stage, such as `search` and `second fit`. They add up to the time of the call. */
  readonly stages: readonly StageTime[]
  /** The record of the search. */
  readonly run: FitRun
  /** Explains the predictions of `model` for some rows, compared with the training rows. */
  explain(rows: RawRows, options?: Partial<ExplainOptions>): Promise<Explanation>
}

/** The result of {@link autofit} for one estimator. Without probabilities, `testScores` lacks the metrics that need them. */
export type OneEstimatorResult = Pick<
  AutofitResult,
  'model' | 'testScores' | 'positive' | 'threshold' | 'split' | 'verdict' | 'warnings' | 'stages' | 'explain'
>

/** The options of a search or of one estimator, for another task than predicting the target. */
type TaskOptions<Task> = Omit<AutofitOptions, 'weight' | 'positive' | 'threshold'> & { readonly task: Task; readonly estimator?: string }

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
  threshold: true,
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
export function autofit(table: Dataset | string, options: ForecastOptions & FileOptions): Promise<ForecastResult>
/**
 * Learns to order the rows of each query by the target, and scores the order of held-out queries.
 * @param options - `within` is the column of the queries (default: `qid` of a LIBSVM file)
 */
export function autofit(
  table: Dataset | string,
  options: TaskOptions<'ranking'> & { readonly within?: string; readonly better?: 'higher' | 'lower' } & FileOptions,
): Promise<TaskResult<Ranker, 'explain'>>
/** Learns which nodes are likely to be linked, and scores that on held-out edges. @param edges - The result of `data.readEdges` */
export function autofit(edges: Dataset | string, options: TaskOptions<'links'> & FileOptions): Promise<TaskResult<LinkPredictor>>
/** Fits one estimator with the preprocessing that it needs, scores it on held-out rows, and fits it again on all rows. */
export function autofit(
  table: Dataset | string,
  options: OneEstimatorOptions & FileOptions & Pick<TableSettings, 'task'>,
): Promise<OneEstimatorResult>
/**
 * Finds the best model for a table. It compares several kinds of models by cross-validation, tunes their options, averages the best ones,
 * scores the result on held-out rows, and fits it again on all rows. With `out`, it writes the same folder as `tutti fit`.
 * @example
 * ```ts
 * const best = await autofit('churn.csv', { target: 'left', minutes: 5, workers: 8 })
 * best.model.save('churn.onnx')
 * ```
 * @throws {ConfigError} for invalid options; {@link DataError} if the table has no target, or no estimator can learn it
 * @throws The reason of an aborted `signal`. With `out`, the search can then be resumed
 */
export function autofit(
  table: Dataset | string,
  options?: AutofitOptions & FileOptions & Pick<TableSettings, 'task'>,
): Promise<AutofitResult>
export function autofit(table: Dataset | string, options: Omit<AnyOptions, 'task'> = {}): Promise<TaskResult<object> | ForecastResult> {
  return withListeners(options as AnyOptions, (watched) =>
    typeof table === 'string' ? fitFile(table, watched) : fitOrResume(table, watched),
  )
}

type AnyOptions = WorkflowOptions | ForecastOptions

/** Reads a table as `tutti fit` does, and fits it. */
async function fitFile(path: string, given: AnyOptions): Promise<TaskResult<object> | ForecastResult> {
  requireKind('autofit', 'options', kinds.object, given)
  const { onNote, ...all } = given as Record<string, unknown> & ScriptOptions
  const isOfReader = (name: string, value: unknown): boolean =>
    Object.hasOwn(tableChecks, name) || name === 'sides' || (name === 'task' && (value === 'classes' || value === 'values'))
  const reading = Object.fromEntries(Object.entries(all).filter(([name, value]) => isOfReader(name, value)))
  const options = Object.fromEntries(Object.entries(all).filter(([name, value]) => !isOfReader(name, value))) as AnyOptions
  requireOptions('autofit', { ...reading, onNote }, { ...tableChecks, ...scriptChecks, task: true, sides: true })
  return await asScript(given, async ({ output }) => {
    const settings: FitSettings = { ...reading, ...workerOptionsOf(options) }
    const resumed = { ...options, resume: autoFolder(options) ?? options.resume }
    const table = asksForForecast(resumed)
      ? await (await import('../forecast/read-series.ts')).readSeries(path, settings, resumed, output)
      : await (await import('./read-for-fit.ts')).loadForFit(path, settings, resumed as WorkflowOptions, output)
    return await fitOrResume(table, options, output.note)
  })
}

/** @param note - Receives the notes that the command prints. Without it, only problems become warnings */
async function fitOrResume(table: Dataset, options: AnyOptions, note?: Reporter['note']): Promise<TaskResult<object> | ForecastResult> {
  using _warnings = warningScope()
  using _private = asPrivateAs(table)
  if (!isDataset(table))
    throw new ConfigError(
      `autofit: the table cannot be read — expected a dataset or a path, got ${shown(table)} (use data.fromRecords for objects)`,
    )
  const dir = autoFolder(options)
  if (dir === undefined) return await fitTable(table, options, note)
  const { fitOnce } = await import('./fit-once.ts')
  return await fitOnce(dir, table, options, async () => fitTable(table, await withAutoResume(options, [fitStateFile]), note))
}

async function fitTable(
  table: Dataset,
  options: AnyOptions,
  note: Reporter['note'] | undefined,
): Promise<(TaskResult<object> & Partial<Omit<AutofitResult, 'model'>>) | ForecastResult> {
  if (asksForForecast(options)) {
    const { requireForecastOptions } = await import('../forecast/forecast-options.ts')
    requireForecastOptions(options, known)
    const { result, file } = await (await import('../forecast/fit-forecast.ts')).fitForecast(table, options, { onNote: note ?? warn })
    if (file?.error) warn(file.error.message)
    return result
  }
  requireOptions('autofit', options, { ...known, task: oneOf('ranking', 'links'), within: kinds.text, better: oneOf('higher', 'lower') })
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
  const { runWorkflow } = await import('./run-workflow.ts')
  const { droppedIds } = await import('../read/column-notes.ts')
  const onColumns: WorkflowListener['onColumns'] = (rows, kept, rules) => {
    if (note && isTable(rows)) for (const text of droppedIds(rows, kept, rules)) note(text)
  }
  const fit = await runWorkflow(table, options, { onNote: note ?? warn, onColumns, clock })
  if (fit.failure !== undefined) throw fit.failure
  // Throwing this would make the caller lose the model.
  if (fit.files?.model.error) warn(fit.files.model.error.message)
  const { model, warnings, parts, search } = fit
  clock.enter('score')
  const testScores = await withEncoderDevice(options, () => testScoresOf(fit))
  const explainRows: AutofitResult['explain'] = (rows, more) => explain(model, rows, { background: parts.all, ...more })
  const result = {
    model: fit.complete,
    split: splitFacts(parts.rule),
    verdict: fit.verdict,
    ...present({ positive: fit.positive, threshold: fit.threshold?.value }),
    warnings,
    stages: clock.times(),
    ...(testScores && { testScores }),
    ...(options.task !== 'links' && { explain: explainRows }),
  }
  if (!search) return result
  const { leaderboard, metric, skipped, tried, run } = search
  return { ...result, leaderboard, metric, skipped, tried, run }
}

function asksForForecast(options: object): options is ForecastOptions {
  const { time, horizon, by } = { ...options } as Partial<ForecastOptions>
  return (time ?? horizon ?? by) !== undefined
}

/** Unlike the result of a search, one estimator may have no probabilities, which most metrics need. */
async function testScoresOf({
  parts: { test, weights },
  scored,
  scores,
  sample,
  order,
  positive,
}: Fitted): Promise<AutofitResult['testScores']> {
  if (order) return (await import('../../estimators/trust/order-scores.ts')).scoresById(order)
  if (!test || !scores) return undefined
  const all =
    scores.task === 'values' || sample?.areProbabilities ? await scoresOn(scored, test, scores, positive, weights?.forFit.test) : {}
  if (scores.task === 'values') return all
  // These follow the threshold of the model, if it has one.
  const { positive: _, ...ofPositive } = positiveScores(scores, positive) ?? {}
  return { ...all, accuracy: scores.accuracy, balancedAccuracy: balancedAccuracyOf(scores), ...ofPositive }
}
