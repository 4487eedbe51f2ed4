/** Models that are split among workers learn the same as on one worker. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, nn, optim } from '../../../dist/index.js'
import { distance, run, sameBits } from '../small-run.ts'

const momentum = optim.sgd({ learningRate: 0.05, momentum: 0.9 })
const model = nn.mlp([21, 32, 16, 3])
const spec = { model, optimizer: momentum, driver: 'onnxruntime' } as const
const fabrics = ['virtual', 'threads'] as const

describe.each(fabrics)('on %s', (fabric) => {
  it.each([2, 3])('gpipe in %i stages has the bits of solo with as many micro-batches', async (workers) => {
    const serial = await run({ ...spec, system: 'solo', microBatches: 4 })
    for (const recompute of ['never', 'always'])
      expect(sameBits(await run({ ...spec, system: 'gpipe', fabric, workers, systemOptions: { recompute } }), serial)).toBe(true)
  })

  it('two pipelines of two stages share a batch', async () => {
    const serial = await run({ ...spec, system: 'solo' })
    const systemOptions = { replicas: 2, microBatches: 2 }
    expect(distance(await run({ ...spec, system: 'gpipe', fabric, workers: 4, systemOptions }), serial)).toBeLessThan(1e-6)
  })
})

it.each(['pdream', 'spect', 'fdg', 'dgl'])('%s with one stage has the bits of solo', async (system) => {
  expect(sameBits(await run({ ...spec, system }), await run({ ...spec, system: 'solo' }))).toBe(true)
})

it('clipping uses the norm of the whole gradient, and counts each parameter once', async () => {
  const clipped = { ...spec, model: nn.mlp([21, 64, 36, 24, 3]), gradClipNorm: 0.3 }
  const serial = await run({ ...clipped, system: 'solo' })
  expect(distance(serial, await run({ ...clipped, system: 'solo', gradClipNorm: 1e9 }))).toBeGreaterThan(1e-3)
  expect(distance(await run({ ...clipped, system: 'gpipe', fabric: 'virtual', workers: 3 }), serial)).toBeLessThan(1e-6)
  expect(distance(await run({ ...clipped, system: 'tp', fabric: 'virtual', workers: 2 }), serial)).toBeLessThan(1e-6)
})

/** Convolutions followed by dense layers, with a dropout on each side of that boundary and one between split layers. */
const images = data.fromArrays({
  name: 'waves',
  features: Float32Array.from({ length: 100 * 64 }, (_, i) => Math.sin((i % 64) * (1 + (Math.floor(i / 64) % 3)) * 0.2 + i * i)),
  rowShape: [1, 8, 8],
  target: Int32Array.from({ length: 100 }, (_, i) => i % 3),
  classes: ['slow', 'medium', 'fast'],
})
const convolutional = (options: { readonly isNormal?: boolean } = {}) =>
  nn.model('waves', { image: [1, 8, 8] }, ({ image }) => {
    const first = nn.conv2d(image, 8, 3, { padding: 1 })
    const h = nn.maxPool(nn.relu(options.isNormal ? nn.batchNorm(first) : first), 2)
    const grouped = nn.relu(nn.conv2d(h, 8, 3, { groups: 2 }))
    const x = nn.dropout(nn.flatten(nn.relu(nn.conv2d(grouped, 8, 1))), 0.2)
    const hidden = nn.dropout(nn.relu(nn.dense(x, 32)), 0.3)
    return nn.dense(nn.relu(nn.dense(hidden, 24)), 3)
  })
// 50 rows cannot be split into four equal parts.
const onImages = { ...spec, model: convolutional(), data: images, globalBatchSize: 50, gradClipNorm: 0.3, evaluateEvery: 12 } as const

const serial = run({ ...onImages, system: 'solo' })

it('clipping changes the result on these images', async () => {
  expect(distance(await serial, await run({ ...onImages, system: 'solo', gradClipNorm: 1e9 }))).toBeGreaterThan(1e-3)
})

