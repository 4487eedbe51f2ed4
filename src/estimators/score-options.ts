import { kinds } from '../base/option-checks.ts'
import { warn } from '../base/warn.ts'
import type { Weighted } from '../data/metrics/weights.ts'
import { afterRows } from './estimator.ts'
import type { Target } from './matrix.ts'
import { requireWeights } from './partial-fit.ts'

/**
 * Checks the last argument of `score`. Unknown options give a warning instead of an error, because released programs may pass the options
 * of `fit`. An array is taken for the weights, as in scikit-learn.
 */
export function scoreOptions(estimator: object, options: Weighted | undefined): Weighted {
  const who = `${estimator.constructor.name}.score`
  if (kinds.array.fits(options)) return { sampleWeight: options as ArrayLike<number> }
  const { sampleWeight, ...others } = options ?? {}
  for (const [name, value] of Object.entries(others))
    if (value !== undefined && name !== 'signal') warn(`${who}: ${name} has no effect — expected only sampleWeight (leave it out)`)
  return { sampleWeight }
}

/** The checked weights for a `score` that needs no target. As in `fit`, the options may follow the rows or a target. */
export function scoreWeights(estimator: object, rows: number, second?: Target | Weighted, third?: Weighted): Weighted['sampleWeight'] {
  const { sampleWeight } = scoreOptions(estimator, afterRows(second, third).how)
  if (sampleWeight) requireWeights(`${estimator.constructor.name}.score`, sampleWeight, rows)
  return sampleWeight
}
