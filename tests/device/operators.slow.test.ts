/** Every operator on XLA's CPU plugin, against the float64 reference. */
import { afterAll, describe, expect, it } from 'vitest'
import { GraphBuilder, type Graph } from '../../dist/nn/graph/index.js'
import { DeviceProgram, emptyArrays, Mirror, openDevice } from '../../dist/nn/runtime/device/for-scripts.js'
import { limits, operatorErrors, wideAttentions } from '../../scripts/check-gpu/operators.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { kernelsFor } from '../../src/base/kernels/load.ts'
import { Segment } from '../../src/base/memory/segment.ts'
import { drawMask, maskInputs } from '../../src/nn/runtime/device/hlo/dropout.ts'
import { type Case, use } from '../operator-cases/case.ts'
import { cases } from '../operator-cases/index.ts'
import { fc } from '../property.ts'
import { lacksPlugins } from './plugins.ts'

const batchSize = 3
type Arrays = Record<string, ArrayLike<number>>

describe.skipIf(lacksPlugins())('on the device', () => {
  let opened: Mirror | undefined
  const mirror = (): Mirror => (opened ??= new Mirror(openDevice({ worker: 1 })))
  afterAll(() => opened?.close())

  function run(graph: Graph, inputs: Arrays, options = {}): Arrays {
    using program = DeviceProgram.of(graph, { mirror: mirror(), batchSize, ...options })
    const outputs = emptyArrays(program.signature.outputs)
    program.bind({ ...inputs, ...outputs } as never).run()
    return outputs
  }

  function expectReference(some: readonly Case[], precision: keyof typeof limits = 'float32'): void {
    for (const [title, error] of operatorErrors(mirror(), some, precision)) expect(error, title).toBeLessThan(limits[precision])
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

  it('attention in bfloat16 equals the reference', () => {
    expectReference(wideAttentions, 'bfloat16')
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
