/** Batched matrix products, as used in attention. */
import { ShapeError } from '../../../base/errors.ts'
import { type Dim, elementsPerSample, formatShape, perSample, sameShape } from '../graph.ts'
import type { Value } from '../builder.ts'
import type { OpAttributes } from './attributes.ts'
import { requireFloat } from './elementwise.ts'
import { multiply, productShape } from './matmul.ts'
import { float32, type OpRule } from './rule.ts'
import { upTo } from '../../../base/up-to.ts'

type Attributes = OpAttributes['batchMatmul']

/** factor · A·B for every pair of matrices, `[…, m, k]·[…, k, n]`. The leading dimensions must be equal. */
export const batchMatmul: OpRule<Attributes> = {
  arity: [2, 2],
  infer(inputs, attrs, { layer }) {
    requireFloat(inputs, layer)
    const [a, b] = inputs
    const leading = a.shape.slice(0, -2)
    if (a.shape.length < 3 || !sameShape(leading, b.shape.slice(0, -2))) {
      throw new ShapeError(
        `${layer}: the stacks of matrices do not fit — expected the same leading dimensions, got ${formatShape(a.shape)} and ${formatShape(b.shape)}`,
      )
    }
    return float32([...leading, ...productShape(inputs, attrs, layer)])
  },
  gradient({ add, inputs: [a, b], upstream, attrs: { transposeA, transposeB, factor }, needs }) {
    const product = (x: Value, transposeX: boolean, y: Value, transposeY: boolean): Value =>
      add('batchMatmul', [x, y], { transposeA: transposeX, transposeB: transposeY, factor })
    const gradient: Value[] = []
    if (needs(0)) gradient[0] = transposeA ? product(b, transposeB, upstream, true) : product(upstream, false, b, !transposeB)
    if (needs(1)) gradient[1] = transposeB ? product(upstream, true, a, transposeA) : product(a, !transposeA, upstream, false)
    return gradient
  },
  lower({ emit, scalar, inputs, inputTypes, attrs, target }) {
    const { transposeA, transposeB, factor } = attrs
    if (target === 'native') {
      const flags = { transA: Number(transposeA), transB: Number(transposeB), alpha: { float: factor } }
      return emit('FusedMatMul', inputs, flags, 'com.microsoft')
    }
    const operand = (input: number, transpose: boolean): string => {
      const rank = inputTypes[input].shape.length
      const name = inputs[input]
      const swapped = [...upTo(rank - 2), rank - 1, rank - 2]
      return transpose ? emit('Transpose', [name], { perm: swapped }) : name
    }
    const product = emit('MatMul', [operand(0, transposeA), operand(1, transposeB)])
    return factor === 1 ? product : emit('Mul', [product, scalar(factor)])
  },
  evaluate: (context) => multiply(context, context.attrs.factor),
  flopsPerSample([a], type, { transposeA }) {
    return 2 * perSample(a.shape.at(transposeA ? -2 : -1) as Dim) * elementsPerSample(type.shape)
  },
}
