import { r2Score } from '../data/metrics/regression.ts'
import type { Weighted } from '../data/metrics/weights.ts'
import { Estimator } from './estimator.ts'
import { type Rows, type Target, toDataset, withTargetInMemory } from './matrix.ts'
import { scoreOptions } from './score-options.ts'

/** The base class of estimators that predict numeric values. */
export abstract class Regressor<Options extends object, Model> extends Estimator<Options, Model> {
  protected readonly task = 'values'

  /** Predicts the value of every row, float64 `[rows]`. */
  abstract predict(x: Rows): Float64Array

  /**
   * The coefficient of determination R²: 1 for perfect predictions, and 0 for always predicting the mean.
   * @param y - The true values, unless `x` is a dataset that contains them
   */
  score(x: Rows, y?: Target, weighted?: Weighted): number {
    const { target } = withTargetInMemory(toDataset(this.constructor.name, x, y, 'values').data)
    return r2Score(target!.values, this.predict(x), scoreOptions(this, weighted))
  }
}
