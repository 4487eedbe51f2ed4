/** The few rows from which the automatic preprocessing is chosen. Those of a large table are fetched once, and remembered. */
import type { Tensor } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { cutRange, emptyArray, lazyOf, rowLength } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { splitStarts } from '../splits/split-starts.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import { remembered } from './remembered.ts'

/** All rows of a short table. A long one gives 64 runs of rows from its start to its end, because files are often sorted. */
export function sampledRuns(rows: number): RowRange[] {
  const [runs, runRows] = [64, 512]
  if (rows <= runs * runRows) return [{ start: 0, end: rows }]
  return upTo(runs)
    .map((run) => Math.floor((run * (rows - runRows)) / (runs - 1)))
    .map((start) => ({ start, end: start + runRows }))
}

export const rowsInRuns = (runs: readonly RowRange[]): number => runs.reduce((sum, { start, end }) => sum + end - start, 0)

/** Some neighbouring columns in ascending runs of rows. */
interface Excerpt {
  readonly runs: readonly RowRange[]
  readonly columns: readonly number[]
}

export const sampleColumns: SplitTask<Excerpt, NumericArray[]> = {
  module: import.meta.url,
  name: 'sampleColumns',
  start:
    ({ runs, columns }) =>
    ({ rows: { features, rows }, first }) => {
      const [lazy, width] = [lazyOf(features), rowLength(features)]
      const own = runs.map(({ start, end }) => ({ start: Math.max(0, start - first), end: Math.min(rows, end - first) }))
      const blocks = own.flatMap((run) => [...cutRange(run, lazy?.blockRows ?? rows)])
      const result = columns.map(() => emptyArray(features.dtype, rowsInRuns(blocks)))
      let done = 0
      for (const { start, end } of blocks) {
        const { values } = lazy?.read(start, end) ?? copiedRows(features, { start, end })
        for (const [at, into] of result.entries())
          for (let from = columns[at], to = done; from < values.length; from += width) into[to++] = values[from]
        done += end - start
      }
      return result
    },
}

/** The number of values in one excerpt, and in all remembered ones of a tensor. */
const [mostFetched, mostKept] = [2 ** 20, 2 ** 23]

const excerptsOf = remembered((_: Tensor) => new Map<string, readonly NumericArray[]>())

/** One column of a lazy tensor in some runs of rows. The caller must not change the result. */
export function sampledColumn(tensor: Tensor, column: number, runs: readonly RowRange[]): NumericArray {
  const count = rowsInRuns(runs)
  // Callers ask for the same rows of the neighbours next. Only a column of ids is read in one long run.
  const width = runs.length === 1 && count > 1024 && count < tensor.shape[0] ? 1 : Math.ceil(mostFetched / Math.max(1, count))
  const first = column - (column % width)
  const [known, key] = [excerptsOf(tensor), JSON.stringify([first, runs])]
  if (!known.has(key)) {
    if ([...known.values()].reduce((sum, each) => sum + each.length * each[0].length, 0) > mostKept) known.clear()
    known.set(key, fetchExcerpt(tensor, { runs, columns: upTo(Math.min(width, rowLength(tensor) - first)).map((at) => first + at) }))
  }
  return known.get(key)![column - first]
}

function fetchExcerpt(tensor: Tensor, excerpt: Excerpt): NumericArray[] {
  const columns = excerpt.columns.map(() => emptyArray(tensor.dtype, rowsInRuns(excerpt.runs)))
  const starts = splitStarts(tensor)
  const only = (split: number): boolean => excerpt.runs.some(({ start, end }) => start < starts[split + 1] && end > starts[split])
  let done = 0
  for (const own of overSplits(makeDataset({ name: 'rows', features: tensor as Tensor<'float32'> }), sampleColumns, excerpt, { only })) {
    for (const [at, values] of own.entries()) columns[at].set(values, done)
    done += own[0].length
  }
  return columns
}
