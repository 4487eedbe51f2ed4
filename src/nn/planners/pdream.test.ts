import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { smallNetworks } from '../../../tests/small-networks.ts'
import { vgg } from '../models/vgg.ts'
import { type NetworkLayer, networkLayers, spreadLayers } from './index.ts'

const speeds = { operationsPerS: 1000, bandwidthBytesPerS: 1000 }

/** The seconds of the slowest part of every possible pipeline of `layers` on `machines` machines. */
function everyPipeline(layers: readonly NetworkLayer[], machines: number, boundary = 0): number[] {
  return layers.flatMap((_, last) => {
    const [stage, rest] = [layers.slice(0, last + 1), layers.slice(last + 1)]
    const total = (of: (layer: NetworkLayer) => number): number => stage.reduce((sum, layer) => sum + of(layer), 0) / 1000
    return Array.from({ length: machines }, (_, m) => m + 1).flatMap((m) => {
      if ((rest.length === 0) !== (m === machines)) return []
      const own = Math.max(
        boundary,
        Math.max(
          total(({ forward, backward }) => forward + backward),
          2 * (m - 1) * total((l) => l.weightBytes),
        ) / m,
      )
      if (rest.length === 0) return [own]
      return everyPipeline(rest, machines - m, (2 * rest[0].inputBytes) / 1000).map((others) => Math.max(own, others))
    })
  })
}

test('the search finds the same cost as an exhaustive search', async () => {
  await fc.assert(
    fc.property(smallNetworks(7), fc.integer({ min: 1, max: 4 }), (layers, workers) => {
      const { cost, rowsOnlyCost, speedup } = spreadLayers('pdream', layers, { workers, ...speeds })
      expect(cost).toBeCloseTo(Math.min(...everyPipeline(layers, workers)), 9)
      expect(cost).toBeLessThanOrEqual(rowsOnlyCost)
      expect(speedup).toBeCloseTo(rowsOnlyCost / cost, 9)
    }),
    { seed: 1, numRuns: 60 },
  )
})

test('VGG: convolutions get several machines and dense layers get one; with fast links, all layers are data-parallel', () => {
  const layers = networkLayers(vgg('A'), 32)
  const at = (bandwidthBytesPerS: number) => spreadLayers('pdream', layers, { workers: 4, operationsPerS: 4e12, bandwidthBytesPerS })
  const ranks = at(1.25e9).layers.map((layer) => layer.ranks.length)
  expect([ranks[0], ranks.slice(-3)]).toEqual([3, [1, 1, 1]])
  expect(at(1e12)).toMatchObject({ speedup: 1, system: 'bsp' })
})

test('counts two products in the backward pass of a convolution', () => {
  const { forward, backward } = networkLayers(vgg('A'), 32)[3]
  expect(backward / forward).toBeCloseTo(2, 1)
})
