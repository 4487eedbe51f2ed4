/** Keeps serial numbers that go with the target. Like a date, such a number tells when, and in which batch, something was created. */
import { upTo } from '../../base/up-to.ts'
import { sampleOf } from './column-kinds.ts'
import type { Table } from './table.ts'
import { type AutomaticTarget, sampledOutputs } from './telling-gaps.ts'

/** Above this correlation between neighbouring ids, the ids were probably assigned by the target. */
const leaking = 0.8

/** The positions of the serial numbers whose close values have similar targets. */
export function tellingIds(table: Table, target: AutomaticTarget | null): number[] {
  return upTo(table.columns.length).filter((at) => {
    if (!target || table.columns[at].declared !== 'serial') return false
    const ids = sampleOf(table, at)
    const correlation = neighbourCorrelation(ids, sampledOutputs(table, target))
    // Without a relation, the standard error is at most 1 / √rows.
    return correlation > 5 / Math.sqrt(ids.length) && correlation < leaking
  })
}

/** The correlation between the targets of rows that follow each other in the order of their ids. */
function neighbourCorrelation(ids: Float64Array, outputs: readonly Float64Array[]): number {
  const order = upTo(ids.length).filter((row) => !Number.isNaN(ids[row]))
  order.sort((a, b) => ids[a] - ids[b])
  let [products, squares] = [0, 0]
  for (const y of outputs) {
    const mean = order.reduce((sum, row) => sum + y[row], 0) / order.length
    for (let i = 1; i < order.length; i++) {
      products += (y[order[i]] - mean) * (y[order[i - 1]] - mean)
      squares += (y[order[i]] - mean) ** 2
    }
  }
  return products / squares
}
