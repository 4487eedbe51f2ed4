import { checkOptions } from './options.ts'
import { type Truth, truthValues } from './labels.ts'
import { warn } from '../../base/warn.ts'
import { requireComparable, type Weighted, weightAt } from './weights.ts'

/** The weighted mean of `cost` over all rows. */
function meanOf(
  who: string,
  given: Truth<number>,
  predictions: ArrayLike<number>,
  options: Weighted,
  cost: (truth: number, prediction: number) => number,
): number {
  checkOptions(who, options)
  const { sampleWeight } = options
  const truth = truthValues(who, given)
  requireComparable(who, truth, predictions, sampleWeight)
  let [sum, all] = [0, 0]
  for (let row = 0; row < truth.length; row++) {
    const weight = weightAt(sampleWeight, row)
    sum += weight * cost(truth[row], predictions[row])
    all += weight
  }
  return sum / all
}

/**
 * The coefficient of determination R²: 1 for perfect predictions, and 0 for always predicting the mean. If the true values are constant, it
 * is 1 for perfect predictions and otherwise 0. For a single row, it is NaN, with a warning.
 */
export function r2Score(truth: Truth<number>, predictions: ArrayLike<number>, weighted: Weighted = {}): number {
  const mean = meanOf('r2Score', truth, predictions, weighted, (right) => right)
  const missed = meanOf('r2Score', truth, predictions, weighted, (right, prediction) => (right - prediction) ** 2)
  const spread = meanOf('r2Score', truth, predictions, weighted, (right) => (right - mean) ** 2)
  return r2Of(missed, spread, predictions.length)
}

/** R² from the mean squared error and the variance of the true values. */
export function r2Of(missed: number, spread: number, rows: number): number {
  if (rows < 2) {
    warn('r2Score: R² of a single row is NaN — expected at least two rows')
    return Number.NaN
  }
  if (spread === 0) return missed === 0 ? 1 : 0
  return 1 - missed / spread
}

/** The mean of the squared errors. */
export function meanSquaredError(truth: Truth<number>, predictions: ArrayLike<number>, weighted: Weighted = {}): number {
  return meanOf('meanSquaredError', truth, predictions, weighted, (right, prediction) => (right - prediction) ** 2)
}

/** The square root of the mean squared error, in the unit of the values. */
export function rootMeanSquaredError(truth: Truth<number>, predictions: ArrayLike<number>, weighted: Weighted = {}): number {
  return Math.sqrt(meanOf('rootMeanSquaredError', truth, predictions, weighted, (right, prediction) => (right - prediction) ** 2))
}

/** The mean of the absolute errors. Outliers affect it less than the mean squared error. */
export function meanAbsoluteError(truth: Truth<number>, predictions: ArrayLike<number>, weighted: Weighted = {}): number {
  return meanOf('meanAbsoluteError', truth, predictions, weighted, (right, prediction) => Math.abs(right - prediction))
}
