import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { GraphBuilder } from './graph/builder.ts'
import { elementsPerSample, gradientPrefix, sameShape } from './graph/graph.ts'
import * as nn from './index.ts'
import { inputType, Model } from './model.ts'
import { parameterLength } from './parameter.ts'
import { initialise } from './initialise.ts'
import { Predictor } from './predictor.ts'
import { trainingGraph } from './training-graph.ts'

const read = (file: string) => nn.importOnnx(readFileSync(new URL(`../../tests/golden/onnx-${file}.onnx`, import.meta.url)))

function weighted(model: Model): nn.Weighted {
  const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  initialise(model.parameters, 3, values)
  return { model, values }
}

async function outputs({ model, values }: nn.Weighted): Promise<number[]> {
  const rows = Object.entries(model.inputs).map(([name, input]) => {
    const { shape, dtype } = inputType(input)
    const length = 2 * elementsPerSample(shape)
    return [
      name,
      dtype === 'int32' ? Int32Array.from({ length }, (_, i) => 1 + (i % 4)) : Float32Array.from({ length }, (_, i) => Math.sin(i)),
    ]
  })
  await using predictor = await Predictor.open(model, values, { batchSize: 2 })
  return [...(await predictor.predict(Object.fromEntries(rows))).values]
}

const distance = (a: number[], b: number[]) => Math.max(...a.map((x, i) => Math.abs(x - b[i]!))) / Math.max(...a.map(Math.abs))

/** Gives the adapters the values that training might have given them. */
function moved({ model, values }: nn.Weighted): nn.Weighted {
  const move = (name: string, array: Float32Array) => (name.endsWith('.adapter.up') ? array.map((_, i) => 0.1 * Math.cos(i * i)) : array)
  return { model, values: Object.fromEntries(Object.entries(values).map(([name, array]) => [name, move(name, array)])) }
}

const trained = (model: Model) => model.parameters.filter(({ update }) => update !== 'nothing').map(({ name }) => name)

/** An autoencoder that reads one weight as `[in, out]` and then as `[out, in]`. */
function bothLayouts(): Model {
  const builder = new GraphBuilder()
  const [x, w] = [builder.input('x', ['batch', 7], 'float32'), builder.input('param:w', [7, 5], 'float32')]
  const code = builder.add('tanh', [builder.add('matmul', [x, w], { transposeA: false, transposeB: false }, 'in')], {}, 'in')
  builder.output('output', builder.add('matmul', [code, w], { transposeA: false, transposeB: true }, 'out'))
  const parameters = [{ name: 'w', shape: [7, 5], init: nn.init.normal(0.3), decay: true }]
  return new Model({ name: 'both', inputs: { x: [7] }, graph: builder.build(), parameters })
}

const tied = nn.model('tied', { tokens: { shape: [3], dtype: 'int32' } }, ({ tokens }) => {
  const table = nn.parameter(tokens, 'words', [9, 6])
  const block = nn.share((h: nn.Tensor) => nn.tanh(nn.dense(h, 6, { name: 'block' })))
  return nn.dense(block(block(nn.embedding(tokens, 9, 6, { weight: table }))), 9, { weight: table, name: 'scores' })
})

const convolutions = nn.model('convolutions', { x: [4, 9, 9] }, ({ x }) => {
  const strided = nn.relu(nn.batchNorm(nn.conv2d(x, 12, 3, { stride: 2, padding: 2, dilation: 2, name: 'strided' }), { name: 'norm' }))
  const grouped = nn.conv2d(nn.conv2d(strided, 12, 3, { groups: 3, name: 'grouped' }), 12, 3, { groups: 12, name: 'depthwise' })
  return nn.dense(nn.flatten(grouped), 5, { name: 'last' })
})

const cases: Record<string, () => nn.Weighted> = {
  'dense layers': () => weighted(nn.mlp([6, 40, 3])),
  'one weight in both layouts': () => weighted(bothLayouts()),
  'shared and tied weights': () => weighted(tied),
  convolutions: () => weighted(convolutions),
  'an imported encoder': () => read('encoder'),
  'an imported residual network': () => read('residual'),
}

describe.each(Object.entries(cases))('adapters on %s', (_, make) => {
  test('change nothing at first, and merge into the original model after saving and loading', async () => {
    const plain = make()
    const adapted = nn.adapt(plain, { rank: 2 })
    const before = await outputs(plain)
    expect(distance(before, await outputs(adapted))).toBeLessThan(1e-5)
    const changed = moved(adapted)
    const after = await outputs(changed)
    expect(distance(before, after)).toBeGreaterThan(2e-3)
    const merged = nn.merge(nn.importOnnx(nn.exportOnnx(changed.model, changed.values)))
    expect(merged.model.toJSON()).toEqual(JSON.parse(JSON.stringify(plain.model)))
    expect(Object.keys(merged.values)).toEqual(plain.model.parameters.map(({ name }) => name))
    expect(distance(after, await outputs(merged))).toBeLessThan(1e-4)
    expect(nn.merge(adapted).values).toEqual(plain.values)
  })
})

