/**
 * An owner may declare words that are rare at the site. A count with `tally` finds those that are frequent in the group. Its first masked
 * sum has the persons with each word, if any are declared. With a target, its last has the rows without one, and those of another class.
 */
import type { RequestFor } from './request.ts'
import { type AgreedColumn, columnsAndTarget, type Selection } from './selection.ts'

export const talliedColumns = (request: RequestFor<'count'>): AgreedColumn[] =>
  columnsAndTarget(request).filter(({ name, words }) => words && request.tally?.includes(name))

/** @param totals - The persons with each word of the tallied columns */
export function withoutRareWords(request: RequestFor<'count'>, totals: ArrayLike<number>): Pick<Selection, 'columns' | 'target'> {
  const { columns, target, leastCount } = request
  let at = 0
  const kept = new Map(talliedColumns(request).map(({ name, words }) => [name, words!.filter(() => totals[at++]! >= leastCount)]))
  return {
    columns: columns.map((column) => (kept.has(column.name) ? { ...column, words: kept.get(column.name) } : column)),
    target: target && kept.has(target.name) ? { ...target, classes: kept.get(target.name) } : target,
  }
}
