import { mostWorkers } from '../../../run/launch/auto-workers.ts'
import { throwIfAborted } from '../../../base/abort.ts'
import { type Dataset, isDataset } from '../../../data/dataset.ts'
import { wholeRows } from '../../../data/rows/whole-rows.ts'
import { ConfigError, NotFittedError } from '../../../base/errors.ts'
import { lastStep } from '../../ensemble/members.ts'
import { afterRows, Estimator, type Plan, type Reading } from '../../estimator.ts'
import type { Form } from '../../form.ts'
import { type Labelled, type Rows, type Target, type Task, toDataset } from '../../matrix.ts'
import { memberKind } from '../../meta-estimator.ts'
import { Pipeline, type RawRows } from '../../pipeline.ts'
import { modelFromBytes, withOptions } from '../../recipe.ts'
import { columnFields, seenOf, valuesIn } from '../../seen.ts'
import { drawCandidates } from '../../../systems/search/parts/draw-candidates.ts'
import { byLoss, type Candidate, requireSpace, type Space } from '../../../systems/search/parts/space.ts'
import type { Weighted } from '../../../data/metrics/weights.ts'
import { kinds, requireOptions, shown } from '../../../base/option-checks.ts'
import { warn, warningScope } from '../../../base/warn.ts'
import { tableOf, type TableRows } from '../../../data/preprocessing/table.ts'
import { fitOptions } from '../../../run/options/known-options.ts'
import type { SearchSystem } from '../../../systems/search/parts/define-search.ts'
import type { Evaluation } from '../../../systems/search/parts/search.ts'
import { findSystem } from '../../../systems/index.ts'
import { cvKind, foldsOf, hasWeight } from '../cross-validate.ts'
import { type GroupedFitOptions, optionsForRows, splitLike } from '../groups.ts'
import type { Fold, FoldMaker } from '../folds.ts'
import { type AnyModel, rankingOf, type Scorer, scorersOf, type Scoring } from '../scoring.ts'
import { columnOf, type CvResults, cvResultsOf } from './cv-results.ts'
import { searchHere } from './search-here.ts'
import { searchOnWorkers, setupOf, withSearchWorkers } from './search-on-workers.ts'
import { makeDataset } from '../../../data/make-dataset.ts'
import type { FitRun } from '../../../run/fit.ts'
import type { FoldRun } from '../score-folds.ts'
import { type Answerer, answerer } from '../../../nn/inference/answerer.ts'
import type { Prediction, PredictOptions, RowsToPredict } from '../../../nn/inference/prediction.ts'
import { shareOutPasses } from '../../../run/prepare/use-workers.ts'

/** The options that all searches have. */
export interface SearchOptions<Model extends AnyModel = AnyModel> {
  /** The estimator or pipeline to tune. */
  readonly estimator: Model
  /** The metric, such as `'rocAuc'`, your own function, or a list of these (default: the `score` of the estimator). */
  readonly scoring?: Scoring | readonly Scoring[] | undefined
  /** Number of folds, or a splitter such as `new GroupKFold()` (default: 5, stratified for classifiers). */
  readonly cv?: number | FoldMaker
  /**
   * Whether to fit the best candidate on all rows (default: true). With several metrics, the first one decides, unless you name another
   * one here. A function chooses the candidate itself, and returns its index.
   */
  readonly refit?: boolean | string | ((results: CvResults) => number)
  /** The score of a fit that fails, or `raise` to end the search with its error (default: NaN). */
  readonly errorScore?: number | 'raise'
  /** Whether to also score each fit on its training rows (default: false, but true for successive halving). */
  readonly returnTrainScore?: boolean
}

/** Options of the `fit` of a search. `system` names the search system, and `workers` is the number of trials that run at the same time. */
export type SearchFitOptions = GroupedFitOptions

/** The systems of a subclass, and their options. */
export interface SearchPlan extends Pick<Plan, 'systemOptions' | 'seed'> {
  /** The ids of the systems that the caller may choose. The first is the default. */
  readonly systems: readonly string[]
  readonly resource?: string | undefined
}

/** A search with checked options. It runs on workers if it can be written as data, and otherwise in this thread. */
export interface SearchJob extends Labelled, Pick<FoldRun, 'y' | 'returnTrainScore'> {
  readonly folds: readonly Fold[]
  readonly system: SearchSystem
  readonly systemOptions: Readonly<Record<string, unknown>>
  readonly model: AnyModel
  readonly spaces: readonly Space[]
  readonly resource: string | undefined
  readonly seed: number
  /** The rows as the caller gave them. `data` has the same rows with their target. */
  readonly x: RawRows
  /** The first one guides the search. */
  readonly scorers: ReadonlyMap<string, Scorer>
  readonly errorScore: number | 'raise'
  readonly how: Omit<GroupedFitOptions, 'system' | 'systemOptions' | 'seed'>
}

