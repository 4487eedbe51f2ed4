/** Element-wise activations whose gradients are computed from their outputs, and dropout with its mask as an input. */
import type { Value } from '../builder.ts'
import type { TensorType } from '../graph.ts'
import type { NoAttributes, OpAttributes } from './attributes.ts'
import { requireFloat } from './elementwise.ts'
import { float32 } from './rule.ts'
import type { GradientContext, LowerContext, OpRule, ReferenceTensor, ShapeContext } from './rule.ts'
import { requireSameShape } from './require-shape.ts'

/** Checks that all inputs are float32 with the same shape, and returns that type. */
export function inferLike(inputs: readonly TensorType[], _: unknown, { layer }: ShapeContext): TensorType {
  requireFloat(inputs, layer)
  const [first, ...others] = inputs
  for (const other of others) requireSameShape(first.shape, other.shape, layer)
  return float32(first.shape)
}

/** Element-wise operators on equal shapes work in any layout, as long as all inputs have the layout of the result. */
const elementwiseLayout: Pick<OpRule<unknown>, 'layout' | 'wants'> = {
  layout: ({ inputLayouts, wanted }) => inputLayouts.find((layout) => layout !== undefined) ?? wanted,
  wants: ({ inputTypes, layout }) => inputTypes.map(() => layout),
}

/** The inputs, converted to the layout of the result. */
function alike({ inputTypes, layout, inputAs }: LowerContext<unknown>): readonly string[] {
  return inputTypes.map((_, i) => inputAs(i, layout))
}

/** An element-wise function. @param lower - The name of its ONNX operator, or a function that emits several */
export function unary<A extends object = NoAttributes>(
  lower: string | ((x: string, context: LowerContext<A>) => string),
  compute: (x: number, attrs: A) => number,
  gradient: (context: GradientContext<A>, x: Value) => Value | undefined,
): OpRule<A> {
  return {
    arity: [1, 1],
    infer: inferLike,
    gradient: (context) => [gradient(context, context.inputs[0])],
    ...elementwiseLayout,
    lower: (context) => (typeof lower === 'string' ? context.emit(lower, alike(context)) : lower(alike(context)[0], context)),
    evaluate: ({ inputs, attrs }) => inputs[0].data.map((x) => compute(x, attrs)),
  }
}

function fromOutput(gradientOp: 'reluGradient' | 'tanhGradient' | 'sigmoidGradient') {
  return ({ add, output, upstream }: GradientContext<NoAttributes>): Value => add(gradientOp, [output, upstream], {})
}

/** Inputs: the value y of an activation (or its input) and dL/dy; value: dL/dx. */
export function activationGradient<A extends object = NoAttributes>(
  compute: (y: number, dy: number, attrs: A) => number,
  lower: (y: string, dy: string, context: LowerContext<A>) => string,
): OpRule<A> {
  return {
    arity: [2, 2],
    infer: inferLike,
    ...elementwiseLayout,
    lower(context) {
      const [y, dy] = alike(context)
      return lower(y, dy, context)
    },
    evaluate({ inputs: [y, dy], attrs }) {
      return y.data.map((value, i) => compute(value, dy.data[i], attrs))
    },
  }
}

/** The logistic sigmoid. */
export const logistic = (x: number): number => 1 / (1 + Math.exp(-x))

/** max(x, 0); the derivative at 0 is 0 */
export const relu = unary('Relu', (x) => Math.max(x, 0), fromOutput('reluGradient'))

/** dy where y > 0, else 0 */
export const reluGradient = activationGradient(
  (y, dy) => (y > 0 ? dy : 0),
  (y, dy, { emit, scalar }) => emit('Mul', [dy, emit('Cast', [emit('Greater', [y, scalar(0)])], { to: 1 })]),
)

/** tanh x */
export const tanh = unary('Tanh', Math.tanh, fromOutput('tanhGradient'))

/** dy·(1 − y²) */
export const tanhGradient = activationGradient(
  (y, dy) => dy * (1 - y * y),
  (y, dy, { emit, scalar }) => emit('Mul', [dy, emit('Sub', [scalar(1), emit('Mul', [y, y])])]),
)

/** 1 / (1 + e^−x) */
export const sigmoid = unary('Sigmoid', logistic, fromOutput('sigmoidGradient'))

/** dy·y·(1 − y) */
export const sigmoidGradient = activationGradient(
  (y, dy) => dy * y * (1 - y),
  (y, dy, { emit, scalar }) => emit('Mul', [dy, emit('Mul', [y, emit('Sub', [scalar(1), y])])]),
)

/**
 * x · mask, where the mask is 0 with probability `rate` and 1/(1 − rate) otherwise. The mask is a graph input, so a sample gets the same
 * mask on any worker. Without a mask, as in evaluation, the result is x.
 */
export const dropout: OpRule<OpAttributes['dropout']> = {
  arity: [1, 2],
  infer: inferLike,
  gradient({ add, inputs, upstream }) {
    const mask = inputs[1]
    return [mask === undefined ? upstream : add('mul', [upstream, mask], {})]
  },
  ...elementwiseLayout,
  lower: (context) => context.emit(context.inputTypes.length === 2 ? 'Mul' : 'Identity', alike(context)),
  evaluate({ inputs }) {
    const [x, mask] = inputs as [ReferenceTensor, ReferenceTensor | undefined]
    return mask === undefined ? x.data.slice() : x.data.map((value, i) => value * mask.data[i])
  },
}
