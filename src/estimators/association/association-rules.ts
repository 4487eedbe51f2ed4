import { requireOptions } from '../../option-checks.ts'
import { frequentItemsets, type Item, type ItemsetOptions, knownItemsetOptions, share } from './frequent-itemsets.ts'

/** Options of {@link associationRules} beside {@link ItemsetOptions}. */
export interface AssociationOptions extends ItemsetOptions {
  /** Least share of the baskets with `items` that have `others`, too (default 0.5) */
  readonly minConfidence?: number
}

/** Who has `items` often has `others`. */
export interface AssociationRule {
  readonly items: readonly Item[]
  readonly others: readonly Item[]
  /** Share of the baskets that have both. */
  readonly support: number
  /** Share of those with `items` that have `others`, too. */
  readonly confidence: number
  /** How many times as often as if they had nothing to do with each other. */
  readonly lift: number
}

/**
 * What goes together in baskets, the surest rules first.
 *
 * @example
 * ```ts
 * associationRules([['bread', 'butter'], ['bread', 'butter', 'jam'], ['jam']], { minSupport: 0.5 })
 * // butter → bread: support 0.67, confidence 1, lift 1.5 …
 * ```
 */
export function associationRules(baskets: readonly (readonly Item[])[], options: AssociationOptions = {}): readonly AssociationRule[] {
  requireOptions('associationRules', options, { ...knownItemsetOptions, minConfidence: share })
  const { minConfidence = 0.5, ...ofSets } = options
  const sets = frequentItemsets(baskets, ofSets)
  const keyOf = (items: readonly Item[]): string => JSON.stringify(items)
  const supports = new Map(sets.map(({ items, support }) => [keyOf(items), support]))
  const rules: AssociationRule[] = []
  for (const { items: all, support } of sets) {
    // Who does not say `others` surely enough says no more than these, either.
    const extend = (others: readonly Item[], from: number): void => {
      for (let next = from; next < all.length && others.length + 1 < all.length; next++) {
        const more = [...others, all[next]]
        const items = all.filter((item) => !more.includes(item))
        const confidence = support / supports.get(keyOf(items))!
        if (confidence < minConfidence) continue
        rules.push({ items, others: more, support, confidence, lift: confidence / supports.get(keyOf(more))! })
        extend(more, next + 1)
      }
    }
    extend([], 0)
  }
  return rules.sort((a, b) => b.confidence - a.confidence || b.support - a.support)
}
