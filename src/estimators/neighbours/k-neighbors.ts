import { moveSignal, type Stoppable } from '../../base/abort.ts'
import { sharesOf, valuesOf } from '../../systems/neighbours/parts/answers.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import { accuracyOf, labelsOf } from '../classifier.ts'
import { type Rows, type Target, toDataset } from '../matrix.ts'
import { type AskOptions, Neighbours } from './neighbours.ts'
import { scoreOptions } from '../score-options.ts'
import { r2Score } from '../../data/metrics/regression.ts'

/**
 * Predicts the class of a row by a vote of its k nearest training rows.
 *
 * @example
 * ```ts
 * const model = await new KNeighborsClassifier({ nNeighbors: 3 }).fit(digits)
 * console.log(await model.predict(more))
 * ```
 * @see Cover, Hart, Nearest neighbor pattern classification, IEEE Transactions on Information Theory 1967
 */
export class KNeighborsClassifier extends Neighbours {
  protected readonly task = 'classes'

  /** Fraction of the neighbours' votes for each class, float64 `[rows, classes]`. */
  async predictProba(x: Rows, how?: AskOptions): Promise<Float64Array> {
    const { nNeighbors, weights } = this.options
    return sharesOf(await this.kneighbors(x, how), nNeighbors, this.classes_.length, weights, this.model.target.values)
  }

  /**
   * Predicts the class of every row, as int32 `[rows]`. It is the class itself if `fit` got numbers, and otherwise an index into
   * `classes_`.
   */
  async predict(x: Rows, how?: AskOptions): Promise<Int32Array> {
    return labelsOf(await this.predictProba(x, how), this.classes_)
  }

  /**
   * The accuracy: the fraction of rows that are predicted correctly.
   * @param y - The true classes, unless `x` is a dataset that contains them
   */
  async score(x: Rows, y?: Target, options: Weighted & Stoppable = {}): Promise<number> {
    const [weighted, how] = moveSignal('score', options, {})
    const { data } = toDataset(this.constructor.name, x, y, 'classes')
    return accuracyOf(await this.predictProba(x, how), this.classes_, data, y !== undefined, scoreOptions(this, weighted))
  }

  /** The classes, ordered by class number. They are numbers if `fit` got numbers as `y`, and otherwise texts. */
  get classes_(): readonly (number | string)[] {
    return this.seen.classes
  }
}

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
