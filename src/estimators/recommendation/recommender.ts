import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { DataError, DivergedError } from '../../base/errors.ts'
import { type Factors, factorsFrom, ratingsOf } from '../../systems/recommendation/parts/factors.ts'
import { groupRatings, ratingsIn, startsOf } from '../../systems/recommendation/parts/ratings.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import { rootMeanSquaredError } from '../../data/metrics/regression.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'
import type { State } from '../../engine/roles/role.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import { type Rows, type Target, toDataset } from '../matrix.ts'
import { Regressor } from '../regressor.ts'
import { scoreOptions } from '../score-options.ts'

/** The learned factors, and the items that each user has rated. */
interface Known extends Factors {
  readonly state: State
}

const factors = defineForm<Known>(
  'factors',
  ['users', 'items', 'mean', 'ratedStarts', 'rated'],
  (state) => ({ ...factorsFrom(state), state }),
  ({ state }) => state,
  ({ users, items, mean, factors: f }, { onnx, x, dtype }) => {
    const numbers = onnx.emit('Cast', [x], { to: 7 }) // int64
    // Each table gets a column of ones, which multiplies the bias of the other table.
    const widened = (table: Float32Array, isUser: boolean): string => {
      const rows = Array.from({ length: table.length / (f + 1) }, (_, row) => [...table.subarray(row * (f + 1), (row + 1) * (f + 1))])
      const wide = rows.map((row) => [...row.slice(0, f), ...(isUser ? [row[f], 1] : [1, row[f]])])
      const column = onnx.emit('Gather', [numbers, onnx.constant([isUser ? 0 : 1], [], 'int64')], { axis: 1 })
      return onnx.emit('Gather', [onnx.constant(wide.flat(), [rows.length, f + 2], dtype), column])
    }
    const products = onnx.emit('Mul', [widened(users, true), widened(items, false)])
    const sums = onnx.emit('MatMul', [products, onnx.constant(Array<number>(f + 2).fill(1), [f + 2, 1], dtype)])
    return { values: onnx.emit('Add', [sums, onnx.constant([mean], [1], dtype)]), columns: 1 }
  },
)

/** The recommended items for a user, with the best first. */
export interface Recommended {
  /** The item numbers. */
  readonly items: Int32Array
  /** The predicted rating of each item. */
  readonly ratings: Float64Array
}

/** The base class of estimators that predict ratings. Each row is a user number and an item number, both from 0. */
export abstract class Recommender<Options extends object> extends Regressor<Options, Known> {
  /** @internal */
  override readonly keeps = 'the users and the items'
  protected readonly form = factors
  override readonly takes = 'codes'

  /** Tells a reader not to drop the ids of a table. @internal */
  get needsIds(): true {
    return true
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const [features, targets] = [data.features.values, data.target!.values]
    const ratings = ratingsIn({ features, targets } as never, { start: 0, end: data.rows })
    const run = await super.learn(data, plan, how)
    if (run.state['items'].values.some(Number.isNaN)) {
      const fix = 'scale the ratings to about 1 to 5, or lower the learning rate'
      throw new DivergedError(`${this.constructor.name}: the fit diverged — expected finite factors, got NaN (${fix})`)
    }
    const [all] = startsOf(ratings, run.state['users'].shape[0], 0)
    const { starts, other } = groupRatings(ratings, 0, all)
    const vector = (values: Int32Array) => ({ shape: [values.length], values: values as I32 })
    return { ...run, state: { ...run.state, ratedStarts: vector(starts), rated: vector(other) } }
  }

  /** Predicts the rating of each pair of a user and an item, float64 `[rows]`. An unknown user or item adds nothing to the mean rating. */
  predict(x: Rows): Float64Array {
    const { model } = this
    return this.eachBlock(x, 1, (pairs) => ratingsOf(model, pairs))
  }

  /**
   * The root mean squared error of the ratings; lower is better. @param y - The true ratings, unless `x` is a dataset that contains them
   */
  override score(x: Rows, y?: Target, weighted?: Weighted): number {
    const { target } = toDataset(this.constructor.name, x, y, 'values').data
    return rootMeanSquaredError(target!.values, this.predict(x), scoreOptions(this, weighted))
  }

  /**
   * The items with the highest predicted ratings among those that a user has not rated.
   * @param n - Maximum number of items (default: 10)
   * @throws {DataError} for a user that `fit` has not seen
   */
  recommend(user: number, n = 10): Recommended {
    requireKind('recommend', 'n', kinds.count, n)
    const { items: table, factors: f, state } = this.model
    const starts = state['ratedStarts'].values
    if (!(Number.isInteger(user) && user >= 0 && user < starts.length - 1))
      throw new DataError(`${this.constructor.name}: unknown user ${user} — expected a number from 0 to ${starts.length - 2}`)
    const rated = new Set(state['rated'].values.subarray(starts[user], starts[user + 1]))
    const items = Int32Array.from({ length: table.length / (f + 1) }, (_, item) => item).filter((item) => !rated.has(item))
    const ratings = ratingsOf(this.model, Array.from(items, (item) => [user, item]).flat())
    const best = Array.from(items.keys())
      .sort((a, b) => ratings[b] - ratings[a] || a - b)
      .slice(0, n)
    return { items: Int32Array.from(best, (at) => items[at]), ratings: Float64Array.from(best, (at) => ratings[at]) }
  }

  /** The factors of each user, followed by the user's bias, `[users, factors + 1]`. */
  get userFactors_(): Float32Array {
    return this.model.users
  }

  /** The factors of each item, followed by the item's bias, `[items, factors + 1]`. */
  get itemFactors_(): Float32Array {
    return this.model.items
  }

  /** The mean rating, which is added to every prediction. */
  get mean_(): number {
    return this.model.mean
  }
}
