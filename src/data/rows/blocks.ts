import { kinds, requireOptions } from '../../base/option-checks.ts'
import type { Dataset } from '../dataset.ts'
import { copiedRows, sparseBlocks } from '../disk/blocks.ts'
import { cutRange } from '../disk/lazy-tensor.ts'
import { changeDataset } from '../make-dataset.ts'
import type { RowRange } from './row-numbers.ts'
import { isSparse, joinSparse, sparseFeatures, widthOf } from '../sparse.ts'
import { countMissing } from './count-missing.ts'

/** Options of {@link blocks}. */
export interface BlocksOptions {
  /** Number of rows in each block; the last one may have fewer (default: 10000). */
  readonly rows?: number
}

/**
 * Yields the rows of a dataset in order, as independent datasets in memory. All blocks have the classes and categories of the whole
 * dataset, and no test rows. Sparse rows stay sparse, and a dataset on the disk is never loaded whole.
 * @example
 * ```ts
 * for (const block of data.blocks(sales, { rows: 50_000 })) await model.partialFit(block)
 * ```
 */
export function* blocks(dataset: Dataset, options: BlocksOptions = {}): Generator<Dataset, void> {
  requireOptions('blocks', options, { rows: kinds.count })
  const { target, missingValues } = dataset
  for (const range of cutRange({ start: 0, end: dataset.rows }, options.rows ?? 10_000)) {
    const features = featuresIn(dataset, range)
    yield changeDataset(dataset, {
      features,
      target: target && copiedRows(target, range),
      missingValues: countMissing({ features, missingValues }),
      source: undefined,
      test: undefined,
    })
  }
}

function featuresIn({ features, name }: Dataset, range: RowRange): Dataset['features'] {
  if (!isSparse(features)) return copiedRows(features, range)
  return sparseFeatures(joinSparse(sparseBlocks(features, range), features.dtype as 'float32' | 'float64'), widthOf({ features }), name)
}
