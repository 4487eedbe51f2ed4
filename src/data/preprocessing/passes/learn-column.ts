/** Statistics of one column that several steps need. A table in memory gets the arithmetic of scikit-learn, and a large one few passes. */
import type { LearnedColumn } from '../rule.ts'
import type { Column } from '../table.ts'
import { collectorFor } from './collectors.ts'
import { type Learning, summaryOf } from './pass.ts'
import { noSpread, type Spread, withoutMissing } from './spread.ts'

/** Mean of the values that are not missing; null if all are. */
export function* learnMean({ isLarge }: LearnedColumn): Learning<number | null> {
  if (isLarge) {
    const { count, mean } = yield* summaryOf({ kind: 'spread' })
    return count === 0 ? null : mean
  }
  const { count, sum } = yield* summaryOf({ kind: 'sums', origin: 0 })
  return count === 0 ? null : sum / count
}

export function* learnSpread(column: LearnedColumn): Learning<Spread> {
  if (column.isLarge) return yield* summaryOf({ kind: 'spread' })
  const mean = yield* learnMean(column)
  if (mean === null) return noSpread
  const { count, squares, sum: rest } = yield* summaryOf({ kind: 'sums', origin: mean })
  return { count, mean, squares: squares - rest ** 2 / count }
}

/** The size of the sample of one column, and of all columns of a step. */
const sampled = { fewest: 10_000, most: 200_000, inAll: 2 ** 23 } as const

/** A copy of the values that are not missing, for quantiles. A large table gives a random sample of them. */
export function* learnValues(column: LearnedColumn): Learning<Float64Array> {
  if (!column.isLarge) return withoutMissing(column.whole().values)
  const size = Math.max(sampled.fewest, Math.min(sampled.most, sampled.inAll / column.numColumns))
  const { count } = yield* summaryOf({ kind: 'spread' })
  return yield* summaryOf({ kind: 'sample', share: Math.min(1, size / count) })
}

/** Runs all passes on a column that is in memory. */
export function learnWhole<Fact>(column: Column, learn: (column: LearnedColumn) => Learning<Fact>): Fact {
  const count = column.values.length
  const learning = learn({ ...column, rows: count, isLarge: false, numColumns: 1, whole: () => column })
  let state = learning.next()
  while (!state.done) {
    const collector = collectorFor(state.value, column)
    collector.add(column.values, { first: 0, count })
    state = learning.next(collector.result())
  }
  return state.value
}
