/** Element-wise operators of two values, with broadcasting, and scaling by a number. */
import { DTypeError } from '../../../base/errors.ts'
import type { Value } from '../builder.ts'
import { elementCount, type TensorType } from '../graph.ts'
import type { NoAttributes, OpAttributes } from './attributes.ts'
import { broadcastShapes, broadcastStrides, forEachElement, sumTo } from './broadcast.ts'
import { bindShapeAttribute, float32, type GradientContext, type OpRule } from './rule.ts'

/** All inputs must be float32. @throws {DTypeError} DTYPE */
export function requireFloat(inputs: readonly TensorType[], layer: string): void {
  for (const input of inputs) {
    if (input.dtype !== 'float32') throw new DTypeError(`${layer}: the input has the wrong dtype — expected float32, got ${input.dtype}`)
  }
}

/** Checks that all inputs are float32, and returns the type of the first. */
export function inferFirst(inputs: readonly TensorType[], _: unknown, { layer }: { readonly layer: string }): TensorType {
  requireFloat(inputs, layer)
  return float32(inputs[0].shape)
}

/** @param gradient - Computes the gradient of one input. `sum` adds it up over the dimensions along which that input was broadcast */
function binary(
  opType: string,
  compute: (a: number, b: number) => number,
  gradient: (context: GradientContext<NoAttributes>, input: number, sum: (whole: Value) => Value) => Value,
): OpRule<NoAttributes> {
  return {
    arity: [2, 2],
    infer(inputs, _, { layer }) {
      requireFloat(inputs, layer)
      const [a, b] = inputs
      return float32(broadcastShapes(a.shape, b.shape, layer))
    },
    gradient: (context) =>
      context.inputs.map(({ shape }, i) => (context.needs(i) ? gradient(context, i, (whole) => sumTo(context, whole, shape)) : undefined)),
    lower: ({ emit, inputs }) => emit(opType, inputs),
    evaluate({ inputs: [a, b], shape }) {
      const result = new Float64Array(elementCount(shape))
      forEachElement(shape, [broadcastStrides(a.shape, shape), broadcastStrides(b.shape, shape)], (element, [i, j]) => {
        result[element] = compute(a.data[i], b.data[j])
      })
      return result
    },
  }
}

/** a + b */
export const add = binary(
  'Add',
  (a, b) => a + b,
  ({ upstream }, _, sum) => sum(upstream),
)

/** a − b */
export const sub = binary(
  'Sub',
  (a, b) => a - b,
  ({ add, upstream }, i, sum) => (i === 0 ? sum(upstream) : add('scale', [sum(upstream)], { factor: -1 })),
)

/** a · b */
export const mul = binary(
  'Mul',
  (a, b) => a * b,
  ({ add, inputs, upstream }, i, sum) => sum(add('mul', [upstream, inputs[1 - i]], {})),
)

/** a / b */
export const div = binary(
  'Div',
  (a, b) => a / b,
  ({ add, inputs, output, upstream }, i, sum) => {
    const quotient = add('div', [upstream, inputs[1]], {})
    // d(a/b)/db = -(a/b)/b
    return sum(i === 0 ? quotient : add('scale', [add('mul', [quotient, output], {})], { factor: -1 }))
  },
)

/** a to the power of b. Where a is 0, the derivative by b is 0. */
export const pow = binary(
  'Pow',
  (a, b) => a ** b,
  ({ add, inputs: [a, b], output, upstream }, i, sum) => {
    const one = add('fill', [], { value: 1, shape: [] })
    const factors =
      i === 0 ? [b, add('pow', [a, add('sub', [b, one], {})], {})] : [output, add('log', [add('select', [a, a, one], {})], {})]
    return sum(add('mul', [upstream, add('mul', factors, {})], {}))
  },
)

/** factor · x */
export const scale: OpRule<OpAttributes['scale']> = {
  arity: [1, 1],
  infer: inferFirst,
  gradient: ({ add: emit, upstream, attrs }) => [emit('scale', [upstream], attrs)],
  lower({ emit, scalar, inputs, attrs }) {
    if (attrs.factor === -1) return emit('Neg', inputs)
    return emit('Mul', [...inputs, scalar(attrs.factor)])
  },
  evaluate: ({ inputs, attrs }) => inputs[0].data.map((value) => attrs.factor * value),
}

/** A constant: every element is `value`. */
export const fill: OpRule<OpAttributes['fill']> = {
  arity: [0, 0],
  infer: (_, attrs) => float32(attrs.shape),
  gradient: () => [],
  bind: bindShapeAttribute,
  lower({ emit, scalar, attrs, type, shapeTensor }) {
    if (type.shape.length === 0) return scalar(attrs.value)
    return emit('Expand', [scalar(attrs.value), shapeTensor(type.shape)])
  },
  evaluate: ({ shape, attrs }) => new Float64Array(elementCount(shape)).fill(attrs.value),
}
