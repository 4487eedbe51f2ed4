import type { Dataset } from '../dataset.ts'
import { datasetBlocks } from '../disk/dataset-blocks.ts'
import { rowLength } from '../disk/lazy-tensor.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { makeDataset } from '../make-dataset.ts'

/**
 * Appends the target to the features if the reader chose it only by default, for estimators that use all columns, such as k-means. A text
 * target is left as it is.
 */
export function wholeRows(dataset: Dataset): Dataset {
  const { name, rows, features, target, classes, featureNames, normalize, categories, assumed, targetName = 'target' } = dataset
  const label = assumed?.find(({ kind }) => kind === 'label')
  const numbers = classes?.map(Number)
  if (label === undefined || target === undefined || numbers?.some(Number.isNaN) === true) return dataset
  const width = rowLength(features)
  const whole = new RowWriter(features.dtype === 'float64' ? 'float64' : 'float32', rows * (width + 1))
  for (const { block } of datasetBlocks(dataset)) {
    const [values, targets] = [block.features.values, block.target!.values]
    for (let row = 0; row < block.rows; row++) {
      for (let at = row * width; at < (row + 1) * width; at++) whole.push(values[at] * normalize.scale + normalize.shift)
      whole.push(numbers?.[targets[row]] ?? targets[row])
    }
  }
  return makeDataset({
    name,
    features: whole.finish([width + 1]),
    featureNames: featureNames && [...featureNames, targetName],
    categories: categories && [...categories, null],
    missingValues: dataset.missingValues,
    assumed: assumed?.filter((each) => each !== label),
  })
}
