import { beforeAll, describe, expect, test } from 'vitest'
import { ConfigError } from '../../../base/errors.ts'
import { arrayConstructor, type NumericArray } from '../../../base/memory/dtype.ts'
import { initialise } from '../../initialise.ts'
import type { Model } from '../../model.ts'
import { albert } from '../../models/albert.ts'
import { lenet5 } from '../../models/lenet5.ts'
import { lstmLm } from '../../models/recurrent-lm.ts'
import { mlp } from '../../models/mlp.ts'
import { resnetCifar } from '../../models/resnet-cifar.ts'
import { transformerLm } from '../../models/transformer.ts'
import { parameterLength } from '../../parameter.ts'
import { trainingGraph } from '../../training-graph.ts'
import { u } from '../../../base/rng.ts'
import { compile, type DriverName } from '../../runtime/compile.ts'
import { hasLibrary } from '../../runtime/onednn/library.ts'
import { bindShape, checkGraph, elementCount, type Graph, isBatchDim } from '../graph.ts'
import { backwardOrder, bucket } from './bucket.ts'
import { cut, type Cut } from './cut.ts'
import { addingUp, micro, summedPrefix } from './micro.ts'
import { remat } from './remat.ts'
import { simplify } from './simplify.ts'

type Arrays = Record<string, NumericArray>

const batchSize = 4

interface Subject {
  readonly name: string
  readonly model: Model
  /** Lists of boundary layers, for two stages and for more. */
  readonly boundaries: readonly (readonly string[])[]
  readonly classes: number
  /** The exclusive upper bound of int32 inputs. */
  readonly vocabulary?: number
  /** Whether it uses batch statistics, so that micro-batches do not add up to the full batch. */
  readonly normalisesBatches?: boolean
}

const subjects: readonly Subject[] = [
  { name: 'LeNet-5', model: lenet5(), boundaries: [['c5'], ['c3', 'c5', 'f6'], ['tanh-1', 's2', 'flatten-1', 'out']], classes: 10 },
  {
    name: 'ResNet-20',
    model: resnetCifar(20, { size: 8, widths: [4, 8, 16] }),
    boundaries: [['layer1.2.conv1', 'layer2.1.bn1', 'layer3.0.conv2']],
    classes: 10,
    normalisesBatches: true,
  },
  {
    name: 'an LSTM',
    model: lstmLm({ vocabulary: 30, width: 16, steps: 5 }),
    boundaries: [['lstm.0'], ['lstm.1', 'out']],
    classes: 30,
    vocabulary: 30,
  },
  {
    name: 'a transformer',
    model: transformerLm({ vocabulary: 20, width: 16, layers: 2, heads: 2, steps: 8 }),
    boundaries: [['block1.norm1'], ['block0.ffn1', 'block1.attention', 'norm']],
    classes: 20,
    vocabulary: 20,
  },
  {
    name: 'ALBERT, whose blocks share their parameters,',
    model: albert({ vocabulary: 20, steps: 8, embedding: 8, width: 16, layers: 3, heads: 2, segments: 0, classes: 3 }),
    boundaries: [['block-use2.norm1-use2'], ['block-use2.ffn1-use2', 'block-use3.ffn2-use2']],
    classes: 3,
    vocabulary: 20,
  },
  { name: 'a perceptron', model: mlp([5, 7, 6, 2]), boundaries: [['d2'], ['d2', 'd3']], classes: 2 },
]

const parameters = new Map<Model, Arrays>()

function drawParameters(model: Model): Arrays {
  const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  initialise(model.parameters, 3, values)
  parameters.set(model, values)
  return values
}

