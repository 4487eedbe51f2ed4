import type { Given } from '../given.ts'
import { kinds } from '../../option-checks.ts'
import type { Plan } from '../estimator.ts'
import { LeastSquares } from './least-squares.ts'

/** Options of {@link LinearRegression}, with scikit-learn's meanings (`alpha` as in Ridge). */
export interface LinearRegressionOptions {
  /** Default true. */
  readonly fitIntercept?: boolean
  /** λ of ridge regression (default 0: least squares). */
  readonly alpha?: number
}

/**
 * Least squares by normal equations, exact in one exchange. Of columns that depend on each other each takes its part. How it is spread is an option of `fit`.
 */
export class LinearRegression extends LeastSquares<LinearRegressionOptions> {
  constructor(options: Given<LinearRegressionOptions> = {}) {
    super({ fitIntercept: true, alpha: 0 }, options, { known: { fitIntercept: kinds.flag, alpha: kinds.notNegative } })
  }

  protected plan(): Plan {
    return { system: 'lin-ols', systemOptions: this.options, maxSteps: 1 }
  }
}
