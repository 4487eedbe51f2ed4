import type { OnnxBuilder } from '../base/files/onnx.ts'
import type { Graph, Lowered } from './form.ts'
import { r2Of, r2Score } from '../data/metrics/regression.ts'
import type { Weighted } from '../data/metrics/weights.ts'
import { Estimator } from './estimator.ts'
import { type Rows, type Target, toDataset, withTargetInMemory } from './matrix.ts'
import { scoreOptions } from './score-options.ts'
import { sumOf } from '../base/sums.ts'
import { joinSpreads } from '../data/preprocessing/passes/spread.ts'
import { callOnSplits } from './call-on-splits.ts'

/** The base class of estimators that predict numeric values. */
export abstract class Regressor<Options extends object, Model> extends Estimator<Options, Model> {
  protected readonly task = 'values'

  /** Predicts the value of every row, float64 `[rows]`. */
  abstract predict(x: Rows): Float64Array

  /** Raises the predictions to the floor of `keepAbove`. A model that only averages its targets need not call it. @internal */
  protected floored(values: Float64Array): Float64Array {
    const { floor } = this.seen
    return floor === undefined ? values : values.map((value) => Math.max(floor, value))
  }

  override lower(onnx: OnnxBuilder, x: string, dtype = this.exportsAs, method?: Graph['method']): Lowered {
    const [found, { floor }] = [super.lower(onnx, x, dtype, method), this.seen]
    if (floor === undefined || !('values' in found)) return found
    return { ...found, values: onnx.emit('Max', [found.values, onnx.constant([floor], [1], dtype)]) }
  }

  /**
   * The coefficient of determination R²: 1 for perfect predictions, and 0 for always predicting the mean.
   * @param y - The true values, unless `x` is a dataset that contains them
   */
  score(x: Rows, y?: Target, weighted?: Weighted): number {
    const { data } = toDataset(this.constructor.name, x, y, 'values')
    const how = scoreOptions(this, weighted)
    const parts = y || how.sampleWeight ? undefined : callOnSplits(this, 'squaredErrors', data)
    // `r2Score` reports a missing or surplus target.
    if (!parts?.every(({ sum }) => Number.isFinite(sum))) return r2Score(withTargetInMemory(data).target!.values, this.predict(x), how)
    const { squares } = parts.map(({ ofTarget }) => ofTarget).reduce(joinSpreads)
    return r2Of(sumOf(parts.map(({ sum }) => sum)) / data.rows, squares / data.rows, data.rows)
  }
}
