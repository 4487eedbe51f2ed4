/** Operators that move or sum elements: reshape, transpose, reduceSum, broadcastTo. */
import { ShapeError } from '../../../base/errors.ts'
import { elementsPerSample, formatShape, isBatchDim, plainStrides, type Shape } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { broadcastShapes, broadcastStrides, readStrided, sumTo } from './broadcast.ts'
import { requireFloat } from './elementwise.ts'
import { reduced, unreduced } from './reduce.ts'
import { requireSameShape } from './require-shape.ts'
import { bindShapeAttribute, float32, type OpRule } from './rule.ts'

function countBatch(shape: Shape): number {
  return shape.filter(isBatchDim).length
}

/** The same elements in the same order, with a new shape. */
export const reshape: OpRule<OpAttributes['reshape']> = {
  arity: [1, 1],
  infer(inputs, { shape }, { layer }) {
    const input = inputs[0]
    if (elementsPerSample(input.shape) !== elementsPerSample(shape) || countBatch(input.shape) !== countBatch(shape)) {
      throw new ShapeError(
        `${layer}: the elements do not fit — expected ${elementsPerSample(input.shape)} per sample as in ${formatShape(input.shape)}, got ${formatShape(shape)}`,
        { expected: input.shape, got: shape },
      )
    }
    return { shape, dtype: input.dtype }
  },
  gradient: ({ add, inputs, upstream }) => [add('reshape', [upstream], { shape: inputs[0].shape })],
  bind: bindShapeAttribute,
  lower({ reshape, inputs, attrs }) {
    // In an exported model, the batch dimension is −1.
    const extents = attrs.shape.map((dim) => (isBatchDim(dim) ? -1 : dim))
    return reshape(inputs[0], extents)
  },
  evaluate: ({ inputs }) => inputs[0].data.slice(),
}

/** Dimension d of the result is dimension `permutation[d]` of the input. */
export const transpose: OpRule<OpAttributes['transpose']> = {
  arity: [1, 1],
  infer(inputs, { permutation }, { layer }) {
    const { shape, dtype } = inputs[0]
    const isPermutation = permutation.length === shape.length && [...permutation].sort((a, b) => a - b).every((dim, d) => dim === d)
    if (!isPermutation) {
      throw new ShapeError(`${layer}: not a permutation — expected each of 0 to ${shape.length - 1} once, got [${permutation.join(', ')}]`)
    }
    return { shape: permutation.map((dim) => shape[dim]), dtype }
  },
  gradient: ({ add, upstream, attrs }) => [
    add('transpose', [upstream], { permutation: attrs.permutation.map((_, d) => attrs.permutation.indexOf(d)) }),
  ],
  lower: ({ emit, inputs, attrs }) => emit('Transpose', inputs, { perm: attrs.permutation }),
  evaluate({ inputs: [input], shape, attrs }) {
    const strides = attrs.permutation.map((dim) => plainStrides(input.shape)[dim])
    return readStrided(input.data, shape, strides)
  },
}

/** The sum over `dims`, which are removed. `dims` must be ascending. */
export const reduceSum: OpRule<OpAttributes['reduceSum']> = {
  arity: [1, 1],
  infer(inputs, { dims }, { layer }) {
    requireFloat(inputs, layer)
    const { shape } = inputs[0]
    if (dims.some((dim, i) => dim < 0 || dim >= shape.length || dims.indexOf(dim) !== i)) {
      throw new ShapeError(
        `${layer}: invalid dimensions for the sum — expected distinct dimensions of ${formatShape(shape)}, got [${dims.join(', ')}]`,
      )
    }
    return float32(shape.filter((_, d) => !dims.includes(d)))
  },
  gradient: (context) => [context.add('broadcastTo', [unreduced(context)], { shape: context.inputs[0].shape })],
  lower({ emit, constant, reshape, sumOver, attrs, inputs, inputAs, inputTypes, inputLayouts: [layout] }) {
    const dims = attrs.dims.join()
    // Fast paths for the bias gradients of a tiled convolution and of a transposed dense layer.
    if (typeof layout === 'number' && dims === '0,2,3') {
      const [batch, channels, height, width] = inputTypes[0].shape.map(Number)
      const rows = (batch * height * width) / layout ** 2
      const ones = constant(new Array<number>(rows).fill(1), [1, rows], 'float32')
      return sumOver(reshape(emit('Gemm', [ones, inputAs(0, layout)]), [layout ** 2, channels]), 0)
    }
    if (layout === 'transposed' && dims === '0') return sumOver(inputAs(0, layout), 1)
    return attrs.dims.length === 0 ? emit('Identity', inputs) : sumOver(inputs[0], ...attrs.dims)
  },
  evaluate: (context) => reduced(context, 0, (sum, x) => sum + x),
}

/** Repeats dimensions of size 1, and adds leading dimensions. */
export const broadcastTo: OpRule<OpAttributes['broadcastTo']> = {
  arity: [1, 1],
  infer(inputs, { shape }, { layer }) {
    requireFloat(inputs, layer)
    const input = inputs[0]
    requireSameShape(shape, broadcastShapes(input.shape, shape, layer), layer)
    return float32(shape)
  },
  gradient: (context) => [sumTo(context, context.upstream, context.inputs[0].shape)],
  bind: bindShapeAttribute,
  lower({ emit, inputs, integers, attrs, inputTypes, shapeTensor }) {
    // The input has no batch dimension, so the batch size is read at run time.
    if (countBatch(attrs.shape) !== countBatch(inputTypes[0].shape)) {
      return emit('Expand', [inputs[0], shapeTensor(attrs.shape)])
    }
    return emit('Expand', [inputs[0], integers(attrs.shape.map((dim) => (isBatchDim(dim) ? 1 : dim)))])
  },
  evaluate: ({ inputs: [input], shape }) => readStrided(input.data, shape, broadcastStrides(input.shape, shape)),
}
