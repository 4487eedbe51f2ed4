import { sumOf } from '../../base/sums.ts'
import type { Dataset, DatasetParts } from '../dataset.ts'
import { tensorBlocks } from '../disk/blocks.ts'
import { makeDataset } from '../make-dataset.ts'
import { sparseOf, widthOf } from '../sparse.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { RememberedPass } from '../splits/remembered-pass.ts'

/** The number of missing values in each column. */
export const knownGaps = new RememberedPass<Float64Array>()

export const countGaps: SplitTask<undefined, Float64Array> = {
  module: import.meta.url,
  name: 'countGaps',
  start: () => (split) => {
    const counts = new Float64Array(widthOf(split.rows))
    for (const { block } of tensorBlocks(split.rows.features)) addGaps(counts, sparseOf(block) ?? block)
    return counts
  },
}

function addGaps(counts: Float64Array, { values, columns }: { readonly values: ArrayLike<number>; readonly columns?: Int32Array }): void {
  for (let at = 0; at < values.length; at++) if (Number.isNaN(values[at])) counts[columns ? columns[at] : at % counts.length]++
}

function gapsOf(features: Dataset['features']): Float64Array {
  const counts = new Float64Array(widthOf({ features }))
  for (const some of overSplits(makeDataset({ name: 'the rows', features }), countGaps, undefined))
    for (let column = 0; column < counts.length; column++) counts[column] += some[column]
  return knownGaps.set(features, counts)
}

/** Counts the missing values in a subset of a dataset, if that dataset had any. Returns undefined if there are none. */
export function countMissing({ features, missingValues }: Pick<DatasetParts, 'features' | 'missingValues'>): number | undefined {
  return (missingValues && sumOf(knownGaps.get(features) ?? gapsOf(features))) || undefined
}
