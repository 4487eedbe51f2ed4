import type { Weighted } from '../../data/metrics/weights.ts'
import { afterRows } from '../estimator.ts'
import type { Target } from '../matrix.ts'
import { requireWeights } from '../partial-fit.ts'
import { scoreOptions } from '../score-options.ts'

/** The checked weights for a `score` that needs no target. As in `fit`, the options may follow the rows or a target. */
export function scoreWeights(estimator: object, rows: number, second?: Target | Weighted, third?: Weighted): Weighted['sampleWeight'] {
  const { sampleWeight } = scoreOptions(estimator, afterRows(second, third).how)
  if (sampleWeight) requireWeights(`${estimator.constructor.name}.score`, sampleWeight, rows)
  return sampleWeight
}
