/** The operators concat, slice and pad. */
import { ShapeError } from '../../../base/errors.ts'
import { type Dim, elementCount, formatShape, isBatchDim, plainStrides, sameShape, type Shape, withExtent } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { broadcastStrides, forEachElement, readStrided } from './broadcast.ts'
import { requireFloat } from './elementwise.ts'
import { float32, type OpRule } from './rule.ts'

/** The size of dimension `dim`. @throws {ShapeError} SHAPE if it does not exist or is the batch */
function fixedExtent(shape: Shape, dim: number, layer: string): number {
  const extent = shape[dim]
  if (typeof extent === 'number') return extent
  throw new ShapeError(`${layer}: invalid dimension — expected a dimension of ${formatShape(shape)} other than the batch, got ${dim}`)
}

/** Concatenates the inputs along `dim`. All other dimensions must be equal. */
export const concat: OpRule<OpAttributes['concat']> = {
  arity: [1, Infinity],
  infer(inputs, { dim }, { layer }) {
    const [first] = inputs
    let extent = 0
    for (const { shape, dtype } of inputs) {
      extent += fixedExtent(shape, dim, layer)
      if (dtype !== first.dtype || !sameShape(withExtent(shape, dim, 0), withExtent(first.shape, dim, 0))) {
        throw new ShapeError(
          `${layer}: the inputs cannot be joined along dimension ${dim} — expected ${formatShape(first.shape)} in the other dimensions, got ${formatShape(shape)}`,
        )
      }
    }
    return { shape: withExtent(first.shape, dim, extent), dtype: first.dtype }
  },
  gradient({ add, inputs, upstream, attrs: { dim }, needs }) {
    let end = 0
    return inputs.map(({ shape }, i) => {
      const start = end
      end += shape[dim] as number
      return needs(i) ? add('slice', [upstream], { dim, start, end }) : undefined
    })
  },
  lower: ({ emit, inputs, attrs }) => emit('Concat', inputs, { axis: attrs.dim }),
  evaluate({ inputs, shape, attrs: { dim } }) {
    const result = new Float64Array(elementCount(shape))
    const strides = broadcastStrides(shape, shape)
    let start = 0
    for (const input of inputs) {
      const offset = start * strides[dim]
      forEachElement(input.shape, [strides], (element, [at]) => {
        result[offset + at] = input.data[element]
      })
      start += input.shape[dim]
    }
    return result
  },
}

/** Positions `start` to `end` − 1 along `dim`. */
export const slice: OpRule<OpAttributes['slice']> = {
  arity: [1, 1],
  infer(inputs, { dim, start, end }, { layer }) {
    const { shape, dtype } = inputs[0]
    const extent = fixedExtent(shape, dim, layer)
    if (!(Number.isInteger(start) && Number.isInteger(end) && start >= 0 && start < end && end <= extent)) {
      throw new ShapeError(`${layer}: the slice cannot be taken — expected 0 ≤ start < end ≤ ${extent}, got ${start} and ${end}`)
    }
    return { shape: withExtent(shape, dim, end - start), dtype }
  },
  gradient({ add, inputs, upstream, attrs: { dim, start, end } }) {
    const { shape } = inputs[0]
    const at = (value: number): number[] => shape.map((_, d) => (d === dim ? value : 0))
    return [add('pad', [upstream], { before: at(start), after: at((shape[dim] as number) - end) })]
  },
  lower: ({ emit, inputs, integers, attrs: { dim, start, end } }) =>
    emit('Slice', [inputs[0], integers([start]), integers([end]), integers([dim])]),
  evaluate({ inputs: [input], shape, attrs: { dim, start } }) {
    const strides = plainStrides(input.shape)
    return readStrided(input.data, shape, strides, start * strides[dim])
  },
}

/** Adds `before[d]` zeros before and `after[d]` zeros after each dimension d. The batch cannot be padded. */
export const pad: OpRule<OpAttributes['pad']> = {
  arity: [1, 1],
  infer(inputs, { before, after }, { layer }) {
    requireFloat(inputs, layer)
    const { shape } = inputs[0]
    const isUsable = (extent: Dim, d: number): boolean => {
      const both = [before[d], after[d]] as number[]
      return both.every((zeros) => Number.isInteger(zeros) && zeros >= 0) && (!isBatchDim(extent) || both.every((zeros) => zeros === 0))
    }
    if (before.length !== shape.length || after.length !== shape.length || !shape.every(isUsable)) {
      throw new ShapeError(
        `${layer}: invalid padding — expected two counts for each dimension of ${formatShape(shape)}, 0 for the batch, got [${before.join(', ')}] and [${after.join(', ')}]`,
      )
    }
    return float32(shape.map((extent, d) => (isBatchDim(extent) ? extent : extent + before[d] + after[d])))
  },
  gradient({ add, inputs, upstream, attrs }) {
    const { shape } = inputs[0]
    return [
      shape.reduce((value, extent, dim) => {
        const start = attrs.before[dim]
        if (value.shape[dim] === extent) return value
        return add('slice', [value], { dim, start, end: start + (extent as number) })
      }, upstream),
    ]
  },
  lower: ({ emit, inputs, integers, attrs: { before, after } }) => emit('Pad', [inputs[0], integers([...before, ...after])]),
  evaluate({ inputs: [input], shape, attrs: { before } }) {
    const strides = plainStrides(shape)
    const first = before.reduce((sum, zeros, d) => sum + zeros * strides[d], 0)
    const result = new Float64Array(elementCount(shape))
    forEachElement(input.shape, [strides], (element, [offset]) => {
      result[first + offset] = input.data[element]
    })
    return result
  },
}