/** Reproducible arrays for every input of a training graph. */
function inputsOf({ model, classes, vocabulary = 1 }: Subject, graph: Graph, rows = batchSize): Arrays {
  const values = parameters.get(model) ?? drawParameters(model)
  return Object.fromEntries(
    graph.inputs.map(({ name, shape, dtype }, i) => {
      const array = new (arrayConstructor(dtype))(elementCount(bindShape(shape, rows)))
      if (name.startsWith('param:')) array.set(values[name.slice('param:'.length)] ?? [])
      else if (name === 'divisor') array.fill(5)
      else if (name.startsWith('mask:')) array.set(Array.from(array, (_, j) => 2 * Math.round(u(5, 2, i, j))))
      else {
        const below = name === 'target' ? classes : vocabulary
        array.set(Array.from(array, (_, j) => (dtype === 'int32' ? Math.floor(below * u(3, 1, i, j)) : u(3, 1, i, j))))
      }
      return [name, array]
    }),
  )
}

/** Runs graphs in order on shared arrays, and allocates the arrays for outputs and edges as needed. */
async function run(graphs: readonly Graph[], arrays: Arrays, rows = batchSize, driver: DriverName = 'onnxruntime'): Promise<Arrays> {
  const all = { ...arrays }
  for (const graph of graphs) {
    checkGraph(graph)
    await using executable = await compile(graph, { batchSize: rows, driver })
    for (const { name, dtype, length } of executable.outputs) all[name] ??= new (arrayConstructor(dtype))(length)
    await executable.bind(all).run()
  }
  return all
}

const graphsOf = ({ segments }: Cut): readonly Graph[] => segments.map(({ graph }) => graph)

const bytesOf = (array: NumericArray | undefined): Buffer =>
  array === undefined ? Buffer.alloc(0) : Buffer.from(array.buffer, array.byteOffset, array.byteLength)

function expectSameBits(got: Arrays, expected: Arrays, graph: Graph): void {
  for (const { name } of graph.outputs) {
    // Bytes are compared first, because `toEqual` takes seconds for the gradients of a whole network.
    const same = bytesOf(got[name]).equals(bytesOf(expected[name]))
    if (!same) expect(got[name], name).toEqual(expected[name])
    expect(expected[name]?.every(Number.isFinite), name).toBe(true)
  }
  expect(graph.outputs.some(({ name }) => expected[name]?.some((value) => value !== 0))).toBe(true)
}

function expectClose(got: ArrayLike<number> | undefined, expected: ArrayLike<number> | undefined, tolerance: number, name: string): void {
  const values = Array.from(expected ?? [])
  const scale = values.reduce((most, value) => Math.max(most, Math.abs(value)), 1e-3)
  expect(got?.length, name).toBe(values.length)
  const off = values.findIndex((value, i) => !(Math.abs((got?.[i] ?? Number.NaN) - value) / scale < tolerance))
  expect(off, `${name}: element ${off} is ${got?.[off]}, expected ${values[off]}`).toBe(-1)
}

