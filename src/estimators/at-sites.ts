import type { Transformer } from '../data/preprocessing/transformer.ts'
import { type Delegate, ownersOf } from '../run/owners.ts'
import type { Estimator, FitOptions } from './estimator.ts'

/** Fits estimators on the table of a group. */
export interface EstimatorDelegate extends Delegate {
  /** Fits copies of the preprocessing `steps` and of the estimator. The latter has the defaults that apply between sites. */
  fitEstimator<Last extends Estimator<object, unknown>>(
    given: Last,
    steps: readonly unknown[],
    y: unknown,
    how: FitOptions,
  ): Promise<{ readonly before: Transformer[]; readonly last: Last }>
}

/** Undefined unless `x` is the table of a group. */
export function atSites(x: unknown): EstimatorDelegate | undefined {
  const delegate = ownersOf(x)?.delegate
  return delegate && 'fitEstimator' in delegate ? (delegate as EstimatorDelegate) : undefined
}
