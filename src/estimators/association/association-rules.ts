import { kinds, requireOptions } from '../../option-checks.ts'
import { frequentItemsets, type Item, type ItemsetOptions, knownItemsetOptions } from './frequent-itemsets.ts'

/** Options of {@link associationRules}, in addition to {@link ItemsetOptions}. */
export interface AssociationOptions extends ItemsetOptions {
  /** Minimum confidence of a rule: the fraction of baskets with `items` that also contain `others`, 0 to 1 (default: 0.5). */
  readonly minConfidence?: number
}

/** The rule that baskets with `items` often also contain `others`. */
export interface AssociationRule {
  readonly items: readonly Item[]
  readonly others: readonly Item[]
  /** Fraction of all baskets that contain both `items` and `others`. */
  readonly support: number
  /** Fraction of the baskets with `items` that also contain `others`. */
  readonly confidence: number
  /** How many times more often `items` and `others` occur together than if they were independent. */
  readonly lift: number
}

/**
 * Finds rules about items that occur together in baskets, sorted by descending confidence.
 *
 * @example
 * ```ts
 * associationRules([['bread', 'butter'], ['bread', 'butter', 'jam'], ['jam']], { minSupport: 0.5 })
 * // butter → bread: support 0.67, confidence 1, lift 1.5 …
 * ```
 */
export function associationRules(baskets: readonly (readonly Item[])[], options: AssociationOptions = {}): readonly AssociationRule[] {
  requireOptions('associationRules', options, { ...knownItemsetOptions, minConfidence: kinds.share })
  const { minConfidence = 0.5, ...ofSets } = options
  const sets = frequentItemsets(baskets, ofSets)
  const keyOf = (items: readonly Item[]): string => JSON.stringify(items)
  const supports = new Map(sets.map(({ items, support }) => [keyOf(items), support]))
  const rules: AssociationRule[] = []
  for (const { items: all, support } of sets) {
    // Moving more items to `others` never raises the confidence, so a rule below the threshold is not extended.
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
