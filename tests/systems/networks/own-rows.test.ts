import { expect, it } from 'vitest'
import { data, fit as fitSystem } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { slow } from '../../slow.ts'

it('mlp-adam learns the network of one worker if each process has only its own rows', slow, async () => {
  const [rows, width] = [1100, 4000]
  const features = new Float32Array(rows * width)
  for (let at = 0; at < features.length; at += 97) features[at] = Math.sin(at)
  const target = Int32Array.from({ length: rows }, (_, row) => Math.floor(row / 400))
  const spec = {
    system: 'mlp-adam',
    data: data.fromArrays({ features, shape: [rows, width], target, classes: ['a', 'b', 'c'] }),
    sampleWeight: Array.from(target, (_, row) => row % 4),
    // With such small batches, a worker often has no row, and sometimes more rows than its largest graph.
    systemOptions: { units: 2, activation: 'tanh', dropout: 0.2, heldOut: 0.1, batchSize: 7 },
    maxSteps: 2,
  }
  const one = await fitSystem({ ...spec, fabric: 'virtual', workers: 1 })
  const spreads = [
    { fabric: 'virtual', workers: 7 },
    { fabric: hasMpi() ? 'mpi' : 'threads', workers: 2 },
  ] as const
  for (const spread of spreads) {
    const { state } = await fitSystem({ ...spec, ...spread })
    for (const [name, { values }] of Object.entries(one.state))
      expect(Math.max(...Array.from(values, (value, at) => Math.abs(value - state[name]!.values[at]!))), name).toBeLessThan(1e-5)
  }
})