describe('adapt', () => {
  test('computes gradients only for the adapters, and none of the size of a weight', () => {
    const { model } = nn.adapt(weighted(convolutions), { rank: 2, layers: ['strided', 'grouped', 'last'] })
    const graph = trainingGraph(model, 'cross-entropy')
    const adapters = ['strided', 'grouped', 'last'].flatMap((layer) => [`${layer}.adapter.up`, `${layer}.adapter.down`])
    expect(graph.outputs.map(({ name }) => name)).toEqual(['loss', ...adapters.map((name) => gradientPrefix + name)])
    const weights = convolutions.parameters.filter(({ shape }) => shape.length > 1)
    expect(graph.nodes.filter((node) => weights.some(({ shape }) => sameShape(shape, node.shape)))).toEqual([])
    expect(graph.nodes.map(({ op }) => op)).not.toContain('batchNormTrain')
  })

  test('gives a shared weight one adapter, and a tied table none', () => {
    expect(trained(nn.adapt(weighted(tied), { rank: 2 }).model)).toEqual(['block.adapter.up', 'block.adapter.down'])
  })

  test('trains a new head in full, whether it is added before or after', async () => {
    const plain = weighted(nn.mlp([6, 8, 8, 3]))
    const [before, after] = [nn.adapt(nn.replaceHead(plain, 4), { rank: 2 }), nn.replaceHead(nn.adapt(plain, { rank: 2 }), 4)]
    expect(trained(before.model)).toEqual([
      'd1.adapter.up',
      'd1.adapter.down',
      'd2.adapter.up',
      'd2.adapter.down',
      'head.weight',
      'head.bias',
    ])
    expect(after.model.parameters).toEqual(before.model.parameters)
    expect(distance(await outputs(moved(before)), await outputs(nn.merge(moved(after))))).toBeLessThan(1e-4)
  })

  test('skips frozen layers unless all are frozen, and merge leaves them frozen', () => {
    const { model, values } = weighted(nn.mlp([6, 8, 3]))
    const partly = nn.adapt({ model: nn.freeze(model, 'd1.*'), values }, { rank: 2 })
    expect(trained(partly.model)).toEqual(['d2.adapter.up', 'd2.adapter.down'])
    expect(trained(nn.merge(partly).model)).toEqual(['d2.weight', 'd2.bias'])
    expect(trained(nn.adapt({ model: nn.freeze(model, '*'), values }, { rank: 2 }).model)).toHaveLength(4)
  })

  test('scales the change by alpha / rank, and draws it from the seed', () => {
    const plain = weighted(nn.mlp([6, 8]))
    const change = (options: Partial<nn.AdaptOptions>) =>
      nn.merge(moved(nn.adapt(plain, { rank: 2, ...options }))).values['d1.weight']![0]! - plain.values['d1.weight']![0]!
    expect(change({ alpha: 12 }) / change({})).toBeCloseTo(3, 3)
    expect(change({ seed: 2 })).not.toBe(change({}))
  })

  test('trains less than a 25th of ResNet-18 at rank 8', () => {
    const { model } = nn.adapt({ model: nn.resnet(18), values: {} }, { rank: 8 })
    const count = model.parameters.reduce((sum, spec) => sum + (spec.update === 'nothing' ? 0 : parameterLength(spec)), 0)
    expect(25 * count).toBeLessThan(nn.resnet(18).numParameters)
  })

  test('rejects invalid options and models', () => {
    const plain = weighted(nn.mlp([6, 8, 3]))
    expect(() => nn.adapt(plain, 8 as never)).toThrow('expected { rank }, got 8')
    for (const rank of [0, 1.5, undefined]) expect(() => nn.adapt(plain, { rank: rank! })).toThrow(/rank .* expected a positive integer/)
    expect(() => nn.adapt(plain, { rank: 2, alpha: 0 })).toThrow(/alpha .* expected a number above 0/)
    expect(() => nn.adapt(plain, { rank: 2, layers: [] })).toThrow(/layers .* expected a name/)
    expect(() => nn.adapt(plain, { rank: 2, layers: 'd3' })).toThrow("matches 'd3' — expected one of d1, d2")
    expect(() => nn.adapt(nn.adapt(plain, { rank: 2 }), { rank: 2 })).toThrow('already has adapters')
    expect(() => nn.adapt(weighted(nn.model('bare', { x: [3] }, ({ x }) => nn.relu(x))), { rank: 2 })).toThrow('has no layer to adapt')
  })
})
