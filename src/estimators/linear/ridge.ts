import type { Given } from '../given.ts'
import { kinds } from '../../option-checks.ts'
import type { Plan } from '../estimator.ts'
import { LeastSquares } from './least-squares.ts'

/** Options of {@link Ridge}, with scikit-learn's names and meanings. */
export interface RidgeOptions {
  /** λ: |y − Xw|² + λ|w|² becomes least (default 1). */
  readonly alpha?: number
  /** Default true. */
  readonly fitIntercept?: boolean
  /** Most steps (default 1000). With at most 1,024 columns the first is exact. */
  readonly maxIter?: number
  /** Stop when no element of the gradient is larger than this share of the largest at the start (default 1e-4). */
  readonly tol?: number
  /** Accepted as in scikit-learn, also as `randomState`. It changes nothing, because this estimator uses no random numbers (default 1). */
  readonly seed?: number
}

const known = { alpha: kinds.notNegative, fitIntercept: kinds.flag, maxIter: kinds.count, tol: kinds.notNegative, seed: kinds.wholeNumber }

/** Least squares with a penalty on large weights, for dense and sparse rows with any number of columns. @see Hoerl, Kennard, Technometrics 12, 1970 */
export class Ridge extends LeastSquares<RidgeOptions> {
  constructor(options: Given<RidgeOptions> = {}) {
    super({ alpha: 1, fitIntercept: true, maxIter: 1000, tol: 1e-4, seed: 1 }, options, { known })
  }

  protected plan(): Plan {
    const { alpha: l2, fitIntercept, maxIter: maxSteps, tol } = this.options
    return { system: 'lin-lbfgs', maxSteps, systemOptions: { loss: 'squared', l2, fitIntercept, tol, relative: true } }
  }
}
