import type { Given, Plan } from '../estimator.ts'
import { kinds } from '../../base/option-checks.ts'
import { LeastSquares } from './least-squares.ts'

/** Options of {@link LinearRegression}, with scikit-learn's meanings (`alpha` as in Ridge). */
export interface LinearRegressionOptions {
  /** Whether to learn an intercept (default: true). */
  readonly fitIntercept?: boolean
  /** Strength of an L2 penalty, as in `Ridge` (default: 0, which is ordinary least squares). */
  readonly alpha?: number
}

/**
 * Ordinary least squares, solved exactly from the normal equations with a single collective. Linearly dependent features share their
 * coefficient. To use several workers, pass `workers` to `fit`.
 */
export class LinearRegression extends LeastSquares<LinearRegressionOptions> {
  constructor(options: Given<LinearRegressionOptions> = {}) {
    super({ fitIntercept: true, alpha: 0 }, options, { known: { fitIntercept: kinds.flag, alpha: kinds.notNegative } })
  }

  protected plan(): Plan {
    return { system: 'lin-ols', systemOptions: this.options, maxSteps: 1 }
  }
}
