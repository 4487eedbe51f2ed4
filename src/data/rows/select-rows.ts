import { sumOf } from '../../base/sums.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import type { RowSet } from '../disk/row-set.ts'
import { splitStarts } from '../splits/split-starts.ts'
import { type ClassCounts, classCounts, hasClassPerRow, setClassCounts } from './class-counts.ts'
import { passingRows, type RowFilter } from './row-filter.ts'
import { takeSetOf, withRows } from './take.ts'
import { lazyView } from './views.ts'

/** A filter, and the number of rows that pass it in each split. With `bySplit`, the parts need no pass to count their classes. */
export type CountedFilter = {
  readonly filter: RowFilter
  /** The label or group of each row. */
  readonly by?: Tensor | undefined
} & ({ readonly sizes: readonly number[] } | Pick<ClassCounts, 'bySplit'>)

/** Returns a function that gives the rows that pass a filter, or the rest. The parts of a large table are views. */
export function selectRows(dataset: Dataset, counted: CountedFilter): (part: 'passing' | 'rest') => Dataset {
  const { filter, by } = counted
  const from = splitStarts(dataset.features)
  const sizes = 'sizes' in counted ? counted.sizes : counted.bySplit.map(sumOf)
  const id = lazyOf(dataset.features) && (!by || lazyOf(by)?.recipe) && globalThis.crypto.randomUUID()
  let passing: RowSet | undefined
  return (part) => {
    const isRest = part === 'rest'
    const starts = [0]
    for (const [at, size] of sizes.entries()) starts.push(starts[at] + (isRest ? from[at + 1] - from[at] - size : size))
    const wholeSet = (): RowSet => {
      passing ??= passingRows(filter, by, { start: 0, end: dataset.rows })
      return isRest ? passing.complement(dataset.rows) : passing
    }
    const pick = <T extends Tensor>(tensor: T): T => {
      const lazy = lazyOf(tensor)
      if (!id || !lazy) return takeSetOf(tensor, wholeSet())
      const view = { kind: 'selection', id, filter, isRest, from, starts } as const
      return lazyView({ dtype: lazy.dtype, shape: lazy.shape.with(0, starts.at(-1)!), view }, lazy, by)
    }
    const some = withRows(dataset, () => wholeSet().numbers(), pick)
    if ('bySplit' in counted && hasClassPerRow(some) && id && lazyOf(some.features)?.recipe)
      setClassCounts(some, isRest ? countsWithout(dataset, counted.bySplit) : counted.bySplit)
    return some
  }
}

function countsWithout(dataset: Dataset, taken: ClassCounts['bySplit']): ClassCounts['bySplit'] {
  return classCounts(dataset).bySplit.map((counts, index) => counts.map((count, place) => count - taken[index][place]))
}