/** The result of a {@link SearchJob}. */
export interface Searched {
  readonly history: readonly Evaluation[]
  /** The record, if the search ran on workers. */
  readonly run?: FitRun
}

interface Found {
  readonly results: CvResults
  readonly index: number
  readonly score: number
  readonly numFolds: number
}

const sharedDefaults = { estimator: undefined, scoring: undefined, cv: 5, refit: true, errorScore: Number.NaN, returnTrainScore: false }
const sharedChecks: Reading['known'] = {
  estimator: memberKind,
  cv: cvKind,
  refit: { expected: 'true, false, a metric or a function', fits: (value) => ['boolean', 'string', 'function'].includes(typeof value) },
  errorScore: { expected: 'a number or "raise"', fits: (value) => typeof value === 'number' || value === 'raise' },
  returnTrainScore: kinds.flag,
}

/** The base class of estimators that tune another estimator by cross-validation, and then predict with its best version. */
export abstract class SearchCV<Model extends AnyModel, Options extends SearchOptions<Model>> extends Estimator<Options, Model> {
  /** For a classifier: the classes, ordered by class number. */
  declare readonly classes_: readonly (number | string)[]
  protected readonly task: Task
  protected readonly form: Form<Model> = bestModelForm()
  override readonly takes: Estimator<object, unknown>['takes']
  readonly #spaces: readonly Space[]
  readonly #scorers: ReadonlyMap<string, Scorer>
  #found: Found | undefined

  /** @param spaceName - The option that contains the space, or the list of spaces */
  constructor(defaults: object, given: Options, spaceName: keyof Options & string, known: Reading['known'] = {}) {
    const who = new.target.name
    if (!kinds.object.fits(given) || 'fit' in given)
      throw new ConfigError(`${who}: the options cannot be read — expected one object, { estimator, ${spaceName} }`)
    const all = { ...sharedDefaults, [spaceName]: undefined, ...defaults }
    super(all as unknown as Required<Options>, given, { known: { ...sharedChecks, ...known }, ifNull: { scoring: undefined } })
    const { estimator, scoring, refit, [spaceName]: space } = this.options as Options
    const spaces: readonly unknown[] = Array.isArray(space) && space.length > 0 ? space : [space]
    for (const each of spaces) requireSpace(`${who}: ${spaceName}`, each)
    this.#spaces = spaces as Space[]
    this.#scorers = withFirst(who, scorersOf(estimator, scoring ?? rankingOf(estimator)), refit)
    const last = lastStep(estimator) as Estimator<object, unknown>
    this.task = 'classes_' in last ? 'classes' : Reflect.get(last, 'task') === 'values' ? 'values' : 'nothing'
    this.takes = last.takes
    // Other code recognises a classifier by this property, so only classifiers have it.
    if (this.task === 'classes') Object.defineProperty(this, 'classes_', { get: () => (this.model as Pipeline).classes_ })
  }

  /** Chooses the system and its options. */
  protected abstract searchPlan(spaces: readonly Space[]): SearchPlan

  protected plan(): Plan {
    throw new ConfigError(`${this.constructor.name}: cannot be planned before its fit`)
  }

  /**
   * Cross-validates the candidates, and fits the best one on all rows. If some trials fail, it prints a warning.
   * @throws {ConfigError} if all trials fail
   * @throws The reason of an aborted `signal`. If the search had `out`, it can then be resumed.
   */
  override fit(x: RawRows, how?: SearchFitOptions): Promise<this>
  override fit(x: RawRows, y: Target | undefined, how?: SearchFitOptions): Promise<this>
  override async fit(x: RawRows, second?: Target | SearchFitOptions, third?: SearchFitOptions): Promise<this> {
    using _warnings = warningScope()
    const { y, how } = afterRows(second, third)
    using _passes = shareOutPasses(x, how)
    const labelled = this.#labelled(x, y)
    const job = this.#job(x, y, labelled, how)
    throwIfAborted(how.signal)
    const setup = setupOf(job)
    const trials = withSearchWorkers(job)
    const { history, run } = await (setup ? searchOnWorkers(trials, setup) : searchHere(trials))
    this.#warnOfFailures(history)
    const found = this.#best(history)
    const { out, overwrite, resume, faults, onEvent, ...given } = job.how
    // A number counts the trials that run at once. So many workers could slow down one small fit.
    const spread = typeof given.workers === 'number' ? { ...given, [mostWorkers]: given.workers } : given
    const best = withOptions(job.model, found.results.params[found.index]) as Model
    // The results of a first search stay available even if the last fit fails.
    this.#found ??= found
    if (this.options.refit !== false)
      this.keep((await best.fit(job.x as never, y, optionsForRows(best, spread))) as Model, seenOf(labelled, this.task), run)
    this.#found = found
    return this
  }

