/** Every operator on XLA's CPU plugin, against the float64 reference. */
import { afterAll, describe, expect, it } from 'vitest'
import { groupBy } from '../../src/base/group-by.ts'
import { kernelsFor } from '../../src/base/kernels/load.ts'
import { Segment } from '../../src/base/memory/segment.ts'
import { u } from '../../src/base/rng.ts'
import { bindBatch } from '../../src/nn/graph/bind.ts'
import { GraphBuilder, type Value } from '../../src/nn/graph/builder.ts'
import { grad } from '../../src/nn/graph/grad.ts'
import type { Graph } from '../../src/nn/graph/graph.ts'
import { ruleOf } from '../../src/nn/graph/ops/table.ts'
import { interfaceOf } from '../../src/nn/runtime/bind-buffers.ts'
import { drawMask, maskInputs } from '../../src/nn/runtime/device/hlo/dropout.ts'
import { DeviceProgram } from '../../src/nn/runtime/device/device-program.ts'
import { Mirror } from '../../src/nn/runtime/device/mirror.ts'
import { openDevice } from '../../src/nn/runtime/device/open-device.ts'
import { evaluate } from '../../src/nn/runtime/reference.ts'
import { type Case, use } from '../operator-cases/case.ts'
import { cases } from '../operator-cases/index.ts'
import { fc } from '../property.ts'
import { lacksPlugins, relativeError } from './plugins.ts'

const batchSize = 3
type Arrays = Record<string, Float32Array | Int32Array>

