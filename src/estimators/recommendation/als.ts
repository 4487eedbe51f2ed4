import type { Given, Plan } from '../estimator.ts'
import { kinds } from '../../base/option-checks.ts'
import { Recommender } from './recommender.ts'
import { forRatings, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link ALS}. */
export interface ALSOptions {
  /** Number of latent factors for each user and item (default: 10). */
  readonly factors?: number
  /** Strength of the L2 penalty on the factors. For explicit ratings, it is applied once per rating (default: 0.1). */
  readonly regularization?: number
  /**
   * Whether the ratings are implicit feedback, such as counts of views. A missing or non-positive rating then means no interaction
   * (default: false).
   */
  readonly implicit?: boolean
  /** Weight of implicit feedback: a rating r counts 1 + confidence·r times (default: 1). */
  readonly confidence?: number
  /** Number of passes over all ratings (default: 15). */
  readonly maxIter?: number
  /** Seed of the initial factors (default: 1). */
  readonly seed?: number
}

/**
 * Predicts ratings by matrix factorisation with alternating least squares.
 *
 * @example
 * ```ts
 * const ratings = await data.load('movielens')
 * const model = await new ALS({ factors: 20 }).fit(ratings)
 * const { items } = model.recommend(7)
 * ```
 */
export class ALS extends Recommender<ALSOptions> {
  constructor(options: Given<ALSOptions> = {}) {
    const known = {
      factors: kinds.count,
      regularization: kinds.notNegative,
      implicit: kinds.flag,
      confidence: kinds.notNegative,
      maxIter: kinds.count,
    }
    super({ factors: 10, regularization: 0.1, implicit: false, confidence: 1, maxIter: 15, seed: 1 }, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    return this.options.implicit ? {} : { target: forRatings }
  }

  protected plan(): Plan {
    const { factors, regularization: decay, implicit, confidence, maxIter: maxSteps, seed } = this.options
    return { system: 'mf-als', maxSteps, seed, systemOptions: { factors, decay, implicit, confidence } }
  }
}
