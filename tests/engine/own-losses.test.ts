/** Own losses, several labels and ignored targets, compared with PyTorch (`tests/golden/own_losses.py`) and on every system. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, loadModel, nn, optim, train, type TrainRun, type TrainSpec } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import type { AnySystem } from 'tutti/systems'

const home = tempFolder('own-losses')
const golden = (file: string): string => new URL(`../golden/own-losses/${file}`, import.meta.url).pathname
const pytorch = JSON.parse(readFileSync(golden('expected.json'), 'utf8')) as Record<
  string,
  { first: number; last: number; output: number[] }
>
const common = { optimizer: optim.sgd({ learningRate: 0.1 }), globalBatchSize: 8, until: { steps: 3 }, fabric: 'virtual' } as const

const crossEntropy: nn.LossFunction = (output, target) => nn.scale(nn.sum(nn.mul(target, nn.logSoftmax(output)), [1]), -1)
const focal: nn.LossFunction = (output, target) => {
  const losses = crossEntropy(output, target)
  return nn.mul(nn.sub(1, nn.exp(nn.scale(losses, -1))), losses)
}

async function recorded(name: string) {
  const model = loadModel(golden(`${name}.onnx`))
  const targets = { shop: ['target', 'weight'], autoencoder: [] }[name] ?? ['labels']
  const rows = await data.readFile(golden(`${name}.npz`), { inputs: Object.keys(model.model.inputs), targets })
  return { ...common, model, data: rows, validation: rows, metric: 'loss' } as const
}

function expectClose(got: ArrayLike<number>, expected: ArrayLike<number>): void {
  expect(Math.max(...Array.from(expected, (value, at) => Math.abs(value - got[at]!)))).toBeLessThan(2e-5)
}

async function expectAsInPyTorch(name: string, run: TrainRun): Promise<void> {
  await using model = run.model
  expect(run.final.validationLoss).toBeCloseTo(pytorch[name]!.last, 5)
  expectClose((await model.predict((await recorded(name)).data)).values, pytorch[name]!.output)
}

it.each<[string, Partial<TrainSpec>]>([
  ['pixels', {}],
  ['shop', {}],
  ['focal', { loss: focal }],
  ['classes', {}],
  ['tagger', {}],
  ['autoencoder', {}],
  ['labels', { loss: 'binary-cross-entropy' }],
  ['shop', { backend: 'onednn' }],
  ['pixels', { backend: 'onednn' }],
  ['focal', { loss: focal, backend: 'onednn' }],
  ['labels', { loss: 'binary-cross-entropy', backend: 'onednn' }],
])('%s learns as in PyTorch, even if a worker has only ignored targets: %o', slowExcept(0, 1, 2), async (name, options) => {
  const spread = { workers: 2, microBatches: 2, partition: { kind: 'contiguous' } } as const
  await expectAsInPyTorch(name, await train({ ...(await recorded(name)), ...spread, ...options }))
})

it.each(['fsdp', 'gpipe', 'tp', 'oyama'])('%s ignores targets as PyTorch does', slow, async (system) => {
  await expectAsInPyTorch('pixels', await train({ ...(await recorded('pixels')), system, workers: 2 }))
})

it.each([
  ['shop', 'model'],
  ['focal', focal],
] as const)('%s resumes, and its saved model trains further', slow, async (name, loss) => {
  const [spec, out] = [{ ...(await recorded(name)), loss, system: 'fsdp', workers: 2 }, join(home, name)]
  await train({ ...spec, until: { steps: 1 }, out })
  await train({ ...spec, until: { steps: 2 }, workers: 3, out, resume: out })
  await expectAsInPyTorch(name, await train({ ...spec, model: loadModel(out), until: { steps: 1 } }))
})

const target = Int32Array.from({ length: 24 }, (_, row) => row % 3)
const texts = data.fromArrays({ features: Int32Array.from({ length: 96 }, (_, i) => (i * i + (i >> 2)) % 11), target })
const images = data.fromArrays({ features: Float32Array.from({ length: 384 }, (_, i) => Math.sin(i * i)), rowShape: [1, 4, 4], target })
const head = (x: nn.Tensor) => nn.dense(nn.tanh(nn.dense(nn.flatten(x), 8)), 3)
const tokens = { x: { shape: [4], dtype: 'int32' } } as const
const ofImages = { data: images, model: nn.model('images', { x: [1, 4, 4] }, ({ x }) => head(nn.conv2d(x, 2, 3, { padding: 1 }))) }
/** The systems that need their own kind of model. */
const special: Record<string, Pick<TrainSpec, 'model' | 'data'>> = {
  oyama: ofImages,
  p3: { data: texts, model: nn.model('nodes', tokens, ({ x }) => head(nn.dense(nn.embedding(x, 11, 4), 4))) },
  ono: { data: texts, model: nn.model('lstm', tokens, ({ x }) => head(nn.lstm(nn.embedding(x, 11, 4), 4, { layers: 2 }).sequence)) },
}
const ofTexts = { data: texts, model: nn.model('texts', tokens, ({ x }) => head(nn.embedding(x, 100, 4))) }
const tested = Object.values<AnySystem>(systems).filter(({ kind, id }) => kind === 'deep' || id === 'fl-fedavg')

