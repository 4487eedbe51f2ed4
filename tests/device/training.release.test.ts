/** The options of training give the same model on XLA's CPU plugin as on the CPU, and the state stays on the device. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { lacksPlugins } from './plugins.ts'
import { data, nn, optim, runWorkload, schedule, type TrainSpec } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { distance, run } from '../systems/small-run.ts'
import { tempFolder } from '../temp-folder.ts'
import { expectLikeCpu } from './like-cpu.ts'

type Spec = Partial<TrainSpec>

const home = tempFolder('device')
const adam = optim.adam({ learningRate: 0.01 })
const withDropout = nn.model('dropout', { x: [21] }, ({ x }) => nn.dense(nn.dropout(nn.relu(nn.dense(x, 64)), 0.3), 3))
const withNorm = nn.model('norm', { x: [21] }, ({ x }) => nn.dense(nn.relu(nn.batchNorm(nn.dense(x, 16, { bias: false }))), 3))
const tokens = Int32Array.from({ length: 96 * 6 }, (_, at) => (at * at) % 11)
const text = {
  ...data.fromArrays({ features: tokens, shape: [96, 6] }),
  target: { dtype: 'int32', shape: [96, 6], values: tokens.map((_, at) => (at + 1) ** 2 % 11) },
} as const

describe.skipIf(lacksPlugins())('on the device', () => {
  const weightDecay = 0.01
  it.each([
    optim.sgd({ learningRate: 0.05, momentum: 0.9, weightDecay }),
    optim.sgd({ learningRate: 0.05, momentum: 0.9, nesterov: true }),
    optim.adam({ weightDecay }),
    optim.adamW({ weightDecay: 0.5 }),
    optim.adagrad({ initialAccumulator: 0.1, weightDecay }),
    optim.rmsprop({ weightDecay }),
    optim.rmsprop({ learningRate: 1e-3, centered: true, momentum: 0.5, epsilonPlacement: 'inside' }),
    optim.lars({ learningRate: 5, weightDecay }),
    optim.lamb({ learningRate: 0.01 }),
  ])('the optimiser %j learns the same', async (optimizer) => {
    await expectLikeCpu({ optimizer, fabric: 'virtual' })
  })

  const options: Record<string, Spec> = {
    'L-BFGS': { optimizer: optim.lbfgs(), globalBatchSize: 600, until: { steps: 6 } },
    'a clipped norm': { gradClipNorm: 0.1 },
    'clipped values': { gradClipValue: 0.01, gradClipNorm: 0.1 },
    'a clipped norm of shards': { system: 'fsdp', workers: 2, gradClipNorm: 0.1 },
    'clipping with roles': { system: 'fl-fedprox', workers: 2, gradClipNorm: 0.1, until: { steps: 2 }, evaluateEvery: undefined as never },
    'a schedule': { schedule: schedule.step({ every: 5, factor: 0.5 }) },
    'micro-batches with dropout': { model: withDropout, microBatches: 3 },
    'dropout on two workers': { model: withDropout, workers: 2 },
    'dropout in a split layer': { model: withDropout, workers: 2, system: 'tp' },
    'dropout in a pipeline': { model: withDropout, workers: 2, system: 'gpipe' },
    'batch norm': { model: withNorm, workers: 2, optimizer: adam },
    'a padded last batch': { lastBatch: 'pad', globalBatchSize: 64, workers: 2 },
    'frozen layers': { model: nn.freeze(nn.mlp([21, 16, 16, 3]), ['d1.*']), workers: 2, optimizer: adam },
    'rows from the disk': { passes: true },
    'no warm-up': { warmUpSteps: 0 },
    'a carried state': {
      model: nn.lstmLm({ vocabulary: 11, width: 8, steps: 6, dropout: 0.1 }),
      data: text,
      validation: 0.25,
      globalBatchSize: 8,
    },
  }
  it.each(Object.keys(options))('a run with %s learns the same', async (name) => {
    await expectLikeCpu({ fabric: 'virtual', ...options[name] })
  })

  it('keeps the same best model, and stops early at the same step', async () => {
    const early = { validation: 0.2, evaluateEvery: 2, keepBest: true, earlyStopping: { patience: 2 }, until: { steps: 200 } }
    const { cpu, gpu } = await expectLikeCpu({ fabric: 'virtual', ...early })
    expect(gpu.best!.step).toBe(cpu.best!.step)
    expect(distance(gpu.best as never, cpu.best as never)).toBeLessThan(1e-4)
  })

  it('rounds the operands with bfloat16', async () => {
    const difference = distance(await run({ fabric: 'virtual', device: 'gpu', precision: 'bfloat16' }), await run({ fabric: 'virtual' }))
    expect(difference).toBeGreaterThan(1e-5)
    expect(difference).toBeLessThan(0.02)
  })

  const fabrics = hasMpi() ? (['threads', 'mpi', 'hybrid'] as const) : (['threads'] as const)
  it.each(fabrics)('learns the same on %s', async (fabric) => {
    await expectLikeCpu({ fabric, workers: fabric === 'hybrid' ? 4 : 2, model: withDropout, optimizer: adam })
  })

  it('overlaps the sums of buckets on threads', async () => {
    await expectLikeCpu({ system: 'hvd', systemOptions: { bucketBytes: 1024 }, workers: 2, model: withDropout })
  })

  it.each([1, 2])('with %i workers, a step moves its batch, and a gradient only to exchange it', async (workers) => {
    const { summary } = await run({ model: withDropout, optimizer: adam, gradClipNorm: 0.5, workers, device: 'gpu' })
    const batchBytes = (4 * 48 * (21 + 1)) / workers
    const gradientBytes = workers > 1 ? 4 * withDropout.numParameters : 0
    const { uploadedBytesPerStep: up, downloadedBytesPerStep: down } = summary.device!
    for (const more of [up - batchBytes - gradientBytes, down - gradientBytes]) {
      expect(more).toBeGreaterThan(0)
      expect(more).toBeLessThanOrEqual(1024)
    }
  })

  it('runWorkload takes the device', async () => {
    const { summary } = await runWorkload('mlp/waveform', { device: 'gpu', fabric: 'virtual', until: { steps: 2 } })
    expect(summary.device).toMatchObject({ isSoftware: true })
  })

  it.each([
    ['cpu', 'gpu'],
    ['gpu', 'cpu'],
  ] as const)('a run on the %s resumes on the %s', async (first, second) => {
    const spec = { model: withDropout, optimizer: adam, workers: 2, fabric: 'virtual' } as const
    const out = join(home, first)
    await run({ ...spec, device: first, until: { steps: 10 }, out })
    const resumed = await run({ ...spec, device: second, resume: out })
    expect(resumed.summary.resumedAt).toBe(10)
    expect(resumed.summary.device !== undefined).toBe(second === 'gpu')
    expect(distance(resumed, await run(spec))).toBeLessThan(1e-4)
  })

  it('continues from the last checkpoint after a lost worker', async () => {
    const spec = { optimizer: adam, workers: 2, checkpointEverySeconds: 0 }
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 30 }] as const
    const survived = await run({ ...spec, device: 'gpu', faults, restarts: 1 }, { onEvent() {} })
    expect(survived.summary.restarts).toMatchObject([{ kind: 'lost', workers: 2 }])
    expect(distance(survived, await run(spec))).toBeLessThan(1e-4)
  })
})
