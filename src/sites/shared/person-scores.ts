/** The rows of one person are often all right or all wrong. So the uncertainty of a score comes from the totals of the persons. */
import type { ClassScores } from '../../estimators/trust/held-out-scores.ts'
import { shareInterval } from '../../estimators/trust/tally.ts'

/** The targets of some rows of a site. */
export interface Labelled {
  readonly truth: ArrayLike<number>
  /** For each person, the positions of that person's rows. Without the rule `person`, they are the cases of the rule `split`. */
  readonly persons: readonly (readonly number[])[]
}

export interface Answered extends Labelled {
  readonly predicted: ArrayLike<number>
}

/** The term of a site for {@link byPersons}. @param usual - The class that the baseline predicts */
export function personTerm({ truth, predicted, persons }: Answered, usual: number): Float64Array<ArrayBuffer> {
  const term = new Float64Array(5)
  for (const rows of persons) {
    const hits = rows.filter((row) => predicted[row] === truth[row]).length
    const gain = hits - rows.filter((row) => truth[row] === usual).length
    for (const [at, value] of [1, rows.length ** 2, hits ** 2, hits * rows.length, gain ** 2].entries()) term[at]! += value
  }
  return term
}

/** Corrects the interval and the lead with cluster-robust variances (Rao and Scott, Biometrics 48, 1992). */
export function byPersons(scores: ClassScores, total: ArrayLike<number>): ClassScores {
  const [persons = 0, rowSquares = 0, hitSquares = 0, products = 0, gainSquares = 0] = Array.from(total)
  const { rows, accuracy, baseline } = scores
  if (persons === rows) return scores
  const variance = (hitSquares - 2 * accuracy * products + accuracy ** 2 * rowSquares) / rows ** 2
  // If all persons have the same accuracy, nothing shows that their rows are independent.
  const size = variance > 0 ? Math.min(rows, (accuracy * (1 - accuracy)) / variance) : rows ** 2 / rowSquares
  const lead = gainSquares && (rows * (accuracy - baseline.accuracy)) / Math.sqrt(gainSquares)
  return { ...scores, persons, interval: shareInterval(accuracy, size), lead }
}
