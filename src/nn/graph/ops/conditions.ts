/** Comparisons, and choices between values. A mask is float32, and contains 0 or 1. */
import { elementCount, type TensorType } from '../graph.ts'
import type { NoAttributes, OpAttributes } from './attributes.ts'
import { broadcastShapes, broadcastStrides, forEachElement, sumTo } from './broadcast.ts'
import { requireFloat } from './elementwise.ts'
import { type EvaluateContext, float32, type OpRule, type ShapeContext } from './rule.ts'

function inferBroadcast(inputs: readonly TensorType[], _: unknown, { layer }: ShapeContext): TensorType {
  requireFloat(inputs, layer)
  return float32(inputs.map(({ shape }) => shape).reduce((a, b) => broadcastShapes(a, b, layer)))
}

function evaluateEach({ inputs, shape }: EvaluateContext<unknown>, compute: (operands: number[]) => number): Float64Array {
  const result = new Float64Array(elementCount(shape))
  const strides = inputs.map((input) => broadcastStrides(input.shape, shape))
  forEachElement(shape, strides, (element, offsets) => {
    result[element] = compute(inputs.map(({ data }, i) => data[offsets[i]]))
  })
  return result
}

const relations = {
  Equal: (a: number, b: number) => a === b,
  Less: (a: number, b: number) => a < b,
  LessOrEqual: (a: number, b: number) => a <= b,
}

/** 1 where a and b are in the `relation`, otherwise 0. */
export const compare: OpRule<OpAttributes['compare']> = {
  arity: [2, 2],
  infer: inferBroadcast,
  gradient: () => [],
  lower: ({ emit, inputs, attrs }) => emit('Cast', [emit(attrs.relation, inputs)], { to: 1 }),
  evaluate: (context) => evaluateEach(context, ([a, b]) => Number(relations[context.attrs.relation](a, b))),
}

/** Inputs: a mask, a and b. Value: a where the mask is positive, otherwise b. The other one may be NaN. */
export const select: OpRule<NoAttributes> = {
  arity: [3, 3],
  infer: inferBroadcast,
  gradient(context) {
    const { add, inputs, upstream, needs } = context
    const zero = add('fill', [], { value: 0, shape: [] })
    return inputs.map(({ shape }, i) => {
      if (i === 0 || !needs(i)) return undefined
      return sumTo(context, add('select', [inputs[0], zero, zero].with(i, upstream), {}), shape)
    })
  },
  lower: ({ emit, scalar, inputs }) => emit('Where', [emit('Greater', [inputs[0], scalar(0)]), inputs[1], inputs[2]]),
  evaluate: (context) => evaluateEach(context, ([mask, a, b]) => (mask > 0 ? a : b)),
}
