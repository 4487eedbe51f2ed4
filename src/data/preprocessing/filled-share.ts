import type { Dataset } from '../dataset.ts'
import { sparseBlocks } from '../disk/blocks.ts'
import { makeDataset } from '../make-dataset.ts'
import { workersOfRows } from '../splits/holders.ts'
import { overSplits, sharesFiles, type SplitTask } from '../splits/over-splits.ts'
import { splitStarts } from '../splits/split-starts.ts'

const judgedRows = 1024

export const countEntries: SplitTask<undefined, number> = {
  module: import.meta.url,
  name: 'countEntries',
  start:
    () =>
    ({ rows: { features, rows }, first }) => {
      let entries = 0
      for (const { values } of sparseBlocks(features, { start: 0, end: Math.min(rows, judgedRows - first) })) entries += values.length
      return entries
    },
}

/** The fraction of non-zero values in the first rows of lazy sparse features. Rows on other hosts stay there. */
export function filledShare(features: Dataset['features']): number {
  const [starts, workers] = [splitStarts(features), workersOfRows({ features })]
  const options = { only: (split: number) => starts[split] < judgedRows, isHere: workers && sharesFiles(workers) }
  let entries = 0
  for (const own of overSplits(makeDataset({ name: 'rows', features }), countEntries, undefined, options)) entries += own
  return entries / (Math.min(features.shape[0], judgedRows) * features.shape[1])
}
