import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { combinations, smallNetworks } from '../../../tests/small-networks.ts'
import { configurationsOf, stepOf } from './flex.ts'
import { type NetworkLayer, spreadLayers } from './index.ts'
import { TaskGraph } from './task-graph.ts'

const speeds = { operationsPerS: 1000, bandwidthBytesPerS: 1000, latencyMs: 100 }
const secondsOf = (layers: readonly NetworkLayer[], workers: number, strategy: Parameters<typeof stepOf>[2]): number =>
  stepOf(layers, { workers, types: [], ...speeds }, strategy).run()

test('a device runs the task that is ready first, and breaks ties by the order of adding', () => {
  const graph = new TaskGraph()
  const first = graph.add(0, 1)
  const second = graph.add(0, 2)
  // These tasks are ready at times 3 and 1.
  graph.add(1, 2, [second])
  graph.add(1, 5, [first])
  expect(graph.run()).toBe(1 + 5 + 2)
})

const layer = { kind: 'dense', forward: 1000, backward: 2000, weightBytes: 300, inputBytes: 500, outputBytes: 200 } as const
const two: NetworkLayer[] = [
  { name: 'a', ...layer },
  { name: 'b', ...layer },
]
const [whole, other] = [
  { rows: 1, units: 1, first: 0 },
  { rows: 1, units: 1, first: 1 },
]

test('the time of a step includes computation and messages', () => {
  expect(secondsOf(two, 2, [whole, whole])).toBeCloseTo(6, 9)
  // Activations are sent forward, and gradients are sent back.
  expect(secondsOf(two, 2, [whole, other])).toBeCloseTo(6 + 2 * (0.1 + 0.5), 9)
  // Each worker does half the work. The all-reduce of the last layer overlaps with the backward pass of the first.
  const rows = { rows: 2, units: 1, first: 0 }
  expect(secondsOf(two, 2, [rows, rows])).toBeCloseTo(3 + 2 * 0.1 + 0.3, 9)
  // Each worker needs the other half of the activations, scores and gradients. No weights are replicated.
  const units = { rows: 1, units: 2, first: 0 }
  expect(secondsOf(two, 2, [units, units])).toBeCloseTo(3 + 2 * (0.1 + 0.25) + 0.1 + 0.1, 9)
})

test('the search finds the same cost as an exhaustive search', async () => {
  await fc.assert(
    fc.property(smallNetworks(4), fc.integer({ min: 2, max: 4 }), (all, workers) => {
      const layers = all.slice(0, workers === 4 ? 2 : workers === 3 ? 3 : 4)
      const strategies = combinations(layers.length, configurationsOf(workers))
      const least = Math.min(...strategies.map((strategy) => secondsOf(layers, workers, strategy)))
      const { cost, rowsOnlyCost } = spreadLayers('flex', layers, { workers, ...speeds })
      expect(cost).toBeCloseTo(least, 9)
      expect(cost).toBeLessThanOrEqual(rowsOnlyCost)
    }),
    { seed: 1, numRuns: 20, endOnFailure: true },
  )
})

test('simulates data parallelism on 10,000 workers, and refuses far more', () => {
  const workers = 10_000
  const ring = 2 * (workers - 1) * (0.1 + 0.3 / workers)
  expect(secondsOf(two.slice(1), workers, [{ rows: workers, units: 1, first: 0 }])).toBeCloseTo(3 / workers + ring, 6)
  expect(() => spreadLayers('flex', two, { workers: 300_001 })).toThrow('expected at most 300000')
})
