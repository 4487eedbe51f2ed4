/** The unshuffled folds of `fold-numbers.ts` as filters. A fold is one range of rows for each class, so it needs no list of rows. */
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { splitStarts } from '../splits/split-starts.ts'
import { classCounts } from './class-counts.ts'
import { evenSizes } from './fold-numbers.ts'
import type { CountedFilter } from './select-rows.ts'

/** The start of each part, and then the end of the last one. */
function startsOf(sizes: readonly number[]): number[] {
  const starts = [0]
  for (const size of sizes) starts.push(starts.at(-1)! + size)
  return starts
}

/** The number of rows that a fold and a split share. The lists have the starts of all folds and splits. */
const overlap = (folds: readonly number[], fold: number, splits: readonly number[], index: number): number =>
  Math.max(0, Math.min(folds[fold + 1], splits[index + 1]) - Math.max(folds[fold], splits[index]))

/** The test rows of consecutive folds of equal size. */
export function consecutiveFilters({ rows, features }: Dataset, count: number): CountedFilter[] {
  const [folds, splits] = [startsOf(evenSizes(rows, count)), splitStarts(features)]
  return upTo(count).map((fold) => ({
    filter: { kind: 'ranges', starts: [folds[fold]], ends: [folds[fold + 1]] },
    sizes: upTo(splits.length - 1).map((index) => overlap(folds, fold, splits, index)),
  }))
}

/** A list of numbers for each class. */
type ByClass = readonly (readonly number[])[]

/** Converts ascending positions among the rows of each class in a split to row numbers of the table. */
export const findFolds: SplitTask<undefined, ByClass, ByClass> = {
  module: import.meta.url,
  name: 'findFolds',
  start: () => (split) => {
    const found = split.own.map((): number[] => [])
    const seen = new Int32Array(found.length)
    let row = split.first
    for (const labels of storedValues(split.rows.target!))
      for (let at = 0; at < labels.length; at++, row++) {
        const label = labels[at]
        while (split.own[label][found[label].length] === seen[label]) found[label].push(row)
        seen[label]++
      }
    return found
  },
}

/** The row numbers at ascending positions within each class. A position after its last row gives the end of the table. */
function rowsAt(data: Dataset, splits: ByClass, positions: ByClass): ByClass {
  const within = (index: number): ByClass =>
    splits.map((starts, label) =>
      positions[label].flatMap((at) => (at >= starts[index] && at < starts[index + 1] ? at - starts[index] : [])),
    )
  const only = (index: number): boolean => within(index).some(({ length }) => length > 0)
  const found = [...overSplits(data, findFolds, undefined, { each: (_, index) => within(index), only })]
  return positions.map((own, label) => {
    const rows = found.flatMap((ofSplit) => ofSplit[label])
    return own.map((_, at) => rows[at] ?? data.rows)
  })
}

/** The test rows of folds that keep the class proportions. Every row must have a class. */
export function stratifiedFilters(data: Dataset, count: number): CountedFilter[] {
  const { sizes, bySplit } = classCounts(data)
  const labels = upTo(sizes.length)
  const splits = labels.map((label) => startsOf(bySplit.map((counts) => counts[label + 1])))
  const zeros = labels.map(() => [0])
  const firstRows = rowsAt(data, splits, zeros).flat()
  const folds: number[][] = []
  let dealt = 0
  for (const label of labels.toSorted((a, b) => firstRows[a] - firstRows[b])) {
    folds[label] = startsOf(evenSizes(sizes[label], count, dealt))
    dealt += sizes[label]
  }
  const borders = rowsAt(data, splits, folds)
  return upTo(count).map((fold) => ({
    filter: { kind: 'ranges', starts: borders.map((rows) => rows[fold]), ends: borders.map((rows) => rows[fold + 1]) },
    by: data.target,
    bySplit: bySplit.map((_, index) => Int32Array.from([0, ...labels.map((label) => overlap(folds[label], fold, splits[label], index))])),
  }))
}
