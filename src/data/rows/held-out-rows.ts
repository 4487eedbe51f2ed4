/** Finds the rows that a split by time or by groups holds out. */
import { GroupCounter, type GroupSizes } from './group-counter.ts'
import { permutation } from '../../base/rng.ts'
import { sumOf } from '../../base/sums.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { changeDataset } from '../make-dataset.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { splitStarts } from '../splits/split-starts.ts'
import { classCounts } from './class-counts.ts'
import { passingRows, type RowFilter } from './row-filter.ts'
import type { CountedFilter } from './select-rows.ts'
import { hasUnlabelled } from './unlabelled.ts'

const groupStream = 45

/** The shortest end of a dataset that has `count` labelled rows. */
export function lastRows(data: Dataset, count: number): CountedFilter {
  const starts = splitStarts(data.features)
  const row = hasUnlabelled(data) ? labelledFromEnd(data, starts, count) : data.rows - count
  return { filter: { kind: 'from', row }, sizes: starts.slice(1).map((end, at) => Math.max(0, end - Math.max(row, starts[at]))) }
}

function labelledFromEnd(data: Dataset, starts: readonly number[], count: number): number {
  const sizes = classCounts(data).bySplit.map(([unlabelled], at) => starts[at + 1] - starts[at] - unlabelled)
  let [index, missing] = [sizes.length - 1, count]
  while (missing > sizes[index]) missing -= sizes[index--]
  const labelled = passingRows({ kind: 'labelled' }, data.target, { start: starts[index], end: starts[index + 1] })
  return starts[index] + labelled.numbers(labelled.size - missing)[0]
}

/** Counts the rows of each value of the target, in order of first appearance. All missing values form one group. */
export const countGroups: SplitTask<undefined, GroupSizes> = {
  module: import.meta.url,
  name: 'countGroups',
  start: () => (split) => {
    const counter = new GroupCounter()
    for (const groups of storedValues(split.rows.target!)) counter.add(groups)
    return counter.result()
  },
}

export const countPassing: SplitTask<RowFilter, readonly [index: number, size: number]> = {
  module: import.meta.url,
  name: 'countPassing',
  start: (filter) => (split) => [split.index, passingRows(filter, split.rows.target, { start: 0, end: split.rows.rows }).size],
}

const keyed = (data: Dataset, by: Tensor<'float64'>): Dataset =>
  changeDataset(data, { target: by, classes: undefined, categories: undefined })

/** The number of rows of each group. */
export function groupSizes(data: Dataset, by: Tensor<'float64'>): Map<number, number> {
  const counter = new GroupCounter()
  for (const some of overSplits(keyed(data, by), countGroups, undefined)) counter.add(some.groups, some.sizes)
  const { groups, sizes } = counter.result()
  return new Map(groups.entries().map(([at, group]) => [group, sizes[at]]))
}

/** Counts the rows that pass a filter of their groups or times. */
export function countRows(data: Dataset, filter: RowFilter, by: Tensor<'float64'>): CountedFilter {
  const passing = new Map(overSplits(keyed(data, by), countPassing, filter))
  return { filter, by, sizes: Array.from(splitStarts(data.features).slice(1), (_, index) => passing.get(index) ?? 0) }
}

/** Draws whole groups with about `wanted` rows in total. Returns undefined if there is only one group. */
export function groupRows(data: Dataset, by: Tensor<'float64'>, wanted: number, seed: number): CountedFilter | undefined {
  const sizes = groupSizes(data, by)
  return sizes.size < 2 ? undefined : countRows(data, { kind: 'groups', groups: Float64Array.from(drawGroups(sizes, wanted, seed)) }, by)
}

/** The groups whose later rows are scored: all new ones, and a random half of those that also have earlier rows. */
export function scoredGroups(earlier: ReadonlyMap<number, number>, later: ReadonlyMap<number, number>, seed: number): number[] {
  const groups = [...later.keys()]
  const known = new Map([...later].filter(([group]) => earlier.has(group)))
  const drawn = known.size < 2 ? [] : drawGroups(known, sumOf([...known.values()]) / 2, seed)
  return [...groups.filter((group) => !known.has(group)), ...drawn]
}

/** At least one group is drawn, and at least one is left. */
function drawGroups(sizes: ReadonlyMap<number, number>, wanted: number, seed: number): number[] {
  const groups = [...sizes.keys()]
  const drawn: number[] = []
  let missing = wanted
  for (const at of permutation(seed, groupStream, groups.length, 0)) {
    const size = sizes.get(groups[at])!
    // A group is drawn only if this brings the total closer to `wanted`.
    if (size >= 2 * missing || drawn.length === groups.length - 1) continue
    drawn.push(groups[at])
    missing -= size
  }
  return drawn.length > 0 ? drawn : [groups.reduce((a, b) => (sizes.get(b)! < sizes.get(a)! ? b : a))]
}
