import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { combinations, smallNetworks } from '../../../tests/small-networks.ts'
import { spreadLayers } from './index.ts'

test('the search comes within 5 % of an exhaustive search', async () => {
  await fc.assert(
    fc.property(smallNetworks(7), (layers) => {
      const makespan = (placed: readonly number[]): number => {
        const busy = [0, 1, 2].map((machine) =>
          layers.reduce((sum, { forward, backward }, j) => (placed[j] === machine ? sum + forward + backward : sum), 0),
        )
        const travels = layers.reduce(
          (sum, { inputBytes }, j) => (j > 0 && placed[j] !== placed[j - 1] ? sum + 2 * (1000 + inputBytes) : sum),
          0,
        )
        return (Math.max(...busy) + travels / 10) / 1000
      }
      const least = Math.min(...combinations(layers.length, [0, 1, 2]).map(makespan))
      const machines = { workers: 3, operationsPerS: 1000, bandwidthBytesPerS: 10_000, latencyMs: 100 }
      const { cost, layers: shares } = spreadLayers('gabra', layers, machines)
      expect(cost).toBeCloseTo(makespan(shares.map(({ ranks }) => ranks[0])), 9)
      expect(cost).toBeGreaterThanOrEqual(least - 1e-9)
      expect(cost).toBeLessThanOrEqual(1.05 * least)
    }),
    { seed: 1, numRuns: 20 },
  )
})
