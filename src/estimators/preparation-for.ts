import { automaticPreparation, type Embedded, type ModelInput } from '../data/preprocessing/automatic.ts'
import type { ColumnTransformer } from '../data/preprocessing/column-transformer.ts'
import type { TableRows } from '../data/preprocessing/table.ts'
import type { AnyEstimator } from './table.ts'

/** The input that suits an estimator. Estimators with the same input and task can share their preprocessing. */
export function inputOf(estimator: AnyEstimator): ModelInput {
  return estimator.takes
}

/** Returns the unfitted automatic preprocessing of an estimator. */
export function preparationFor(
  estimator: AnyEstimator,
  rows: TableRows,
  { embedded }: { readonly embedded?: Embedded | undefined; readonly y?: ArrayLike<unknown> | undefined } = {},
): ColumnTransformer {
  return automaticPreparation(rows, inputOf(estimator), embedded)
}
