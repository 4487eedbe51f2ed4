/** Models that are too large for one worker are evaluated, kept, saved and returned in shards. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { data, nn, optim, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { buildContext } from '../../../src/engine/program/build-context.ts'
import { shardParameters } from '../../../src/engine/sharding/shard-parameters.ts'
import { hasMpi } from '../../contracts/built.ts'
import { distance, run } from '../small-run.ts'
import { useOwnProcesses } from '../../own-processes.ts'

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-larger-'))
const rows = await data.load('waveform-21', { rows: 96, testRows: 1501 })

/** Layers of the same width. */
const wide = (width: number, layers: number, init: ReturnType<typeof nn.init.uniform>) =>
  nn.model('wide', { x: [21] }, ({ x }) => {
    let h = nn.relu(nn.dense(x, width))
    for (let n = 0; n < layers; n++) h = nn.relu(nn.dense(h, width, { init }))
    return nn.dense(h, 3)
  })

describe('unit by unit', () => {
  const spec = {
    // The first of three workers has one row more than fits into a batch.
    data: rows,
    // Three units.
    model: wide(740, 3, nn.init.heUniform()),
    driver: 'onnxruntime',
    fabric: 'virtual',
    optimizer: optim.sgd({ learningRate: 1e-4, momentum: 0.9 }),
    until: { steps: 4 },
    evaluateEvery: 2,
    keepBest: true,
  } as const satisfies Partial<TrainSpec>
  const lossesOf = ({ metrics }: TrainRun) => metrics.flatMap((row) => (row.kind === 'evaluation' ? [row.loss as number] : []))
  let one: TrainRun
  beforeAll(async () => {
    one = await run({ ...spec, system: 'solo' })
  })

  it.each([
    ['fsdp', 3, 'tp', 2],
    ['gpipe', 3, 'fsdp', 3],
  ] as const)('%s ×%i, then %s ×%i: the scores and the best model equal those of solo', async (system, workers, next, nextWorkers) => {
    const out = folder()
    await run({ ...spec, system, workers, until: { steps: 2 }, out })
    const own = await run({ ...spec, system: next, workers: nextWorkers, out, resume: out })
    expect(lossesOf(own)).toHaveLength(2)
    for (const [i, loss] of lossesOf(own).entries()) expect(loss / (lossesOf(one)[i] as number)).toBeCloseTo(1, 6)
    expect(distance(own, one)).toBeLessThan(1e-6)
    expect(own.best?.step).toBe(one.best?.step)
    expect(distance({ ...own, model: own.best!.model }, { ...one, model: one.best!.model })).toBeLessThan(1e-6)
  })
})

it('learns the same if the last workers have no shard of a layer', async () => {
  const model = nn.model('narrow', { x: [21] }, ({ x }) => nn.dense(nn.relu(nn.dense(nn.relu(nn.dense(x, 64)), 10)), 3))
  const spec = { data: rows, model, fabric: 'virtual', optimizer: optim.sgd({ learningRate: 0.01 }), until: { steps: 2 } } as const
  expect(distance(await run({ ...spec, system: 'fsdp', workers: 7 }), await run({ ...spec, system: 'solo' }))).toBeLessThan(1e-5)
})

it('fsdp gathers a large parameter again instead of keeping its slices', async () => {
  const model = nn.model('sliced', { x: [21] }, ({ x }) => {
    const joined = nn.parameter(x, 'joined', [1600, 800], { init: nn.init.uniform(0.05) })
    let h = nn.dense(x, 800)
    for (const half of [0, 1]) {
      const weight = nn.slice(joined, 0, 800 * half, 800 * (half + 1))
      h = nn.dense(h.builder.add('matmul', [h, weight], { transposeA: false, transposeB: true }, `half${half}`), 800)
    }
    return nn.dense(h, 3)
  })
  const context = buildContext(model as never, 'cross-entropy', 4, { worldSize: 2, steps: 1, evaluateEvery: 1, reproducible: false })
  const forward = Object.values(shardParameters(context).pieces!).filter((_, n, all) => n < all.length / 2)
  expect(forward.flatMap(({ outputs }) => outputs).filter(({ shape }) => Number(shape[0]) >= 800)).toEqual([])
  const spec = { data: rows, model, fabric: 'virtual', optimizer: optim.sgd({ learningRate: 1e-4 }), until: { steps: 2 } } as const
  expect(distance(await run({ ...spec, system: 'fsdp', workers: 2 }), await run({ ...spec, system: 'solo' }))).toBeLessThan(1e-6)
})

it('keepBest starts at the resumed step if the first run did not use it', async () => {
  const out = folder()
  const model = nn.model('narrow', { x: [21] }, ({ x }) => nn.dense(x, 3))
  const spec = { data: rows, model, system: 'solo', fabric: 'virtual', evaluateEvery: 2, out } as const
  // The second run destroys what the first has learned.
  await run({ ...spec, optimizer: optim.sgd({ learningRate: 0.1 }), until: { steps: 20 } })
  const { best } = await run({ ...spec, optimizer: optim.sgd({ learningRate: 100 }), until: { steps: 22 }, keepBest: true, resume: out })
  expect(best?.step).toBe(22)
})

describe.skipIf(!hasMpi())('on MPI', () => {
  const peaks = async (system: string, width: number): Promise<readonly number[]> => {
    using _ = useOwnProcesses()
    const model = wide(width, 8, nn.init.constant(1 / width))
    const optimizer = optim.adam({ learningRate: 1e-4 })
    const short = { until: { steps: 4 }, evaluateEvery: 2, out: folder() }
    const { ranks } = await run({ model, data: rows, optimizer, system, workers: 4, fabric: 'mpi', driver: 'onnxruntime', ...short })
    return ranks.map(({ peakRssBytes }) => peakRssBytes)
  }
  let idle = 0
  beforeAll(async () => {
    idle = Math.min(...(await peaks('fsdp', 64)))
  })

  it.each(['fsdp', 'gpipe'])('%s: no process ever needs as much memory as the model', async (system) => {
    // Adam keeps two states for every parameter of the eight layers.
    const modelBytes = 8 * 1024 * 1024 * 4 * 3
    for (const peak of await peaks(system, 1024)) expect(peak - idle).toBeLessThan(modelBytes)
  })
})
