/** Makes a system from a search strategy. Rank 0 runs the search, and the other ranks run its trials as tasks of a pool. */
import { ConfigError, DataError } from '../../../base/errors.ts'
import { decodeJson, encodeJson } from '../../shared/json-bytes.ts'
import type { Recipe } from '../../shared/recipe.ts'
import { requireSpace, type Space } from './space.ts'
import { Pool, runTasks } from '../../../engine/roles/pool.ts'
import type { Site, State, Task } from '../../../engine/roles/role.ts'
import { defineInput, defineRoleSystem, type OptionSpecs, type OptionValues, option, type RoleSystem } from '../../define.ts'
import type { SystemMetadata } from '../../metadata.ts'
import { type Evaluation, type FoldTask, type Problem, Search, type SearchRules, type Strategy, trainingRows } from './search.ts'
import { type Trial, type TrialResult, type TrialSetup, trialsOn } from './trials.ts'

/** The input of a search. Without `model` and `space`, it tunes `C` and `gamma` of a kernel SVM. */
export interface SearchSetup extends TrialSetup, Pick<Trial, 'scoring' | 'scoresTraining'>, Pick<SearchRules, 'errorScore'> {
  readonly model?: Recipe
  /** One space, or several alternative ones. */
  readonly space?: Space | readonly Space[]
  readonly resource?: Problem['resource']
}

/** A system that searches. Its strategy can also run without workers, for models that cannot be sent to them. */
export interface SearchSystem<O extends OptionSpecs = OptionSpecs> extends RoleSystem<O> {
  strategy(problem: Problem, options: OptionValues<O>): Strategy
}

/** Whether {@link defineSearch} has made a system. */
export const isSearchSystem = (system: object): system is SearchSystem => 'strategy' in system

type SearchSite = Site<unknown, { readonly folds: number }, SearchSetup>

type Description<O extends OptionSpecs> = Pick<SearchSystem<O>, 'module' | 'options' | 'strategy'> &
  Pick<SystemMetadata, 'id' | 'title' | 'summary' | 'reference' | 'repeats' | 'maxStaleness' | 'deviations' | 'tuning'>

/** More candidates would need too much memory for their results. */
export const maxCandidates = 100_000

const svmSpace: Space = { C: { low: 1e-2, high: 1e3, log: true }, gamma: { low: 1e-5, high: 1, log: true } }

/** The fields of the systems whose rank 0 chooses trials for a pool of workers. */
export const withSearcher = {
  family: 'automl',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  faultOutcome: 3,
  mayLose: true,
  hasCompanion: () => true,
  rows: 'all',
  roleOf: (rank: number) => (rank === 0 ? 'searcher' : 'worker'),
} as const

/** The fields of those among them that cross-validate estimators. */
export const crossValidating = {
  ...withSearcher,
  metric: { name: 'cross-validation score', better: 'higher' },
  takesMissing: true,
  takesSparse: true,
  takesCodes: true,
} as const

/** Defines a search. One step scores one candidate on all folds. */
export function defineSearch<const O extends OptionSpecs>({ strategy, options, ...metadata }: Description<O>): SearchSystem<O> {
  const folds = option.integer({ default: 5, min: 2, doc: 'number of folds of the cross-validation' })
  const system = defineRoleSystem({
    ...crossValidating,
    ...metadata,
    evaluates: 'the best mean score over the folds so far',
    bytesPerStep: 'less than 1 kB per fold, for the options and the scores',
    recovery: { state: 'journal' },
    workloads: ['tune/svm'],
    options: { ...(options as OptionSpecs), folds },
    input: defineInput<SearchSetup>(),
    roles: {
      *searcher(site) {
        return { state: stateOf(yield* search(metadata.id, site, (problem) => strategy(problem, site.options as OptionValues<O>))) }
      },
      *worker(site) {
        yield* runTasks(site, yield* trialsOn(site, site.options.folds))
      },
    },
  })
  return { ...system, options: { ...options, folds }, strategy }
}

function* search(id: string, site: SearchSite, strategyOf: (problem: Problem) => Strategy): Task<Search> {
  const { rows, classes, seed } = site
  const setup = site.input
  const { model = svmOf(id, site), space = svmSpace, folds = site.options.folds, resource, errorScore, scoring, scoresTraining } = setup
  if (setup.model && !setup.space) throw new ConfigError(`${id}: the input has a model but no space — expected one such as { C: [1, 10] }`)
  const spaces = [space].flat()
  for (const each of spaces.length > 0 ? spaces : [space]) requireSpace(id, each)
  const sizes = typeof folds === 'number' ? Array<number>(folds).fill(rows - rows / folds) : folds.map(([train]) => train.length)
  const propose = strategyOf({ spaces, seed, rows, classes, folds: sizes.length, resource })
  const found = new Search((history) => (history.length < site.maxSteps ? propose(history) : undefined), {
    folds: sizes.length,
    errorScore,
    onScored: ({ numScored, best }) => site.report(numScored, -Number(best?.loss), best ? undefined : 'later'),
  })

  const pool = new Pool<Trial & FoldTask, TrialResult>(site, site.worldSize === 1 ? { run: yield* trialsOn(site, site.options.folds) } : {})
  const isDone = yield* pool.run({
    next() {
      const task = found.next()
      if (typeof task !== 'object') return task
      const proposal = found.history[task.candidate]
      const some = trainingRows(proposal, sizes[task.fold], rows)
      const scored = { ...(scoring && { scoring }), ...(scoresTraining && { scoresTraining }) }
      return { ...task, model, options: proposal.options, ...scored, ...(some && { rows: some }) }
    },
    done: (task, result) => found.done(task, result),
    failed: (task, error) => found.failed(task, error),
  })
  yield* pool.close()
  if (isDone) found.requireSuccess()
  return found
}

function svmOf(id: string, { classes, data }: Site): Recipe {
  if (data.targets.length === 0) throw new DataError(`${id}: the rows have no target — expected classes or values to predict`)
  return { kind: 'Pipeline', steps: ['auto', { kind: classes > 0 ? 'SVC' : 'SVR' }] }
}

/** The result: the mean score of each candidate, the number and the score of the best one, and the whole history as JSON. */
function stateOf({ history, best }: Search): State {
  const scored = history.filter(({ loss }) => loss !== undefined)
  const json = encodeJson(scored)
  return {
    scores: { shape: [scored.length], values: Float64Array.from(scored, ({ loss }) => -loss!) },
    best: { shape: [2], values: best ? Float64Array.of(scored.indexOf(best), -best.loss!) : Float64Array.of(-1, Number.NaN) },
    history: { shape: [json.length], values: json },
  }
}

/** The candidates of a search with their results, from the `state` of its run. */
export function searchHistory(state: Readonly<Record<string, { readonly values: ArrayLike<number> }>>): readonly Evaluation[] {
  const history = decodeJson(state['history'].values) as Evaluation[]
  // JSON writes NaN as null.
  const restored = (scores: readonly number[]): number[] => scores.map((score) => score ?? Number.NaN)
  return history.map(({ loss, results, ...proposal }) => ({
    ...proposal,
    loss: loss ?? Number.NaN,
    results: results.map((result) =>
      'error' in result
        ? result
        : { ...result, scores: restored(result.scores), ...(result.trainScores && { trainScores: restored(result.trainScores) }) },
    ),
  }))
}
