/** Sparse gradients of embedding tables give the same results as dense ones, with every way of training. */
import { describe, expect, it } from 'vitest'
import * as graph from '../../../dist/nn/graph/index.js'
import { data, nn, optim, train, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { distance, flat, sameBits } from '../small-run.ts'
import { bytesIn } from '../traffic.ts'
import { trainingGraph } from '../../../src/nn/training-graph.ts'

const ids = 300
const clicks = await data.load('ctr', { rows: 400, testRows: 50 })

/**
 * Two tables with the same ids. With `whole`, zero times the sum of each table is added to the score. That changes no number, but forces a
 * dense gradient.
 */
const model = (whole: boolean) =>
  nn.model('clicks', { ids: { shape: [20], dtype: 'int32' } }, ({ ids: given }) => {
    const { builder } = given
    const rows = builder.add('modulo', [given], { divisor: ids }, 'hash')
    const table = nn.parameter(given, 'fields', [ids, 3])
    const weights = nn.parameter(given, 'wide', [ids, 1], { decay: false })
    const deep = nn.relu(nn.dense(nn.flatten(nn.embedding(rows, ids, 3, { weight: table })), 6, { name: 'd' }))
    const wide = builder.add('reduceSum', [nn.embedding(rows, ids, 1, { weight: weights })], { dims: [1, 2] }, 'wide')
    const score = nn.add(nn.reshape(nn.dense(deep, 1, { name: 'out' }), []), wide)
    if (!whole) return score
    const nothing = [table, weights].map((each) => nn.scale(builder.add('reduceSum', [each], { dims: [0, 1] }, 'sum'), 0))
    return nothing.reduce((sum, zero) => nn.add(sum, zero), score)
  })

function run(whole: boolean, spec: Partial<TrainSpec>): Promise<TrainRun> {
  return train({
    model: model(whole),
    data: clicks,
    loss: 'binary-cross-entropy',
    optimizer: optim.adagrad({ learningRate: 0.1, initialAccumulator: 0.1 }),
    globalBatchSize: 12,
    until: { steps: 20 },
    evaluateEvery: 20,
    seed: 5,
    driver: 'onnxruntime',
    ...spec,
  })
}

const two = { fabric: 'virtual', workers: 2 } as const

it('the test models have sparse and dense gradients as intended', () => {
  const [inRows, whole] = [false, true].map((each) => graph.sparseRows(trainingGraph(model(each), 'binary-cross-entropy'), 12).uses)
  expect(inRows?.map(({ parameter }) => parameter)).toEqual(['fields', 'wide'])
  expect(whole).toEqual([])
})

describe('sparse gradients give the bits of dense ones', () => {
  const cases: Readonly<Record<string, Partial<TrainSpec>>> = {
    'solo, Adagrad': {},
    'solo, SGD': { optimizer: optim.sgd({ learningRate: 0.1 }) },
    'solo, momentum': { optimizer: optim.sgd({ learningRate: 0.1, momentum: 0.9 }) },
    'solo, decay of one table': { optimizer: optim.adagrad({ learningRate: 0.1, weightDecay: 0.01 }) },
    'solo, Adam': { optimizer: optim.adam({ learningRate: 0.01 }) },
    'solo, LAMB': { optimizer: optim.lamb({ learningRate: 0.01 }) },
    'solo, clipped': { gradClipNorm: 0.05, gradClipValue: 0.02 },
    'solo, micro-batches': { microBatches: 3 },
    'a padded last batch': { lastBatch: 'pad', globalBatchSize: 11 },
    'bsp, one worker': { system: 'bsp', workers: 1 },
    bsp: { system: 'bsp', ...two },
    'bsp, SGD on threads': { system: 'bsp', fabric: 'threads', workers: 2, optimizer: optim.sgd({ learningRate: 0.1 }) },
    'bsp, parameter server': { system: 'bsp', systemOptions: { aggregate: 'parameter-server' }, ...two },
    'hvd in buckets': { system: 'hvd', systemOptions: { bucketBytes: 1024 }, ...two },
    'local steps': { system: 'local', systemOptions: { localSteps: 3 }, ...two },
  }
  it.each(Object.entries(cases))('%s', async (_, spec) => {
    const rows = await run(false, spec)
    expect(sameBits(rows, await run(true, spec))).toBe(true)
    expect(flat(rows).every(Number.isFinite)).toBe(true)
  })
})

it('N workers equal solo with N micro-batches, bit for bit', async () => {
  const serial = await run(false, { system: 'solo', microBatches: 3 })
  const many = await run(false, { system: 'bsp', fabric: 'threads', workers: 3 })
  expect(sameBits(many, serial)).toBe(true)
})

describe('workers that exchange only rows give the bits of a dense all-reduce', () => {
  const readTwice = nn.model('twice', { ids: { shape: [20], dtype: 'int32' } }, ({ ids: given }) => {
    const weight = nn.parameter(given, 'table', [5000, 5])
    const read = (divisor: number) => nn.embedding(given.builder.add('modulo', [given], { divisor }, 'hash'), 5000, 5, { weight })
    const idle = nn.scale(nn.embedding(given, 100_000, 5, { name: 'idle' }), 0)
    return nn.reshape(nn.dense(nn.flatten(nn.add(nn.add(read(5000), read(7)), idle)), 1, { name: 'out' }), [])
  })
  const large = { model: nn.ctrNetwork({ rows: 3001, width: 6, hidden: [40] }), system: 'bsp', workers: 3, globalBatchSize: 13 }
  const cases: Readonly<Record<string, Partial<TrainSpec>>> = {
    Adagrad: {},
    'Adam, clipped': { optimizer: optim.adam({ learningRate: 0.01 }), gradClipNorm: 0.05, workers: 2 },
    'Adagrad, clipped': { gradClipNorm: 0.05, gradClipValue: 0.02 },
    momentum: { optimizer: optim.sgd({ learningRate: 0.1, momentum: 0.9 }), lastBatch: 'pad' },
    'a table that is read twice, and one without any gradient': { model: readTwice, workers: 5 },
    mpi: { fabric: 'mpi', workers: 2 },
  }
  it.each(Object.entries(cases))('%s', async (_, spec) => {
    const rows = await run(false, { ...large, fabric: 'threads', ...spec })
    const dense = await run(false, { ...large, ...spec, fabric: 'virtual', system: 'hvd' })
    expect(sameBits(rows, dense)).toBe(true)
    expect(bytesIn(rows, 'gradients')).toBeLessThan(bytesIn(dense, 'gradients') / 2)
  })

  it('simulations send the same bytes, and the preflight predicts them', async () => {
    const real = await run(false, { ...large, fabric: 'threads' })
    const simulated = await run(false, { ...large, fabric: 'virtual' })
    expect(sameBits(simulated, real)).toBe(true)
    const bytes = bytesIn(simulated, 'gradients')
    expect(bytes / bytesIn(real, 'gradients')).toBeCloseTo(1, 1)
    const { config, summary } = simulated
    expect(bytes / config.workers / summary.steps / config.preflight.bytesPerStep!).toBeCloseTo(1, 2)
  })
})

it('two workers equal one', async () => {
  expect(distance(await run(false, { system: 'bsp', ...two }), await run(false, {}))).toBeLessThan(1e-5)
})

it.each(['virtual', 'threads'] as const)('plx on %s shards the tables, and learns the same as solo', async (fabric) => {
  const alone = await run(false, {})
  // Five workers have batches of 2 and 3 rows.
  for (const workers of [2, 3, 5]) expect(distance(await run(false, { system: 'plx', fabric, workers }), alone)).toBeLessThan(1e-6)
})
