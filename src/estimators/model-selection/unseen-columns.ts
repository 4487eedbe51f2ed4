import type { Dataset } from '../../data/dataset.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { isTable } from '../../data/is-table.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import type { HeldOut } from './hold-out.ts'

/**
 * The positions of the columns whose values repeat among the training rows, but are mostly new in other groups or at later times. An example
 * is the name of a patient. The target is not read.
 */
export function unseenColumns({ rule, train, test }: Omit<HeldOut, 'folds'>): number[] {
  if (rule.kind === 'random' || !test || !isTable(train)) return []
  return columnKinds(tableOf(train)).flatMap(({ kind }, at) => {
    if (!['category', 'code', 'many categories', 'text'].includes(kind)) return []
    const known = countValues(train, at)
    const repeated = shareOf(known, (value) => known.get(value)! > 1)
    const recurring = shareOf(countValues(test, at), (value) => known.has(value))
    return recurring < repeated / 2 ? [at] : []
  })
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
