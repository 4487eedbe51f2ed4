import { kinds, requireOptions } from '../base/option-checks.ts'
import type { Weighted } from '../data/metrics/weights.ts'
import { afterRows } from './estimator.ts'
import type { Target } from './matrix.ts'
import { requireWeights } from './partial-fit.ts'

/** Checks the last argument of `score`. An array is taken for the weights, as in scikit-learn. */
export function scoreOptions(estimator: object, options: Weighted | undefined): Weighted {
  if (kinds.array.fits(options)) return { sampleWeight: options as ArrayLike<number> }
  requireOptions(`${estimator.constructor.name}.score`, options ?? {}, { sampleWeight: true, signal: true })
  return { sampleWeight: options?.sampleWeight }
}

/** The checked weights for a `score` that needs no target. As in `fit`, the options may follow the rows or a target. */
export function scoreWeights(estimator: object, rows: number, second?: Target | Weighted, third?: Weighted): Weighted['sampleWeight'] {
  const { sampleWeight } = scoreOptions(estimator, afterRows(second, third).how)
  if (sampleWeight) requireWeights(`${estimator.constructor.name}.score`, sampleWeight, rows)
  return sampleWeight
}
