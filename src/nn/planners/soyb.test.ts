import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { combinations, smallNetworks } from '../../../tests/small-networks.ts'
import { alexnet } from '../models/alexnet.ts'
import { vgg } from '../models/vgg.ts'
import { type NetworkLayer, networkLayers, spreadLayers } from './index.ts'

/** The bytes sent to convert a one-byte tensor from one tiling to another. */
const travels: Record<string, number> = { RC: 0.5, CR: 0.5, Rr: 1, Cr: 1, '+R': 1, '+C': 1, '+r': 2 }

/** The size of a tensor, and the name under which its tiling is chosen. */
type Tensor = readonly [bytes: number, heldAs: string]

/** An operator of a training step, and the tilings of its tensors that need no communication. + means partial sums. */
interface Operator {
  readonly tensors: readonly Tensor[]
  readonly forms: readonly string[]
}

/**
 * A complete training step. x is the data, w the weights, z the result of a product, dz its gradient, and dx the gradient for the previous
 * layer. The next layer reads z, which is smaller after pooling.
 */
function trainingStep(layers: readonly NetworkLayer[]): Operator[] {
  const last = layers.length - 1
  return layers.flatMap(({ inputBytes, weightBytes, outputBytes }, l): Operator[] => {
    const x: Tensor = [inputBytes, l === 0 ? 'x' : `z${l - 1}`]
    const dx: Tensor = [inputBytes, `dx${l}`]
    const w: Tensor = [weightBytes, `w${l}`]
    const z: Tensor = [outputBytes, `z${l}`]
    const dz: Tensor = [outputBytes, `dz${l}`]
    const before: Tensor = [layers[l - 1]?.outputBytes ?? 0, `z${l - 1}`]
    const beforeError: Tensor = [before[0], `dz${l - 1}`]
    return [
      { tensors: [x, w, z], forms: ['RrR', 'rCC', 'CR+'] },
      { tensors: [x, dz, w], forms: ['RR+', 'CrR', 'rCC'] },
      ...(l === 0
        ? []
        : [
            { tensors: [dz, w, dx], forms: ['RrR', 'rRC', 'CC+'] },
            { tensors: [dx, before, beforeError], forms: ['RRR', 'CCC', 'rrr'] },
          ]),
      ...(l === last ? [{ tensors: [z, dz], forms: ['RR', 'rr'] }] : []),
    ]
  })
}

function bytesOf(step: readonly Operator[], held: ReadonlyMap<string, string>): number {
  const costOf = (tensors: Operator['tensors'], form: string): number =>
    tensors.reduce((sum, [bytes, name], n) => {
      const [own, wanted] = [held.get(name) as string, form[n]]
      return sum + bytes * (travels[n === tensors.length - 1 ? wanted + own : own + wanted] ?? 0)
    }, 0)
  return step.reduce((sum, { tensors, forms }) => sum + Math.min(...forms.map((form) => costOf(tensors, form))), 0)
}

test('two groups: the search finds the same cost as trying every tiling of every tensor', async () => {
  await fc.assert(
    fc.property(smallNetworks(2), (layers) => {
      const step = trainingStep(layers)
      const names = [...new Set(step.flatMap(({ tensors }) => tensors.map(([, name]) => name)))]
      const all = combinations(names.length, ['R', 'C', 'r']).map((held) => bytesOf(step, new Map(held.map((tile, n) => [names[n], tile]))))
      const least = Math.min(...all)
      expect(spreadLayers('soyb', layers, { workers: 2 }).cost).toBeCloseTo(least, 3)
    }),
    { seed: 1, numRuns: 8 },
  )
})

test('with large activations all layers are split by rows, as in bsp; with large weights none is, at less than half the cost', async () => {
  await fc.assert(
    fc.property(smallNetworks(5), fc.constantFrom(2, 4), (layers, workers) => {
      const activations = layers.map((layer) => ({ ...layer, inputBytes: layer.inputBytes * 1e5, outputBytes: layer.outputBytes * 1e5 }))
      const rows = spreadLayers('soyb', activations, { workers })
      expect([rows.cost, rows.system]).toEqual([rows.rowsOnlyCost, 'bsp'])
      const weights = layers.map((layer) => ({ ...layer, weightBytes: layer.weightBytes * 1e5 }))
      const shared = spreadLayers('soyb', weights, { workers })
      expect(shared.cost).toBeLessThan(shared.rowsOnlyCost / 2)
      expect(shared.system).toBe('tp')
    }),
    { seed: 1, numRuns: 10 },
  )
})

test('AlexNet and VGG: convolutions are split by rows, and dense layers alternately by units and inputs', () => {
  for (const model of [alexnet(), vgg('A')]) {
    const layers = networkLayers(model, 256)
    const plan = spreadLayers('soyb', layers, { workers: 2 })
    const along = plan.layers.map(({ cuts }) => cuts[0]?.along)
    expect(along.slice(0, -3)).toEqual(layers.slice(0, -3).map(() => 'rows'))
    expect(along.slice(-3)).not.toContain('rows')
    expect(plan.system).toBe('owt')
    expect(plan.cost).toBeLessThan(plan.rowsOnlyCost / 4)
  }
})
