import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, test } from 'vitest'
import { GraphBuilder } from '../graph/builder.ts'
import { bindShape, elementCount, type Graph } from '../graph/graph.ts'
import { cut } from '../graph/transforms/cut.ts'
import { arrayConstructor, type NumericArray } from '../../base/memory/dtype.ts'
import { lenet5 } from '../models/lenet5.ts'
import { trainingGraph } from '../training-graph.ts'
import { u } from '../../base/rng.ts'
import { compile } from './compile.ts'
import { hasLibrary } from './onednn/library.ts'
import type { Bound, Executable } from './executable.ts'
import type { ArenaKind } from './ort.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

const drivers = hasLibrary() ? (['onnxruntime', 'onednn'] as const) : (['onnxruntime'] as const)

/** relu(x · w). For oneDNN, the product is a convolution. */
function smallGraph(driver: (typeof drivers)[number]): Graph {
  const builder = new GraphBuilder()
  const isImage = driver === 'onednn'
  const x = builder.input('x', isImage ? ['batch', 16, 8, 8] : ['batch', 16], 'float32')
  const w = builder.input('w', isImage ? [16, 16, 3, 3] : [16, 16], 'float32')
  const product = isImage
    ? builder.add('conv', [x, w], { stride: [1, 1], padding: [1, 1], dilation: [1, 1], groups: 1 })
    : builder.add('matmul', [x, w], { transposeA: false, transposeB: false })
  builder.output('y', builder.add('relu', [product], {}))
  return builder.build()
}

function inputsOf(graph: Graph, batchSize: number): Record<string, NumericArray> {
  return Object.fromEntries(
    graph.inputs.map(({ name, shape, dtype }, i) => {
      const array = new (arrayConstructor(dtype))(elementCount(bindShape(shape, batchSize)))
      return [name, array.map((_, j) => (dtype === 'int32' ? Math.floor(10 * u(1, 1, i, j)) : u(1, 1, i, j) / 5 - 0.1)) as NumericArray]
    }),
  )
}

/** Allocates the missing output arrays, and binds all executables. */
function bindAll(executables: readonly Executable[], arrays: Record<string, NumericArray>): Bound[] {
  return executables.map((executable) => {
    for (const { name, dtype, length } of executable.outputs) arrays[name] ??= new (arrayConstructor(dtype))(length)
    return executable.bind(arrays)
  })
}

describe.each(drivers)('%s', (driver) => {
  test('compiling and closing thousands of executables does not grow the process', { timeout: 240_000 }, async () => {
    const graph = smallGraph(driver)
    const arrays = { ...inputsOf(graph, 2), y: new Float32Array(2 * 1024) }
    const residentAfter = async (count: number): Promise<number> => {
      for (let i = 0; i < count; i++) {
        await using executable = await compile(graph, { batchSize: 2, driver })
        arrays.y = arrays.y.subarray(0, executable.outputs[0]?.length)
        await executable.bind(arrays).run()
      }
      collect()
      return process.memoryUsage().rss
    }
    let resident = await residentAfter(1_500)
    const grown = async (): Promise<number> => {
      const before = resident
      resident = await residentAfter(5_000)
      return (resident - before) / 2 ** 20
    }
    // A leak of 4 KiB each would add 20 MiB. Uncollected garbage would not cause growth in both rounds.
    const most = 16
    expect((await grown()) < most || (await grown()) < most).toBe(true)
  })

  test('executables with shared memory give the same results, even if a larger one is compiled later', async () => {
    const whole = trainingGraph(lenet5(), 'cross-entropy')
    const segments = cut(whole, ['c3', 'c5', 'f6']).segments.map(({ graph }) => graph)
    const resultsOf = async (arena: ArenaKind): Promise<Record<string, NumericArray>> => {
      const arrays = inputsOf(whole, 4)
      const executables: Executable[] = []
      try {
        // The last segments are the smallest and are compiled first, so the shared memory must grow.
        for (const graph of segments.toReversed()) {
          const executable = await compile(graph, { batchSize: 4, driver, arena })
          executables.unshift(executable)
          for (const { name, dtype, length } of executable.inputs) arrays[name] ??= new (arrayConstructor(dtype))(length)
          for (const bound of bindAll([executable], arrays)) await bound.run()
        }
        const steps = bindAll(executables, arrays)
        for (let step = 0; step < 3; step++) for (const bound of steps) await bound.run()
        return arrays
      } finally {
        for (const executable of executables) await executable.close()
      }
    }
    const [own, shared] = [await resultsOf('own'), await resultsOf('shared')]
    for (const { name } of whole.outputs) {
      expect(
        own[name]?.some((value) => value !== 0),
        name,
      ).toBe(true)
      expect(shared[name], name).toEqual(own[name])
    }
    expect(await resultsOf('none')).toEqual(own)
  })
})
