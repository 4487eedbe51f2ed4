import { describe, expect, test } from 'vitest'
import { bindBatch } from '../../graph/bind.ts'
import { GraphBuilder } from '../../graph/builder.ts'
import type { Graph } from '../../graph/graph.ts'
import * as nn from '../../index.ts'
import { u } from '../../../base/rng.ts'
import type { CpuPrecision } from '../choice/driver-plan.ts'
import { findLibrary } from '../onednn/library.ts'
import { compilePartitioned } from './partitioned.ts'
import { trainingGraph } from '../../training-graph.ts'

const library = findLibrary()
const isSupported = !('problem' in library) && library.instructions.bfloat16

/** Rounds to the nearest number with 8 significant bits, and in a tie to the even one. */
function rounded(value: number): number {
  const [bits = 0] = new Uint32Array(Float32Array.of(value).buffer)
  return new Float32Array(Uint32Array.of((bits + 0x7fff + ((bits >>> 16) & 1)) & 0xffff0000).buffer)[0] as number
}

/** Runs a graph on seeded inputs. @param prepare - Changes each float32 input */
async function outputsOf(graph: Graph, precision: CpuPrecision, prepare = (value: number) => value): Promise<Float32Array[]> {
  await using executable = await compilePartitioned(graph, { intraOpThreads: 1, precision, eager: true })
  const inputs = executable.inputs.map(({ name, dtype, length }, i) => {
    if (dtype === 'int32') return [name, Int32Array.from({ length }, (_, j) => j % 7)]
    const isScale = name === 'weight' || name === 'divisor'
    return [name, Float32Array.from({ length }, (_, j) => (isScale ? 1 : prepare(0.2 * (u(8, 1, i, j) - 0.5))))]
  })
  const outputs = executable.outputs.map(({ name, length }) => [name, new Float32Array(length)] as const)
  await executable.bind(Object.fromEntries([...inputs, ...outputs])).run()
  return outputs.map(([, values]) => values)
}

/** The largest difference of any output, relative to the length of that output. */
function distance(got: readonly Float32Array[], expected: readonly Float32Array[]): number {
  const length = (values: Float32Array): number => Math.sqrt(values.reduce((sum, value) => sum + value * value, 0))
  return Math.max(
    ...expected.map((values, k) => length(values.map((value, i) => value - (got[k]?.[i] as number))) / Math.max(1e-4, length(values))),
  )
}

function single(op: string, attrs: object, ...shapes: number[][]): Graph {
  const builder = new GraphBuilder()
  const inputs = shapes.map((shape, i) => builder.input(`x${i}`, shape, 'float32'))
  builder.output('y', builder.add(op as 'add', inputs, attrs as never))
  return builder.build()
}

const window = { stride: [1, 1], padding: [1, 1], dilation: [1, 1], groups: 1 }
const flags = [false, true]

describe.runIf(isSupported)('bfloat16', () => {
  test.each([
    ...flags.flatMap((transposeA) => flags.map((transposeB) => single('matmul', { transposeA, transposeB }, [257, 257], [257, 257]))),
    single('matmul', { transposeA: false, transposeB: true }, [97, 101], [99, 101]),
    single('batchMatmul', { transposeA: false, transposeB: true, factor: 0.3 }, [2, 2, 96, 100], [2, 2, 98, 100]),
    single('conv', window, [2, 17, 5, 6], [20, 17, 3, 3]),
    single('convInputGradient', { ...window, size: [5, 6] }, [20, 17, 3, 3], [2, 20, 5, 6]),
    single('convFilterGradient', { ...window, kernel: [3, 3] }, [2, 17, 5, 6], [2, 20, 5, 6]),
  ])('operator %# rounds its operands, and sums in float32', async (graph) => {
    const got = await outputsOf(graph, 'bfloat16')
    expect(distance(got, await outputsOf(graph, 'float32', rounded))).toBeLessThan(1e-6)
    expect(distance(got, await outputsOf(graph, 'float32'))).toBeGreaterThan(1e-4)
  })

  test('a narrow product and a convolution of colours stay in float32', async () => {
    const narrow = single('matmul', { transposeA: false, transposeB: true }, [128, 128], [10, 128])
    for (const graph of [narrow, single('conv', window, [2, 3, 5, 6], [20, 3, 3, 3])])
      expect(await outputsOf(graph, 'bfloat16')).toEqual(await outputsOf(graph, 'float32'))
  })

  const image = nn.model('image', { x: [16, 6, 6] }, ({ x }) => {
    const first = nn.tanh(nn.batchNorm(nn.conv2d(x, 32, 3, { padding: 1, bias: false })))
    return nn.dense(nn.flatten(nn.conv2d(first, 32, 3, { stride: 2, groups: 2 })), 7)
  })
  test.each([
    ['a transformer', nn.transformerLm({ vocabulary: 7, width: 96, layers: 1, steps: 24 })],
    ['an LSTM', nn.lstmLm({ vocabulary: 7, width: 32, steps: 5 })],
    ['a GRU', nn.gruLm({ vocabulary: 7, width: 32, steps: 5 })],
    ['a convolutional network', image],
  ])('the gradients of %s are close to those in float32', async (_, model) => {
    const graph = bindBatch(trainingGraph(model, 'cross-entropy'), 4)
    const difference = distance(await outputsOf(graph, 'bfloat16'), await outputsOf(graph, 'float32'))
    expect(difference).toBeGreaterThan(0)
    expect(difference).toBeLessThan(0.03)
  })
})
