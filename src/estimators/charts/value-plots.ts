/** Scatter plots of the predictions of a regressor. */
import { type Truth, truthValues } from '../../data/metrics/labels.ts'
import { requireComparable } from '../../data/metrics/weights.ts'
import { plot, rangeOf } from '../../base/charts/plot.ts'

/** The largest number of rows in a plot. */
export const mostDots = 1500

/** The true and the predicted values of at most {@link mostDots} evenly spaced rows. */
function dotsOf(who: string, truth: Truth<number>, predictions: ArrayLike<number>): { right: number[]; predicted: number[] } {
  const values = truthValues(who, truth)
  requireComparable(who, values, predictions, undefined)
  const length = Math.min(mostDots, values.length)
  const rows = Array.from({ length }, (_, at) => Math.floor((at * values.length) / length))
  return { right: rows.map((row) => values[row]!), predicted: rows.map((row) => predictions[row]!) }
}

const dots = { radius: () => 2.5, isJoined: false } as const

/** Draws the predicted against the true values as an SVG image, for at most 1500 rows. Perfect predictions lie on the diagonal. */
export function predictedAgainstTrue(truth: Truth<number>, predictions: ArrayLike<number>): string {
  const { right, predicted } = dotsOf('predictedAgainstTrue', truth, predictions)
  const range = rangeOf(right, predicted)
  return plot({
    title: 'Predicted against true values',
    x: { label: 'True value', range },
    y: { label: 'Predicted value', range },
    series: [{ x: right, y: predicted, ...dots }],
    guide: range,
  })
}

/** Draws the residuals (true minus predicted) against the predicted values as an SVG image, for at most 1500 rows. */
export function residuals(truth: Truth<number>, predictions: ArrayLike<number>): string {
  const { right, predicted } = dotsOf('residuals', truth, predictions)
  const errors = right.map((value, at) => value - predicted[at]!)
  return plot({
    title: 'Residuals',
    x: { label: 'Predicted value', range: rangeOf(predicted) },
    y: { label: 'True minus predicted value', range: rangeOf(errors, [0]) },
    series: [{ x: predicted, y: errors, ...dots }],
    guide: [0, 0],
  })
}
