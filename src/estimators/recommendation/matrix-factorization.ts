import type { Given, Plan } from '../estimator.ts'
import { kinds } from '../../base/option-checks.ts'
import { Recommender } from './recommender.ts'
import { forRatings, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link MatrixFactorization}. */
export interface MatrixFactorizationOptions {
  /** Number of latent factors for each user and item (default: 20). */
  readonly factors?: number
  /** Strength of the L2 penalty on the factors, applied once per rating (default: 0.08). */
  readonly regularization?: number
  /** Learning rate of the first pass (default: 0.02). */
  readonly learningRate?: number
  /** Decay of the learning rate: in pass t, it is divided by 1 + slowing·t^1.5 (default: 0.01). */
  readonly slowing?: number
  /** Number of passes over all ratings (default: 20). */
  readonly maxIter?: number
  /** Seed of the random numbers (default: 1). */
  readonly seed?: number
}

/** Predicts ratings by matrix factorisation with SGD, one rating at a time. It scales to more ratings than {@link ALS}. */
export class MatrixFactorization extends Recommender<MatrixFactorizationOptions> {
  constructor(options: Given<MatrixFactorizationOptions> = {}) {
    const { count, notNegative, positive } = kinds
    const known = { factors: count, regularization: notNegative, learningRate: positive, slowing: notNegative, maxIter: count }
    super({ factors: 20, regularization: 0.08, learningRate: 0.02, slowing: 0.01, maxIter: 20, seed: 1 }, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    return { target: forRatings }
  }

  protected plan(): Plan {
    const { factors, regularization: decay, learningRate: rate, slowing, maxIter: maxSteps, seed } = this.options
    // Without `boldDriver`, the learning rate of `mf-dsgd` follows these options too.
    return { system: 'mf-nomad', maxSteps, seed, systemOptions: { factors, decay, rate, slowing, boldDriver: false } }
  }
}
