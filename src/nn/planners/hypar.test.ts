import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { alexnet } from '../models/alexnet.ts'
import { mlp } from '../models/mlp.ts'
import { vgg } from '../models/vgg.ts'
import { combinations, smallNetworks } from '../../../tests/small-networks.ts'
import { type NetworkLayer, networkLayers, spreadLayers } from './index.ts'

/** The communication table of the paper, for two groups, in bytes per direction. */
function bytesOf(layers: readonly NetworkLayer[], halves: readonly string[]): number {
  return layers.reduce((sum, { weightBytes, outputBytes, inputBytes }, l) => {
    const before = l === 0 ? undefined : `${halves[l - 1]} ${halves[l]}`
    const between = { 'rows inputs': 0.25 + 0.25, 'inputs inputs': 0.5, 'inputs rows': 0.5 }[before ?? ''] ?? 0
    return sum + (halves[l] === 'rows' ? weightBytes : outputBytes) + between * inputBytes
  }, 0)
}

test('two groups: the search finds the same cost as an exhaustive search', async () => {
  await fc.assert(
    fc.property(smallNetworks(8), (layers) => {
      const all = combinations(layers.length, ['rows', 'inputs']).map((halves) => 2 * bytesOf(layers, halves))
      const { cost, rowsOnlyCost, layers: shares } = spreadLayers('hypar', layers, { workers: 2 })
      expect(cost).toBeCloseTo(Math.min(...all), 3)
      const halves = shares.map(({ cuts }) => cuts[0]?.along as string)
      expect(2 * bytesOf(layers, halves)).toBeCloseTo(cost, 3)
      expect(rowsOnlyCost).toBe(2 * layers.reduce((sum, { weightBytes }) => sum + weightBytes, 0))
    }),
    { seed: 1, numRuns: 60 },
  )
})

test('data parallelism costs as much as a ring all-reduce on p workers: 2n(p − 1)', () => {
  const layers = networkLayers(mlp([64, 32, 8]), 32)
  const bytes = 4 * (64 * 32 + 32 + 32 * 8 + 8)
  for (const workers of [1, 2, 4, 8]) expect(spreadLayers('hypar', layers, { workers }).rowsOnlyCost).toBe(2 * bytes * (workers - 1))
})

test('large batches: convolutions are split by rows and dense layers by inputs, as in owt', () => {
  for (const model of [alexnet(), vgg('A')]) {
    const layers = networkLayers(model, 256)
    const plan = spreadLayers('hypar', layers, { workers: 4 })
    expect(plan.layers.map(({ cuts }) => cuts)).toEqual(
      layers.map(({ kind }) => [{ along: kind === 'convolution' ? 'rows' : 'inputs', parts: 4 }]),
    )
    expect(plan.system).toBe('owt')
    expect(plan.cost).toBeLessThan(plan.rowsOnlyCost / 8)
  }
})

test('rejects invalid arguments with a one-line error', () => {
  const layers = networkLayers(mlp([4, 2]), 32)
  expect(() => spreadLayers('hypar', layers, { workers: 6 })).toThrow(
    'hypar: the number of workers is not a power of two — expected 2, 4, 8, …, got 6',
  )
  expect(() => spreadLayers('hypar', layers, { workers: 0 })).toThrow('expected a positive integer, got 0')
  expect(() => spreadLayers('hyper' as 'hypar', layers, { workers: 2 })).toThrow(
    /^planner: unknown planner 'hyper' — .* did you mean hypar\?$/,
  )
})
