import { expect, it } from 'vitest'
import { worstTenth } from './score-clients.ts'

it('averages the worst tenth of the clients, each with its own classes', () => {
  const served = Array.from({ length: 18 }, () => [0, 0])
  expect(worstTenth([1, 0.2], [[1, 1], [0, 1], ...served])).toBeCloseTo((0.2 + 0.6) / 2)
  expect(worstTenth([1, 0.2], [[0], [0, 0, 0, 1]])).toBeCloseTo(0.8)
})
