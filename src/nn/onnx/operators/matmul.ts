/** Imports matrix products. */
import type { Value } from '../../graph/builder.ts'
import { type Dim, mergedDim, sameShape, type Shape } from '../../graph/graph.ts'
import { broadcastShapes } from '../../graph/ops/broadcast.ts'
import { isAutomatic, layerOfParameter, usableName } from '../names.ts'
import type { Static } from '../operand.ts'
import type { Reader, Step } from '../step.ts'

/** The second matrix of a product, and whether the product must transpose it. */
type Factor = { readonly value: Value; readonly transposeB: boolean }

/** A weight matrix. It is stored as `[out, in]`, unless it is already stored otherwise. */
function weightOf(step: Step, tensor: Static, isTransposed: boolean, name?: string): Factor {
  const table = step.network.tiedTable(tensor, !isTransposed)
  if (table !== undefined) return { value: table, transposeB: true }
  const stored = step.network.isTransposed(tensor) ?? !isTransposed
  return { value: step.network.parameter(tensor, 'weight', step.layer, { transposed: stored, name }), transposeB: stored !== isTransposed }
}

/** Finds a bias to fuse: the product's only consumer must be an Add with a stored vector of length n. */
function biasBehind(step: Step, n: number): { readonly bias: Static; readonly take: (value: Value) => void } | undefined {
  const next = step.onlyUser()
  if (next?.op !== 'Add' || next.domain !== '') return undefined
  const other = next.inputs.find((name) => name !== step.node.outputs[0])
  const bias = other === undefined ? undefined : step.network.get(other)
  if (bias?.kind !== 'static' || bias.dtype !== 'float32' || !sameShape(bias.shape, [n])) return undefined
  if (step.network.module && bias.weight === undefined) return undefined
  return { bias, take: (value) => step.take(next, value) }
}

/** Flattens a value to a matrix, `[rows, width]`. */
function asRows(step: Step, value: Value): Value {
  return step.reshape(value, [mergedDim(value.shape.slice(0, -1)), value.shape.at(-1) as Dim])
}

/** Multiplies one dimension of a value by a constant matrix `[new size, old size]`. */
export function alongDim(step: Step, value: Value, dim: number, matrix: Static): Value {
  const last = value.shape.length - 1
  const swapped = value.shape.map((_, d) => (d === dim ? last : d === last ? dim : d))
  const turned = step.transpose(value, swapped)
  const operands = [asRows(step, turned), step.network.materialise(matrix, step.layer)]
  const product = step.add('matmul', operands, { transposeA: false, transposeB: true })
  return step.transpose(step.reshape(product, [...turned.shape.slice(0, -1), matrix.shape[0]!]), swapped)
}

/** A·B. If B is a stored matrix, this becomes a dense layer, including a bias that follows. */
export const matMul: Reader = (step) => {
  const right = step.operand(1)
  if (right.kind === 'static' && right.dtype === 'float32' && right.shape.length === 2) return dense(step, right)
  const [a, b] = [step.value(0), step.value(1)]
  // A vector is a row on the left, and a column on the right. The result lacks that dimension.
  const [isRow, isColumn] = [a.shape.length === 1, b.shape.length === 1]
  const result = multiplied(step, isRow ? step.reshape(a, [1, ...a.shape]) : a, isColumn ? step.reshape(b, [...b.shape, 1]) : b)
  const [rows, columns] = result.shape.slice(-2) as [Dim, Dim]
  return step.reshape(result, [...result.shape.slice(0, -2), ...(isRow ? [] : [rows]), ...(isColumn ? [] : [columns])])
}

/** A·Bᵀ for a stored matrix B. */
export const linear: Reader = (step) => dense(step, step.operand(1) as Static, true)

function multiplied(step: Step, a: Value, right: Value): Value {
  const scores = attentionScores(step, a, right)
  if (scores !== undefined) return scores
  const { value: b, transposeB } = untransposed(step, right)
  const columns = b.shape.at(transposeB ? -2 : -1) as Dim
  if (b.shape.length === 2) {
    const product = step.add('matmul', [asRows(step, a), b], { transposeA: false, transposeB })
    return step.reshape(product, [...a.shape.slice(0, -1), columns])
  }
  const leading = broadcastShapes(a.shape.slice(0, -2), b.shape.slice(0, -2), step.layer)
  return step.add('batchMatmul', [stacked(step, a, leading), stacked(step, b, leading)], { transposeA: false, transposeB, factor: 1 })
}

