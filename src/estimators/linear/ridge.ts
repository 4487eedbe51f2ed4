import type { Given, Plan } from '../estimator.ts'
import { kinds } from '../../base/option-checks.ts'
import { LeastSquares } from './least-squares.ts'
import { forPenalty, type UnitLimits } from '../warn-of-units.ts'

/** Options of {@link Ridge}, with scikit-learn's names and meanings. */
export interface RidgeOptions {
  /** Strength of the penalty. The fit minimises |y − Xw|² + alpha·|w|² (default: 1). */
  readonly alpha?: number
  /** Whether to learn an intercept (default: true). */
  readonly fitIntercept?: boolean
  /** Maximum number of iterations. With at most 1024 features, the first one is exact (default: 1000). */
  readonly maxIter?: number
  /** Stop when the largest element of the gradient has fallen to this fraction of its initial value (default: 1e-4). */
  readonly tol?: number
  /**
   * Has no effect, because this estimator uses no random numbers. It is accepted as in scikit-learn, also as `randomState` (default: 1).
   */
  readonly seed?: number
}

const known = { alpha: kinds.notNegative, fitIntercept: kinds.flag, maxIter: kinds.count, tol: kinds.notNegative, seed: kinds.wholeNumber }

/** Least squares with an L2 penalty, for dense and sparse rows with any number of features. @see Hoerl, Kennard, Technometrics 12, 1970 */
export class Ridge extends LeastSquares<RidgeOptions> {
  constructor(options: Given<RidgeOptions> = {}) {
    super({ alpha: 1, fitIntercept: true, maxIter: 1000, tol: 1e-4, seed: 1 }, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    return { features: forPenalty(this.options.alpha) }
  }

  protected plan(): Plan {
    const { alpha: l2, fitIntercept, maxIter: maxSteps, tol } = this.options
    return { system: 'lin-lbfgs', maxSteps, systemOptions: { loss: 'squared', l2, fitIntercept, tol, relative: true } }
  }
}
