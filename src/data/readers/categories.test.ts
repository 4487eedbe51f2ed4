import fc from 'fast-check'
import { expect, it } from 'vitest'
import { sorted } from './categories.ts'

it('sorts like Array.sort, and merges equal texts', () => {
  const unit = fc.constantFrom('a', 'b', ' ', '~', '\0', '\n', '\x7F', 'é', '😀', '\uFFFD', 'a long prefix', 'a long prefix')
  fc.assert(
    fc.property(fc.array(fc.string({ unit, maxLength: 4 }), { maxLength: 600, size: 'max' }), (texts) => {
      const { words, numbers } = sorted(texts)
      expect(words).toEqual([...new Set(texts)].sort())
      expect(Array.from(numbers, (number) => words[number])).toEqual(texts)
    }),
    { numRuns: 30, seed: 1 },
  )
})
