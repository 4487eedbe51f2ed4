import { r2Score } from '../metrics/regression.ts'
import type { Weighted } from '../metrics/weights.ts'
import { Estimator } from './estimator.ts'
import { type Rows, type Target, toDataset, withTargetInMemory } from './matrix.ts'

/** What estimators share that answer with values. */
export abstract class Regressor<Options extends object, Model> extends Estimator<Options, Model> {
  protected readonly task = 'values'

  /** ŷ of every row, float64 `[rows]`. */
  abstract predict(x: Rows): Float64Array

  /**
   * R² of the rows: 1 where all are answered right, 0 for what the mean is worth.
   * @param y - Their values, where `x` is no data set that has them
   */
  score(x: Rows, y?: Target, weighted?: Weighted): number {
    const { target } = withTargetInMemory(toDataset(this.constructor.name, x, y, 'values').data)
    return r2Score(target!.values, this.predict(x), weighted)
  }
}
