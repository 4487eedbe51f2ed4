import { sumOf } from '../../base/sums.ts'
import type { Dataset } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { RememberedPass } from '../splits/remembered-pass.ts'
import { splitStarts } from '../splits/split-starts.ts'

export interface ClassCounts {
  /** The number of rows in each class. */
  readonly sizes: readonly number[]
  readonly unlabelled: number
  /** For each split: the number of unlabelled rows, and then the size of each class. */
  readonly bySplit: readonly Int32Array[]
}

const known = new RememberedPass<ClassCounts & { readonly starts: string }>()

/** Whether a dataset has one class per row. */
export const hasClassPerRow = ({ target, classes }: Pick<Dataset, 'target' | 'classes'>): boolean =>
  classes !== undefined && target?.dtype === 'int32' && target.shape.length === 1

export const countClasses: SplitTask<number, readonly [index: number, counts: Int32Array]> = {
  module: import.meta.url,
  name: 'countClasses',
  start: (numClasses) => (split) => {
    const counts = new Int32Array(numClasses + 1)
    for (const labels of storedValues(split.rows.target!)) for (let at = 0; at < labels.length; at++) counts[labels[at] + 1]++
    return [split.index, counts]
  },
}

/** Counts the rows of each class. A large target is read only once, even if its features are replaced. */
export function classCounts(dataset: Dataset): ClassCounts {
  const [starts, numClasses] = [splitStarts(dataset.features), dataset.classes!.length]
  const found = known.get(dataset.target!)
  if (found?.starts === starts.join() && found.sizes.length === numClasses) return found
  const counted = new Map(overSplits(dataset, countClasses, numClasses))
  const bySplit = starts.slice(1).map((_, index) => counted.get(index) ?? new Int32Array(numClasses + 1))
  return setClassCounts(dataset, bySplit)
}

/** Remembers counts that are known without a pass. */
export function setClassCounts({ features, target, classes }: Dataset, bySplit: ClassCounts['bySplit']): ClassCounts {
  const total = (label: number): number => sumOf(bySplit.map((counts) => counts[label + 1]))
  const sizes = classes!.map((_, label) => total(label))
  return known.set(target!, { sizes, unlabelled: total(-1), bySplit, starts: splitStarts(features).join() })
}
