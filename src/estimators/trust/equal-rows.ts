import { countBelow } from '../../base/count-below.ts'

/**
 * The rows of a column in groups of equal values, in ascending order. The rows with a missing value come last, as one group. Most groups
 * have a single row, so they get no arrays of their own.
 */
export class EqualRows {
  /** The rows of all groups, one group after the other. */
  readonly order: Int32Array
  readonly #starts: number[] = [0]

  constructor(values: Float64Array) {
    const keys = values.slice()
    for (let row = 0; row < keys.length; row++) if (Number.isNaN(keys[row])) keys[row] = Number.POSITIVE_INFINITY
    // This is several times as fast as sorting the rows with a function that compares them.
    const sorted = keys.toSorted()
    const sizes = new Int32Array(keys.length)
    this.order = new Int32Array(keys.length)
    for (let row = 0; row < keys.length; row++) {
      const start = countBelow(sorted, keys[row])
      this.order[start + sizes[start]++] = row
    }
    for (let start = 0; start < keys.length; start += sizes[start]) this.#starts.push(start + sizes[start])
  }

  /** The number of groups. */
  get length(): number {
    return this.#starts.length - 1
  }

  sizeOf(group: number): number {
    return this.#starts[group + 1] - this.#starts[group]
  }

  firstOf(group: number): number {
    return this.order[this.#starts[group]]
  }

  lastOf(group: number): number {
    return this.order[this.#starts[group + 1] - 1]
  }

  rowsOf(group: number): Int32Array {
    return this.order.subarray(this.#starts[group], this.#starts[group + 1])
  }

  /** Adds a number for each group. */
  sum(termOf: (group: number) => number): number {
    let sum = 0
    for (let group = 0; group < this.length; group++) sum += termOf(group)
    return sum
  }
}