  /** The scores and times of all candidates. */
  get cvResults_(): CvResults {
    return this.#known.results
  }

  /** The position of the best candidate in {@link cvResults_}. */
  get bestIndex_(): number {
    return this.#known.index
  }

  /** The options of the best candidate. */
  get bestParams_(): Candidate {
    return this.cvResults_.params[this.bestIndex_]
  }

  /** Its mean score over the folds. It is optimistic, because it is the highest of many noisy scores. */
  get bestScore_(): number {
    return this.#known.score
  }

  /** Number of folds. */
  get nSplits_(): number {
    return this.#known.numFolds
  }

  /** The best candidate, fitted on all rows. @throws {NotFittedError} with `refit: false` */
  get bestEstimator_(): Model {
    if (this.options.refit === false && !this.isFitted)
      throw new NotFittedError(`${this.constructor.name}: has no best estimator — expected refit: true (or fit bestParams_ yourself)`)
    return this.model
  }

  /** The predictions of the best estimator. */
  predict(x: RawRows): ReturnType<Model['predict']> {
    return this.bestEstimator_.predict(x as Rows) as ReturnType<Model['predict']>
  }

  override async predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<Prediction[]> {
    return this.bestEstimator_.predictRows(rows, options)
  }

  /** @internal */
  override [answerer](): Answerer {
    return this.bestEstimator_[answerer]()
  }

  /** Its probability of every class, float64 `[rows, classes]`. @throws {ConfigError} if it has no probabilities */
  predictProba(x: RawRows): Model extends { predictProba(x: never): infer Given } ? Given : Float64Array {
    const best = this.bestEstimator_
    if ('predictProba' in best) return best.predictProba(x) as never
    throw new ConfigError(`${this.constructor.name}: ${best.constructor.name} has no predictProba — expected an estimator that has it`)
  }

  /** Its score, by the metric that chose it. With the option `scoring`, the result is a promise. */
  score(x: RawRows, y?: Target, weighted: Weighted = {}): number | Promise<number> {
    const [scorer] = this.#scorers.values()
    return scorer(this.bestEstimator_, x, y, weighted)
  }

  /** The file of the best estimator, so `loadEstimator` returns that estimator. The file does not contain {@link cvResults_}. */
  override toBytes(): Uint8Array {
    return this.bestEstimator_.toBytes()
  }

  override toOnnx(...before: Parameters<Estimator<object, unknown>['toOnnx']>): Uint8Array {
    return this.bestEstimator_.toOnnx(...before)
  }

  override fromBytes(bytes: Uint8Array, path: string): this {
    super.fromBytes(bytes, path)
    this.#found = undefined
    return this
  }

  get #known(): Found {
    if (this.#found) return this.#found
    throw new NotFittedError(`${this.constructor.name}: has no results — call fit first`)
  }

