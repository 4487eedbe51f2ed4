import type { Dataset, Tensor } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { lazyOf, lazyTensor } from '../disk/lazy-tensor.ts'
import { changeDataset } from '../make-dataset.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { splitStarts } from './split-starts.ts'
import type { Task } from './task.ts'

/** Consecutive rows of a dataset, which one worker handles at once. */
export interface Split {
  /** The rows, without test rows. They may be lazy, so read them in blocks. */
  readonly rows: Dataset
  /** The position of the split in {@link splitStarts}. */
  readonly index: number
  /** The number of its first row in the dataset. */
  readonly first: number
}

/** A task that makes a small summary of each split. */
export type SplitTask<Input, Summary> = Task<Input, (split: Split) => Summary>

/**
 * Runs a task on each split that has rows, and yields the summaries in the order of the splits. So their sum does not depend on the
 * number of workers. A dataset without workers is handled in the calling thread.
 */
export function* overSplits<Input, Summary>(dataset: Dataset, task: SplitTask<Input, Summary>, input: Input): Generator<Summary> {
  const summarise = task.start(input)
  const starts = splitStarts(dataset.features)
  for (const [index, end] of starts.slice(1).entries()) {
    const first = starts[index]
    if (end > first) yield summarise({ rows: rowsIn(dataset, { start: first, end }), index, first })
  }
}

function rowsIn(dataset: Dataset, range: RowRange): Dataset {
  if (range.end - range.start === dataset.rows && !dataset.test) return dataset
  const [features, target] = [rangeOf(dataset.features, range), dataset.target && rangeOf(dataset.target, range)]
  return changeDataset(dataset, { features, target, source: undefined, test: undefined })
}

function rangeOf<T extends Tensor>(tensor: T, { start, end }: RowRange): T {
  if (end - start === tensor.shape[0]) return tensor
  const lazy = lazyOf(tensor)
  if (!lazy) return copiedRows(tensor, { start, end })
  const read = (from: number, to: number): Tensor => lazy.read(start + from, start + to)
  return lazyTensor<T>({ ...lazy, shape: [end - start, ...tensor.shape.slice(1)], recipe: undefined, copyFew: undefined, read })
}
