import { DataError } from '../errors.ts'
import type { ClassOptions, Truth } from './labels.ts'
import { type Scores, scoredRows } from './probabilities.ts'
import { weightAt } from './weights.ts'

/**
 * Mean of −log of the probability that each row's right class was given: 0 for certainty where it is due, log 2 ≈ 0.69 for a coin.
 * @param probabilities - `[rows, classes]` as `predictProba` gives them, or of the second of two classes
 */
export function logLoss(truth: Truth, probabilities: Scores, options: ClassOptions = {}): number {
  const { labels, truth: right, scores, width } = scoredRows('logLoss', truth, probabilities, options)
  if (labels.length < 2)
    throw new DataError(
      `logLoss: all rows are of class ${labels[0]} — expected the names of all classes (classes: model.classes_ has them)`,
    )
  // No row may cost infinitely much.
  const least = scores instanceof Float32Array ? 2 ** -23 : Number.EPSILON
  let [sum, all] = [0, 0]
  for (let row = 0; row < right.length; row++) {
    const weight = weightAt(options.sampleWeight, row)
    const given = width === 1 ? (right[row] === 1 ? scores[row] : 1 - scores[row]) : scores[row * width + right[row]]
    sum -= weight * Math.log(Math.min(1 - least, Math.max(least, given)))
    all += weight
  }
  return sum / all
}
