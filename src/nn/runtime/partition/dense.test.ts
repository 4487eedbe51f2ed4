import { describe, expect, test } from 'vitest'
import { bindBatch } from '../../graph/bind.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import { elementCount, type Graph } from '../../graph/graph.ts'
import { simplify } from '../../graph/transforms/simplify.ts'
import { mlp } from '../../models/mlp.ts'
import { transformerLm } from '../../models/transformer.ts'
import { trainingGraph } from '../../training-graph.ts'
import { u } from '../../../base/rng.ts'
import { hasLibrary } from '../onednn/library.ts'
import { evaluate } from '../reference.ts'
import { assignSides } from './assign.ts'
import { compilePartitioned } from './partitioned.ts'

/** Values for every input: class indices below `classes`, and ones for the weights and the divisor. */
function feedsOf(graph: Graph, classes: number): Record<string, Float64Array> {
  const draw = (name: string, dtype: string, i: number, j: number): number => {
    if (name === 'weight' || name === 'divisor') return 1
    return dtype === 'int32' ? Math.floor(classes * u(5, 2, i, j)) : Math.fround(u(5, 1, i, j) - 0.5)
  }
  return Object.fromEntries(
    graph.inputs.map(({ name, shape, dtype }, i) => [
      name,
      Float64Array.from({ length: elementCount(shape.map(Number)) }, (_, j) => draw(name, dtype, i, j)),
    ]),
  )
}

async function expectReference(graph: Graph, classes: number): Promise<void> {
  const feeds = feedsOf(graph, classes)
  await using executable = await compilePartitioned(graph, { intraOpThreads: 1, eager: true })
  const arrays = Object.fromEntries([
    ...executable.inputs.map(({ name, dtype }) => {
      const values = feeds[name] ?? []
      return [name, dtype === 'int32' ? Int32Array.from(values) : Float32Array.from(values)]
    }),
    ...executable.outputs.map(({ name, length }) => [name, new Float32Array(length)]),
  ])
  await executable.bind(arrays).run()
  const expected = evaluate(graph, feeds)
  for (const { name } of executable.outputs) {
    const values = expected[name] as Float64Array
    const scale = values.reduce((most, value) => Math.max(most, Math.abs(value)), 1e-3)
    const worst = values.reduce((most, value, i) => Math.max(most, Math.abs((arrays[name]?.[i] as number) - value)), 0)
    expect(worst / scale, name).toBeLessThan(2e-5)
  }
}

function product(m: number, k: number, n: number, transposeA: boolean, transposeB: boolean): Graph {
  const builder = new GraphBuilder()
  const a = builder.input('a', transposeA ? [k, m] : [m, k], 'float32')
  const b = builder.input('b', transposeB ? [n, k] : [k, n], 'float32')
  builder.output('y', builder.add('matmul', [a, b, builder.input('bias', [n], 'float32')], { transposeA, transposeB }))
  return builder.build()
}

const anchors = (graph: Graph): string[] => [...assignSides(graph).sides].filter(([, side]) => side === 'onednn').map(([id]) => id)

