import type { Transformer } from '../data/preprocessing/transformer.ts'
import { type Delegate, ownersOf } from '../run/owners.ts'
import type { Estimator, FitOptions } from './estimator.ts'

/** Fits estimators on the table of a group. */
export interface EstimatorDelegate extends Delegate {
  /** Fits `last` in place, after the preprocessing `steps`. @returns the fitted steps */
  fitEstimator(last: Estimator<object, unknown>, steps: readonly unknown[], y: unknown, how: FitOptions): Promise<Transformer[]>
}

/** Undefined unless `x` is the table of a group. */
export function atSites(x: unknown): EstimatorDelegate | undefined {
  const delegate = ownersOf(x)?.delegate
  return delegate && 'fitEstimator' in delegate ? (delegate as EstimatorDelegate) : undefined
}
