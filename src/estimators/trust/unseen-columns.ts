import type { Dataset } from '../../data/dataset.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import type { HeldOut } from '../model-selection/hold-out.ts'

/** Whether the values of a column repeat among the training rows, but are mostly new in other groups or at later times, as names are. */
export function isUnseen({ rule, train, test }: Omit<HeldOut, 'folds'>, at: number): boolean {
  if (rule.kind === 'random' || !test) return false
  const known = countValues(train, at)
  const repeated = shareOf(known, (value) => known.get(value)! > 1)
  return shareOf(countValues(test, at), (value) => known.has(value)) < repeated / 2
}

/** The number of rows with each value that is not missing. */
function countValues(data: Dataset, at: number): Map<number, number> {
  const [table, counts] = [tableOf(data), new Map<number, number>()]
  for (const { start, end } of cutRange({ start: 0, end: data.rows }, table.blockRows ?? data.rows))
    for (const value of table.read(at, start, end)) if (!Number.isNaN(value)) counts.set(value, (counts.get(value) ?? 0) + 1)
  return counts
}

function shareOf(counts: ReadonlyMap<number, number>, isChosen: (value: number) => boolean): number {
  let [chosen, all] = [0, 0]
  for (const [value, count] of counts) {
    all += count
    if (isChosen(value)) chosen += count
  }
  return chosen / all
}
