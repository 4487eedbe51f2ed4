import type { Given, Plan } from '../estimator.ts'
import { kinds } from '../../base/option-checks.ts'
import { LinearRegressor } from './linear-model.ts'
import type { UnitLimits } from '../warn-of-units.ts'

/** Options of {@link Lasso}, with scikit-learn's names and meanings. */
export interface LassoOptions {
  /** Strength of the penalty. `Lasso` minimises |y − Xw|² / 2n + alpha·Σ|w| (default: 1). */
  readonly alpha?: number
  /** Whether to learn an intercept (default: true). */
  readonly fitIntercept?: boolean
  /** Whether to constrain the coefficients to be non-negative (default: false). */
  readonly positive?: boolean
  /** Maximum number of iterations. With at most 1024 features, the first one is exact (default: 1000). */
  readonly maxIter?: number
  /** Stop when the largest element of the gradient has fallen to this fraction of its initial value (default: 1e-4). */
  readonly tol?: number
  /**
   * Has no effect, because this estimator uses no random numbers. It is accepted as in scikit-learn, also as `randomState` (default: 1).
   */
  readonly seed?: number
}

/** Options of {@link ElasticNet}, with scikit-learn's names and meanings. */
export interface ElasticNetOptions extends LassoOptions {
  /** Fraction of the penalty that is L1, 0 to 1. The rest is L2, on half the squared coefficients (default: 0.5). */
  readonly l1Ratio?: number
}

const defaults: Required<LassoOptions> = { alpha: 1, fitIntercept: true, positive: false, maxIter: 1000, tol: 1e-4, seed: 1 }

const known = {
  alpha: kinds.notNegative,
  fitIntercept: kinds.flag,
  positive: kinds.flag,
  maxIter: kinds.count,
  tol: kinds.notNegative,
  seed: kinds.wholeNumber,
}

/** The base class of both estimators. A lasso has no option `l1Ratio`, because its whole penalty is L1. */
abstract class SparseRegressor<Options extends ElasticNetOptions> extends LinearRegressor<Options> {
  /** A weight stays 0 unless the covariance of its column and the target exceeds `alpha`. */
  protected override unitLimits(): UnitLimits {
    const { alpha } = this.options as Required<LassoOptions>
    const limits = { minSpan: Math.min(0.1, 100 * alpha), fix: 'standardise it, or lower alpha' }
    return { features: limits, target: limits }
  }

  protected plan(): Plan {
    const {
      alpha,
      l1Ratio = 1,
      fitIntercept,
      positive,
      maxIter: maxSteps,
      tol,
    } = this.options as Required<LassoOptions> & ElasticNetOptions
    const penalties = { l1: alpha * l1Ratio, l2: alpha * (1 - l1Ratio), meanLoss: true }
    return { system: 'lin-newton', maxSteps, systemOptions: { loss: 'squared', ...penalties, fitIntercept, positive, tol } }
  }
}

/**
 * Least squares with an L1 penalty, which makes many coefficients 0. @see Tibshirani, Journal of the Royal Statistical Society B 58, 1996
 */
export class Lasso extends SparseRegressor<LassoOptions> {
  constructor(options: Given<LassoOptions> = {}) {
    super(defaults, options, { known })
  }
}

/** Least squares with both an L1 and an L2 penalty. @see Zou, Hastie, Journal of the Royal Statistical Society B 67, 2005 */
export class ElasticNet extends SparseRegressor<ElasticNetOptions> {
  constructor(options: Given<ElasticNetOptions> = {}) {
    super({ ...defaults, l1Ratio: 0.5 }, options, { known: { ...known, l1Ratio: kinds.share } })
  }
}
