import { expect, test } from 'vitest'
import * as nn from '../../index.ts'
import { exportOnnx } from '../../onnx/write.ts'
import { compile, type CompileOptions } from '../../runtime/compile.ts'
import { hasLibrary } from '../../runtime/onednn/library.ts'
import { shorten } from '../../shorten.ts'
import { GraphBuilder } from '../builder.ts'
import { backward } from '../grad.ts'
import type { Graph } from '../graph.ts'
import { workingBytes } from '../working-bytes.ts'
import { fuseAttention } from './fuse-attention.ts'
import { trainingGraph, evaluationGraph, inferenceGraph } from '../../training-graph.ts'
import { parameterLength } from '../../parameter.ts'

const isFused = ({ nodes }: Graph): boolean => nodes.some(({ op }) => op === 'attention')

/** The output and the gradients of q, k and v. The mask hides every third key. */
async function resultsOf(forward: Graph, options: Omit<CompileOptions, 'batchSize'> = {}): Promise<number[]> {
  const builder = GraphBuilder.from(forward)
  const y = builder.value(forward.outputs[0].value)
  const wanted = ['q', 'k', 'v'].map((name) => builder.value(name))
  for (const [i, value] of [y, ...backward(y, () => wanted[0], wanted)].entries()) builder.output(`y${i}`, value)
  await using executable = await compile(builder.build(), { batchSize: 2, ...options })
  const arrays = Object.fromEntries(
    [...executable.inputs, ...executable.outputs].map(({ name, length }, n) => [
      name,
      new Float32Array(length).map((_, i) => (name === 'mask' ? Number(i % 3 === 1) : Math.sin(n + i * i))),
    ]),
  )
  await executable.bind(arrays).run()
  return executable.outputs.flatMap(({ name }) => [...arrays[name]])
}

test.each([
  { queries: 1025, keys: 1025, causal: true },
  { queries: 577, keys: 512, causal: false },
])('blocks give the values and gradients of stored scores: %o', async ({ queries, keys, causal }) => {
  const inputs = { q: [2, queries, 3], k: [2, keys, 3], v: [2, keys, 3], mask: [keys] }
  const { graph } = nn.model('long', inputs, ({ q, k, v, mask }) => nn.attend(q, k, v, { causal, keyMask: mask }))
  const [fused, expected] = [fuseAttention(graph), await resultsOf(graph)]
  expect(isFused(fused)).toBe(true)
  const onednn = [1, 2].map((intraOpThreads) => ({ driver: 'onednn', intraOpThreads }) as const)
  for (const options of [{}, ...(hasLibrary() ? onednn : [])]) {
    const got = await resultsOf(fused, options)
    expect(got.reduce((most, value, i) => Math.max(most, Math.abs(value - expected[i])), 0)).toBeLessThan(1e-4)
  }
})

test('memory grows linearly with the length, with both masks and dropout', () => {
  const size = { sourceVocabulary: 5, targetVocabulary: 5, width: 8, layers: 1, dropout: 0.1 }
  const models = [1024, 4096].map((steps) => nn.transformerSeq2seq({ ...size, sourceSteps: steps, targetSteps: steps }))
  for (const graphOf of [trainingGraph, evaluationGraph]) {
    const [short, long] = models.map((model) => workingBytes(graphOf(model, 'cross-entropy'), 1))
    expect(long / short).toBeCloseTo(4, 1)
  }
})

test('a shortened model is fused while it is long, and a file has only standard operators', () => {
  const model = nn.transformerLm({ vocabulary: 5, width: 8, layers: 1, steps: 600 })
  expect([512, 500].map((steps) => isFused(inferenceGraph(shorten(model, steps))))).toEqual([true, false])
  const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  expect(Buffer.from(exportOnnx(model, values)).includes('FusedMatMul')).toBe(false)
})

test('any other bias keeps its scores', () => {
  const { graph } = nn.model('biased', { x: [512, 2], bias: [1, 512] }, ({ x, bias }) => nn.attend(x, x, x, { scoreBias: bias }))
  expect(fuseAttention(graph)).toBe(graph)
})
