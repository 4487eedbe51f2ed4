/** Divides users or items, here called groups, among the workers. */
import type { F32 } from '../../../base/memory/dtype.ts'
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { rowGatherer } from '../../shared/gather-rows.ts'

/** Cuts the groups into p ranges of about the same cost: their ratings, plus `solving` for each group. */
export function sharesOf(starts: Int32Array, p: number, solving = 0): RowRange[] {
  const groups = starts.length - 1
  const costs = new Float64Array(p === 1 ? 0 : groups + 1)
  for (let group = 1; group < costs.length; group++) {
    const ratings = starts[group] - starts[group - 1]
    costs[group] = costs[group - 1] + (ratings > 0 ? ratings + solving : 0)
  }
  let end = 0
  return Array.from({ length: p }, (_, rank) => {
    const start = end
    if (rank === p - 1) end = groups
    else while (end < groups && costs[end] * p < costs[groups] * (rank + 1)) end++
    return { start, end }
  })
}

/**
 * Gives each worker several ranges, in alternating directions. Popular items often have low numbers, so single ranges of equal cost would
 * differ in size. From four workers on, an all-gather sends the largest block several times.
 */
export function stripesOf(site: Site, starts: Int32Array, solving: number) {
  const { rank, worldSize: p } = site
  const laps = p < 4 ? 1 : 4
  const stripes = sharesOf(starts, laps * p, solving)
  const ofRanks = Array.from({ length: p }, (_, each) =>
    Int32Array.from({ length: laps }, (_, lap) => lap * p + (lap % 2 === 0 ? each : p - 1 - each)),
  )
  return {
    own: Array.from(ofRanks[rank], (stripe) => stripes[stripe]),
    /** Returns a function that fetches the other workers' rows of a table with `width` columns. */
    gatherer(table: F32, width: number): () => Task {
      if (laps > 1) return rowGatherer(site, table, ofRanks, (stripe) => width * (stripes[stripe - 1]?.end ?? 0))
      const lengths = stripes.map(({ start, end }) => width * (end - start))
      return () => site.gatherBlocks(table, lengths)
    },
  }
}
