import { DataError } from '../../errors.ts'
import { kinds, type Kind, requireOptions, shown } from '../../option-checks.ts'

/** What is bought, read or chosen together: a name or a number. */
export type Item = string | number

/** Options of {@link frequentItemsets}. */
export interface ItemsetOptions {
  /** Least share of the baskets that have all items of a set (default 0.01) */
  readonly minSupport?: number
  /** Most items of a set (default: any number) */
  readonly maxLength?: number
}

/** Items that many baskets have together. */
export interface Itemset {
  /** In rising order. */
  readonly items: readonly Item[]
  /** Share of the baskets. */
  readonly support: number
}

export const share: Kind = { expected: 'a number from 0 to 1', fits: (value) => kinds.notNegative.fits(value) && (value as number) <= 1 }
export const knownItemsetOptions = { minSupport: share, maxLength: kinds.count }

/**
 * Sets of items that many baskets have, the small ones first. An item that comes twice in a basket counts once.
 *
 * Sets grow depth first: with the baskets that have a set go the places behind its last item, so that one pass over what is left of them counts all sets that are larger by one.
 *
 * @throws {DataError} for what are no baskets
 * @see Agrawal, Srikant, Fast algorithms for mining association rules, VLDB 1994, for the task
 */
export function frequentItemsets(baskets: readonly (readonly Item[])[], options: ItemsetOptions = {}): readonly Itemset[] {
  requireOptions('frequentItemsets', options, knownItemsetOptions)
  const { minSupport = 0.01, maxLength = Number.POSITIVE_INFINITY } = options
  const wrong = baskets.findIndex((basket) => !Array.isArray(basket))
  if (wrong >= 0) throw new DataError(`frequentItemsets: expected a list of items in each basket, got ${shown(baskets[wrong])} in ${wrong}`)
  const items = [...new Set(baskets.flat())].sort(byOrder)
  const numbers = new Map(items.map((item, number) => [item, number]))
  // Basket after basket by rising numbers, −1 behind each.
  const rows = baskets.map((basket) => [...Int32Array.from(new Set(basket), (item) => numbers.get(item)!).sort(), -1])
  const all = Int32Array.from(rows.flat())
  const least = Math.max(1, Math.ceil(minSupport * baskets.length - 1e-9))
  const found: Itemset[] = []
  const starts = new Int32Array(rows.length)
  for (let i = 1; i < rows.length; i++) starts[i] = starts[i - 1] + rows[i - 1].length
  // Of all calls of `grow`: there may be many items, of which a few baskets have few.
  const counts = new Int32Array(items.length)
  const places = new Int32Array(items.length).fill(-1)
  grow([], starts)
  return found.sort((a, b) => a.items.length - b.items.length)

  /** @param starts - What is left of each basket that has all of `set` */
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

/** Numbers by size, then texts by their letters. */
function byOrder(a: Item, b: Item): number {
  if (typeof a === typeof b) return a < b ? -1 : 1
  return typeof a === 'number' ? -1 : 1
}