describe.each(subjects.map((subject) => [subject.name, subject] as const))('%s', (_, subject) => {
  const whole = trainingGraph(subject.model, 'cross-entropy')
  const cases = subject.boundaries.map((boundaries) => [boundaries.join(', '), boundaries] as const)
  let arrays: Arrays
  let expected: Arrays
  beforeAll(async () => {
    arrays = inputsOf(subject, whole)
    expected = await run([whole], arrays)
  })

  test.each(cases)('a cut before %s is bit-identical to the uncut graph', async (__, boundaries) => {
    const pieces = cut(whole, boundaries)
    expect(pieces.segments.map(({ stage, direction }) => `${direction} ${stage}`)).toEqual([
      ...boundaries.map((___, k) => `forward ${k}`),
      `forward ${boundaries.length}`,
      `backward ${boundaries.length}`,
      ...boundaries.map((___, k) => `backward ${boundaries.length - 1 - k}`),
    ])
    expectSameBits(await run(graphsOf(pieces), arrays), expected, whole)
    // Segments read only earlier ones, and only backward segments output gradients.
    for (const { from, to } of pieces.edges) expect(to.every((segment) => segment > from)).toBe(true)
    for (const { graph, direction } of pieces.segments) {
      if (direction === 'forward') expect(graph.outputs.filter(({ name }) => name.startsWith('gradient:'))).toEqual([])
    }
  })

  test.each(cases)('remat with a cut before %s gives the same values and stashes nothing that it can recompute', async (__, boundaries) => {
    const pieces = cut(whole, boundaries)
    for (const policy of ['always', 'except-last'] as const) {
      const again = remat(pieces, policy)
      const got = await run(graphsOf(again), arrays)
      for (const { name } of whole.outputs) expectClose(got[name], expected[name], 1e-5, name)
      const stashing = new Set(again.edges.filter(({ kind }) => kind === 'stash').map(({ source }) => source))
      expect([...stashing]).toEqual(policy === 'always' ? [] : [boundaries.length])
    }
  })

  test.skipIf(subject.normalisesBatches)('micro-batches add up to the full batch', async () => {
    const { graph, parts } = micro(whole, batchSize, 3)
    expect(parts.map(({ start, end }) => end - start)).toEqual([1, 1, 2])
    let sums: Arrays = {}
    for (const { start, end } of parts) {
      const slice = Object.fromEntries(
        graph.inputs.map(({ name, shape, dtype }) => {
          const previous = sums[name.slice(summedPrefix.length)]
          if (name.startsWith(summedPrefix)) return [name, previous ?? new (arrayConstructor(dtype))(elementCount(shape.map(Number)))]
          const array = arrays[name]
          const width = array.length / batchSize
          return [name, shape.some(isBatchDim) ? array.slice(start * width, end * width) : array]
        }),
      )
      sums = await run([graph], slice, end - start)
    }
    for (const { name } of whole.outputs) {
      if (name === 'loss' || name.startsWith('gradient:')) expectClose(sums[name], expected[name], 1e-4, name)
    }
  })

  test.each(cases)('segments of a cut before %s accumulate in place', async (__, boundaries) => {
    const learned = whole.outputs.filter(({ name }) => name === 'loss' || name.startsWith('gradient:'))
    const sums = Object.fromEntries(learned.map(({ name }) => [name, Float32Array.from(expected[name] as Float32Array)]))
    const inPlace = Object.fromEntries(Object.entries(sums).map(([name, array]) => [summedPrefix + name, array]))
    await run(graphsOf(cut(whole, boundaries)).map(addingUp), { ...arrays, ...inPlace, ...sums })
    for (const { name } of learned) {
      const twice = (expected[name] as Float32Array).map((value) => 2 * value)
      expectClose(sums[name], twice, 1e-5, name)
    }
  })

  test('simplify gives bit-identical results', async () => {
    const simpler = simplify(whole)
    expect(simpler.nodes.length).toBeLessThanOrEqual(whole.nodes.length)
    expectSameBits(await run([simpler], arrays), expected, whole)
  })

  test('buckets are bit-identical to the uncut graph', async () => {
    const order = backwardOrder(whole)
    const thirds = [order.slice(0, 2), order.slice(2, 5), order.slice(5)].filter((names) => names.length > 0)
    // Small models are also tested with one bucket per parameter.
    const each = order.length > 12 ? [] : [order.map((name) => [name])]
    for (const buckets of [[order], thirds, ...each]) {
      const segments = bucket(whole, buckets)
      expectSameBits(
        await run(
          segments.map(({ graph }) => graph),
          arrays,
        ),
        expected,
        whole,
      )
    }
  })
})

/** Wide enough that every segment runs on oneDNN. */
const onOnednn: readonly Subject[] = [
  ...subjects.filter(({ name }) => name === 'ResNet-20').map((subject) => ({ ...subject, model: resnetCifar(20) })),
  {
    name: 'a wide LSTM',
    model: lstmLm({ vocabulary: 500, width: 128, steps: 9 }),
    boundaries: [['lstm.1', 'out']],
    classes: 500,
    vocabulary: 500,
  },
]

