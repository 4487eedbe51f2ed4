/** Frequent itemsets, stored by their number of items. */
import { joined } from '../../../data/rows/row-numbers.ts'
import { ConfigError } from '../../../base/errors.ts'
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { workbench } from '../../../data/metrics/workbench.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import type { State } from '../../../engine/roles/role.ts'
import { upTo } from '../../../base/up-to.ts'

/** Itemsets of one length, in lexicographic order. */
export interface Level {
  /** The number of items in each set. */
  readonly length: number
  /** The item numbers of one set after another, each in ascending order. */
  readonly items: Int32Array
  /** The number of baskets that contain each set. */
  readonly counts: Int32Array
}

/** The limits of a search for itemsets. */
export interface Limits {
  readonly minSupport: number
  /** The maximum number of items in a set; 0 for no limit. */
  readonly maxLength: number
  readonly maxResults: number
}

/** The default of {@link Limits.maxResults}. */
export const defaultMaxResults = 1_000_000

/** The number of baskets that a frequent set needs. The tolerance keeps 0.07 × 100 from becoming 8. */
export function leastCount({ minSupport }: Limits, baskets: number): number {
  return Math.max(1, Math.ceil(minSupport * baskets - 1e-9))
}

/** The number of sets in all levels. */
export function countSets(levels: readonly Level[]): number {
  return levels.reduce((sum, { counts }) => sum + counts.length, 0)
}

/** @throws {ConfigError} if `count` itemsets are more than the limit */
export function requireFewSets(count: number, { minSupport, maxResults }: Limits): void {
  if (count <= maxResults) return
  throw new ConfigError(
    `itemsets: minSupport ${minSupport} is too low — expected at most ${maxResults} frequent itemsets, got more (raise minSupport, set maxLength, or raise maxResults)`,
  )
}

/** The first level: the items whose count is at least `least`. */
export function frequentItems(counts: Int32Array, least: number): Level {
  const items = counts.map((_, item) => item).filter((item) => counts[item] >= least)
  return { length: 1, items, counts: items.map((item) => counts[item]) }
}

/** The position in a level of the set with the first `length` items of `set`, or −1. */
export function findSet({ length, items, counts }: Level, set: ArrayLike<number>): number {
  let low = 0
  for (let high = counts.length; low < high;) {
    const middle = (low + high) >>> 1
    let order = 0
    for (let i = 0; i < length && order === 0; i++) order = items[middle * length + i] - set[i]
    if (order === 0) return middle
    if (order < 0) low = middle + 1
    else high = middle
  }
  return -1
}

/** Joins different sets of one length, in any order, into a level. It sorts by counting, from the last item to the first. */
export function mergeLevels(length: number, parts: readonly Pick<Level, 'items' | 'counts'>[]): Level {
  const [items, counts] = [joined(parts.map((part) => part.items)), joined(parts.map((part) => part.counts))]
  let most = 0
  for (let at = length - 1; at < items.length; at += length) most = Math.max(most, items[at])
  const sizes = [items.length, items.length, counts.length, counts.length, most + 2]
  let [from, into, order, next, places] = workbench((allocate) => sizes.map((size) => allocate('int32', size, 'itemsets')))
  const { fillIndexes, gatherWords, sortSetsBy } = exportsOn(places)
  from.set(items)
  fillIndexes(0, counts.length, order.byteOffset)
  for (let i = length - 1; i >= 0; i--, [order, next] = [next, order])
    sortSetsBy(from.byteOffset + 4 * i, 4 * length, counts.length, most + 1, ...addressesOf(order, next, places))
  gatherWords(from.byteOffset, order.byteOffset, counts.length, length, into.byteOffset)
  return { length, items: into.slice(), counts: order.map((set) => counts[set]) }
}

/** Merges the levels that several workers have found. @param first - The length of the sets in the first level of each worker */
export function mergeAllLevels(first: number, found: readonly (readonly Pick<Level, 'items' | 'counts'>[])[]): Level[] {
  const partsAt = (at: number) => found.flatMap((levels) => levels.slice(at, at + 1))
  return upTo(Math.max(...found.map(({ length }) => length))).map((at) => mergeLevels(first + at, partsAt(at)))
}

/** The state of a run: the number of sets of each length as `sizes`, all their `items` and `counts`, and the number of `baskets`. */
export function levelsState(levels: readonly Level[], baskets: number): State {
  const vector = (values: Int32Array) => ({ shape: [values.length], values: values as I32 })
  return {
    sizes: vector(Int32Array.from(levels, ({ counts }) => counts.length).filter((size) => size > 0)),
    items: vector(joined(levels.map(({ items }) => items))),
    counts: vector(joined(levels.map(({ counts }) => counts))),
    baskets: vector(Int32Array.of(baskets)),
  }
}

/** Reads the result of {@link levelsState}. There are no levels if `state` is undefined. */
export function levelsFrom(state: State | undefined): Level[] {
  if (state === undefined) return []
  let [items, counts] = [state['items'].values as Int32Array, state['counts'].values as Int32Array]
  return Array.from(state['sizes'].values, (size, before) => {
    const length = before + 1
    const level = { length, items: items.subarray(0, size * length), counts: counts.subarray(0, size) }
    items = items.subarray(size * length)
    counts = counts.subarray(size)
    return level
  })
}
