/** Compares operators and their gradients on a device with the float64 reference: `node operators.ts PRECISION PART PARTS`. It prints JSON. */
import { bindBatch, grad, GraphBuilder, ops, type Value } from '../../dist/nn/graph/index.js'
import { seeded } from '../../benchmarks/gpu/files/random.ts'
import { DeviceProgram, emptyArrays, evaluate, interfaceOf, Mirror, openDevice } from '../../dist/nn/runtime/device/for-scripts.js'
import { type Case, use } from '../../tests/operator-cases/case.ts'
import { cases } from '../../tests/operator-cases/index.ts'
import { relativeError } from './compare.ts'

/** The largest relative error for each precision. */
export const limits = { float32: 1e-5, tf32: 3e-3, bfloat16: 3e-2 }
type Precision = keyof typeof limits

const batchSize = 3

const heads = (tokens: number) => ['batch', 2, tokens, 16] as const
const attention = (causal: boolean, queries: number, keys: number, ...bias: Case['inputs']): Case =>
  use('attention', { causal }, [heads(queries), heads(keys), heads(keys), ...bias], undefined, [0, 1, 2])

/** The forms of cuDNN's attention: with and without each mask, of odd lengths, and between two texts. */
export const wideAttentions = [
  attention(true, 40, 40),
  attention(true, 7, 7),
  attention(false, 33, 9),
  attention(false, 10, 24, ['batch', 2, 1, 24]),
  attention(true, 12, 12, ['batch', 2, 1, 12]),
]

/**
 * Compiling takes most of the time, so the cases and their gradients share one graph.
 * @returns the relative error of each value and gradient, by its title
 */
export function operatorErrors(mirror: Mirror, some: readonly Case[], precision: Precision = 'float32'): [string, number][] {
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
    if (ops[op].gradient && value.dtype === 'float32' && wanted.length > 0)
      for (const [at, gradient] of grad(builder, weightedSum(value, `weights${n}`), wanted).entries())
        builder.output(`gradient ${at} of ${title}`, gradient)
  }
  const [graph, rng] = [builder.build(), seeded(1)]
  const bound = bindBatch(graph, batchSize)
  const inputs = interfaceOf(bound).inputs.map(({ name, dtype, length }) => {
    const values = Array.from({ length }, () => (draws.get(name) ?? Number)(rng()))
    return [name, dtype === 'int32' ? Int32Array.from(values) : Float32Array.from(values)] as const
  })
  using program = DeviceProgram.of(graph, { mirror, batchSize, precision })
  const found = emptyArrays(program.signature.outputs)
  program.bind({ ...Object.fromEntries(inputs), ...found }).run()
  const expected = evaluate(bound, Object.fromEntries(inputs.map(([name, values]) => [name, Float64Array.from(values)])))
  return graph.outputs.map(({ name }) => [name, relativeError([1, ...found[name]], [1, ...expected[name]])])
}

function weightedSum(value: Value, name: string): Value {
  const { builder, shape } = value
  const weighted = builder.add('mul', [value, builder.input(name, shape, 'float32')], {})
  return shape.length === 0 ? weighted : builder.add('reduceSum', [weighted], { dims: shape.map((_, dim) => dim) })
}

/** Only products depend on the precision. The sums that a case gives to the gradient of attention are random, and cuDNN computes its own. */
function casesOf(precision: Precision): Case[] {
  const multiplies = ({ op }: Case): boolean => /matmul|conv|lstm|gru|^attention$/i.test(op)
  return [...cases, ...wideAttentions].filter((each) => precision === 'float32' || multiplies(each))
}

if (import.meta.main) {
  const [precision, part, parts] = process.argv.slice(2) as [Precision, string, string]
  const own = casesOf(precision).filter((_, at) => at % Number(parts) === Number(part))
  const mirror = new Mirror(openDevice({ worker: 0 }))
  const groups = Map.groupBy(own, (_, at) => Math.floor(at / 12)).values()
  console.log(JSON.stringify({ cases: own.length, errors: [...groups].flatMap((some) => operatorErrors(mirror, some, precision)) }))
}
