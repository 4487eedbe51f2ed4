/** Matrix products and convolutions. The gradients of a convolution are convolutions, in the forms that XLA hands to cuDNN. */
import { upTo } from '../../../../base/up-to.ts'
import type { TensorType } from '../../../graph/graph.ts'
import type { Precision } from '../../choice/driver-plan.ts'
import type { Lowerings } from '../../lower.ts'
import { commonShape, type Dims, type HloBuilder, integers } from './builder.ts'

/** Without it, NVIDIA's GPUs round float32 operands to 11 bits. */
const exact = 'precision_config = [#stablehlo<precision HIGHEST>, #stablehlo<precision HIGHEST>]'

const withPrecision = (attributes: string, precision: Precision): string =>
  precision === 'float32' ? `${attributes}, ${exact}` : attributes

/** A product with fewer columns, such as the prediction of a value, stays float32, because rounding it would save little memory. */
const fewColumns = 64

interface ProductOptions {
  readonly transposeA?: boolean
  readonly transposeB?: boolean
  readonly precision?: Precision
  /** With bfloat16, whether the result is also stored in that format. */
  readonly isNarrow?: boolean
}

/** Multiplies the last two dimensions. A matrix b serves all rows of a, and otherwise the other dimensions broadcast. */
export function product(hlo: HloBuilder, a: string, b: string, options: ProductOptions = {}): string {
  const { transposeA, transposeB, precision = 'float32', isNarrow } = options
  if (precision === 'bfloat16' && !transposeA && hlo.shapeOf(a).length === 2 && hlo.shapeOf(a)[0] === 1) {
    // For a single row, XLA would first convert the whole other operand to float32.
    return hlo.slice(product(hlo, hlo.pad(a, [0, 0], [7, 0]), b, options), 0, 0, 1)
  }
  const stack = hlo.shapeOf(b).length === 2 ? [] : commonShape([a, b].map((x) => hlo.shapeOf(x).slice(0, -2)))
  const operands = [a, b].map((x) => (stack.length === 0 ? x : hlo.spread(x, [...stack, ...hlo.shapeOf(x).slice(-2)])))
  const [left, right] = operands.map(hlo.shapeOf)
  const [ofLeft, ofRight] = [left.length - (transposeA ? 2 : 1), right.length - (transposeB ? 1 : 2)]
  const stacked = `lhs_batching_dimensions = [${upTo(stack.length).join()}], rhs_batching_dimensions = [${upTo(stack.length).join()}]`
  const dims = `dot_dimension_numbers = #stablehlo.dot<${stacked}, lhs_contracting_dimensions = [${ofLeft}], rhs_contracting_dimensions = [${ofRight}]>`
  const shape = [...left.toSpliced(ofLeft, 1), right.at(transposeB ? -2 : -1)!]
  if (precision !== 'bfloat16') return hlo.op('dot_general', operands, { shape, attributes: withPrecision(dims, precision) })
  return hlo.widen(hlo.op('dot_general', operands.map(hlo.narrow), { shape, element: isNarrow ? 'bf16' : 'f32', attributes: dims }))
}

/** XLA lets cuBLAS add a bias or a matrix to its result only if all have the same format. */
export function sum(hlo: HloBuilder, result: string, other: string): string {
  return hlo.isNarrow(result) ? hlo.widen(hlo.add(hlo.narrow(result), hlo.narrow(other))) : hlo.add(result, other)
}

/** The attribute for the padding before and after each dimension of a window. */
export const edges = (low: Dims, high: Dims): string =>
  `padding = dense<[${low.map((before, dim) => `[${before}, ${high[dim]}]`).join()}]> : tensor<${low.length}x2xi64>`

interface Convolution {
  readonly shape: Dims
  /** The meaning of the first two dimensions of the image, the window and the result: batch, features, inputs and outputs. */
  readonly roles: readonly [string, string, string]
  /** The padding at the start. That at the end follows from the shape. */
  readonly low: Dims
  readonly stride?: Dims
  /** The distances between the elements of the image, and of the window. */
  readonly imageSteps?: Dims
  readonly windowSteps: Dims
  readonly featureGroups?: number
  readonly batchGroups?: number
}

