import { sumOf } from '../../base/sums.ts'
import type { Dataset } from '../dataset.ts'
import { sparseBlocks } from '../disk/blocks.ts'
import type { RowNumbers, RowRange } from '../rows/row-numbers.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { splitStarts } from '../splits/split-starts.ts'
import { datasetOf, hasRecipe, sumsOf } from './tensor-facts.ts'

interface Entries {
  readonly entries: readonly number[]
  readonly longestRow: number
}

/** Counts the values in each part of sparse rows. Of a large table, it reads only the splits in which a range ends. */
export function countEntries(features: Dataset['features'], parts: readonly RowNumbers[]): Entries {
  if (!hasRecipe(features) || parts.some((part) => part instanceof Int32Array)) return countHere(features, parts)
  const [ranges, starts, splits] = [parts as readonly RowRange[], splitStarts(features), sumsOf(features)]
  const isCut = (index: number): boolean => ranges.some(({ end }) => end > starts[index] && end < starts[index + 1])
  const whole = splits.filter(({ index }) => !isCut(index))
  const cut = whole.length < splits.length ? [...overSplits(datasetOf(features), countInRanges, ranges, { only: isCut })] : []
  const entries = ranges.map(({ start, end }, at) => {
    const own = whole.filter(({ index }) => starts[index] >= start && starts[index] < end)
    return sumOf(own.map((split) => split.entries)) + sumOf(cut.map((counts) => counts[at]))
  })
  return { entries, longestRow: splits.reduce((most, { longestRow }) => Math.max(most, longestRow), 0) }
}

export const countInRanges: SplitTask<readonly RowRange[], Entries['entries']> = {
  module: import.meta.url,
  name: 'countInRanges',
  start: (ranges) => (split) => {
    const inSplit = (row: number): number => Math.max(0, Math.min(split.rows.rows, row - split.first))
    const own = ranges.map(({ start, end }) => ({ start: inSplit(start), end: inSplit(end) }))
    return countHere(split.rows.features, own).entries
  },
}

function countHere(features: Dataset['features'], parts: readonly RowNumbers[]): Entries {
  let longestRow = 0
  const entries = parts.map((numbers) => {
    let count = 0
    for (const { starts, columns } of sparseBlocks(features, numbers)) {
      count += columns.length
      for (let row = 1; row < starts.length; row++) longestRow = Math.max(longestRow, starts[row] - starts[row - 1])
    }
    return count
  })
  return { entries, longestRow }
}