describe.runIf(hasLibrary())('dense graphs on oneDNN', () => {
  test('a Transformer model: values and gradients equal the float64 reference', async () => {
    const net = transformerLm({ vocabulary: 11, steps: 5, width: 16, layers: 2, heads: 2 })
    await expectReference(bindBatch(trainingGraph(net, 'cross-entropy'), 3), 11)
  })

  test('a perceptron: values and gradients equal the float64 reference', async () => {
    await expectReference(bindBatch(trainingGraph(mlp([7, 20, 9, 4]), 'cross-entropy'), 6), 4)
  })

  test('a product accumulates into an input, both in place and into another array', async () => {
    const builder = new GraphBuilder()
    const [a, b] = [builder.input('a', [2, 3], 'float32'), builder.input('b', [2, 4], 'float32')]
    const before = builder.input('before', [3, 4], 'float32')
    const own = builder.add('matmul', [a, b], { transposeA: true, transposeB: false })
    builder.output('sum', builder.add('add', [before, own], {}))
    const graph = builder.build()
    expect([...assignSides(graph, { eager: true }).fusions.sumOf.values()]).toEqual([{ id: graph.outputs[0]?.value, input: 'before' }])
    await expectReference(graph, 2)
    await using executable = await compilePartitioned(graph, { intraOpThreads: 1, eager: true })
    const sum = new Float32Array(12).fill(5)
    await executable.bind({ a: new Float32Array(6).fill(1), b: new Float32Array(8).fill(2), before: sum, sum }).run()
    expect(sum).toEqual(new Float32Array(12).fill(9))
  })

  test('an activation may follow such a sum, and a long product is bit-identical to a separate addition', async () => {
    const builder = new GraphBuilder()
    const [x, w] = [builder.input('x', [3, 4], 'float32'), builder.input('w', [4, 4], 'float32')]
    const product = builder.add('matmul', [x, w], { transposeA: false, transposeB: false })
    builder.output('y', builder.add('relu', [builder.add('add', [x, product], {})], {}))
    await expectReference(builder.build(), 2)

    const long = (rows: number): Graph => {
      const sum = new GraphBuilder()
      const [a, b] = [sum.input('a', [rows, 8], 'float32'), sum.input('b', [rows, 9], 'float32')]
      const own = sum.add('matmul', [a, b], { transposeA: true, transposeB: false })
      sum.output('sum', sum.add('add', [sum.input('before', [8, 9], 'float32'), own], {}))
      return sum.build()
    }
    const added = (rows: number): number => assignSides(long(rows), { eager: true }).fusions.sumOf.size
    expect([added(256), added(257)]).toEqual([1, 0])
  })

  test('wide products in all four orientations equal the float64 reference', async () => {
    for (const transposeA of [false, true]) {
      for (const transposeB of [false, true]) {
        for (const [m, k, n] of [
          [3, 5, 2600],
          [3, 2600, 5],
          [2600, 3, 5],
          // With AVX2, these operands are copied with longer rows.
          [128, 3, 512],
        ] as const) {
          await expectReference(product(m, k, n, transposeA, transposeB), 2)
        }
      }
    }
  })

  test('one primitive computes all gradients of a layer norm, and a product applies its activation', () => {
    const norm = simplify(bindBatch(trainingGraph(transformerLm({ vocabulary: 11, steps: 5, width: 16, layers: 1 }), 'cross-entropy'), 3))
    const { fusions } = assignSides(norm, { eager: true })
    const opOf = (id: string): string | undefined => norm.nodes.find((node) => node.id === id)?.op
    const companions = norm.nodes
      .filter((node) => node.op === 'layerNormGradient')
      .map((node) => (fusions.companionsOf.get(node.id) ?? []).map(opOf).sort())
    expect(companions).toEqual(new Array(3).fill(['layerNormGainGradient', 'reduceSum']))
    const dense = simplify(bindBatch(trainingGraph(mlp([7, 20, 9, 4]), 'cross-entropy'), 6))
    expect([...assignSides(dense, { eager: true }).fusions.activationOf.values()].map(({ op }) => op)).toEqual(['relu', 'relu'])
  })

  test('a loss and its gradient share one softmax, and are exact for extreme logits and ignored rows', async () => {
    const builder = new GraphBuilder()
    const scores = builder.input('scores', [5, 4], 'float32')
    const loss = [
      scores,
      builder.input('target', [5], 'int32'),
      builder.input('weight', [5], 'float32'),
      builder.input('divisor', [], 'float32'),
    ]
    builder.output('loss', builder.add('softmaxCrossEntropy', loss, {}))
    builder.output('gradient', builder.add('softmaxCrossEntropyGradient', loss, {}))
    const graph = builder.build()
    expect(assignSides(graph, { eager: true }).fusions.absorbed.size).toBe(1)
    const arrays = {
      // The probability of the first row's target underflows in float32, but its logarithm must still be −180.
      scores: Float32Array.of(-90, 90, 0, 0, 1, 2, 3, 4, 80, 0, 0, -80, 5, 6, 7, 8, 0.5, 0.25, 0, -0.25),
      target: Int32Array.of(0, 3, 3, -1, 1),
      weight: Float32Array.of(1, 2, 1, 1, 0.5),
      divisor: Float32Array.of(2),
    }
    const expected = evaluate(graph, Object.fromEntries(Object.entries(arrays).map(([name, values]) => [name, Float64Array.from(values)])))
    const made = { loss: new Float32Array(1), gradient: new Float32Array(20) }
    await using executable = await compilePartitioned(graph, { intraOpThreads: 1, eager: true })
    const bound = executable.bind({ ...arrays, ...made })
    for (let run = 0; run < 2; run++) {
      await bound.run()
      expect(made.loss[0]).toBeCloseTo((expected['loss'] as Float64Array)[0] as number, 4)
      for (const [i, value] of (expected['gradient'] as Float64Array).entries()) expect(made.gradient[i]).toBeCloseTo(value, 6)
    }
    expect([...made.gradient.subarray(12, 16)]).toEqual([0, 0, 0, 0])
  })

  test('a loss over several blocks of rows adds the bias of the last layer, unless the logits are an output', async () => {
    const graph = simplify(bindBatch(trainingGraph(mlp([3, 4001]), 'cross-entropy'), 37))
    const { lossOf } = assignSides(graph, { eager: true }).fusions
    expect(lossOf.size).toBe(1)
    const [value = ''] = lossOf.keys()
    const withLogits: Graph = { ...graph, outputs: [...graph.outputs, { name: 'logits', value, shape: [37, 4001], dtype: 'float32' }] }
    expect(assignSides(withLogits, { eager: true }).fusions.lossOf.size).toBe(0)
    for (const each of [graph, withLogits]) await expectReference(each, 4001)
  })

  test.each([4, -2])('rejects a target that is not a class: %i', async (target) => {
    const builder = new GraphBuilder()
    const loss = [builder.input('scores', [2, 4], 'float32'), builder.input('target', [2], 'int32')]
    loss.push(builder.input('weight', [2], 'float32'), builder.input('divisor', [], 'float32'))
    builder.output('gradient', builder.add('softmaxCrossEntropyGradient', loss, {}))
    await using executable = await compilePartitioned(builder.build(), { intraOpThreads: 1, eager: true })
    const arrays = {
      scores: new Float32Array(8),
      weight: Float32Array.of(1, 1),
      divisor: Float32Array.of(1),
      gradient: new Float32Array(8),
    }
    await expect(executable.bind({ ...arrays, target: Int32Array.of(1, target) }).run()).rejects.toThrow(
      `target ${target} of row 1 is not a class — expected 0 to 3`,
    )
  })

  test.each(['copied', 'packed', 'onnxruntime'] as const)('a measured product uses the chosen formulation: %s', async (formulation) => {
    const graph = product(256, 256, 256, false, true)
    const key = 'matmul 256×256 · 256×256ᵀ + bias'
    const products = { [key]: formulation }
    expect(assignSides(graph, { products }).sides.get(graph.nodes[0]?.id ?? '')).toBe(
      formulation === 'onnxruntime' ? 'onnxruntime' : 'onednn',
    )
    await using executable = await compilePartitioned(graph, { intraOpThreads: 1, products })
    const feeds = feedsOf(graph, 2)
    const arrays = Object.fromEntries(Object.entries(feeds).map(([name, values]) => [name, Float32Array.from(values)]))
    const y = new Float32Array(256 * 256)
    await executable.bind({ ...arrays, y }).run()
    const expected = evaluate(graph, feeds)['y'] as Float64Array
    expect(Math.max(...expected.map((value, i) => Math.abs(value - (y[i] as number))))).toBeLessThan(1e-4)
    expect(executable.plan).toEqual({ driver: 'onednn', products })
  })

  test('only large products move to oneDNN', () => {
    expect(anchors(product(32, 64, 64, false, true))).toEqual([])
    expect(anchors(product(256, 256, 256, false, true))).toHaveLength(1)
    expect(anchors(bindBatch(trainingGraph(mlp([4, 64, 64, 2]), 'cross-entropy'), 32))).toEqual([])
  })
})
