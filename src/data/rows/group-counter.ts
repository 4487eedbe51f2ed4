/** Most groups are small codes, such as the keys of copies. For those, a table is several times faster than a map. */
export const smallCodes = 2 ** 16

export const isSmallCode = (group: number): boolean => (group & (smallCodes - 1)) === group

/** The groups in the order of their first rows, and the number of rows of each. */
export interface GroupSizes {
  readonly groups: Float64Array
  readonly sizes: Float64Array
}

export class GroupCounter {
  readonly #groups: number[] = []
  readonly #small = new Float64Array(smallCodes)
  readonly #others = new Map<number, number>()

  /** @param sizes - The number of rows for each entry (default: 1) */
  add(groups: ArrayLike<number>, sizes?: ArrayLike<number>): void {
    for (let at = 0; at < groups.length; at++) {
      const group = groups[at]
      const before = this.#sizeOf(group)
      const size = before + (sizes ? sizes[at] : 1)
      if (before === 0) this.#groups.push(group)
      if (isSmallCode(group)) this.#small[group | 0] = size
      else this.#others.set(group, size)
    }
  }

  result(): GroupSizes {
    const groups = new Float64Array(this.#groups)
    return { groups, sizes: groups.map((group) => this.#sizeOf(group)) }
  }

  #sizeOf(group: number): number {
    return isSmallCode(group) ? this.#small[group | 0] : (this.#others.get(group) ?? 0)
  }
}
