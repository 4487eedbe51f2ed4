/**
 * Calls cuDNN's fused attention, which never stores the scores. Its operands are `[rows, tokens, heads, width]`, as a dense layer writes
 * them, so XLA removes the transpositions around the call.
 */
import { upTo } from '../../../../base/up-to.ts'
import { elementCount } from '../../../graph/graph.ts'
import type { Dims, HloBuilder, Type } from './builder.ts'
import type { Attention } from './looped-attention.ts'

/** The backward pass subtracts numbers of this size from each other, so a lower bias would lose all digits of a row without any key. */
const lowestBias = -(2 ** 14)

/** For each product, the dimensions of its two operands: the one that is summed, and that of the heads. */
const products = {
  forward: { bmm1: [3, 2, 3, 2], bmm2: [3, 1, 1, 2] },
  backward: { bmm1_grad_gemm1: [2, 1, 1, 2], bmm1_grad_gemm2: [3, 1, 1, 2], bmm2_grad_gemm1: [2, 1, 1, 2], bmm2_grad_gemm2: [3, 2, 3, 2] },
}

/** Whether cuDNN has a kernel. @param capability - The compute capability of the GPU, such as 9 */
export function fitsCudnn(hlo: HloBuilder, { q, k, bias }: Attention, capability: number): boolean {
  const [[queries, width], [keys]] = [q, k].map((x) => hlo.shapeOf(x).slice(-2))
  const fitsWidth = width % 8 === 0 && width <= 128
  return capability >= 8 && fitsWidth && Math.min(queries, keys) > 1 && (bias === undefined || (queries % 2 === 0 && keys % 2 === 0))
}

/** @returns the result, and the function that gives the gradients of Q, K and V */
export function cudnnAttention(hlo: HloBuilder, { q, k, v, bias, isCausal, factor }: Attention) {
  const leading = hlo.shapeOf(q).slice(0, -2)
  const [rows, heads] = [leading[0] ?? 1, elementCount(leading.slice(1))]
  const [[queries, width], [keys]] = [q, k].map((x) => hlo.shapeOf(x).slice(-2))
  const swapped = (x: string): string => hlo.transpose(x, [0, 2, 1, 3])
  const byToken = (x: string): string => swapped(hlo.reshape(hlo.narrow(x), [rows, heads, ...hlo.shapeOf(x).slice(-2)]))
  const like = (x: string, result: string): string => hlo.widen(hlo.reshape(result, hlo.shapeOf(x)))
  const byHead = (tokens: number): Type => ({ shape: [rows, heads, tokens, width], element: 'bf16' })
  const operands = [q, k, v].map(byToken)
  const biases = bias === undefined ? [] : [scoreBias(hlo, bias, [rows, heads, queries, keys])]

  function call(pass: keyof typeof products, inputs: readonly string[], results: readonly Type[]): string[] {
    const config = { fmha_scale: factor, mask_type: isCausal ? 'CAUSAL' : 'NO_MASK', ...kernelConfig(pass, [rows, heads, queries, keys]) }
    const types: Type[] = [...results, { shape: [0], element: 'ui8' }]
    const attributes = [
      `call_target_name = "__cudnn$fmha${bias === undefined ? '' : 'ScaleBias'}Softmax${pass === 'backward' ? 'Backward' : ''}"`,
      `backend_config = "${JSON.stringify({ cudnn_fmha_backend_config: config }).replaceAll('"', '\\22')}"`,
      `operand_layouts = ${layouts(inputs.map((x) => rowMajor(hlo.shapeOf(x))))}`,
      `result_layouts = ${layouts(types.map(({ shape }) => (shape.length === 4 ? [3, 1, 2, 0] : rowMajor(shape))))}`,
      'api_version = 2 : i32',
    ]
    return hlo.opWithResults('custom_call', inputs, types, { attributes: attributes.join() })
  }

  const [result, statistics] = call(
    'forward',
    [...operands, ...biases],
    [byHead(queries), { shape: [rows, heads, queries], element: 'f32' }],
  )
  return {
    result: like(q, result),
    gradients(upstream: string): string[] {
      const inputs = [...operands, statistics, byToken(upstream), ...biases, swapped(result)]
      const found = call('backward', inputs, [queries, keys, keys].map(byHead))
      return [q, k, v].map((x, at) => like(x, found[at]))
    },
  }
}

/** cuDNN needs a bias for each query. All heads share it, if the graph has only repeated it for them. */
function scoreBias(hlo: HloBuilder, bias: string, [rows, heads, queries, keys]: Dims): string {
  const own = elementCount(hlo.shapeOf(bias)) === rows * keys ? 1 : heads
  const limited = hlo.each('maximum', [hlo.reshape(bias, [rows, own, 1, keys]), hlo.scalar(lowestBias)])
  return hlo.spread(hlo.narrow(limited), [rows, own, queries, keys])
}

function kernelConfig(pass: keyof typeof products, scores: Dims): object {
  const dimensions = Object.entries(products[pass]).map(([name, [leftSummed, leftHeads, rightSummed, rightHeads]]) => [
    `${name}_dot_dimension_numbers`,
    {
      lhs_contracting_dimensions: [leftSummed],
      lhs_batch_dimensions: [0, leftHeads],
      rhs_contracting_dimensions: [rightSummed],
      rhs_batch_dimensions: [0, rightHeads],
    },
  ])
  return {
    algorithm: { algo_id: 0, math_type: 'TENSOR_OP_MATH', tuning_knobs: { 17: 1, 24: 0 }, is_cudnn_frontend: true, workspace_size: 0 },
    is_flash_attention: true,
    dropout_rate: 0,
    max_seg_per_batch: 1,
    intermediate_tensor_shape: {
      element_type: 'BF16',
      dimensions: scores,
      is_dynamic_dimension: scores.map(() => false),
      layout: { minor_to_major: rowMajor(scores) },
    },
    ...Object.fromEntries(dimensions),
  }
}

const rowMajor = (shape: Dims): Dims => upTo(shape.length).toReversed()

const layouts = (orders: readonly Dims[]): string =>
  `[${orders.map((order) => `dense<[${order.join()}]> : tensor<${order.length}xindex>`).join()}]`
