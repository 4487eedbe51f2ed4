/** A single worker runs its whole step on the device, and still learns what the CPU learns. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { lacksPlugins } from './plugins.ts'
import { data, nn, optim, TrainedModel } from '../../dist/index.js'
import { distance, run } from '../systems/small-run.ts'
import { tempFolder } from '../temp-folder.ts'
import { expectLikeCpu } from './like-cpu.ts'

const home = tempFolder('one-step')
const onDevice = { fabric: 'virtual', device: 'gpu', precision: 'float32' } as const
const labelsOf = (rows: number) => Int32Array.from({ length: rows }, (_, row) => row % 2)

function clicks(ids = Int32Array.from({ length: 96 * 4 }, (_, at) => (at * at) % 37)) {
  const model = nn.ctrNetwork({ fields: 4, ids: 5000, hidden: [8] })
  const rows = data.fromArrays({ features: ids, shape: [96, 4], target: Float32Array.from(labelsOf(96)) })
  return { model, data: rows, loss: 'binary-cross-entropy', validation: 0.25, globalBatchSize: 24, fabric: 'virtual' } as const
}

function images() {
  const pixels = Uint8Array.from({ length: 160 * 3072 }, (_, at) => (at * at) % 251)
  const model = nn.model('images', { x: [3, 32, 32] }, ({ x }) => nn.dense(nn.flatten(x), 2))
  const rows = data.fromArrays({ features: pixels, shape: [160, 3, 32, 32], target: labelsOf(160) })
  return { model, data: rows, optimizer: optim.sgd({ learningRate: 1e-7 }), validation: 0.2, globalBatchSize: 32 }
}

describe.skipIf(lacksPlugins())('in one step on the device', () => {
  it.each([optim.adagrad({ learningRate: 0.1 }), optim.adagrad({ epsilon: 0 }), optim.sgd({ learningRate: 0.5 }), optim.adam()])(
    'repeated ids update their embeddings as on the CPU with $kind',
    async (optimizer) => {
      await expectLikeCpu({ ...clicks(), optimizer, gradClipNorm: 0.5 })
    },
  )

  it('an id out of range is an error, although the host does not wait for its step', async () => {
    // The host checks only the ids that go straight into a table.
    const model = nn.model('parts', { x: { shape: [4], dtype: 'int32' } }, ({ x }) => {
      const first = x.builder.add('slice', [x], { dim: 1, start: 0, end: 2 })
      return nn.reshape(nn.dense(nn.flatten(nn.embedding(first, 50, 4)), 1), [])
    })
    const spec = { ...clicks(new Int32Array(96 * 4).with(200, 50)), model, validation: 0.02, globalBatchSize: 2, evaluateEvery: 99 }
    await expect(run({ ...spec, ...onDevice, until: { steps: 47 } })).rejects.toMatchObject({ code: 'DATA', details: { value: 50 } })
  })

  it('gathers and augments the rows itself', async () => {
    const { gpu } = await expectLikeCpu({ ...images(), fabric: 'virtual', augmentation: { flip: true, shift: 4 } })
    expect(gpu.summary.device!.uploadedBytesPerStep).toBeLessThan(2048)
  })

  it('gets rows from the disk as bytes', async () => {
    const { gpu } = await expectLikeCpu({ ...images(), fabric: 'virtual', augmentation: { flip: true, shift: 4 }, passes: true })
    expect(gpu.summary.device!.uploadedBytesPerStep).toBeLessThan(32 * 3072 + 2048)
  })

  it('small tensors share their arrays, with batch norm, decay and clipping', async () => {
    const block = (x: nn.Tensor) => nn.relu(nn.batchNorm(nn.dense(x, 16, { bias: false })))
    const model = nn.model('norms', { x: [21] }, ({ x }) => nn.dense(block(block(x)), 3))
    await expectLikeCpu({ model, optimizer: optim.adamW({ learningRate: 0.01, weightDecay: 0.5 }), gradClipNorm: 0.3, fabric: 'virtual' })
  })

  it('recomputing changes no result, needs a GPU, and ends with a resume on the CPU', async () => {
    const block = (x: nn.Tensor) => nn.add(x, nn.dropout(nn.gelu(nn.dense(nn.layerNorm(x), 21)), 0.2))
    const model = nn.model('blocks', { x: [21] }, ({ x }) => nn.dense(block(block(block(block(x)))), 3))
    const [spec, out] = [{ model, fabric: 'virtual' } as const, join(home, 'recomputed')]
    await run({ ...spec, ...onDevice, recompute: true, until: { steps: 20 }, out })
    expect(distance(await run({ ...spec, resume: out }), await run(spec))).toBeLessThan(1e-4)
    await expect(run({ ...spec, recompute: true })).rejects.toThrow(/recompute needs a GPU/)
    await expect(run({ ...spec, ...onDevice, recompute: true, system: 'fsdp', workers: 2 })).rejects.toThrow(/recompute does not work/)
  })

  it('names the step at which the loss diverged, and keeps the checkpoint before it', async () => {
    const spec = { optimizer: optim.sgd({ learningRate: 1e4, weightDecay: 0.1 }), fabric: 'virtual', evaluateEvery: 24 } as const
    const out = join(home, 'diverged')
    await run({ ...spec, ...onDevice, until: { steps: 1 }, out })
    for (const more of [{}, { ...onDevice, resume: out }]) await expect(run({ ...spec, ...more })).rejects.toThrow(/infinite at step 6 /)
    expect(readdirSync(join(out, 'checkpoint'))).toEqual(['latest.json', expect.stringMatching(/^step-[1-5]\./)])
  })

  describe('with frozen weights', () => {
    const layers = nn.freeze(nn.mlp([21, 512, 512, 3]), ['d1.*', 'd2.*'])
    const baseOf = async (seed: number) => new TrainedModel(layers, (await run({ model: layers, seed, until: { steps: 1 } })).model.values)

    it.each(['cpu', 'gpu'] as const)('a checkpoint of the %s resumes on the other device', async (device) => {
      // On 512 features, the usual rate is unstable, and amplifies the rounding errors of some processors.
      const optimizer = optim.sgd({ learningRate: 0.01 })
      const spec = { model: await baseOf(1), optimizer, fabric: 'virtual', precision: 'float32', keepBest: true, validation: 0.2 } as const
      const out = join(home, `frozen-${device}`)
      await run({ ...spec, device, until: { steps: 12 }, out })
      const [resumed, whole] = [await run({ ...spec, device: device === 'cpu' ? 'gpu' : 'cpu', resume: out }), await run(spec)]
      expect(distance(resumed, whole)).toBeLessThan(1e-5)
      expect(distance(resumed.best as never, whole.best as never)).toBeLessThan(1e-5)
    })

    it('a checkpoint lacks them, and refuses others', async () => {
      const out = join(home, 'lacking')
      await run({ ...onDevice, model: await baseOf(1), until: { steps: 12 }, out })
      const files = readdirSync(join(out, 'checkpoint')).map((name) => statSync(join(out, 'checkpoint', name)))
      expect(Math.max(...files.map(({ size }) => size))).toBeLessThan(4 * 512 * 512)
      await expect(run({ ...onDevice, model: await baseOf(2), resume: out })).rejects.toThrow(/frozen weights.*with which the run began/)
    })
  })
})
