/**
 * FP-growth (Han, Pei, Yin 2000). Items are replaced by their rank in the order of descending counts, so that baskets share long prefixes.
 * A path is the ascending ranks of a basket. Lists of paths are flat: each path follows its length.
 */
import { ConfigError } from '../../../base/errors.ts'
import { exportsFor } from '../../../base/kernels/load.ts'
import { maximumSegmentBytes, Segment } from '../../../base/memory/segment.ts'
import { GrowableArray } from '../../../data/growable-array.ts'
import type { Baskets } from './baskets.ts'
import { type Level, type Limits, requireFewSets } from './levels.ts'

/** The frequent items by descending count: the F-list of the paper. */
export function byFrequency({ items, counts }: Level): Int32Array {
  return items
    .map((_, at) => at)
    .sort((a, b) => counts[b] - counts[a] || a - b)
    .map((at) => items[at])
}

/**
 * Converts baskets to paths. Rank r belongs to group r mod `groups`, and each group gets a path only up to its last rank in that path.
 * @param order - The result of {@link byFrequency}
 * @returns the paths of each group
 */
export function pathsByGroup({ starts, items }: Baskets, order: Int32Array, width: number, groups: number): Int32Array[] {
  const rankOf = new Int32Array(width).fill(-1)
  for (const [rank, item] of order.entries()) rankOf[item] = rank
  const paths = Array.from(
    { length: groups },
    () => new GrowableArray('int32', Math.ceil((items.length + starts.length) * Math.min(1, 4 / groups))),
  )
  const lastBasket = new Int32Array(groups).fill(-1)
  const path = new Int32Array(order.length)
  for (let basket = 0; basket < starts.length - 1; basket++) {
    let length = 0
    for (let at = starts[basket]; at < starts[basket + 1]; at++) if (rankOf[items[at]] >= 0) path[length++] = rankOf[items[at]]
    sortFirst(path, length)
    // A single item adds nothing to the counts of longer sets.
    for (; length > 1; length--) {
      const group = path[length - 1] % groups
      if (lastBasket[group] === basket) continue
      lastBasket[group] = basket
      const own = paths[group]
      own.push(length)
      for (let i = 0; i < length; i++) own.push(path[i])
    }
  }
  return paths.map((own) => own.view())
}

/** Sorts the first values. Insertion is faster than the built-in sort for the few values of most baskets. */
function sortFirst(values: Int32Array, length: number): void {
  if (length > 48) values.subarray(0, length).sort()
  else
    for (let i = 1; i < length; i++) {
      const value = values[i]
      let at = i
      for (; at > 0 && values[at - 1] > value; at--) values[at] = values[at - 1]
      values[at] = value
    }
}

/** Finds the frequent sets of at least two items. One object counts the sets of all its searches towards `maxResults`. */
export class FpGrowth {
  readonly #limits: Limits
  readonly #least: number
  #total = 0

  /** @param least - The count that a frequent set needs */
  constructor(limits: Limits, least: number) {
    this.#limits = limits
    this.#least = least
  }

  /**
   * Finds the sets whose last rank belongs to a group.
   * @param paths - Lists of the group's paths, from {@link pathsByGroup}
   * @returns the unsorted sets of each length, from 2
   * @throws {ConfigError} if there are too many
   */
  search(paths: readonly Int32Array[], order: Int32Array, group: number, groups: number): Level[] {
    const { maxLength, maxResults } = this.#limits
    const entries = paths.reduce((sum, { length }) => sum + length, 0)
    const firstSet = 5 * order.length + 2 + entries
    const limits = [this.#least, maxLength, maxResults - this.#total].map((limit) => Math.min(limit, 2 ** 30))
    // If the room is too small, the search starts again. More room at first would trigger the garbage collector.
    for (let bytes = 2 ** 22 + 24 * firstSet; 4 * firstSet < maximumSegmentBytes; bytes *= 8) {
      const segment = Segment.renew(Math.min(bytes, maximumSegmentBytes), 'FP-trees')
      try {
        const room = segment.allocate('int32', segment.sizeBytes / 4, 'FP-trees', false)
        room.set(order)
        for (let list = 0, at = order.length + 2; list < paths.length; at += paths[list++].length) room.set(paths[list], at)
        const fpGrowth = exportsFor(segment)['fpGrowth'] as (...of: number[]) => number
        const end = fpGrowth(room.byteOffset, room.length, order.length, entries, group, groups, ...limits)
        if (end >= 0) return this.#levelsOf(room.subarray(firstSet, end))
      } finally {
        segment.rest()
      }
      if (bytes >= maximumSegmentBytes) break
    }
    throw new ConfigError('itemsets: the FP-trees are too large — expected at most 4 GiB for a group (raise minSupport or groups)')
  }

  /** Sorts the sets of assembly/fp-growth.ts by their length. */
  #levelsOf(sets: Int32Array): Level[] {
    const found: Record<'items' | 'counts', GrowableArray<'int32'>>[] = []
    for (let at = 0; at < sets.length; at += 3 + sets[at]) {
      requireFewSets(++this.#total, this.#limits)
      found[sets[at] - 2] ??= { items: new GrowableArray('int32'), counts: new GrowableArray('int32') }
      const { items, counts } = found[sets[at] - 2]
      counts.push(sets[at + 1])
      for (let i = 0; i < sets[at]; i++) items.push(sets[at + 3 + i])
    }
    return found.map(({ items, counts }, at) => ({ length: at + 2, items: items.toArray(), counts: counts.toArray() }))
  }
}
