/** Mean and maximum over dimensions. */
import { ShapeError } from '../../../base/errors.ts'
import { formatShape, isBatchDim, perSample, type Shape, type TensorType } from '../graph.ts'
import type { Value } from '../builder.ts'
import type { OpAttributes } from './attributes.ts'
import { broadcastStrides, forEachElement } from './broadcast.ts'
import { inferFirst, requireFloat } from './elementwise.ts'
import { float32, type GradientContext, type OpRule, type ReferenceTensor, type ShapeContext } from './rule.ts'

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

/** Restores the reduced dimensions with size 1. */
function kept({ add, inputs }: Pick<GradientContext<Attributes>, 'add' | 'inputs'>, value: Value, { dims }: Attributes): Value {
  const { shape } = inputs[0] as TensorType
  return add('reshape', [value], { shape: shape.map((dim, d) => (dims.includes(d) ? 1 : dim)) })
}

/** Strides of the reduced value, read in the order of the input. */
export function reducedStrides(from: readonly number[], shape: readonly number[], dims: readonly number[]): number[] {
  const strides = broadcastStrides(shape, shape)
  let next = 0
  return from.map((_, d) => (dims.includes(d) ? 0 : strides[next++]))
}

function count(shape: Shape, dims: readonly number[]): number {
  return dims.reduce((product, dim) => product * perSample(shape[dim]), 1)
}

/** The mean over `dims`, which are removed and must not include the batch. */
export const reduceMean: OpRule<Attributes> = {
  arity: [1, 1],
  infer: inferReduced,
  gradient(context) {
    const { add, inputs, upstream, attrs } = context
    const { shape } = inputs[0] as TensorType
    const share = add('scale', [kept(context, upstream, attrs)], { factor: 1 / count(shape, attrs.dims) })
    return [add('broadcastTo', [share], { shape })]
  },
  lower: ({ emit, inputs, attrs }) => emit('ReduceMean', inputs, { axes: attrs.dims, keepdims: 0 }),
  evaluate({ inputs, shape, attrs }) {
    const input = inputs[0]
    const result = new Float64Array(shape.reduce((product, dim) => product * dim, 1))
    const number = count(input.shape, attrs.dims)
    forEachElement(input.shape, [reducedStrides(input.shape, shape, attrs.dims)], (element, [offset]) => {
      result[offset] = result[offset] + input.data[element] / number
    })
    return result
  },
}

/** The maximum over `dims`, which are removed and must not include the batch. In a tie, every largest element gets the full gradient. */
export const reduceMax: OpRule<Attributes> = {
  arity: [1, 1],
  infer: inferReduced,
  gradient({ add, inputs, output, upstream, attrs }) {
    return [add('reduceMaxGradient', [inputs[0], output, upstream], attrs)]
  },
  lower: ({ emit, inputs, attrs }) => emit('ReduceMax', inputs, { axes: attrs.dims, keepdims: 0 }),
  evaluate({ inputs, shape, attrs }) {
    const input = inputs[0]
    const result = new Float64Array(shape.reduce((product, dim) => product * dim, 1)).fill(-Infinity)
    forEachElement(input.shape, [reducedStrides(input.shape, shape, attrs.dims)], (element, [offset]) => {
      result[offset] = Math.max(result[offset], input.data[element])
    })
    return result
  },
}

/** Inputs: x, its maximum y over `dims`, dL/dy; value: dy where x = y, else 0. */
export const reduceMaxGradient: OpRule<Attributes> = {
  arity: [3, 3],
  infer: inferFirst,
  lower({ emit, inputs, constant, attrs }) {
    const axes = constant(attrs.dims, [attrs.dims.length], 'int64')
    const [y, dy] = inputs.slice(1).map((name) => emit('Unsqueeze', [name, axes])) as [string, string]
    return emit('Mul', [emit('Cast', [emit('Equal', [inputs[0], y])], { to: 1 }), dy])
  },
  evaluate({ inputs, shape, attrs }) {
    const [x, y, dy] = inputs as [ReferenceTensor, ReferenceTensor, ReferenceTensor]
    const result = new Float64Array(x.data.length)
    forEachElement(shape, [reducedStrides(shape, y.shape, attrs.dims)], (element, [offset]) => {
      if (x.data[element] === y.data[offset]) result[element] = dy.data[offset]
    })
    return result
  },
}
