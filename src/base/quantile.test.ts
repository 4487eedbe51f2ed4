import { expect, it } from 'vitest'
import { fc } from '../../tests/property.ts'
import { ofSorted, ofUnsorted, quantile } from './quantile.ts'

it('finds the same quantile in any order', async () => {
  const values = fc.array(fc.integer({ min: -9, max: 9 }), { minLength: 1, maxLength: 40 })
  await fc.assert(
    fc.property(values, fc.double({ min: 0, max: 1, noNaN: true }), (some, q) => {
      expect(ofUnsorted(Float32Array.from(some), q)).toBe(ofSorted(Float64Array.from(some).sort(), q))
    }),
    { seed: 1 },
  )
})

it.each([Math.sin, Math.sqrt, (i: number) => i % 3])('finds the quantiles of many values with sampled pivots (%#)', (value) => {
  const values = Array.from({ length: 10_000 }, (_, i) => value(i))
  for (const q of [0, 0.25, 0.5, 1]) expect(ofUnsorted(Float64Array.from(values), q)).toBe(quantile(values, q))
})

it('finds a finite median beside an infinite value', () => {
  expect(quantile([1, 2, Infinity], 0.5)).toBe(2)
})
