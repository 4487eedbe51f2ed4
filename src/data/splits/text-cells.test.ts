import { expect, it } from 'vitest'
import { cellOfText, mostKeptTexts, numberOfText } from './text-cells.ts'

it('stores the number of any text in a finite float32', () => {
  const numbers = [0, 2 ** 24, 2 ** 24 + 1, 100_000_001, mostKeptTexts - 1, Number.NaN]
  const cells = Float32Array.from(numbers, cellOfText)
  expect(cells).not.toContain(Number.POSITIVE_INFINITY)
  expect(Array.from(cells, numberOfText)).toEqual(numbers)
})
