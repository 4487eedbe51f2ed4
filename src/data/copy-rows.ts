import type { Dataset } from './dataset.ts'
import { copyTensor } from './disk/blocks.ts'
import type { RowArrays, RowNumbers } from './row-numbers.ts'

/** Copies rows of a dataset, and makes sparse rows dense. @param first - Number of its first row. */
export function copyRows(dataset: Pick<Dataset, 'features' | 'target'>, numbers: RowNumbers, into: RowArrays, first = 0): void {
  copyTensor(dataset.features, numbers, into.features, first)
  if (dataset.target && into.target) copyTensor(dataset.target, numbers, into.target, first)
}
