import { encodeJson } from '../shared/json-bytes.ts'
import { Pool, runTasks } from '../../engine/roles/pool.ts'
import { waitFor } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { crossValidating } from './parts/define-search.ts'
import { type Trial, type TrialResult, trialsOn } from './parts/trials.ts'

/** A trial, with the number of the entry that it scores, or the id of the estimator that it times. */
export type SearchTrial = Trial & { readonly entry?: number; readonly timed?: string }

/** Decides which trial is next, and collects the results. */
export interface Searcher {
  /** @param seconds - The time since the start of the search */
  next(seconds: number): SearchTrial | undefined
  done(trial: SearchTrial, result: TrialResult): void
  failed(trial: SearchTrial, cause: string): void
  /** The best mean score so far. Losses are negated, so that higher is better. */
  readonly bestScore: number | undefined
  /** The leaderboard and the chosen model, as plain data. */
  outcome(): { readonly score: number }
}

/**
 * Use this system to find the best model for a table within a time limit. `autofit` and `tutti fit` run it.
 *
 *   cross-validate a baseline, and the default of each kind of model
 *   until the time is over:  pick a kind, more often the better it is;  let TPE suggest its options;  score them on the first folds
 *                            promote the best third of each kind to the remaining folds
 *   ensemble ← ∅;  repeat:  add the model whose predictions lower the loss of the average most
 */
export const automlAutofit = defineRoleSystem({
  ...crossValidating,
  id: 'automl-autofit',
  title: 'Model search with ensemble selection',
  module: import.meta.url,
  summary:
    'Compares boosting, forests, networks, kernel machines, linear models and neighbours, tunes their options, and averages the best.',
  reference: {
    authors: 'Caruana, Niculescu-Mizil, Crew, Ksikes',
    title: 'Ensemble Selection from Libraries of Models',
    venue: 'ICML',
    year: 2004,
    place: 'section 2',
    url: 'https://doi.org/10.1145/1015330.1015432',
  },
  repeats: 'not with several workers or a time limit, because timing decides the next trials',
  maxStaleness: 'decisions use only the trials that have finished',
  evaluates: 'the best mean score over the folds so far: the negative log loss for classes, or the negative RMSE for values',
  bytesPerStep: '4 bytes for each row of a fold and each class',
  recovery: { state: 'journal' },
  workloads: ['tune/models'],
  options: {
    seconds: option.number({ default: 0, min: 0, doc: 'time limit; with 0, there is none' }),
    trials: option.integer({
      default: 20,
      min: 0,
      doc: 'number of models to try, but at least the default of each estimator; 0 sets no limit',
    }),
    members: option.integer({ default: 7, min: 1, doc: 'maximum number of models in the ensemble' }),
    heldOutFolds: option.integer({
      default: 0,
      min: 0,
      doc: 'also report the loss on this many folds, of an ensemble that was selected without them',
    }),
  },
  deviations: [
    'The library of models comes from a search, and not from a fixed list. Only the four best models of each kind may join the ensemble.',
    'The ensemble is selected on the predictions of a cross-validation instead of a validation set, and without bagging.',
  ],
  tuning: 'Raise `seconds` or `trials` as long as the best score rises. Lower `members` for faster predictions.',
  roles: {
    *searcher(site) {
      const { startSearch } = yield* waitFor(import('../../estimators/automl/model-search.ts'))
      const search = startSearch(site)
      const pool = new Pool<SearchTrial, TrialResult>(site, { isTimed: true, ...(site.worldSize === 1 && { run: yield* trialsOn(site) }) })
      let steps = 0
      const report = (): void => site.report(++steps, search.bestScore ?? Number.NaN, search.bestScore === undefined ? 'later' : undefined)
      yield* pool.run({
        next: () => (pool.started < site.maxSteps ? search.next(pool.seconds) : undefined),
        done(trial, result) {
          search.done(trial, result)
          report()
        },
        failed(trial, cause) {
          search.failed(trial, cause)
          report()
        },
      })
      yield* pool.close()
      const outcome = search.outcome()
      if (Number.isFinite(outcome.score)) site.evaluate(outcome.score)
      const json = encodeJson(outcome)
      return { state: { outcome: { shape: [json.length], values: json } } }
    },
    *worker(site) {
      yield* runTasks(site, yield* trialsOn(site))
    },
  },
})
