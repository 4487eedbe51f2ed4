/** Matrix product with optional transposes and a bias. It computes a dense layer and both of its gradients. */
import { ShapeError } from '../../../base/errors.ts'
import type { Value } from '../builder.ts'
import { elementCount, formatShape, perSample, type Shape, type TensorType } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { requireFloat } from './elementwise.ts'
import { requireRank } from './require-shape.ts'
import { type EvaluateContext, float32, type LowerContext, type OpRule, type ReferenceTensor } from './rule.ts'

type Attributes = OpAttributes['matmul']

/** Rows and columns of the last two dimensions, after the optional transposition. */
function oriented(shape: Shape, transpose: boolean): Shape {
  return transpose ? shape.slice(-2).toReversed() : shape.slice(-2)
}

/** The rows and columns of a product. @throws {ShapeError} SHAPE if the inner dimensions differ */
export function productShape([a, b]: readonly TensorType[], { transposeA, transposeB }: Attributes, layer: string): Shape {
  const [m, inner] = oriented(a.shape, transposeA)
  const [rows, n] = oriented(b.shape, transposeB)
  if (inner === rows) return [m, n]
  throw new ShapeError(`${layer}: the inner dimensions differ — expected ${inner} rows in the second matrix, got ${rows}`, {
    expected: inner,
    got: rows,
  })
}

/** The reference of factor · A·B + bias, for one matrix or a stack. */
export function multiply({ inputs, shape, attrs: { transposeA, transposeB } }: EvaluateContext<Attributes>, factor = 1): Float64Array {
  const [a, b, bias] = inputs as [ReferenceTensor, ReferenceTensor, ReferenceTensor?]
  const [m, n] = shape.slice(-2)
  const inner = a.shape.at(transposeA ? -2 : -1) as number
  const result = new Float64Array(elementCount(shape))
  for (let element = 0; element < result.length; element++) {
    const matrix = Math.floor(element / (m * n))
    const i = Math.floor(element / n) % m
    const j = element % n
    let sum = bias === undefined ? 0 : bias.data[j]
    for (let k = 0; k < inner; k++) {
      const left = a.data[matrix * m * inner + (transposeA ? k * m + i : i * inner + k)]
      sum += factor * left * b.data[matrix * inner * n + (transposeB ? j * inner + k : k * n + j)]
    }
    result[element] = sum
  }
  return result
}

/** A dense layer with at least this many units stores its result transposed. For smaller products, the layout makes no difference. */
const wideUnits = 32

/** Whether the node is a dense layer, x·Wᵀ, that is wide enough for the transposed layout. */
function isWideDense({ transposeA, transposeB }: Attributes, { shape }: TensorType): boolean {
  return !transposeA && transposeB && Number(shape[1]) >= wideUnits
}

interface Operand {
  readonly name: string
  readonly transpose: boolean
}

function gemm(emit: LowerContext<Attributes>['emit'], a: Operand, b: Operand, bias: string | undefined): string {
  const flags = { ...(a.transpose ? { transA: 1 } : {}), ...(b.transpose ? { transB: 1 } : {}) }
  return emit('Gemm', bias === undefined ? [a.name, b.name] : [a.name, b.name, bias], flags)
}

/** A·B + bias, `[m, k]·[k, n] + [n]`; the bias is optional. */
export const matmul: OpRule<Attributes> = {
  arity: [2, 3],
  infer(inputs, attrs, { layer }) {
    requireFloat(inputs, layer)
    const [a, b, bias] = inputs as [TensorType, TensorType, TensorType?]
    requireRank(2, a.shape, layer, 'a matrix; add nn.flatten before this layer')
    requireRank(2, b.shape, layer, 'a matrix')
    const [m, n] = productShape(inputs, attrs, layer)
    if (bias !== undefined && (bias.shape.length !== 1 || bias.shape[0] !== n)) {
      throw new ShapeError(`${layer}: the bias has the wrong shape — expected [${n}], got ${formatShape(bias.shape)}`)
    }
    return float32([m, n])
  },
  gradient({ add, inputs: [a, b], upstream, attrs: { transposeA, transposeB }, needs }) {
    const product = (x: Value, transposeX: boolean, y: Value, transposeY: boolean): Value =>
      add('matmul', [x, y], { transposeA: transposeX, transposeB: transposeY })
    const gradient = []
    gradient[2] = needs(2) ? add('reduceSum', [upstream], { dims: [0] }) : undefined
    if (needs(1)) gradient[1] = transposeB ? product(upstream, true, a, transposeA) : product(a, !transposeA, upstream, false)
    if (needs(0)) gradient[0] = transposeA ? product(b, transposeB, upstream, true) : product(upstream, false, b, !transposeB)
    return gradient
  },
  layout: ({ attrs, type, wanted }) => (isWideDense(attrs, type) ? 'transposed' : wanted === 'transposed' ? wanted : undefined),
  lower(context) {
    const { emit, attrs, layout, inputLayouts, inputs, integers } = context
    // An operand that is stored transposed is not copied. Its transpose flag is inverted instead.
    const operand = (input: number, transpose: boolean): Operand => {
      const isStoredTransposed = inputLayouts[input] === 'transposed'
      return { name: context.inputAs(input, inputLayouts[input]), transpose: transpose !== isStoredTransposed }
    }
    const [a, b] = [operand(0, attrs.transposeA), operand(1, attrs.transposeB)]
    const bias = inputs.at(2)
    if (layout !== 'transposed') return gemm(emit, a, b, bias)
    // (A·B)ᵀ = Bᵀ·Aᵀ, so the bias becomes a column.
    const column = bias === undefined ? undefined : emit('Unsqueeze', [bias, integers([1])])
    return gemm(emit, { ...b, transpose: !b.transpose }, { ...a, transpose: !a.transpose }, column)
  },
  evaluate: multiply,
  flopsPerSample([a, , bias], type, { transposeA }) {
    const [m, n] = type.shape.map(perSample)
    const inner = perSample(a.shape[transposeA ? 0 : 1])
    return 2 * m * n * inner + (bias === undefined ? 0 : m * n)
  },
}