  #labelled(x: RawRows, y: Target | undefined): Labelled {
    const isPipeline = this.options.estimator instanceof Pipeline
    const isTable = isPipeline && Array.isArray(x) && !ArrayBuffer.isView(x[0])
    const rows = isTable ? tableDataset(x as TableRows) : this.task === 'nothing' && !isPipeline && isDataset(x) ? wholeRows(x) : x
    return toDataset(this.constructor.name, rows as Rows, y, this.task)
  }

  #job(x: RawRows, y: Target | undefined, labelled: Labelled, given: SearchFitOptions): SearchJob {
    const who = this.constructor.name
    const { data: _, maxSteps, input, ...known } = fitOptions
    requireOptions(`${who}.fit`, given, { ...known, groups: kinds.array })
    const { estimator: model, cv, errorScore, returnTrainScore } = this.options as Required<SearchOptions>
    const spaces = this.#spaces
    const { systems, resource, ...plan } = this.searchPlan(spaces)
    const { system: named = systems[0], systemOptions, seed = plan.seed ?? 1, ...how } = given
    const id = typeof named === 'string' ? named : named.id
    if (!systems.includes(id)) throw new ConfigError(`${who}: cannot search with ${shown(id)} — expected ${systems.join(' or ')}`)
    for (const space of spaces) requireValidCandidate(model, space, resource)
    const folds = foldsOf(who, { model, x, y, scorers: this.#scorers, how }, cv)
      .filter((fold) => hasWeight(fold, how.sampleWeight))
      .map(([train, test]) => [Int32Array.from(train), Int32Array.from(test)] as const)
    if (folds.length === 0) throw new ConfigError(`${who}: cv made no folds — expected at least one`)
    const system = findSystem(id) as SearchSystem
    const scoring = { scorers: this.#scorers, returnTrainScore, errorScore }
    return {
      system,
      systemOptions: { ...plan.systemOptions, ...systemOptions },
      model,
      spaces,
      resource,
      seed,
      x: splitLike(x, cv, how.groups),
      y,
      ...labelled,
      data: splitLike(labelled.data, cv, how.groups),
      folds,
      ...scoring,
      how,
    }
  }

  #best(history: readonly Evaluation[]): Found {
    const { refit, errorScore, returnTrainScore } = this.options as Required<SearchOptions>
    const metrics = [...this.#scorers.keys()]
    const results = cvResultsOf(history, metrics, Number(errorScore), returnTrainScore)
    const scores = results[`meanTest${columnOf(metrics, 0)}`]
    const finalists = history.flatMap(({ round }, at) => (round === history.at(-1)?.round ? [{ at, loss: -scores[at] }] : []))
    const index = typeof refit === 'function' ? refit(results) : byLoss(finalists)[0].at
    if (!Number.isInteger(index) || index < 0 || index >= history.length)
      throw new ConfigError(`${this.constructor.name}: refit returned no index — expected 0 to ${history.length - 1}, got ${shown(index)}`)
    return { results, index, score: scores[index], numFolds: history[0].results.length }
  }

  #warnOfFailures(history: readonly Evaluation[]): void {
    const who = this.constructor.name
    const results = history.flatMap((evaluation) => evaluation.results)
    const errors = results.filter((result) => 'error' in result)
    if (errors.length > 0) warn(`${who}: ${errors.length} of ${results.length} trials failed — ${errors[0].error}`)
    else if (history.every(({ loss }) => Number.isNaN(loss)))
      warn(`${who}: every mean score is NaN, so the first candidate is used (use fewer folds or another metric)`)
  }
}

/** Moves the metric that `refit` names to the front. */
function withFirst(who: string, scorers: ReadonlyMap<string, Scorer>, refit: SearchOptions['refit']): ReadonlyMap<string, Scorer> {
  const names = [...scorers.keys()]
  if (names.length === 0) throw new ConfigError(`${who}: scoring is empty — expected at least one metric`)
  if (typeof refit !== 'string') return scorers
  const first = scorers.get(refit)
  if (first) return new Map([[refit, first], ...scorers])
  throw new ConfigError(`${who}: refit is not a metric of scoring — expected ${names.join(' or ')}, got ${shown(refit)}`)
}

/** Finds a misspelt option before any worker starts. @throws {ConfigError} if the model accepts none of many candidates */
function requireValidCandidate(model: AnyModel, space: Space, resource: string | undefined): void {
  let first: unknown
  for (const candidate of drawCandidates([space], 200, 1)) {
    try {
      withOptions(model, { ...candidate, ...(resource && { [resource]: 2 }) })
      return
    } catch (error) {
      first ??= error
    }
  }
  throw first
}

/** A search is saved as its best estimator. */
function bestModelForm<Model extends AnyModel>(): Form<Model> {
  return {
    id: 'best model',
    from() {
      throw new ConfigError('search: no system learns the best model — call fit')
    },
    encode: (model) => model.toBytes(),
    decode(bytes, path) {
      const model = modelFromBytes(bytes, path) as Model
      const { nFeaturesIn_: width } = model instanceof Pipeline ? model.estimator_ : model
      return { model, notes: { seen: JSON.stringify({ width, classes: [] }) } }
    },
  }
}

/** Converts a list of objects, of mixed values or of texts to a dataset with the same columns, so that it can be sent to workers. */
function tableDataset(list: TableRows): Dataset {
  const table = tableOf(list)
  const { rows, columns } = table
  const values = valuesIn(table)
  return makeDataset({
    name: table.name,
    features: { dtype: 'float64', shape: [rows, columns.length], values },
    normalize: { scale: 1, shift: 0 },
    ...columnFields(table),
    missingValues: values.reduce((count, value) => count + Number(Number.isNaN(value)), 0),
  })
}
