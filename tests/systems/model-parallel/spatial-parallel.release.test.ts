/** Spatial parallelism: workers split images into slabs, exchange their halos, and learn the same as one worker. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, nn, optim } from '../../../dist/index.js'
import { systems } from '../../../dist/systems/index.js'
import { withReplaced } from '../../../src/engine/program/program.ts'
import { hasMpi } from '../../contracts/built.ts'
import { distance, run } from '../small-run.ts'
import { defineSystem } from 'tutti/systems'
import type { ProgramSystem } from '../../../src/systems/define.ts'

const rows = 60
const waves = (rowShape: readonly number[]) => {
  const width = rowShape.reduce((product, extent) => product * extent, 1)
  return data.fromArrays({
    name: 'waves',
    features: Float32Array.from({ length: rows * width }, (_, i) =>
      Math.sin((i % width) * (1 + (Math.floor(i / width) % 3)) * 0.2 + i * i),
    ),
    rowShape,
    target: Int32Array.from({ length: rows }, (_, i) => i % 3),
    classes: ['slow', 'medium', 'fast'],
  })
}

/** Filters of size 1, 3 and 5 with strides 1 and 2, one dropout on the slabs and one after them. */
const volumes = nn.model('volumes', { volume: [2, 8, 6, 6] }, ({ volume }) => {
  const wide = nn.relu(nn.conv3d(nn.tanh(nn.conv3d(volume, 4, 3, { padding: 1 })), 6, 5, { padding: 2 }))
  const pooled = nn.dropout(nn.maxPool(wide, 2), 0.2)
  const narrow = nn.relu(nn.conv3d(nn.conv3d(pooled, 6, 3, { padding: 1, stride: 2 }), 5, 1))
  return nn.dense(nn.dropout(nn.relu(nn.dense(nn.flatten(narrow), 12)), 0.3), 3)
})
/** Overlapping pools, and a skip connection. */
const images = nn.model('images', { image: [1, 16, 8] }, ({ image }) => {
  const first = nn.maxPool(nn.conv2d(image, 6, 3, { padding: 1 }), 3, { stride: 2, padding: 1 })
  const around = nn.add(first, nn.relu(nn.conv2d(first, 6, 3, { padding: 1 })))
  return nn.dense(nn.flatten(nn.avgPool(around, 3, { stride: 1, padding: 1 })), 3)
})
const length = { until: { steps: 8 }, evaluateEvery: 4 } as const
const shared = {
  optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
  globalBatchSize: 10,
  gradClipNorm: 0.3,
  driver: 'onnxruntime',
  ...length,
} as const
const onVolumes = { ...shared, model: volumes, data: waves([2, 8, 6, 6]) } as const
const onImages = { ...shared, model: images, data: waves([1, 16, 8]) } as const

describe.each([
  ['volumes', onVolumes],
  ['images', onImages],
] as const)('oyama on %s', (_, spec) => {
  const serial = run({ ...spec, system: 'solo' })

  it.each([
    [4, 4],
    [4, 2],
  ] as const)('%i workers, %i per sample, learn the same as solo', async (workers, ranksPerSample) => {
    const spread = { ...spec, system: 'oyama', fabric: 'virtual', workers, systemOptions: { ranksPerSample } } as const
    expect(distance(await run(spread), await serial)).toBeLessThan(1e-5)
  })

  it.each(['threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const)('learns the same as solo on %s', async (fabric) => {
    expect(distance(await run({ ...spec, system: 'oyama', fabric, workers: 2 }), await serial)).toBeLessThan(1e-5)
  })

  it('resumes as bsp', async () => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-space-'))
    await run({ ...spec, system: 'oyama', fabric: 'virtual', workers: 4, until: { steps: 4 }, out })
    const on = await run({ ...spec, system: 'bsp', fabric: 'virtual', workers: 2, out, resume: out })
    expect(distance(on, await serial)).toBeLessThan(1e-5)
  })
})

