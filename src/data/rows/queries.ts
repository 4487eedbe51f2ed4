/** A query is a group of rows that are ranked against each other. Its rows need not be adjacent. */
import type { CodedNames } from '../name-codes.ts'

/** The query of each row. */
export type Queries = CodedNames

/** The rows of each query. */
export function rowsByQuery<Query>(queries: ArrayLike<Query>): Map<Query, number[]> {
  const groups = new Map<Query, number[]>()
  for (let row = 0; row < queries.length; row++) {
    const rows = groups.get(queries[row])
    if (rows) rows.push(row)
    else groups.set(queries[row], [row])
  }
  return groups
}

/** The rank of each row in its query. The highest score gets 1, and equal scores keep the order of their rows. */
export function ranksWithin(queries: ArrayLike<unknown>, scores: ArrayLike<number>): Int32Array {
  const ranks = new Int32Array(scores.length)
  for (const rows of rowsByQuery(queries).values()) {
    rows.sort((a, b) => scores[b] - scores[a])
    for (const [place, row] of rows.entries()) ranks[row] = place + 1
  }
  return ranks
}
