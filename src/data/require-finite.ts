import { DataError } from '../base/errors.ts'
import type { Dataset } from './dataset.ts'
import { faultText } from '../base/text/fault-text.ts'
import { type Cell, findNotFinite } from './facts/not-finite.ts'
import { factsOf, hasRecipe } from './facts/tensor-facts.ts'

/** Datasets that have been checked and contain only finite values. */
const known = new WeakSet<Dataset>()

/**
 * Rejects NaN and infinite values before training starts, because they would make the model NaN. Each dataset is checked once.
 * @param options - `missing` allows NaN in the features, for estimators that support missing values
 * @throws {DataError} with the row and the column of the first invalid value
 */
export function requireFinite(dataset: Dataset, { missing = false }: { readonly missing?: boolean } = {}): void {
  if (known.has(dataset)) return
  const { features, target, name, featureNames } = dataset
  const found = firstInvalid(features, missing, dataset.normalize)
  if (found) {
    const { row, column, value } = found
    const label = featureNames?.[column]
    const got = `${value} in row ${row}, column ${column}${label === undefined ? '' : ` (${label})`}`
    throw new DataError(faultText(`data: cannot train on ${name}`, 'finite numbers', got, 'fill missing values with data.imputeMean'), {
      row,
      column,
    })
  }
  const wrong = target && firstInvalid(target, false)
  if (wrong) {
    const { row, value } = wrong
    const got = `${value} in row ${row}`
    throw new DataError(faultText(`data: cannot train on the target of ${name}`, 'finite numbers', got, 'remove such rows'), { row })
  }
  if (!missing) known.add(dataset)
}

/** Whether {@link requireFinite} has found only finite values in the dataset. */
export const isKnownFinite = (dataset: Dataset): boolean => known.has(dataset)

function firstInvalid(tensor: Dataset['features'], missing: boolean, normalize?: Dataset['normalize']): Cell | undefined {
  if (!hasRecipe(tensor) || !tensor.dtype.startsWith('float')) return findNotFinite(tensor, missing)
  const kind = missing ? 'infinite' : 'notFinite'
  return factsOf(tensor, normalize).find((facts) => facts[kind])?.[kind]
}
