import type { Dataset } from '../../dataset.ts'
import { copiedRows } from '../../disk/blocks.ts'
import { cutRange } from '../../disk/lazy-tensor.ts'
import { overSplits, type Split, type SplitTask } from '../../splits/over-splits.ts'
import { readStored } from '../apply-steps.ts'
import type { LearnedRows } from '../row-rule.ts'
import { tableOf } from '../table.ts'

export type SummedRows = Pick<LearnedRows, 'columns' | 'count' | 'blocks'>

/** The rows of a split, as a score function reads them. */
export function rowsOfSplit({ rows, first }: Split): SummedRows {
  const table = { ...tableOf(rows), first }
  return {
    columns: table.columns,
    count: table.rows,
    *blocks() {
      for (const { start, end } of cutRange({ start: 0, end: table.rows }, table.blockRows ?? table.rows))
        yield readStored(table, start, end)
    },
  }
}

export const targetOfSplit = ({ rows }: Split): ArrayLike<number> => copiedRows(rows.target!, { start: 0, end: rows.rows }).values

/** Adds up the arrays of all splits, element by element. */
export function sumSplits<Input, Sums extends Record<string, Float64Array | Int32Array>>(
  dataset: Dataset,
  task: SplitTask<Input, Sums>,
  input: Input,
): Sums {
  let all: Sums | undefined
  for (const own of overSplits(dataset, task, input)) {
    for (const [name, sums] of Object.entries<Float64Array | Int32Array>(all ?? {}))
      for (let at = 0; at < sums.length; at++) sums[at] += own[name][at]
    all ??= own
  }
  return all!
}