describe.each([
  ['owt', 2, {}],
  ['owt', 4, {}],
  ['yadan', 2, {}],
  ['yadan', 4, {}],
  ['yadan', 4, { modelRanks: 1 }],
  ['alex2', 2, {}],
  ['alex2', 4, {}],
  ['tp', 4, {}],
] as const)('%s on %i workers %o', (system, workers, systemOptions) => {
  it.each(fabrics)('learns the same as solo, on %s', async (fabric) => {
    expect(distance(await run({ ...onImages, system, fabric, workers, systemOptions }), await serial)).toBeLessThan(1e-5)
  })

  it('resumes as bsp', async () => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-spread-'))
    await run({ ...onImages, system, workers, systemOptions, until: { steps: 12 }, out })
    const on = await run({ ...onImages, system: 'bsp', workers: 2, out, resume: out })
    expect(distance(on, await serial)).toBeLessThan(1e-5)
  })
})

it('owt sums only the gradients of convolutions, whose batch norms see the rows of one worker, as in bsp', async () => {
  const normal = { ...onImages, model: convolutional({ isNormal: true }), globalBatchSize: 48, workers: 2, fabric: 'virtual' } as const
  const [own, full] = [await run({ ...normal, system: 'owt' }), await run({ ...normal, system: 'bsp' })]
  expect(distance(own, full)).toBeLessThan(1e-5)
  expect(distance(own, await run({ ...normal, system: 'solo', workers: 1 }))).toBeGreaterThan(1e-4)
  const summed = ({ traffic }: typeof own) => traffic.links.reduce((sum, { phase, bytes }) => sum + (phase === 'gradients' ? bytes : 0), 0)
  // The convolutions and norms have 480 parameters, or 544 with padding to cache lines. Each of two workers sends them in each of 24 steps.
  expect(summed(own)).toBe(4 * 544 * 2 * 24)
  expect(summed(full)).toBeGreaterThan(3 * summed(own))
})

it.each(fabrics)('workers that share the first stage of pdream learn the same as one worker there, on %s', async (fabric) => {
  // Two layers, so one for each stage, however many workers share the first.
  const two = nn.model('two', { image: [1, 8, 8] }, ({ image }) =>
    nn.dense(nn.dropout(nn.flatten(nn.relu(nn.conv2d(image, 8, 3))), 0.2), 3),
  )
  const { gradClipNorm: _, ...unclipped } = onImages
  const piped = { ...unclipped, model: two, system: 'pdream', fabric } as const
  const straight = await run({ ...piped, workers: 2 })
  expect(distance(await run({ ...piped, workers: 4, systemOptions: { replicas: 3 } }), straight)).toBeLessThan(1e-5)
  await expect(run({ ...piped, workers: 2, systemOptions: { replicas: 2 } })).rejects.toThrow(/fewer replicas than workers/)
})

it('options that need the whole gradient or whole layers are rejected', async () => {
  await expect(run({ ...spec, system: 'pdream', workers: 2, gradClipNorm: 1 })).rejects.toThrow(/pdream: .*gradClipNorm/)
  const even = { ...spec, model: nn.mlp([21, 64, 36, 24, 3]) }
  await expect(run({ ...even, system: 'tp', workers: 2, optimizer: optim.lamb({ learningRate: 0.01 }) })).rejects.toThrow(/tp: lamb/)
})

it('a checkpoint of two stages resumes with three stages and with bsp', async () => {
  const whole = await run({ ...spec, system: 'solo', microBatches: 4 })
  for (const [system, workers] of [
    ['gpipe', 3],
    ['bsp', 2],
  ] as const) {
    const out = mkdtempSync(join(tmpdir(), 'tutti-spread-'))
    await run({ ...spec, system: 'gpipe', workers: 2, until: { steps: 12 }, out })
    expect(distance(await run({ ...spec, system, workers, out, resume: out }), whole)).toBeLessThan(1e-6)
  }
})
