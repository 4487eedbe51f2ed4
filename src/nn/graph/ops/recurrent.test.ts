import { describe, expect, test } from 'vitest'
import type { F32, I32 } from '../../../base/memory/dtype.ts'
import * as nn from '../../index.ts'
import { u } from '../../../base/rng.ts'
import { compile } from '../../runtime/compile.ts'
import { hasLibrary } from '../../runtime/onednn/library.ts'
import { compilePartitioned } from '../../runtime/partition/partitioned.ts'
import { bindBatch } from '../bind.ts'
import { GraphBuilder, type Value } from '../builder.ts'
import type { Graph } from '../graph.ts'
import { bucket } from '../transforms/bucket.ts'
import { trainingGraph } from '../../training-graph.ts'

const model = (kind: 'lstm' | 'gru', hasState: boolean): nn.Model =>
  nn.model(kind, { tokens: { shape: [4], dtype: 'int32' } }, ({ tokens }) => {
    const h = nn.embedding(tokens, 11, 5, { name: 'words' })
    // The state comes from another layer, so that it has a gradient.
    const layer = kind === 'lstm' ? nn.lstm : nn.gru
    const first = layer(h, 6, { name: 'first' })
    const second = layer(h, 6, { name: 'second', ...(hasState ? { state: first.state } : {}) })
    return nn.dense(nn.rows(nn.add(first.sequence, second.sequence)), 7, { name: 'out' })
  })

type Values = Record<string, F32 | I32>

type Driver = 'onnxruntime' | 'onednn' | 'reference'

async function run(graph: Graph, values: Values, batchSize: number, driver: Driver = 'onnxruntime'): Promise<void> {
  // oneDNN is used for layers this small only with `eager`.
  await using executable =
    driver === 'onednn'
      ? await compilePartitioned(bindBatch(graph, batchSize), { intraOpThreads: 1, eager: true })
      : await compile(graph, { batchSize, driver })
  for (const { name, length, dtype } of executable.inputs) {
    const draw = (_: unknown, i: number): number => u(1, 3, name.length, i)
    values[name] ??=
      dtype === 'int32'
        ? Int32Array.from({ length }, (_, i) => Math.floor(7 * draw(_, i)))
        : Float32Array.from({ length }, (_, i) => draw(_, i) - 0.5)
  }
  for (const { name, length } of executable.outputs) values[name] = new Float32Array(length)
  await executable.bind(values).run()
}

test.runIf(hasLibrary()).each(['lstm', 'gru'] as const)('%s: gates with different weights are not reused from the layer', async (kind) => {
  const builder = new GraphBuilder()
  const [steps, hidden, gates] = [3, 5, kind === 'lstm' ? 4 : 3]
  const projected = builder.input('projected', [steps, 'batch', gates * hidden], 'float32')
  const [one, other] = ['one', 'other weights'].map((name) => builder.input(name, [gates * hidden, hidden], 'float32')) as [Value, Value]
  const bias = kind === 'gru' ? [builder.input('bias', [hidden], 'float32')] : []
  const value = builder.add(kind, [projected, one, ...bias], {})
  builder.output('value', value)
  builder.output('gates', builder.add(`${kind}Gates`, [projected, other, ...bias, value], {}))
  const [ours, expected]: [Values, Values] = [{}, {}]
  await run(builder.build(), ours, 2, 'onednn')
  await run(builder.build(), expected, 2, 'reference')
  const right = expected['gates'] as Float32Array
  for (const [i, gate] of (ours['gates'] as Float32Array).entries()) expect(gate).toBeCloseTo(right[i], 5)
})

describe.each([
  ['lstm', false],
  ['lstm', true],
  ['gru', false],
  ['gru', true],
] as const)('%s, initial state from another layer: %s', (kind, hasState) => {
  const graph = trainingGraph(model(kind, hasState), 'cross-entropy')

  test.each(hasLibrary() ? (['onnxruntime', 'onednn'] as const) : (['onnxruntime'] as const))(
    'loss and gradients on %s match the float64 reference',
    async (driver) => {
      const [ours, expected]: [Values, Values] = [{}, {}]
      await run(graph, ours, 3, driver)
      await run(graph, expected, 3, 'reference')
      for (const { name } of graph.outputs) {
        const [got, right] = [ours[name] as Float32Array, expected[name] as Float32Array]
        const largest = Math.max(...right.map(Math.abs))
        expect(largest, name).toBeGreaterThan(1e-4)
        expect(Math.max(...got.map((value, i) => Math.abs(value - right[i]))) / largest, name).toBeLessThan(1e-5)
      }
    },
  )

  // ONNX Runtime uses a different kernel for products with one row.
  test.each([1, 3])('a gradient in a separate segment is bit-identical: batch %i', async (batchSize) => {
    const whole: Values = {}
    await run(graph, whole, batchSize)
    const rest = model(kind, hasState)
      .parameters.map(({ name }) => name)
      .filter((name) => !name.startsWith('out.'))
    const pieces: Values = {}
    for (const segment of bucket(graph, [['out.weight', 'out.bias'], rest.slice(1), rest.slice(0, 1)]))
      await run(segment.graph, pieces, batchSize)
    for (const { name } of graph.outputs) expect(pieces[name], name).toEqual(whole[name])
  })
})
