/** Mean and maximum over dimensions. */
import { ShapeError } from '../../../base/errors.ts'
import { elementCount, formatShape, isBatchDim, perSample, type Shape, type TensorType } from '../graph.ts'
import type { Value } from '../builder.ts'
import type { OpAttributes } from './attributes.ts'
import { broadcastStrides, forEachElement } from './broadcast.ts'
import { inferFirst, requireFloat } from './elementwise.ts'
import { type EvaluateContext, float32, type GradientContext, type OpRule, type ShapeContext } from './rule.ts'

type Attributes = OpAttributes['reduceMean']

function inferReduced(inputs: readonly TensorType[], { dims }: Attributes, { layer }: ShapeContext): TensorType {
  requireFloat(inputs, layer)
  const { shape } = inputs[0]
  const isUsable = (dim: number, i: number): boolean => dim >= 0 && dim < shape.length && dims.indexOf(dim) === i && !isBatchDim(shape[dim])
  if (dims.length === 0 || !dims.every(isUsable)) {
    throw new ShapeError(
      `${layer}: invalid dimensions to reduce — expected distinct dimensions of ${formatShape(shape)} other than the batch, got [${dims.join(', ')}]`,
    )
  }
  return float32(shape.filter((_, d) => !dims.includes(d)))
}

/** The upstream gradient, in which the reduced dimensions are restored with size 1. */
export function unreduced({ add, inputs, upstream, attrs }: GradientContext<Attributes>): Value {
  return add('reshape', [upstream], { shape: inputs[0].shape.map((dim, d) => (attrs.dims.includes(d) ? 1 : dim)) })
}

/** Strides of the reduced value, read in the order of the input. */
function reducedStrides(from: readonly number[], shape: readonly number[], dims: readonly number[]): number[] {
  const strides = broadcastStrides(shape, shape)
  let next = 0
  return from.map((_, d) => (dims.includes(d) ? 0 : strides[next++]))
}

/** The reference of a reduction. Each element of the result starts as `initial`, and is combined with its input elements in order. */
export function reduced(context: EvaluateContext<Attributes>, initial: number, combine: (sum: number, x: number) => number): Float64Array {
  const { inputs, shape, attrs } = context
  const result = new Float64Array(elementCount(shape)).fill(initial)
  forEachElement(inputs[0].shape, [reducedStrides(inputs[0].shape, shape, attrs.dims)], (element, [offset]) => {
    result[offset] = combine(result[offset], inputs[0].data[element])
  })
  return result
}

function count(shape: Shape, dims: readonly number[]): number {
  return dims.reduce((product, dim) => product * perSample(shape[dim]), 1)
}

/** The mean over `dims`, which are removed and must not include the batch. */
export const reduceMean: OpRule<Attributes> = {
  arity: [1, 1],
  infer: inferReduced,
  gradient(context) {
    const { add, inputs, attrs } = context
    const { shape } = inputs[0]
    const share = add('scale', [unreduced(context)], { factor: 1 / count(shape, attrs.dims) })
    return [add('broadcastTo', [share], { shape })]
  },
  lower: ({ emit, inputs, attrs }) => emit('ReduceMean', inputs, { axes: attrs.dims, keepdims: 0 }),
  evaluate(context) {
    const number = count(context.inputs[0].shape, context.attrs.dims)
    return reduced(context, 0, (mean, x) => mean + x / number)
  },
}

/** The maximum over `dims`, which are removed and must not include the batch. In a tie, every largest element gets the full gradient, or an equal part with `sharesTies`. */
export const reduceMax: OpRule<OpAttributes['reduceMax']> = {
  arity: [1, 1],
  infer: inferReduced,
  gradient({ add, inputs, output, upstream, attrs: { dims, sharesTies } }) {
    const toLargest = (dy: Value): Value => add('reduceMaxGradient', [inputs[0], output, dy], { dims })
    if (!sharesTies) return [toLargest(upstream)]
    const counts = add('reduceSum', [toLargest(add('fill', [], { value: 1, shape: output.shape }))], { dims })
    return [toLargest(add('div', [upstream, add('clip', [counts], { min: 1, max: 2 ** 31 })], {}))]
  },
  lower: ({ emit, inputs, attrs }) => emit('ReduceMax', inputs, { axes: attrs.dims, keepdims: 0 }),
  evaluate: (context) => reduced(context, -Infinity, Math.max),
}

/** Inputs: x, its maximum y over `dims`, dL/dy; value: dy where x = y, else 0. */
export const reduceMaxGradient: OpRule<Attributes> = {
  arity: [3, 3],
  infer: inferFirst,
  lower({ emit, integers, inputs, attrs }) {
    const axes = integers(attrs.dims)
    const [y, dy] = inputs.slice(1).map((name) => emit('Unsqueeze', [name, axes]))
    return emit('Mul', [emit('Cast', [emit('Equal', [inputs[0], y])], { to: 1 }), dy])
  },
  evaluate({ inputs: [x, y, dy], shape, attrs }) {
    const result = new Float64Array(x.data.length)
    forEachElement(shape, [reducedStrides(shape, y.shape, attrs.dims)], (element, [offset]) => {
      if (x.data[element] === y.data[offset]) result[element] = dy.data[offset]
    })
    return result
  },
}
