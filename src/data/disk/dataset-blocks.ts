import type { Dataset } from '../dataset.ts'
import { changeDataset } from '../make-dataset.ts'
import { copiedRows, tensorBlocks } from './blocks.ts'
import { lazyOf } from './lazy-tensor.ts'

/** A dataset as consecutive datasets in memory, without its test rows. A dataset in memory is one block. */
export function* datasetBlocks(dataset: Dataset): Generator<{ readonly first: number; readonly block: Dataset }> {
  const { target } = dataset
  if (!lazyOf(dataset.features)) return yield { first: 0, block: dataset }
  for (const { first, block: features } of tensorBlocks(dataset.features)) {
    const some = target && copiedRows(target, { start: first, end: first + features.shape[0] })
    yield { first, block: changeDataset(dataset, { features, target: some, source: undefined, test: undefined }) }
  }
}
