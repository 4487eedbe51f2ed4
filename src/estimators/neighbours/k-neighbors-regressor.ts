import { moveSignal, type Stoppable } from '../../base/abort.ts'
import { valuesOf } from '../../systems/neighbours/parts/answers.ts'
import { r2Score } from '../../data/metrics/regression.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import { type Rows, type Target, toDataset } from '../matrix.ts'
import { type AskOptions, Neighbours } from './neighbours.ts'
import { scoreOptions } from '../score-options.ts'

/** Predicts the mean target of the k nearest training rows. Otherwise it works like {@link KNeighborsClassifier}. */
export class KNeighborsRegressor extends Neighbours {
  protected readonly task = 'values'

  /** Predicts the value of every row, float64 `[rows]`. */
  async predict(x: Rows, how?: AskOptions): Promise<Float64Array> {
    const { nNeighbors, weights } = this.options
    return valuesOf(await this.kneighbors(x, how), nNeighbors, weights, this.model.target.values)
  }

  /**
   * The coefficient of determination R²: 1 for perfect predictions, and 0 for always predicting the mean.
   * @param y - The true values, unless `x` is a dataset that contains them
   */
  async score(x: Rows, y?: Target, options: Weighted & Stoppable = {}): Promise<number> {
    const [weighted, how] = moveSignal('score', options, {})
    const { target } = toDataset(this.constructor.name, x, y, 'values').data
    return r2Score(target!.values, await this.predict(x, how), scoreOptions(this, weighted))
  }
}
