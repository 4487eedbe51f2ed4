import type { Interval, Space } from '../../../systems/search/parts/space.ts'
import { kinds } from '../../../base/option-checks.ts'
import type { AnyModel } from '../scoring.ts'
import { SearchCV, type SearchOptions, type SearchPlan } from './search-cv.ts'

/** Options of {@link RandomizedSearchCV}. */
export interface RandomizedSearchOptions<Model extends AnyModel = AnyModel> extends SearchOptions<Model> {
  /** For each option, a list of values or a distribution such as `loguniform(0.1, 100)`. Each candidate uses one entry of a list of these. */
  readonly paramDistributions: Space | readonly Space[]
  /** Number of candidates (default: 10). */
  readonly nIter?: number
  /** Seed of the candidates (default: 1). */
  readonly seed?: number
  /** Another name for `seed`. */
  readonly randomState?: number
}

/**
 * Tries random candidates by cross-validation, and predicts with the best one. With the system `automl-tpe` or `automl-gp`, it chooses each
 * candidate by the scores of the earlier ones.
 * @example
 * ```ts
 * const search = new RandomizedSearchCV({ estimator: new SVC(), paramDistributions: { C: loguniform(0.1, 100) }, nIter: 30 })
 * await search.fit(rows, { system: 'automl-tpe', workers: 2 })
 * ```
 */
export class RandomizedSearchCV<Model extends AnyModel = AnyModel> extends SearchCV<Model, RandomizedSearchOptions<Model>> {
  constructor(options: RandomizedSearchOptions<Model>) {
    super({ nIter: 10, seed: 1 }, options, 'paramDistributions', { nIter: kinds.count, seed: kinds.wholeNumber })
  }

  protected searchPlan(): SearchPlan {
    const { nIter, seed } = this.options
    return { systems: ['automl-random', 'automl-tpe', 'automl-gp'], systemOptions: { candidates: nIter }, seed }
  }
}

// The distributions for `paramDistributions` have the arguments that they have in scipy.stats.

/** Numbers from `loc` to `loc + scale`. */
export const uniform = (loc = 0, scale = 1): Interval => ({ low: loc, high: loc + scale })

/** Numbers from `low` to `high`, with the same probability for each power of ten. */
export const loguniform = (low: number, high: number): Interval => ({ low, high, log: true })

/** Integers from `low` to `high − 1`. */
export const randint = (low: number, high: number): Interval => ({ low, high: high - 1, integer: true })
