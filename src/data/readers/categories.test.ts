import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { sorted } from './categories.ts'

it('sorts many ids', () => {
  const texts = Array.from({ length: 20_000 }, (_, i) => `id ${Math.imul(i % 19_000, 0x9e3779b1).toString(i % 2 ? 36 : 4)}`)
  expect(sorted(texts).words).toEqual([...new Set(texts)].sort())
})

it('sorts like Array.sort, and merges equal texts', async () => {
  const unit = fc.constantFrom('a', 'b', ' ', '~', '\0', '\n', '\x7F', 'é', '😀', '\uFFFD', 'a long prefix', 'a long prefix')
  await fc.assert(
    fc.property(fc.array(fc.string({ unit, maxLength: 4 }), { maxLength: 600, size: 'max' }), (texts) => {
      const { words, numbers } = sorted(texts)
      expect(words).toEqual([...new Set(texts)].sort())
      expect(Array.from(numbers, (number) => words[number])).toEqual(texts)
    }),
    { numRuns: 30, seed: 1 },
  )
})
