import { type Item, type ItemLists, numberItems } from '../../data/convert/from-baskets.ts'
import { countItems } from '../../systems/association/parts/baskets.ts'
import { byFrequency, FpGrowth, pathsByGroup } from '../../systems/association/parts/fp-growth.ts'
import {
  countSets,
  defaultMaxResults,
  frequentItems,
  type Level,
  type Limits,
  leastCount,
  mergeAllLevels,
  requireFewSets,
} from '../../systems/association/parts/levels.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'

/** Options of {@link frequentItemsets}. */
export interface ItemsetOptions {
  /** Minimum fraction of the baskets that must contain all items of a set, 0 to 1 (default: 0.01). */
  readonly minSupport?: number
  /** Maximum number of items in a set (default: no limit). */
  readonly maxLength?: number
  /** Maximum number of itemsets, and of rules. More are an error, because their number can grow exponentially (default: 1000000). */
  readonly maxResults?: number
}

/** Items that occur together in many baskets. */
export interface Itemset {
  /** The items, in ascending order. */
  readonly items: readonly Item[]
  /** Fraction of the baskets that contain all items. */
  readonly support: number
}

/** Frequent itemsets by their item numbers, with the item of each number and the number of baskets. */
export interface Mined {
  readonly levels: readonly Level[]
  readonly items: readonly Item[]
  readonly baskets: number
}

const maxLength = {
  expected: kinds.count.expected,
  fits: (value: unknown) => value === Number.POSITIVE_INFINITY || kinds.count.fits(value),
}

export const knownItemsetOptions = { minSupport: kinds.share, maxLength, maxResults: kinds.count }

export const itemsetDefaults = { minSupport: 0.01, maxLength: Number.POSITIVE_INFINITY, maxResults: defaultMaxResults }

/**
 * Finds the sets of items that occur in many baskets, sorted by size. It runs FP-growth on the calling thread.
 * @throws {DataError} if a basket is not a list of items
 * @throws {ConfigError} if there are more than `maxResults` sets
 */
export function frequentItemsets(baskets: ItemLists, options: ItemsetOptions = {}): readonly Itemset[] {
  requireOptions('frequentItemsets', options, knownItemsetOptions)
  return itemsetsOf(mine('frequentItemsets', baskets, options))
}

/** The options as the systems take them. */
export function limitsOf(options: ItemsetOptions): Limits {
  const { minSupport = itemsetDefaults.minSupport, maxLength: most = 0, maxResults = defaultMaxResults } = options
  return { minSupport, maxLength: Number.isFinite(most) ? most : 0, maxResults }
}

/** Runs FP-growth on the calling thread. @param area - The start of error messages */
export function mine(area: string, lists: ItemLists, options: ItemsetOptions): Mined {
  const { items, starts, columns } = numberItems(area, lists)
  const baskets = [{ starts, items: columns }]
  const limits = limitsOf(options)
  const least = leastCount(limits, lists.length)
  const first = frequentItems(countItems(baskets, items.length), least)
  const order = limits.maxLength === 1 ? new Int32Array(0) : byFrequency(first)
  const longer = new FpGrowth(limits, least).search(pathsByGroup(baskets, order, items.length, 1), order, 0, 1)
  const levels = [first, ...mergeAllLevels(2, [longer])]
  requireFewSets(countSets(levels), limits)
  return { levels, items, baskets: lists.length }
}

/** Replaces item numbers by items, and counts by supports. */
export function itemsetsOf({ levels, items: named, baskets }: Mined): Itemset[] {
  const sets: Itemset[] = []
  for (const { length, items, counts } of levels)
    for (let set = 0; set < counts.length; set++) {
      const own: Item[] = []
      for (let at = set * length; at < (set + 1) * length; at++) own.push(named[items[at]])
      sets.push({ items: own, support: counts[set] / baskets })
    }
  return sets
}
