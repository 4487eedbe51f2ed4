/** The driver's side of the search: checks the options, prepares the rows and folds, and runs the system `automl-autofit`. */
import { upTo } from '../../base/up-to.ts'
import { isTable } from '../../data/is-table.ts'
import { withEmbeddings, withoutEmbedder } from './prepared-folds.ts'
import { type PreparedSize, preparedSize } from './prepared-size.ts'
import { isBroad } from './fit-costs.ts'
import { present } from '../../base/present.ts'
import { memoryOf, givenWorkers, workersFor } from '../../run/launch/spread.ts'
import { budgetOf, type SearchBudget } from './search-budget.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { AbortError, ConfigError, DataError } from '../../base/errors.ts'
import { classCounts, requireTwoClasses } from '../classifier.ts'
import { recipeOf, withOptions } from '../recipe.ts'
import { estimators as table } from '../table.ts'
import type { HeldOut } from '../model-selection/hold-out.ts'
import { tell } from '../../run/options/events.ts'
import { rowNamesOf } from '../model-selection/site-rows.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import type { Embedded } from '../../data/preprocessing/automatic.ts'
import type { ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { anySteps } from '../../engine/records/record.ts'
import { runFit, type FitRun } from '../../run/fit.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'
import type { Search } from '../charts/leaderboard.ts'
import { type Encoding, encodeTable } from './encode-table.ts'
import { estimatorFor } from './describe-member.ts'
import {
  hasPositive,
  type MetricId,
  otherTask,
  positiveClass,
  requireMetric,
  searchMetrics,
  shownMetrics,
  signed,
} from './search-metrics.ts'
import type { SearchOutcome } from './search-outcome.ts'
import { defaultEstimators, type SearchRequest } from './search-setup.ts'
import { availableCores, machineMemory } from '../../base/memory/machine.ts'
import { searchRows } from './search-rows.ts'
import { isPositiveTarget, targetFacts } from './target-facts.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { fabricOf, allocationOf } from '../../fabric/host-choice.ts'
import { slotsOf } from '../../run/launch/share-out.ts'
import { expectedWorkers } from '../../run/launch/check-hosts-of.ts'
import type { StageClock } from '../../base/stage-clock.ts'

/** Options of a search, in addition to those for the workers and the record. */
export interface SearchOptions {
  /** The time for the search and the final fits, in minutes (default: 1, or no limit if `trials` is given). */
  readonly minutes?: number | undefined
  /** The number of models to try, but at least the default of each estimator (default: 100, or no limit if `minutes` is given). */
  readonly trials?: number | undefined
  /** The ids of the estimators to compare (default: boosting, forests, a network, a kernel machine, a linear model and neighbours). */
  readonly estimators?: readonly string[] | undefined
  /** Options that are not searched, such as `{ classWeight: 'balanced' }`. Each applies to all estimators that have it. */
  readonly set?: Readonly<Record<string, unknown>> | undefined
  /** The metric that ranks the models (default: `logLoss` for classes, or `balancedAccuracy` with balanced weights; `rmse` for values). */
  readonly metric?: MetricId | undefined
  /** The one of two classes that `f1` and `averagePrecision` score, also in `testScores` (default: the rarer one). */
  readonly positive?: string | number | undefined
  /** Whether the result may be an average of several models (default: true). */
  readonly ensemble?: boolean | undefined
  /** Called after each trial, with the best mean score so far. */
  readonly onProgress?: ((progress: SearchProgress) => void) | undefined
}

/** The state of a running search. */
export interface SearchProgress {
  /** The number of models that have been fitted on a fold. */
  readonly fits: number
  readonly seconds: number
  readonly metric: string
  /** The class that the metric scores, if it scores only one. */
  readonly positive?: string
  readonly best: number | undefined
  /** With `out`: the file of a first, quick model, once it is saved. The best model replaces it after the search. */
  readonly modelPath?: string
}

/** The result of {@link searchModels}. */
export interface Found extends Omit<SearchOutcome, 'score'>, Search {
  /** The one of two classes that F1 and average precision score. */
  readonly positive: string | undefined
  readonly folds: number
  /** The number of rows that the search used. */
  readonly rows: number
  readonly seconds: number
  /** The first step if the columns keep their positions, or if the plan names no other. */
  readonly encoder: ColumnTransformer | undefined
  readonly run: FitRun
}

/** The limits that apply: the given ones, or the defaults if there are none. */
export function limitsOf({ minutes, trials }: SearchOptions): Pick<SearchOptions, 'minutes' | 'trials'> {
  return minutes === undefined && trials === undefined ? { minutes: 1, trials: 100 } : { minutes, trials }
}

/** A worker does not respond while it preprocesses, which can take minutes with very many columns. */
const broadTimeoutMs = 600_000
/** The memory for prepared folds: a fraction of the memory for all workers, and a maximum for each. */
const cache = { share: 1 / 8, bytes: 2 ** 29 } as const
const fewestRows = 10
/** Each fit on MPI starts its own processes. */
const mpiStartSeconds = 1.5

/** The decisions before a search. They depend on the machine, so a resumed search gets those of its first part. */
export interface SearchPlan extends SearchBudget, PreparedSize, Pick<SearchRequest, 'isEager' | 'isPositive' | 'hidesRows' | 'large'> {
  /** Present if the workers preprocess the folds. A plan for rows that are no table lacks it. */
  readonly cacheBytes?: number
  /** Whether options refer to the positions of the columns, so that all folds need the same ones. */
  readonly fixesColumns?: boolean
  /** The class to score unless the options name one (default: the second). */
  readonly positive?: string | undefined
}

/** Checks the options of a search, and fits it to its limits. @throws the errors of {@link budgetOf} and {@link searchModels} */
export function planSearch(
  { parts, refits, clock }: { readonly parts: HeldOut; readonly refits: boolean; readonly clock: StageClock },
  options: SearchOptions & SpreadOptions,
  note: (text: string) => void,
  embedded?: Embedded,
): SearchPlan {
  const { estimators, fixed } = requestOf(parts, options)
  const isLarge = lazyOf(parts.train.features) !== undefined
  const refitRows = isLarge && !refits ? [parts.train.rows] : refitRowsOf(parts)
  const request = {
    train: parts.train,
    refitRows,
    estimators,
    areNamed: options.estimators !== undefined,
    workers: Math.min(searchWorkers(options), availableCores()),
    seconds: 60 * (limitsOf(options).minutes ?? Number.POSITIVE_INFINITY),
    hasOwnLimit: options.minutes !== undefined,
    memoryBytes: memoryOf(options),
  }
  const positive = positiveClass(parts.all, options.positive)
  const cacheBytes = Math.min(cache.bytes, (cache.share * (request.memoryBytes ?? machineMemory().freeBytes)) / searchWorkers(options))
  const fixesColumns = Object.values(fixed).some((own) =>
    [own['categoricalFeatures'] ?? [], own['monotonicCst'] ?? []].some((list) => Array.isArray(list) && list.length > 0),
  )
  const table = isTable(parts.train) && { ...(fixesColumns ? { fixesColumns } : preparedSize(parts.train, embedded)), cacheBytes }
  const plan = {
    positive,
    isEager: true,
    hidesRows: true,
    isPositive: isPositiveTarget(parts.all),
    ...table,
    ...budgetOf({ ...request, ...table }, note),
  }
  if (!isLarge) return plan
  const workers = workersOfRows(parts.train)
  const refitWorkers = workers?.isLocal === false ? workers.count : request.workers
  const startSeconds = usesMpi(fabricOf(options)) ? mpiStartSeconds : 0
  return {
    ...plan,
    large: { spentSeconds: clock.seconds, startSeconds, refitRows, refitWorkers, scoredRows: (parts.test ?? parts.train).rows },
  }
}

const refitRowsOf = ({ train, all }: HeldOut): number[] => (train === all ? [all.rows] : [train.rows, all.rows])

/**
 * Searches the best model for the training rows. If `signal` is aborted, it resolves with the models that were scored until then.
 * @param embedded - Their embeddings are computed here, so the workers need no encoder
 * @throws {ConfigError} for invalid options; {@link DataError} if the rows cannot be learned, or no estimator works
 */
export async function searchModels(
  parts: HeldOut,
  options: SearchOptions & SpreadOptions & RunOptions,
  plan: SearchPlan,
  embedded?: Embedded,
): Promise<Found> {
  const { minutes, trials, estimators: _, set, metric: __, positive: named, ensemble = true, onProgress, onEvent, ...how } = options
  const { train } = parts
  const seed = how.seed ?? 1
  const request = { ...requestOf(parts, options, plan.hidesRows === true), ...present({ estimators: plan.estimators }) }
  const positive = train.classes?.length === 2 ? positiveClass(train, named ?? plan.positive ?? train.classes[1]) : undefined
  const scoredClass = hasPositive(request.metric) ? present({ positive }) : {}
  const { data, folds, weights: given } = searchRows(parts, plan, plan.large !== undefined, seed)
  const { encoder, rows, columns, preparation } = searchedRows(data, plan, embedded)
  const weights = given && relativeWeights(given)
  const limits = limitsOf({ minutes, trials })
  const { name, better } = searchMetrics[request.metric]
  // The input is part of the fingerprint of a checkpoint, so it has `positive` only if that differs from the default.
  const scoresFirst = hasPositive(request.metric) && positive === train.classes?.[0]
  const input = { ...request, folds, columns, names: rowNamesOf(rows), refitRows: refitRowsOf(parts), ...(scoresFirst && { positive: 0 }) }
  const maxTrials = Math.min(limits.trials ?? plan.maxTrials ?? 0, plan.maxTrials ?? Number.POSITIVE_INFINITY)
  const systemOptions = { seconds: 60 * (limits.minutes ?? 0), trials: maxTrials, ...(!ensemble && { members: 1 }) }
  const run = await runFit(
    {
      ...how,
      ...(isBroad(train) && { timeoutMs: how.timeoutMs ?? broadTimeoutMs }),
      ...workersFor(how, searchWorkers(how)),
      system: 'automl-autofit',
      data: rows,
      systemOptions,
      input: {
        ...input,
        ...present({
          preparation,
          weights,
          isEager: plan.isEager,
          isPositive: plan.isPositive,
          hidesRows: plan.hidesRows,
          large: plan.large,
        }),
      },
      maxSteps: anySteps,
    },
    {
      ...how,
      onEvent(event) {
        tell(event, options)
        if (event.type !== 'step') return
        onProgress?.({
          fits: event.step,
          seconds: event.time,
          metric: name,
          ...scoredClass,
          best: Number.isNaN(event.loss) ? undefined : signed(request.metric, event.loss),
        })
      },
    },
  )
  const json = new TextDecoder().decode(run.state['outcome'].values as Uint8Array)
  // JSON writes NaN as null.
  const { score: ___, ...outcome } = JSON.parse(json, (_, value: unknown) => value ?? Number.NaN) as SearchOutcome
  if (outcome.leaderboard.every(({ kind }) => kind === 'baseline')) {
    if (run.summary.status === 'interrupted') throw new AbortError('autofit: interrupted before a model was scored')
    const [{ name: first, reason }] = outcome.skipped
    throw new DataError(`autofit: no estimator could be fitted — ${first}: ${reason}`)
  }
  const scores = run.metrics.flatMap((row) =>
    row.kind === 'evaluation' ? [{ seconds: row.time, score: signed(request.metric, row.metric) }] : [],
  )
  const history = scores.filter(({ score }, at) => score !== scores[at - 1]?.score)
  return {
    ...outcome,
    skipped: [...outcome.skipped, ...(plan.skipped ?? [])],
    metric: { name, better, ...scoredClass },
    positive,
    history,
    folds: folds.length,
    rows: data.rows,
    seconds: run.summary.trainSeconds,
    encoder,
    run,
  }
}

/** The rows for the workers. Those of a table stay raw. */
export function searchedRows(
  data: Dataset,
  { cacheBytes, derived, fixesColumns, hidesRows = false }: SearchPlan,
  embedded?: Embedded,
): Encoding & Pick<SearchRequest, 'preparation'> {
  if (cacheBytes === undefined) return encodeTable(data, embedded, hidesRows)
  // Without a source, the rows are sent, so other hosts need no copy of the file.
  const rows = changeDataset(embedded ? withEmbeddings(data, embedded) : data, { source: undefined })
  // The workers do not get the path of the encoder, so a search still resumes after that folder has moved.
  const preparation = {
    cacheBytes,
    embedded: embedded?.columns,
    embeddings: upTo(widthOf(rows)).slice(widthOf(data)),
    ...(hidesRows && { hidesRows }),
  }
  if (fixesColumns) {
    const { encoder, columns, rows: encoded } = encodeTable(data, embedded, hidesRows)
    const fixed = encoder && {
      encoder: recipeOf(withoutEmbedder(encoder, preparation.embeddings, 'codes and gaps')),
      width: widthOf(encoded),
    }
    return { encoder, rows, columns, preparation: fixed && { ...preparation, fixed } }
  }
  return { encoder: undefined, rows, columns: { numbers: [], codes: [], fewCodes: [], unscaled: [], derived }, preparation }
}

/** Scales weights to a mean of 1, because the ranges of the penalties assume that. */
export function relativeWeights(weights: Float64Array): Float64Array {
  const mean = weights.reduce((sum, weight) => sum + weight / weights.length, 0)
  return weights.map((weight) => weight / mean)
}

/** The number of workers that run trials (default: one per core). */
export const searchWorkers = (how: SpreadOptions): number => expectedWorkers(how) ?? availableCores()

/** Without a number of workers, a search uses all those that have the rows of its table on other hosts, or all slots of an allocation. */
export function withHostWorkers<Options extends SpreadOptions>(how: Options, table: Dataset): Options {
  const holders = workersOfRows(table)
  const isOpen = (givenWorkers(how) ?? how.hostsFrom) === undefined && usesMpi(how.fabric)
  if (!isOpen) return how
  const workers = holders?.isLocal === false ? holders.count : slotsOf(allocationOf(how))
  return workers > 0 ? { ...how, workers } : how
}

/** Checks the options that depend on the task. */
export function requestOf(
  { train: data, all }: HeldOut,
  options: SearchOptions,
  hidesRows = true,
): Pick<SearchRequest, 'estimators' | 'fixed' | 'metric'> {
  const { name, target, classes, rows } = data
  if (target === undefined || target.shape.length > 1)
    throw new DataError(`autofit: ${name} has no target to predict — expected one class or value per row (name the target column)`)
  if (rows < fewestRows) throw new DataError(`autofit: ${name} is too small — expected at least ${fewestRows} training rows, got ${rows}`)
  requireLearnableTarget(data)
  const task = classes ? 'classes' : 'values'
  const isBalanced = options.set?.['classWeight'] === 'balanced'
  const metric = options.metric ?? (isBalanced && classes ? 'balancedAccuracy' : shownMetrics[task][0])
  requireMetric(metric, all)
  const set = Object.entries({ ...(metric === 'balancedAccuracy' && { classWeight: 'balanced' }), ...options.set })
  const estimators = [...new Set(options.estimators ?? defaultEstimators(task, hidesRows))]
  const fixed = estimators.map((id) => {
    const estimator = estimatorFor(id, task)
    if (estimator === undefined) throw unknownEstimator(id, task, all)
    const own = set
      .map(([option, value]) => [estimator.optionName(option), value] as const)
      .filter(([option]) => option in estimator.options)
    withOptions(estimator, Object.fromEntries(own))
    return { id, estimator, own: Object.fromEntries(own) }
  })
  const unused = Object.keys(options.set ?? {}).find((option) =>
    fixed.every(({ estimator, own }) => !(estimator.optionName(option) in own)),
  )
  if (unused !== undefined) {
    const known = new Set(fixed.flatMap(({ estimator }) => Object.keys(estimator.options)))
    throw new ConfigError(`set: none of the estimators has the option ${unused}${didYouMean(unused, known)}`)
  }
  return { estimators, metric, fixed: Object.fromEntries(fixed.map(({ id, own }) => [id, own])) }
}

/** @throws {DataError} if the target is the same in all rows, or if no two rows have the same class */
function requireLearnableTarget(data: Dataset): void {
  const { classes, targetName = 'the target' } = data
  if (classes) {
    requireTwoClasses('autofit', data)
    if (classCounts(data).some((rows) => rows > 1)) return
    throw new DataError(`autofit: ${targetName} is different in every row — expected classes with several rows each (name another target)`)
  }
  const { least, most } = targetFacts(data)
  if (least !== most) return
  throw new DataError(`autofit: ${targetName} is the same in all training rows — expected at least two values (name another target)`)
}

function unknownEstimator(id: string, task: 'classes' | 'values', data: Dataset): ConfigError {
  const ids = Object.keys(table).filter((other) => task in table[other])
  if (Object.hasOwn(table, id))
    return new ConfigError(`estimators: ${id} does not learn ${task} — expected one of ${ids.join(', ')}${otherTask(data)}`)
  return new ConfigError(`estimators: unknown estimator '${id}'${didYouMean(id, ids) || ` — expected one of ${ids.join(', ')}`}`)
}
