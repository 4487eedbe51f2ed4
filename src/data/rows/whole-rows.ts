import type { Dataset } from '../dataset.ts'
import { rowLength } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import { mapped } from './views.ts'

/**
 * Appends the target to the features if the reader chose it only by default, for estimators that use all columns, such as k-means. A text
 * target is left as it is.
 */
export function wholeRows(dataset: Dataset): Dataset {
  const { name, rows, features, target, classes, featureNames, normalize, categories, assumed, targetName = 'target' } = dataset
  const label = assumed?.find(({ kind }) => kind === 'label')
  const numbers = classes?.map(Number)
  if (label === undefined || target === undefined || numbers?.some(Number.isNaN) === true) return dataset
  const type = { dtype: features.dtype === 'float64' ? 'float64' : 'float32', shape: [rows, rowLength(features) + 1] } as const
  return makeDataset({
    name,
    features: mapped(type, { kind: 'append', table: numbers, ...normalize }, features, target),
    featureNames: featureNames && [...featureNames, targetName],
    categories: categories && [...categories, null],
    missingValues: dataset.missingValues,
    assumed: assumed?.filter((each) => each !== label),
  })
}
