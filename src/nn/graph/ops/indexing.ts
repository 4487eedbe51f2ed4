/** Operators that compute or follow positions along one dimension, which is not the batch. Negative positions count from the end. */
import { DTypeError, ShapeError } from '../../../base/errors.ts'
import { upTo } from '../../../base/up-to.ts'
import { elementCount, plainStrides, type TensorType, withExtent } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { forEachElement } from './broadcast.ts'
import { requireFloat } from './elementwise.ts'
import { requireNumber, requireSameShape } from './require-shape.ts'
import { float32, type OpRule, type ReferenceTensor } from './rule.ts'

function requirePositions([x, positions]: readonly TensorType[], dim: number, layer: string): void {
  requireFloat([x], layer)
  if (positions.dtype !== 'int32')
    throw new DTypeError(`${layer}: the positions have the wrong dtype — expected int32, got ${positions.dtype}`)
  requireNumber(x.shape[dim], layer, 'the indexed dimension')
  requireSameShape(x.shape.with(dim, positions.shape[dim]), positions.shape, layer)
}

/** Visits each position with the offset that it names in a tensor of `shape`. */
function follow(positions: ReferenceTensor, shape: readonly number[], dim: number, visit: (element: number, offset: number) => void): void {
  const strides = plainStrides(shape)
  forEachElement(positions.shape, [strides.with(dim, 0)], (element, [start]) => {
    visit(element, start + ((positions.data[element] + shape[dim]) % shape[dim]) * strides[dim])
  })
}

/** Inputs: x, and int32 positions whose shape differs from that of x only in `dim`. Value: the elements at these positions. */
export const takeAlong: OpRule<OpAttributes['takeAlong']> = {
  arity: [2, 2],
  infer(inputs, { dim }, { layer }) {
    requirePositions(inputs, dim, layer)
    return float32(inputs[1].shape)
  },
  gradient: ({ add, inputs: [x, positions], upstream, attrs: { dim } }) => [
    add('addAlong', [upstream, positions], { dim, size: Number(x.shape[dim]) }),
  ],
  lower: ({ emit, inputs, attrs }) => emit('GatherElements', inputs, { axis: attrs.dim }),
  evaluate({ inputs: [x, positions], attrs }) {
    const result = new Float64Array(positions.data.length)
    follow(positions, x.shape, attrs.dim, (element, offset) => {
      result[element] = x.data[offset]
    })
    return result
  },
}

/** Inputs: x, and an int32 position for each element. Value: the sum of the elements for each of the `size` positions along `dim`. */
export const addAlong: OpRule<OpAttributes['addAlong']> = {
  arity: [2, 2],
  infer(inputs, { dim, size }, { layer }) {
    requirePositions(inputs, dim, layer)
    requireSameShape(inputs[0].shape, inputs[1].shape, layer)
    return float32(withExtent(inputs[0].shape, dim, size))
  },
  gradient: ({ add, inputs, upstream, attrs: { dim } }) => [add('takeAlong', [upstream, inputs[1]], { dim })],
  lower({ emit, scalar, shapeTensor, inputs, type, attrs }) {
    const zeros = emit('Expand', [scalar(0), shapeTensor(type.shape)])
    return emit('ScatterElements', [zeros, inputs[1], inputs[0]], { axis: attrs.dim, reduction: 'add' })
  },
  evaluate({ inputs: [x, positions], shape, attrs }) {
    const result = new Float64Array(elementCount(shape))
    follow(positions, shape, attrs.dim, (element, offset) => {
      result[offset] += x.data[element]
    })
    return result
  },
}

/** The int32 positions of the `count` largest elements along `dim`, in descending order. In a tie, the earlier position comes first. */
export const topPositions: OpRule<OpAttributes['topPositions']> = {
  arity: [1, 1],
  infer(inputs, { dim, count }, { layer }) {
    requireFloat(inputs, layer)
    const size = requireNumber(inputs[0].shape[dim], layer, 'the sorted dimension')
    if (!(count >= 1 && count <= size)) throw new ShapeError(`${layer}: invalid number of positions — expected 1 to ${size}, got ${count}`)
    return { shape: withExtent(inputs[0].shape, dim, count), dtype: 'int32' }
  },
  lower({ emit, emitMany, integers, inputs, attrs }) {
    const [, positions] = emitMany('TopK', [inputs[0], integers([attrs.count])], { axis: attrs.dim }, 2)
    return emit('Cast', [positions], { to: 6 })
  },
  evaluate({ inputs: [x], shape, attrs: { dim, count } }) {
    const result = new Float64Array(elementCount(shape))
    const stride = plainStrides(shape)[dim]
    forEachElement(shape.with(dim, 1), [plainStrides(x.shape), plainStrides(shape)], (_, [from, to]) => {
      const order = upTo(x.shape[dim]).sort((a, b) => x.data[from + b * stride] - x.data[from + a * stride])
      for (let i = 0; i < count; i++) result[to + i * stride] = order[i]
    })
    return result
  },
}
