import { checkOptions } from './options.ts'
import { DataError } from '../../base/errors.ts'
import type { ClassOptions, Truth } from './labels.ts'
import { type Scores, scoredRows } from './probabilities.ts'
import { weightAt } from './weights.ts'

/**
 * The mean negative log probability of the true class. It is 0 for certain, correct predictions, and log 2 ≈ 0.69 for a coin toss.
 * @param probabilities - `[rows, classes]` as from `predictProba`, or the probability of the second of two classes
 */
export function logLoss(truth: Truth, probabilities: Scores, options: ClassOptions = {}): number {
  checkOptions('logLoss', options)
  const { labels, truth: right, scores, width } = scoredRows('logLoss', truth, probabilities, options)
  if (labels.length < 2)
    throw new DataError(`logLoss: all rows are of class ${labels[0]} — expected the names of all classes (pass classes: model.classes_)`)
  // Probabilities are clipped, so that no row has an infinite loss.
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
