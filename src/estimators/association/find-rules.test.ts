import { describe, expect, it } from 'vitest'
import { rng } from '../../base/rng.ts'
import { associationRules } from './find-rules.ts'
import { frequentItemsets } from './frequent-itemsets.ts'

const random = rng(3, 1)
const baskets = Array.from({ length: 60 }, () => [5, 'b', 1, 'a', 12].filter(() => random.uniform() < 0.5))
const countOf = (items: readonly unknown[]): number =>
  baskets.filter((basket) => items.every((item) => basket.includes(item as never))).length

describe('frequentItemsets', () => {
  it('finds exactly the frequent itemsets', () => {
    const found = frequentItemsets(baskets, { minSupport: 0.2 })
    const order = [1, 5, 12, 'a', 'b']
    const all = Array.from({ length: 31 }, (_, bits) => order.filter((_item, i) => ((bits + 1) >> i) & 1)).filter(
      (set) => countOf(set) >= 12,
    )
    expect(found.map(({ items }) => items.join()).sort()).toEqual(all.map((set) => set.join()).sort())
    for (const { items, support } of found) expect(support).toBe(countOf(items) / 60)
    expect(found.map(({ items }) => items.length)).toEqual(found.map(({ items }) => items.length).sort())
  })

  it('counts an item once per basket, and accepts empty baskets', () => {
    expect(frequentItemsets([[], ['a', 'a'], []], { minSupport: 0 })).toEqual([{ items: ['a'], support: 1 / 3 }])
    expect(frequentItemsets([])).toEqual([])
    expect(frequentItemsets(baskets, { minSupport: 0, maxLength: 1 })).toHaveLength(5)
  })

  it('handles thousands of rare items', () => {
    const chain = Array.from({ length: 3000 }, (_, i) => [i, i + 1, i + 2])
    const longer = frequentItemsets(chain, { minSupport: 0 }).filter(({ items }) => items.length > 1)
    expect(longer).toHaveLength(3001 + 3000 + 3000)
    expect(longer.filter(({ support }) => support === 2 / 3000)).toHaveLength(2999)
  })

  it('finds more itemsets than fit into its first memory, and stops early for huge baskets', () => {
    const basketOf = (length: number) => Array.from({ length }, (_, item) => item)
    expect(frequentItemsets([basketOf(17)])).toHaveLength(2 ** 17 - 1)
    expect(() => frequentItemsets([basketOf(500)], { maxResults: 1000 })).toThrow('expected at most 1000 frequent itemsets')
  })

  it('rejects invalid baskets and options in one line', () => {
    expect(() => frequentItemsets(['ab'] as never)).toThrow('expected a list of items in each basket, got')
    expect(() => frequentItemsets([], { minSupport: 2 })).toThrow(/minSupport.*expected a number from 0 to 1, got 2/)
  })
})

describe('associationRules', () => {
  it('rejects more rules than maxResults', () => {
    expect(() => associationRules([[1, 2, 3, 4]], { maxResults: 20 })).toThrow('rules: there are too many — expected at most 20, got more')
  })

  it.each([
    { minSupport: 0.1, minConfidence: 0.45 },
    { minSupport: 0.05, minConfidence: 0.7 },
    { minSupport: 0.2, minConfidence: 0.3, maxLength: 2 },
    { minSupport: 0.01, minConfidence: 0, maxLength: 3 },
  ])('returns every rule above minConfidence, with the right support, confidence and lift: %o', (options) => {
    const { minConfidence, ...ofSets } = options
    const rules = associationRules(baskets, options)
    for (const { items, others, support, confidence, lift } of rules) {
      const both = countOf([...items, ...others])
      expect(support).toBe(both / 60)
      expect(confidence).toBeCloseTo(both / countOf(items), 12)
      expect(lift).toBeCloseTo((60 * both) / (countOf(items) * countOf(others)), 12)
    }
    const expected = frequentItemsets(baskets, ofSets).flatMap(({ items }) =>
      Array.from({ length: Math.max(0, 2 ** items.length - 2) }, (_, bits) => items.filter((_item, i) => ((bits + 1) >> i) & 1)).filter(
        (others) => countOf(items) / countOf(items.filter((item) => !others.includes(item))) >= minConfidence,
      ),
    )
    expect(rules.length).toBeGreaterThan(5)
    expect(rules).toHaveLength(expected.length)
  })
})