/** PyTorch scales both queries and keys, and merges the heads with the batch to transpose the keys. One product can do all of that. */
function attentionScores(step: Step, a: Value, b: Value): Value | undefined {
  const { builder } = step.network
  const [left, right] = [builder.node(a.id), builder.node(b.id)]
  if (step.node.call?.name !== 'scaled_dot_product_attention' || left?.op !== 'scale' || right?.op !== 'scale') return undefined
  let id = right.inputs[0]!
  for (const op of ['reshape', 'transpose', 'reshape']) {
    const node = builder.node(id)
    if (node?.op !== op) return undefined
    id = node.inputs[0]!
  }
  const [queries, keys] = [builder.value(left.inputs[0]!), builder.value(id)]
  if (!sameShape(keys.shape, a.shape.with(-2, b.shape.at(-1)!))) return undefined
  return step.add('batchMatmul', [queries, keys], { transposeA: false, transposeB: true, factor: left.attrs.factor * right.attrs.factor })
}

/** If `value` is the result of a transpose, returns the original and sets `transposeB` instead. */
function untransposed(step: Step, value: Value): Factor {
  const node = step.network.builder.node(value.id)
  const rank = value.shape.length
  const isSwapped = (permutation: readonly number[]): boolean =>
    permutation.every((dim, d) => dim === (d === rank - 1 ? rank - 2 : d === rank - 2 ? rank - 1 : d))
  if (node?.op !== 'transpose' || !isSwapped(node.attrs.permutation)) return { value, transposeB: false }
  return { value: step.network.builder.value(node.inputs[0] as string), transposeB: true }
}

/** Broadcasts a stack of matrices to the `leading` dimensions. */
function stacked(step: Step, value: Value, leading: Shape): Value {
  return step.broadcast(value, [...leading, ...value.shape.slice(-2)])
}

function dense(step: Step, matrix: Static, isTransposed = false): Value {
  const units = matrix.shape[isTransposed ? 0 : 1] as number
  const behind = biasBehind(step, units)
  const named = behind?.bias.weight ?? ''
  // The exporter's constant folding may have renamed the matrix, so the name is taken from the bias.
  const isNamed = !isAutomatic(named)
  if (isNamed) step.hint = layerOfParameter(named)
  const x = step.value(0)
  const name = isNamed && named.endsWith('bias') ? usableName(named.replace(/bias$/, 'weight')) : undefined
  const { value, transposeB } = weightOf(step, matrix, isTransposed, name)
  const inputs = [asRows(step, x), value]
  if (behind !== undefined) inputs.push(step.network.parameter(behind.bias, 'bias', step.layer))
  const product = step.add('matmul', inputs, { transposeA: false, transposeB })
  const result = step.reshape(product, [...x.shape.slice(0, -1), units])
  behind?.take(result)
  return result
}

/** α·A·B + β·C */
export const gemm: Reader = (step) => {
  const { attributes } = step
  const [transposeA, isTransposed] = [attributes.int('transA', 0) === 1, attributes.int('transB', 0) === 1]
  const [alpha, beta] = [attributes.float('alpha', 1), attributes.float('beta', 1)]
  const right = step.operand(1)
  const weight =
    right.kind === 'static' && right.dtype === 'float32'
      ? weightOf(step, right, isTransposed)
      : { value: step.value(1), transposeB: isTransposed }
  const units = Number(weight.value.shape[weight.transposeB ? 0 : 1])
  const flags = { transposeA, transposeB: weight.transposeB }
  const inputs = [step.value(0), weight.value]
  const ofBias = step.has(2) ? step.shape(2) : undefined
  const isRow = ofBias && (ofBias.at(-1) ?? 1) === units && ofBias.slice(0, -1).every((extent) => extent === 1)
  if (isRow && alpha === 1 && beta === 1) {
    return step.add('matmul', [...inputs, step.parameter(2, 'bias', { shape: [units] })], flags)
  }
  const product = step.scale(step.add('matmul', inputs, flags), alpha)
  return step.has(2) ? step.add('add', [product, step.scale(step.parameter(2, 'bias'), beta)], {}) : product
}