test.skipIf(!hasLibrary()).each(onOnednn)(
  '$name: cuts and buckets are bit-identical to the uncut graph on oneDNN, too',
  async (subject) => {
    const whole = trainingGraph(subject.model, 'cross-entropy')
    const arrays = inputsOf(subject, whole)
    const expected = await run([whole], arrays, batchSize, 'onednn')
    const order = backwardOrder(whole)
    const middle = Math.ceil(order.length / 2)
    const halves = bucket(whole, [order.slice(0, middle), order.slice(middle)]).map(({ graph }) => graph)
    for (const graphs of [graphsOf(cut(whole, subject.boundaries[0])), halves]) {
      expectSameBits(await run(graphs, arrays, batchSize, 'onednn'), expected, whole)
    }
  },
)

test('simplify merges duplicates, folds constants and removes unused nodes', () => {
  const perceptron = trainingGraph(mlp([5, 7, 2]), 'cross-entropy')
  const [first] = perceptron.nodes
  const twice = { ...first, id: '#900' }
  const graph: Graph = {
    ...perceptron,
    nodes: [
      ...perceptron.nodes,
      twice,
      { id: '#901', op: 'fill', inputs: [], attrs: { value: 2, shape: [3] }, shape: [3], dtype: 'float32' },
      { id: '#902', op: 'scale', inputs: ['#901'], attrs: { factor: 3 }, shape: [3], dtype: 'float32' },
      { id: '#903', op: 'tanh', inputs: ['#900'], attrs: {}, shape: twice.shape, dtype: 'float32' },
    ],
    outputs: [
      ...perceptron.outputs,
      { name: 'folded', value: '#902', shape: [3], dtype: 'float32' },
      { name: 'merged', value: '#900', shape: twice.shape, dtype: 'float32' },
    ],
  }
  const simpler = simplify(graph)
  expect(simpler.nodes.filter(({ id }) => ['#900', '#901', '#903'].includes(id))).toEqual([])
  expect(simpler.nodes.find(({ id }) => id === '#902')).toMatchObject({ op: 'fill', attrs: { value: 6 } })
  expect(simpler.outputs.find(({ name }) => name === 'merged')?.value).toBe(first?.id)
})

describe('errors', () => {
  const whole = trainingGraph(lenet5(), 'cross-entropy')

  test('cut rejects layers that do not exist or are out of order', () => {
    expect(() => cut(whole, ['c4'])).toThrow(/^cut: unknown layer c4 — expected one of c1, .*, out — did you mean c1\?$/)
    expect(() => cut(whole, ['c5', 'c3'])).toThrow('cut: c3 does not come after c5 — expected layers in the order of the model')
  })

  test('micro rejects invalid counts', () => {
    for (const m of [0, 5, 1.5]) expect(() => micro(whole, 4, m)).toThrow(ConfigError)
  })

  test('bucket rejects missing, repeated and unknown parameters', () => {
    const order = backwardOrder(whole)
    for (const buckets of [[order.slice(1)], [order, ['c1.bias']], [order.slice(1), ['c1.offset']], [order, []]]) {
      expect(() => bucket(whole, buckets)).toThrow(ConfigError)
    }
  })
})

test('backwardOrder finishes the last layer first', () => {
  const names = backwardOrder(trainingGraph(lenet5(), 'cross-entropy'))
  expect(names.map((name) => name.split('.')[0])).toEqual(['out', 'out', 'f6', 'f6', 'c5', 'c5', 'c3', 'c3', 'c1', 'c1'])
})

test('buckets give the loss first, and each segment the gradients of its bucket', () => {
  const buckets = [
    ['out.weight', 'out.bias', 'f6.weight', 'f6.bias'],
    ['c5.weight', 'c5.bias'],
    ['c3.weight', 'c3.bias', 'c1.weight', 'c1.bias'],
  ]
  const segments = bucket(trainingGraph(lenet5(), 'cross-entropy'), buckets)
  const results = segments.map(({ graph }) => graph.outputs.map(({ name }) => name).filter((name) => !name.startsWith('edge:')))
  const sorted = (names: readonly string[]): string[] => names.toSorted()
  expect(results.map(sorted)).toEqual(
    buckets.map((names, k) => sorted([...(k === 0 ? ['loss'] : []), ...names.map((name) => `gradient:${name}`)])),
  )
})
