/** Sums over the neighbours in a graph, and the modulo operator for hashed embedding tables. */
import { DTypeError, ShapeError } from '../../../base/errors.ts'
import { formatShape } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { requireFloat } from './elementwise.ts'
import { requireNumber, requireRank } from './require-shape.ts'
import { float32, type LowerContext, type OpRule } from './rule.ts'

type Pairs = OpAttributes['neighbourSum']

/**
 * Input: `[batch, nodes, features]`. Row i of the result is the sum of the rows from[e] over all edges e with to[e] = i. This is a product
 * with a sparse adjacency matrix, which is the same for every sample.
 */
export const neighbourSum: OpRule<Pairs> = {
  arity: [1, 1],
  infer(inputs, { from, to }, { layer }) {
    requireFloat(inputs, layer)
    const { shape } = inputs[0]
    requireRank(3, shape, layer, 'batch, nodes, features')
    const nodes = requireNumber(shape[1], layer, 'the number of nodes')
    const isNode = (node: number): boolean => Number.isInteger(node) && node >= 0 && node < nodes
    if (from.length !== to.length || !from.every(isNode) || !to.every(isNode)) {
      throw new ShapeError(`${layer}: invalid edges — expected pairs of nodes below ${nodes} for ${formatShape(shape)}`)
    }
    return float32(shape)
  },
  gradient: ({ add, upstream, attrs: { from, to } }) => [add('neighbourSum', [upstream], { from: to, to: from })],
  lower: (context) => (context.target === 'native' ? lowerNative(context) : lowerPortable(context)),
  evaluate({ inputs: [input], shape, attrs: { from, to } }) {
    const [batch, nodes, width] = shape
    const result = new Float64Array(input.data.length)
    for (let sample = 0; sample < batch; sample++) {
      for (const [pair, node] of to.entries()) {
        const into = (sample * nodes + node) * width
        const out = (sample * nodes + from[pair]) * width
        for (let j = 0; j < width; j++) result[into + j] += input.data[out + j]
      }
    }
    return result
  },
  flopsPerSample: (_, { shape }, { from }) => from.length * Number(shape[2]),
}

/**
 * Gathers the rows and scatter-adds them. On Cora with 16 features, this takes a sixth of the time of a dense product, and half the time of
 * summing padded neighbour lists.
 */
function lowerNative(context: LowerContext<Pairs>): string {
  const { emit, scalar, integers, reshape, inputs, type, attrs } = context
  const [batch, nodes, width] = type.shape.map(Number)
  const { hasLoops, from, to } = withoutLoops(attrs, nodes)
  const x = reshape(inputs[0], [batch * nodes, width])
  const base = hasLoops ? x : emit('Expand', [scalar(0), integers([batch * nodes, width])])
  const repeated = (numbers: readonly number[]): number[] =>
    Array.from({ length: batch }, (_, sample) => numbers.map((node) => sample * nodes + node)).flat()
  return reshape(scatter(context, x, base, repeated(from), repeated(to)), [batch, nodes, width])
}

/** The batch size is dynamic, so the node dimension is moved to the front. */
function lowerPortable(context: LowerContext<Pairs>): string {
  const { emit, scalar, inputs, type, attrs } = context
  const { hasLoops, from, to } = withoutLoops(attrs, Number(type.shape[1]))
  const x = emit('Transpose', [inputs[0]], { perm: [1, 0, 2] })
  const base = hasLoops ? x : emit('Mul', [x, scalar(0)])
  return emit('Transpose', [scatter(context, x, base, from, to)], { perm: [1, 0, 2] })
}

function scatter(context: LowerContext<Pairs>, x: string, base: string, from: readonly number[], to: readonly number[]): string {
  const { emit, integers, constant } = context
  if (from.length === 0) return base
  const rows = emit('Gather', [x, integers(from)], { axis: 0 })
  return emit('ScatterND', [base, constant(to, [to.length, 1], 'int64'), rows], { reduction: 'add' })
}

/** If every node has a self-loop, removes these edges. The sum then starts from the input instead of from zeros. */
function withoutLoops({ from, to }: Pairs, nodes: number): Pairs & { readonly hasLoops: boolean } {
  const loops = new Set<number>()
  const left = from.flatMap((node, pair) => {
    if (node !== to[pair] || loops.has(node)) return [pair]
    loops.add(node)
    return []
  })
  if (loops.size < nodes) return { from, to, hasLoops: false }
  return { from: left.map((pair) => from[pair]), to: left.map((pair) => to[pair]), hasLoops: true }
}

/** The remainder of non-negative int32 values. It lets many ids share the rows of a table. */
export const modulo: OpRule<OpAttributes['modulo']> = {
  arity: [1, 1],
  infer(inputs, { divisor }, { layer }) {
    const { shape, dtype } = inputs[0]
    if (dtype !== 'int32') throw new DTypeError(`${layer}: the input has the wrong dtype — expected int32, got ${dtype}`)
    if (!(Number.isInteger(divisor) && divisor >= 1)) {
      throw new ShapeError(`${layer}: invalid divisor — expected a positive integer, got ${divisor}`)
    }
    return { shape, dtype }
  },
  lower: ({ emit, inputs, constant, attrs }) => emit('Mod', [inputs[0], constant([attrs.divisor], [], 'int32')]),
  evaluate: ({ inputs, attrs }) => inputs[0].data.map((number) => number % attrs.divisor),
}
