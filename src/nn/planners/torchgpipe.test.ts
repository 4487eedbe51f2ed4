import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { spreadLayers } from './index.ts'
import { blockPartition } from './torchgpipe.ts'

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

/** The largest block sum of the best partition. */
function best(numbers: readonly number[], runs: number): number {
  if (runs === 1) return sum(numbers)
  return Math.min(...numbers.slice(runs - 1).map((_, n) => Math.max(sum(numbers.slice(0, n + 1)), best(numbers.slice(n + 1), runs - 1))))
}

test('block sums differ by at most the largest number, and so do the largest block and the optimum', async () => {
  const numbers = fc.array(fc.integer({ min: 1, max: 1000 }), { minLength: 1, maxLength: 10 })
  await fc.assert(
    fc.property(numbers, fc.integer({ min: 1, max: 4 }), (row, wanted) => {
      const runs = Math.min(wanted, row.length)
      const ends = blockPartition(row, runs)
      const sums = ends.map((end, k) => sum(row.slice(ends[k - 1] ?? 0, end)))
      expect(sum(sums)).toBe(sum(row))
      expect(Math.min(...sums)).toBeGreaterThan(0)
      expect(Math.max(...sums) - Math.min(...sums)).toBeLessThanOrEqual(Math.max(...row))
      expect(Math.max(...sums)).toBeLessThanOrEqual(best(row, runs) + Math.max(...row))
    }),
    { seed: 1, numRuns: 200 },
  )
})

test('with equal layers, K machines take (m + K − 1)/(m K) of the serial time', () => {
  const layer = { kind: 'dense', forward: 100, backward: 200, weightBytes: 1, inputBytes: 1, outputBytes: 1 } as const
  const layers = Array.from({ length: 8 }, (_, n) => ({ name: `layer ${n}`, ...layer }))
  const { cost, system } = spreadLayers('torchgpipe', layers, { workers: 4, operationsPerS: 300 })
  expect([cost, system]).toEqual([(2 * (4 + 4 - 1)) / 4, 'gpipe'])
  expect(() => spreadLayers('torchgpipe', layers, { workers: 9 })).toThrow('too many workers — expected at most 8, one per layer, got 9')
})