function convolve(hlo: HloBuilder, image: string, window: string, precision: Precision, convolution: Convolution): string {
  const { shape, roles, low, windowSteps, featureGroups = 1, batchGroups = 1 } = convolution
  const { stride = low.map(() => 1), imageSteps = low.map(() => 1) } = convolution
  const high = low.map((before, dim) => {
    const span = (of: Dims, steps: Dims): number => (of[2 + dim] - 1) * steps[dim]
    const needed = span(shape, stride) + span(hlo.shapeOf(window), windowSteps) - span(hlo.shapeOf(image), imageSteps) - before
    // cuDNN needs equal padding on both sides, so that is used wherever it gives the same shape.
    return before >= needed && before - needed < stride[dim] ? before : needed
  })
  const [ofImage, ofWindow, ofResult] = roles.map((role) => `[${role}, ${upTo(low.length).join()}]`)
  const attributes = [
    `dimension_numbers = #stablehlo.conv<${ofImage}x${ofWindow}->${ofResult}>`,
    ...[integers('window_strides', stride), integers('lhs_dilation', imageSteps), integers('rhs_dilation', windowSteps)],
    ...[edges(low, high), `feature_group_count = ${featureGroups} : i64`, `batch_group_count = ${batchGroups} : i64`],
  ].join()
  if (precision !== 'bfloat16') return hlo.op('convolution', [image, window], { shape, attributes: withPrecision(attributes, precision) })
  // The result of cuDNN has the format of its operands.
  return hlo.widen(hlo.op('convolution', [image, window].map(hlo.narrow), { shape, attributes }))
}

/** @param isActivation - Whether the value of a node has a part for each row of the batch, unlike the gradient of a weight */
export function productRules(hlo: HloBuilder, precision: Precision, isActivation: (node: TensorType) => boolean): Lowerings {
  const formatOf = (node: TensorType) => ({ precision, isNarrow: isActivation(node) && Number(node.shape.at(-1)) >= fewColumns })
  return {
    matmul({ inputs: [a, b, bias], type, attrs }) {
      const result = product(hlo, a, b, { ...attrs, ...formatOf(type) })
      return bias === undefined ? result : sum(hlo, result, bias)
    },
    batchMatmul: ({ inputs: [a, b], type, attrs }) => hlo.times(attrs.factor, product(hlo, a, b, { ...attrs, ...formatOf(type) })),
    conv({ inputs: [x, filters, bias], type, attrs: { stride, padding, dilation, groups } }) {
      const shape = type.shape as Dims
      const window = { low: padding, stride, windowSteps: dilation, featureGroups: groups }
      const result = convolve(hlo, x, filters, precision, { shape, roles: ['b, f', 'o, i', 'b, f'], ...window })
      return bias === undefined ? result : sum(hlo, result, hlo.spread(bias, shape, [1]))
    },
    convFilterGradient({ inputs: [x, upstream], type, attrs: { stride, padding, dilation, groups } }) {
      const window = { low: padding, stride: dilation, windowSteps: stride, batchGroups: groups }
      return convolve(hlo, x, upstream, precision, { shape: type.shape as Dims, roles: ['f, b', 'i, o', 'f, b'], ...window })
    },
    convInputGradient({ inputs: [filters, upstream], type, attrs: { stride, padding, dilation, groups } }) {
      const kernel = hlo.shapeOf(filters).slice(2)
      const spatial = integers(
        'dimensions',
        kernel.map((_, dim) => 2 + dim),
      )
      // XLA recognises the gradient only if the reversal is the last operation before the convolution.
      const rounded = precision === 'bfloat16' ? hlo.round(filters) : filters
      const flipped = hlo.op('reverse', [groupsAsOutputs(hlo, rounded, groups)], { attributes: spatial })
      const low = kernel.map((extent, dim) => (extent - 1) * dilation[dim] - padding[dim])
      const window = { low, imageSteps: stride, windowSteps: dilation, featureGroups: groups }
      return convolve(hlo, upstream, flipped, precision, { shape: type.shape as Dims, roles: ['b, f', 'i, o', 'b, f'], ...window })
    },
  }
}

/** Moves the groups of filters from their first dimension to their second. */
function groupsAsOutputs(hlo: HloBuilder, filters: string, groups: number): string {
  if (groups === 1) return filters
  const [count, depth, ...kernel] = hlo.shapeOf(filters)
  const byGroup = hlo.reshape(filters, [groups, count / groups, depth, ...kernel])
  return hlo.reshape(hlo.transpose(byGroup, [1, 0, ...upTo(kernel.length + 3).slice(2)]), [count / groups, groups * depth, ...kernel])
}
