/**
 * Divides each row by its root mean square. A layer multiplies the result by its gain.
 * @see Zhang, Sennrich, Root mean square layer normalization, NeurIPS 2019
 */
import { upTo } from '../../../base/up-to.ts'
import type { OpAttributes } from './attributes.ts'
import { inferFirst } from './elementwise.ts'
import { dot } from './recurrent.ts'
import type { LowerContext, OpRule, ReferenceTensor } from './rule.ts'

type Attributes = OpAttributes['rmsNorm']

/** s·x with s = 1/√(mean(x²) + ε), the mean over the last dimension. */
export const rmsNorm: OpRule<Attributes> = {
  arity: [1, 1],
  infer: inferFirst,
  gradient: ({ add, inputs: [x], upstream, attrs }) => [add('rmsNormGradient', [x, upstream], attrs)],
  lower: (context) => context.emit('Mul', [context.inputs[0], lowerScales(context)]),
  evaluate({ inputs: [x], shape, attrs }) {
    const squares = rowMeans(x, x)
    return x.data.map((value, i) => value / Math.sqrt(squares[Math.floor(i / shape.at(-1)!)] + attrs.epsilon))
  },
}

/** Inputs: x, dL/dy; value: dL/dx = s·(dL/dy − x·s²·mean(x·dL/dy)). */
export const rmsNormGradient: OpRule<Attributes> = {
  arity: [2, 2],
  infer: inferFirst,
  lower(context) {
    const { emit, inputs } = context
    const [x, dy] = inputs
    const scales = lowerScales(context)
    const along = emit('Mul', [emit('ReduceMean', [emit('Mul', [x, dy])], { axes: [-1] }), emit('Mul', [scales, scales])])
    return emit('Mul', [emit('Sub', [dy, emit('Mul', [x, along])]), scales])
  },
  evaluate({ inputs: [x, dy], shape, attrs }) {
    const [squares, products] = [rowMeans(x, x), rowMeans(x, dy)]
    return x.data.map((value, i) => {
      const row = Math.floor(i / shape.at(-1)!)
      const square = squares[row] + attrs.epsilon
      return (dy.data[i] - (value * products[row]) / square) / Math.sqrt(square)
    })
  },
}

function lowerScales({ emit, scalar, shared, inputs: [x], attrs }: LowerContext<Attributes>): string {
  return shared(`rms norm ${x} ${attrs.epsilon}`, () => {
    const squares = emit('ReduceMean', [emit('Mul', [x, x])], { axes: [-1] })
    return emit('Reciprocal', [emit('Sqrt', [emit('Add', [squares, scalar(attrs.epsilon)])])])
  })
}

/** The mean of a·b for each row. */
function rowMeans(a: ReferenceTensor, b: ReferenceTensor): number[] {
  const width = a.shape.at(-1)!
  return upTo(a.data.length / width).map((row) => dot(a.data, row, width, b.data, row * width) / width)
}
