/** Scores as plain data, for scripts and `--json`. */
import { accuracyScore, confusionMatrix } from '../../data/metrics/classification.ts'
import { type OrderScores, scoresById } from '../../estimators/trust/order-scores.ts'
import { balancedAccuracyOf, positiveScores } from '../../estimators/trust/positive-scores.ts'
import type { Scores } from '../../estimators/trust/held-out-scores.ts'

/** The JSON of a confusion matrix with more classes would exceed the length of a string. */
const mostMatrixClasses = 7500

/** @param positive - The one of two classes that gets scores of its own (default: the rarer one) */
export function scoreFacts(scores: Scores, positive?: string): object {
  const { interval, persons, noise } = scores
  if (scores.task === 'values')
    return { r2: scores.r2, rmse: scores.rootMeanSquaredError, mae: scores.meanAbsoluteError, interval, persons }
  const { classes, accuracy } = scores
  const pairs = weightedPairs(scores)
  const confusion = classes.length <= mostMatrixClasses ? confusionMatrix(...pairs) : undefined
  const ofClasses = noise ? {} : { balancedAccuracy: balancedAccuracyOf(scores), ...positiveScores(scores, positive) }
  return {
    accuracy: noise ? accuracy : accuracyScore(...pairs),
    ...ofClasses,
    interval,
    persons,
    ...(noise && { noise }),
    classes,
    confusion,
  }
}

/** The arguments for a metric. Each pair of a true and a predicted class becomes one row, with its count as the weight. */
export function weightedPairs({ classes, cells }: Extract<Scores, { task: 'classes' }>) {
  return [
    cells.map(({ truth }) => classes[truth]!),
    cells.map(({ predicted }) => classes[predicted]!),
    { classes, sampleWeight: cells.map(({ rows }) => rows) },
  ] as const
}

export function orderFacts(order: OrderScores): object {
  const { method, unit, size, interval } = order
  return { ...scoresById(order), interval, baseline: scoresById(order, 'baseline'), [unit]: size, method }
}
