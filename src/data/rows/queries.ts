/** A query is a group of rows that are ranked against each other. Its rows need not be adjacent. */
import { GrowableArray } from '../growable-array.ts'

/** The name of each row's query, in the form of `Cells`. */
export interface Queries {
  readonly values: readonly string[]
  readonly codes: Int32Array
}

/** Numbers names in the order of their first appearance. */
export class NameCodes {
  readonly #known = new Map<string, number>()
  readonly #codes = new GrowableArray('int32')

  add(name: string): void {
    if (!this.#known.has(name)) this.#known.set(name, this.#known.size)
    this.#codes.push(this.#known.get(name)!)
  }

  finish(): Queries {
    return { values: [...this.#known.keys()], codes: this.#codes.toArray() }
  }
}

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