describe.each(tested)('$id', slow, ({ id, exampleWorkers = 2, family }) => {
  const systemOptions = { 'fl-fedavg': { clients: 2, share: 1 } }[id] ?? {}
  const withMomentum = { optimizer: optim.sgd({ learningRate: 0.1, momentum: 0.9 }) }
  const recipe = { goyal: { globalBatchSize: 4 }, lars: { globalBatchSize: 4 }, spect: withMomentum }[id]
  const spread = { ...recipe, system: id, systemOptions, workers: id === 'solo' ? 1 : exampleWorkers, reproducible: true }

  it('learns the same from a function as from the built-in loss', async () => {
    const given = special[id] ?? (id === 'owt' ? ofImages : ofTexts)
    const spec = { ...common, ...spread, ...given, validation: given.data, metric: 'accuracy' } as const
    const [builtIn, own] = [await train(spec), await train({ ...spec, loss: crossEntropy })]
    expect(own.final.validationAccuracy).toBe(builtIn.final.validationAccuracy)
    for (const [name, values] of Object.entries(builtIn.model.values)) expectClose(own.model.values[name]!, values)
  })

  if (id in special) return
  it('learns from the loss in a file', async () => {
    const name = family === 'model-parallel' ? 'tagger' : 'shop'
    const run = await train({ ...(await recorded(name)), ...spread })
    expect(run.final.validationLoss).toBeLessThan(pytorch[name]!.first)
    if (family === 'model-parallel' || ['bsp', 'hvd', 'fsdp', 'gpipe', 'plx'].includes(id)) await expectAsInPyTorch(name, run)
  })
})

it('a target of one value has the shape of the output, and metrics read it', async () => {
  const rows = data.fromArrays({ features: [1, 2, 3], target: [2, 4, 7] })
  const spec = { ...common, model: nn.mlp([1, 1]), data: rows, validation: rows, globalBatchSize: 3, metric: 'rmse' } as const
  const own = await train({ ...spec, loss: (output, truth) => nn.exp(nn.div(nn.log(nn.abs(nn.sub(output, truth))), 0.5)) })
  expect(own.final.validationRmse).toBeCloseTo((await train(spec)).final.validationRmse!, 4)
})

it.each<[string, NonNullable<TrainSpec['loss']>]>([
  ['other than the batch', (output) => nn.mean(output, [0, 1])],
  ['from that row alone', (output, truth) => nn.sub(nn.mean(output, [1]), nn.slice(truth, 1, 0, 1))],
  ['depends on no parameter', (_, truth) => nn.mean(truth, [1])],
  ['expected no parameters', (output) => nn.dense(output, 1)],
  ['returned no tensor', (() => 1) as never],
  ['computes no loss of its own', 'model'],
])('refuses a loss: %s', async (message, loss) => {
  await expect(train({ ...common, ...ofTexts, loss })).rejects.toThrow(message)
})

it('refuses transposed targets for a loss function', async () => {
  const model = nn.model('grid', { x: [1] }, ({ x }) => nn.reshape(nn.dense(x, 6), [2, 3]))
  const flat = data.fromArrays({ features: [1], target: new Float32Array(6), targetWidth: 6 })
  const rows = { ...flat, target: { ...flat.target!, shape: [1, 3, 2] } }
  await expect(train({ ...common, model, data: rows, loss: (output, truth) => nn.sub(output, truth) })).rejects.toThrow('transpose them')
})

it('refuses a file whose loss mixes rows, although it has a value for each', () => {
  expect(() => loadModel(golden('mixing.onnx'))).toThrow(/the output loss cannot be used: .*reduction='none'/)
})

it('refuses a label that the loss in a file neither knows nor ignores', async () => {
  const rows = data.fromArrays({ features: Int32Array.of(0, 1, 2, 3), target: Int32Array.of(0, -100, -1, 2), targetWidth: 4 })
  await expect(train({ ...(await recorded('tagger')), data: rows })).rejects.toThrow(
    'classes from 0 to 2, or -100, got -1 in row 0, column 2',
  )
})

it('another loss replaces the one in a file, whose parameters stay unchanged', slow, async () => {
  const { model } = await recorded('shop')
  const rows = await data.readFile(golden('shop.npz'), { inputs: ['prices', 'ids'], targets: ['target'] })
  const run = await train({ ...common, model, data: rows, loss: 'mean-squared-error', system: 'gpipe', workers: 2 })
  expect([...run.model.values['log_scale']!]).toEqual([...model.values['log_scale']!])
})
