/** Embedding lookup, and its gradient. */
import { DTypeError, ShapeError } from '../../../base/errors.ts'
import { elementCount, formatShape, sameShape, type TensorType } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { requireFloat } from './elementwise.ts'
import { requireNumber, requireRank } from './require-shape.ts'
import { float32, type OpRule } from './rule.ts'

function requireIndices({ dtype }: TensorType, layer: string): void {
  if (dtype !== 'int32') throw new DTypeError(`${layer}: the row indices have the wrong dtype — expected int32, got ${dtype}`)
}

/** Inputs: table `[rows, width]`, int32 indices `[…]` from 0 to rows − 1. Value: `[…, width]`. */
export const embedding: OpRule<OpAttributes['embedding']> = {
  arity: [2, 2],
  infer(inputs, _, { layer }) {
    const [table, indices] = inputs
    requireFloat([table], layer)
    requireIndices(indices, layer)
    requireRank(2, table.shape, layer, 'rows, width')
    return float32([...indices.shape, requireNumber(table.shape[1], layer, 'the width')])
  },
  gradient({ add, inputs: [table, indices], upstream }) {
    return [add('embeddingGradient', [indices, upstream], { rows: table.shape[0] as number })]
  },
  lower: ({ emit, inputs }) => emit('Gather', inputs, { axis: 0 }),
  evaluate({ inputs: [table, indices], shape }) {
    const width = shape.at(-1) as number
    const result = new Float64Array(indices.data.length * width)
    indices.data.forEach((row, i) => {
      result.set(table.data.subarray(row * width, (row + 1) * width), i * width)
    })
    return result
  },
}

/**
 * Inputs: int32 indices `[…]`, upstream gradient `[…, width]`. Value `[rows, width]`: for each row, the sum of the gradients of its uses.
 * It costs one pass to zero the table and one over the upstream gradient. `sparseRows` removes it and outputs its inputs instead.
 */
export const embeddingGradient: OpRule<OpAttributes['embeddingGradient']> = {
  arity: [2, 2],
  infer(inputs, { rows }, { layer }) {
    const [indices, upstream] = inputs
    requireFloat([upstream], layer)
    requireIndices(indices, layer)
    if (!sameShape(indices.shape, upstream.shape.slice(0, -1))) {
      throw new ShapeError(
        `${layer}: the gradient does not match the indices — expected ${formatShape(indices.shape)} and the width, got ${formatShape(upstream.shape)}`,
      )
    }
    return float32([rows, requireNumber(upstream.shape.at(-1), layer, 'the width')])
  },
  lower({ emit, scalar, integers, reshape, inputs, inputTypes, type }) {
    const count = elementCount(inputTypes[0].shape.map(Number))
    const [rows, width] = type.shape.map(Number)
    const flat = (name: string, columns: number): string => reshape(name, [count, columns])
    const numbers = emit('Cast', [flat(inputs[0], 1)], { to: 7 })
    const zeros = emit('Expand', [scalar(0), integers([rows, width])])
    return emit('ScatterND', [zeros, numbers, flat(inputs[1], width)], { reduction: 'add' })
  },
  evaluate({ inputs: [indices, upstream], shape }) {
    const [rows, width] = shape
    const result = new Float64Array(rows * width)
    indices.data.forEach((row, i) => {
      for (let j = 0; j < width; j++) {
        result[row * width + j] += upstream.data[i * width + j]
      }
    })
    return result
  },
}

/** Input: int32 indices `[…]` from 0 to rows − 1. Value: for each, the position of the last equal one, as if the indices were one list. */
export const lastUses: OpRule<OpAttributes['lastUses']> = {
  arity: [1, 1],
  infer([indices], _, { layer }) {
    requireIndices(indices, layer)
    return { shape: indices.shape, dtype: 'int32' }
  },
  lower({ emit, constant, integers, reshape, inputs: [indices], type, attrs }) {
    const count = elementCount(type.shape.map(Number))
    const whole = (value: number): string => constant([value], [], 'int32')
    const [zeros, positions] = [emit('Expand', [whole(0), integers([attrs.rows])]), emit('Range', [0, count, 1].map(whole))]
    return emit('Gather', [emit('ScatterElements', [zeros, reshape(indices, [count]), positions]), indices])
  },
  evaluate({ inputs: [indices] }) {
    const last = new Map(Array.from(indices.data, (row, position) => [row, position]))
    return indices.data.map((row) => last.get(row)!)
  },
}