describe.skipIf(lacksPlugins())('on the device', () => {
  let opened: Mirror | undefined
  afterAll(() => opened?.close())

  function run(graph: Graph, inputs: Arrays, options = {}): Arrays {
    opened ??= new Mirror(openDevice({ worker: 1 }))
    const mirror = opened
    using program = DeviceProgram.of(graph, { mirror, batchSize, ...options })
    const outputs = Object.fromEntries(
      program.signature.outputs.map(({ name, dtype, length }) => [
        name,
        dtype === 'int32' ? new Int32Array(length) : new Float32Array(length),
      ]),
    )
    program.bind({ ...inputs, ...outputs } as never).run()
    return outputs
  }

  /** Compiling takes most of the time, so the cases and their gradients share one graph. */
  function expectReference(some: readonly Case[]): void {
    const builder = new GraphBuilder()
    const draws = new Map<string, (share: number) => number>()
    for (const [n, { op, attrs, inputs, range: [low, high] = [-1, 1], differentiate }] of some.entries()) {
      const values = inputs.map((input, at) => {
        draws.set(`x${n}.${at}`, (share) => ('shape' in input ? Math.floor(share * input.classes) : low + (high - low) * share))
        return builder.input(`x${n}.${at}`, 'shape' in input ? input.shape : input, 'shape' in input ? 'int32' : 'float32')
      })
      const title = `${n}: ${op} ${JSON.stringify(attrs).slice(0, 120)} ${JSON.stringify(inputs)}`
      const value = builder.add(op, values, attrs as never)
      builder.output(title, value)
      const wanted = values.filter(({ dtype }, at) => differentiate?.includes(at) ?? dtype === 'float32')
      if (ruleOf(op).gradient && value.dtype === 'float32' && wanted.length > 0)
        for (const [at, gradient] of grad(builder, weightedSum(value, `weights${n}`), wanted).entries())
          builder.output(`gradient ${at} of ${title}`, gradient)
    }
    const graph = bindBatch(builder.build(), batchSize)
    const inputs = interfaceOf(graph).inputs.map(({ name, dtype, length }, stream) => {
      const values = Array.from({ length }, (_, at) => (draws.get(name) ?? Number)(u(1, stream, 0, at)))
      return [name, dtype === 'int32' ? Int32Array.from(values) : Float32Array.from(values)] as const
    })
    const found = run(graph, Object.fromEntries(inputs))
    const expected = evaluate(graph, Object.fromEntries(inputs.map(([name, values]) => [name, Float64Array.from(values)])))
    for (const { name } of graph.outputs) expect(relativeError([1, ...found[name]!], [1, ...expected[name]!]), name).toBeLessThan(1e-5)
  }

  function weightedSum(value: Value, name: string): Value {
    const { builder, shape } = value
    const weighted = builder.add('mul', [value, builder.input(name, shape, 'float32')], {})
    return shape.length === 0 ? weighted : builder.add('reduceSum', [weighted], { dims: shape.map((_, dim) => dim) })
  }

  it.each(groupBy(cases, ({ op }) => op).map((own) => [own[0]!.op, own] as const))('%s and its gradients equal the reference', (_, own) => {
    expectReference(own)
  })

  const pairOf = (min: number, max: number) => fc.tuple(fc.integer({ min, max }), fc.integer({ min, max }))
  const windows = fc.record({
    size: pairOf(7, 11),
    kernel: pairOf(1, 4),
    stride: pairOf(1, 3),
    padding: pairOf(0, 2),
    dilation: pairOf(1, 2),
  })

  it('convolutions of random shapes equal the reference', async () => {
    const drawn = await fc.sample(fc.tuple(windows, fc.integer({ min: 1, max: 3 }), pairOf(1, 3)), { numRuns: 24 })
    expectReference(
      drawn.map(([{ size, kernel, ...window }, groups, [depth, filters]]) =>
        use('conv', { ...window, groups }, [['batch', groups * depth, ...size], [groups * filters, depth, ...kernel], [groups * filters]]),
      ),
    )
  })

  it.each(['maxPool', 'avgPool'] as const)('%s of random shapes equals the reference', async (op) => {
    const fitted = (await fc.sample(windows, { numRuns: 16 })).map(({ size, kernel, stride, padding }) => {
      const border = padding.map((extent, dim) => Math.min(extent, kernel[dim]! >> 1))
      return use(op, { kernel, stride, padding: border }, [['batch', 2, ...size]])
    })
    expectReference(fitted)
  })

  it.each([false, true])('attention with several blocks of queries equals the reference, causal: %s', (causal) => {
    const rows = ['batch', 1, 257, 2] as const
    expectReference([{ ...use('attention', { causal }, [rows, rows, rows, ['batch', 1, 1, 257]]), differentiate: [0, 1, 2] }])
  })

  it('an id outside its table is an error', () => {
    const builder = new GraphBuilder()
    builder.output(
      'rows',
      builder.add('embedding', [builder.input('table', [2, 1], 'float32'), builder.input('ids', ['batch'], 'int32')], {}),
    )
    const attempt = () => run(builder.build(), { table: Float32Array.of(5, 6), ids: Int32Array.of(1, 2, 0) })
    expect(attempt).toThrow(/an id is out of range — expected 0 to 1, got 2/)
  })

  it.each([undefined, { start: 7, length: 7, stride: 21 }])('dropout draws the bits of the CPU, with the part %j', (part) => {
    const [width, keep, stream, key] = [42, 0.7, 101, Int32Array.of(-5, 9)]
    using segment = Segment.create(4096, 'masks')
    const [rows, whole] = [segment.allocate('int32', batchSize, 'rows'), segment.allocate('float32', batchSize * width, 'mask')]
    rows.set([0, 70_000, 3])
    kernelsFor(segment).dropoutMask(key[0]!, stream, key[1]!, rows, width, keep, whole)
    const expected = whole.filter((_, at) => !part || Math.floor((at % part.stride) / part.length) === 1)
    const builder = new GraphBuilder()
    builder.output('drawn', builder.input('mask', ['batch', expected.length / batchSize], 'float32'))
    const mask = { stream, keep, part }
    expect(run(builder.build(), { [maskInputs.rows]: rows, [maskInputs.key]: key }, { masks: { mask } })['drawn']).toEqual(expected)
    expect(drawMask(mask, expected.length, rows, key)).toEqual(expected)
  })
})
