import { type Truth, truthValues } from './labels.ts'
import { warn } from './warn.ts'
import { requireComparable, type Weighted, weightAt } from './weights.ts'

/** Weighted mean of what each row has. */
function meanOf(
  who: string,
  given: Truth<number>,
  answers: ArrayLike<number>,
  { sampleWeight }: Weighted,
  cost: (truth: number, answer: number) => number,
): number {
  const truth = truthValues(who, given)
  requireComparable(who, truth, answers, sampleWeight)
  let [sum, all] = [0, 0]
  for (let row = 0; row < truth.length; row++) {
    const weight = weightAt(sampleWeight, row)
    sum += weight * cost(truth[row], answers[row])
    all += weight
  }
  return sum / all
}

/**
 * R²: 1 for values that are all right, 0 for what their mean is worth. Of a constant truth 1 where it is met, else 0. NaN for a single row, which has no spread to
 * compare with; then it warns.
 */
export function r2Score(truth: Truth<number>, answers: ArrayLike<number>, weighted: Weighted = {}): number {
  const mean = meanOf('r2Score', truth, answers, weighted, (right) => right)
  const missed = meanOf('r2Score', truth, answers, weighted, (right, answer) => (right - answer) ** 2)
  const spread = meanOf('r2Score', truth, answers, weighted, (right) => (right - mean) ** 2)
  return r2Of(missed, spread, answers.length)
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

/** Mean of the squared differences. */
export function meanSquaredError(truth: Truth<number>, answers: ArrayLike<number>, weighted: Weighted = {}): number {
  return meanOf('meanSquaredError', truth, answers, weighted, (right, answer) => (right - answer) ** 2)
}

/** Its root, in the unit of the values. */
export function rootMeanSquaredError(truth: Truth<number>, answers: ArrayLike<number>, weighted: Weighted = {}): number {
  return Math.sqrt(meanSquaredError(truth, answers, weighted))
}

/** Mean of the differences, whichever way they go: outliers count less than in the squared one. */
export function meanAbsoluteError(truth: Truth<number>, answers: ArrayLike<number>, weighted: Weighted = {}): number {
  return meanOf('meanAbsoluteError', truth, answers, weighted, (right, answer) => Math.abs(right - answer))
}
