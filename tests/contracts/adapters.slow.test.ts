/**
 * Every system for networks trains adapters, leaves the frozen parameters as they are, and does not send them. A new system is tested as
 * soon as it is in the table of systems.
 */
import { describe, expect, it } from 'vitest'
import { data, type Dataset, nn, optim, summarizeRun, train, TrainedModel, type TrainRun } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { releaseUnless } from '../slow.ts'
import type { AnySystem } from 'tutti/systems'
import { parameterLength } from '../../src/nn/parameter.ts'
import { initialise } from '../../dist/nn/initialise.js'

const classes = ['a', 'b', 'c']
const target = Int32Array.from({ length: 48 }, (_, row) => row % 3)
const texts = data.fromArrays({
  features: Int32Array.from({ length: 48 * 4 }, (_, i) => (i * i + 5 * (i >> 2)) % 11),
  shape: [48, 4],
  target,
  classes,
})
const images = data.fromArrays({
  features: Float32Array.from({ length: 48 * 64 }, (_, i) => Math.sin(i * i)),
  shape: [48, 1, 8, 8],
  target,
  classes,
})

/** Models whose frozen part grows with `size`. */
const tokens = { tokens: { shape: [4], dtype: 'int32' } } as const
const mixed = (h: nn.Tensor) => nn.dense(nn.tanh(nn.dense(nn.tanh(nn.dense(nn.flatten(h), 16)), 16)), 5)
const ofTexts = (size: number) => nn.model('texts', tokens, (x) => mixed(nn.embedding(x.tokens, 100 * size, 8)))
const ofNodes = (size: number) => nn.model('nodes', tokens, (x) => mixed(nn.dense(nn.embedding(x.tokens, 100 * size, 8), 8)))
const recurrent = (size: number) =>
  nn.model('recurrent', tokens, (x) => mixed(nn.lstm(nn.embedding(x.tokens, 100 * size, 8), 8, { layers: 2 }).sequence))
const ofImages = (size: number) =>
  nn.model('images', { x: [1, 8, 8] }, ({ x }) => {
    const first = nn.relu(nn.batchNorm(nn.conv2d(x, 8, 3, { padding: 1 })))
    const rows = nn.dense(nn.flatten(nn.conv2d(first, 8, 3, { padding: 1 })), 16)
    return mixed(nn.dense(nn.tanh(nn.dense(rows, 16 * size, { name: 'large.in' })), 16, { name: 'large.out' }))
  })

function adapted(model: nn.Model): TrainedModel {
  const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  initialise(model.parameters, 5, values)
  const body = model.name === 'images' ? nn.freeze(model, 'large.*') : model
  const ready = nn.adapt(nn.replaceHead({ model: body, values }, 3), { rank: 2 })
  return new TrainedModel(ready.model, ready.values)
}

const imageSystems = ['oyama', 'ssl-fixmatch']
const modelFor = ({ id }: AnySystem) => (imageSystems.includes(id) ? ofImages : ({ ono: recurrent, p3: ofNodes }[id] ?? ofTexts))
/** With these options, a system sends the same messages whatever the values are, and has enough rows. */
const optionsOf = ({ id, family }: AnySystem) =>
  family === 'federated' ? { clients: 4, share: 1 } : { detsgrad: { threshold: 0 }, sblast: { portions: 4 } }[id]

function run(system: AnySystem, model: TrainedModel): Promise<TrainRun> {
  const rows: Dataset = model.model.name === 'images' ? images : texts
  return train({
    model,
    data: rows,
    system: system.id,
    systemOptions: optionsOf(system) ?? {},
    workers: system.id === 'solo' ? 1 : (system.exampleWorkers ?? 2),
    fabric: 'virtual',
    optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
    globalBatchSize: 12,
    until: { steps: 8 },
    reproducible: true,
  })
}

/** Systems that split the model hold each frozen parameter on one worker, so they assemble it to evaluate and to save the model. */
const splitsModel = ({ family }: AnySystem) => family === 'pipeline' || family === 'model-parallel'

function bytesOf(system: AnySystem, result: TrainRun): number {
  const phases = summarizeRun(result).phases.filter(({ phase }) => phase !== 'assemble' || !splitsModel(system))
  return phases.reduce((sum, { bytes }) => sum + bytes, 0)
}

function expectOnlyTrainedChange(start: TrainedModel, { model }: TrainRun): void {
  const changed = start.model.parameters.filter(({ name }) => model.values[name]!.some((value, i) => value !== start.values[name]![i]))
  expect(changed.map(({ name }) => name)).toEqual(
    start.model.parameters.filter(({ update }) => update !== 'nothing').map(({ name }) => name),
  )
}

const ofNetworks = Object.values<AnySystem>(systems).filter((system) => system.kind === 'deep' || system.learns === 'network')
const quick = ['bsp', 'fl-fedavg', 'mosh', 'sblast', 'ssl-fixmatch']

describe('a model with adapters', () => {
  for (const system of ofNetworks) {
    it(
      `is trained by ${system.id}, which neither changes nor sends the frozen parameters`,
      releaseUnless(quick.includes(system.id)),
      async () => {
        const [small, large] = [adapted(modelFor(system)(1)), adapted(modelFor(system)(32))]
        const [ofSmall, ofLarge] = [await run(system, small), await run(system, large)]
        expectOnlyTrainedChange(large, ofLarge)
        expect(bytesOf(system, ofLarge)).toBeLessThanOrEqual(1.05 * bytesOf(system, ofSmall))
        expect(nn.merge(ofLarge.model).model.numParameters).toBe(nn.merge(large).model.numParameters)
      },
    )
  }

  for (const id of ['bsp', 'fsdp', 'gpipe', 'tp', 'owt', 'yadan', 'oyama']) {
    it(`on convolutions learns the same with ${id} as with one worker`, releaseUnless(id === 'tp'), async () => {
      const start = adapted(ofImages(1))
      const [alone, together] = [await run(systems.solo!, start), await run(ofNetworks.find((system) => system.id === id)!, start)]
      expectOnlyTrainedChange(start, together)
      for (const [name, values] of Object.entries(alone.model.values))
        expect(Math.max(...values.map((value, i) => Math.abs(value - together.model.values[name]![i]!)))).toBeLessThan(1e-4)
    })
  }
})