it('neighbours exchange the halos of their slabs, and the gradients of those', async () => {
  const { traffic } = await run({ ...onVolumes, system: 'oyama', fabric: 'virtual', workers: 2 })
  const sent = traffic.links.reduce((sum, { phase, bytes }) => sum + (phase === 'halos' ? bytes : 0), 0)
  // Channels × halo planes × pixels, for three convolutions. The input needs no gradient.
  const [first, others] = [2 * (1 + 1) * 36, 4 * (2 + 2) * 36 + 6 * (1 + 0) * 9]
  expect(sent).toBe(4 * (first + 2 * others) * onVolumes.globalBatchSize * length.until.steps)
})

it('the halos from both neighbours of a layer travel together', async () => {
  const spec = { ...onVolumes, fabric: 'virtual', workers: 2, network: { latencyMs: 1000 }, costs: 'fixed', until: { steps: 1 } } as const
  const inTurns = defineSystem({
    ...(systems.oyama as ProgramSystem),
    id: 'in-turns',
    build: (context, options) =>
      withReplaced((systems.oyama as ProgramSystem).build({ ...context, maxSteps: context.steps }, options), (each) => [
        each.do === 'shift' ? { ...each, withNext: false } : each,
      ]),
  })
  const [together, apart] = [await run({ ...spec, system: 'oyama' }), await run({ ...spec, system: inTurns })]
  // Two convolutions need both halos, and the second one also their gradients. Each saves one simulated latency.
  expect(apart.summary.trainSeconds - together.summary.trainSeconds).toBeCloseTo(3, 1)
})

it('batch norms see all slabs of an image', async () => {
  const model = nn.model('normed', { image: [1, 16, 8] }, ({ image }) => {
    const first = nn.relu(nn.batchNorm(nn.conv2d(image, 6, 3, { padding: 1 })))
    return nn.dense(nn.flatten(nn.maxPool(nn.batchNorm(nn.conv2d(first, 4, 3, { padding: 1 })), 2)), 3)
  })
  const spec = { ...onImages, model, fabric: 'virtual' } as const
  const serial = await run({ ...spec, system: 'solo' })
  const all = await run({ ...spec, system: 'oyama', workers: 4, systemOptions: { ranksPerSample: 4 } })
  expect(distance(all, serial)).toBeLessThan(1e-5)
  // Each group has its own rows, like a worker of bsp.
  const groups = await run({ ...spec, system: 'oyama', workers: 4, systemOptions: { ranksPerSample: 2 } })
  expect(distance(groups, await run({ ...spec, system: 'bsp', workers: 2 }))).toBeLessThan(1e-5)
  expect(distance(groups, serial)).toBeGreaterThan(1e-4)
})

it('there may be more workers than rows in a batch', async () => {
  const few = { ...onImages, globalBatchSize: 2, fabric: 'virtual', workers: 4 } as const
  const serial = await run({ ...few, system: 'solo', workers: 1 })
  expect(distance(await run({ ...few, system: 'oyama' }), serial)).toBeLessThan(1e-5)
  await expect(run({ ...few, system: 'bsp' })).rejects.toThrow(/globalBatchSize 2 leaves workers without rows — expected at least 4/)
})

it('a model that cannot be split is rejected with one line', async () => {
  const oyama = { system: 'oyama', fabric: 'virtual' } as const
  await expect(run({ ...oyama, workers: 2 })).rejects.toThrow(/no convolution that 2 workers can share in space — expected images/)
  await expect(run({ ...onVolumes, ...oyama, workers: 3 })).rejects.toThrow(/expected images with a multiple of 3 rows/)
  const two = { ranksPerSample: 2 }
  await expect(run({ ...onVolumes, ...oyama, workers: 3, systemOptions: two })).rejects.toThrow(/expected a multiple of 2 ranksPerSample/)
})
