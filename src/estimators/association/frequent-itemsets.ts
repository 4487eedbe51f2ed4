import { DataError } from '../../errors.ts'
import { kinds, requireOptions, shown } from '../../option-checks.ts'

/** An item in a basket, identified by a name or a number. */
export type Item = string | number

/** Options of {@link frequentItemsets}. */
export interface ItemsetOptions {
  /** Minimum fraction of the baskets that must contain all items of a set, 0 to 1 (default: 0.01). */
  readonly minSupport?: number
  /** Maximum number of items in a set (default: no limit). */
  readonly maxLength?: number
}

/** Items that occur together in many baskets. */
export interface Itemset {
  /** The items, in ascending order. */
  readonly items: readonly Item[]
  /** Fraction of the baskets that contain all items. */
  readonly support: number
}

export const knownItemsetOptions = { minSupport: kinds.share, maxLength: kinds.count }

/**
 * Finds the sets of items that occur in many baskets, sorted by size. An item that occurs twice in a basket counts once.
 *
 * The search is depth-first. For each basket that contains a set, it keeps the position after the set's last item. One pass over these
 * remainders then counts all sets with one more item.
 *
 * @throws {DataError} if a basket is not a list
 * @see Agrawal, Srikant, Fast algorithms for mining association rules, VLDB 1994, for the task
 */
export function frequentItemsets(baskets: readonly (readonly Item[])[], options: ItemsetOptions = {}): readonly Itemset[] {
  requireOptions('frequentItemsets', options, knownItemsetOptions)
  const { minSupport = 0.01, maxLength = Number.POSITIVE_INFINITY } = options
  const wrong = baskets.findIndex((basket) => !Array.isArray(basket))
  if (wrong >= 0) throw new DataError(`frequentItemsets: expected a list of items in each basket, got ${shown(baskets[wrong])} in ${wrong}`)
  const items = [...new Set(baskets.flat())].sort(byOrder)
  const numbers = new Map(items.map((item, number) => [item, number]))
  // All baskets in one array. Each has its item numbers in ascending order, followed by −1.
  const rows = baskets.map((basket) => [...Int32Array.from(new Set(basket), (item) => numbers.get(item)!).sort(), -1])
  const all = Int32Array.from(rows.flat())
  const least = Math.max(1, Math.ceil(minSupport * baskets.length - 1e-9))
  const found: Itemset[] = []
  const starts = new Int32Array(rows.length)
  for (let i = 1; i < rows.length; i++) starts[i] = starts[i - 1] + rows[i - 1].length
  // All calls of `grow` share these arrays, because there may be many items, of which one call sees only a few.
  const counts = new Int32Array(items.length)
  const places = new Int32Array(items.length).fill(-1)
  grow([], starts)
  return found.sort((a, b) => a.items.length - b.items.length)

  /** @param starts - The start of the remainder of each basket that contains `set` */
  function grow(set: readonly Item[], starts: Int32Array): void {
    const seen: number[] = []
    for (const start of starts) for (let at = start; all[at] >= 0; at++) if (counts[all[at]]++ === 0) seen.push(all[at])
    const frequent = seen.filter((number) => counts[number] >= least).sort((a, b) => a - b)
    const rests = frequent.map((number) => new Int32Array(counts[number]))
    for (const number of seen) counts[number] = 0
    for (const [place, number] of frequent.entries()) places[number] = place
    for (const start of starts)
      for (let at = start; all[at] >= 0; at++) {
        const number = all[at]
        if (places[number] >= 0) rests[places[number]][counts[number]++] = at + 1
      }
    for (const number of frequent) {
      counts[number] = 0
      places[number] = -1
    }
    for (const [place, rest] of rests.entries()) {
      const larger = [...set, items[frequent[place]]]
      found.push({ items: larger, support: rest.length / baskets.length })
      if (larger.length < maxLength) grow(larger, rest)
    }
  }
}

/** Sorts numbers first, in ascending order, and then texts. */
function byOrder(a: Item, b: Item): number {
  if (typeof a === typeof b) return a < b ? -1 : 1
  return typeof a === 'number' ? -1 : 1
}
