/** Single and batched matrix products. A transposed operand is read through its strides, without a copy. */
import { elementCount } from '../../../graph/graph.ts'
import type { OpName } from '../../../graph/ops/attributes.ts'
import { type CpuPrecision, productKey } from '../../choice/driver-plan.ts'
import { evictedOperands, isPacked, type ProductShape } from '../../choice/kernel-table.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand } from '../../partition/step.ts'
import type { Library } from '../library.ts'
import type { DnnRule, EmitContext } from './rule.ts'

type ProductContext = EmitContext<'matmul'> | EmitContext<'batchMatmul'>

/** The minimum number of multiplications for which a product moves to oneDNN. Below it, the extra calls cost more than they save. */
const anchorSize = 2 ** 21

/** Reads a stack of plain matrices, with swapped strides if `transpose` is set. */
function matrices(record: Recorder, value: string, stack: readonly number[], transpose: boolean, precision: CpuPrecision): Operand {
  const { resources } = record
  const [rows, columns] = record.shapeOf(value).slice(-2) as [number, number]
  const shape = [...stack, ...(transpose ? [columns, rows] : [rows, columns])]
  const strides = [...stack.map(() => rows * columns), ...(transpose ? [1, columns] : [columns, 1])]
  const { slot } = record.readAs(precision, value, resources.plain(record.shapeOf(value), precision))
  return { slot, descriptor: resources.strided(shape, strides, precision) }
}

/** dst = src·weights, or dst += src·weights. It uses the packing kernel, which needs no new machine code for each shape. */
export function emitProduct(record: Recorder, src: Operand, weights: Operand, dst: Operand, adds = false): void {
  const layouts = { src: src.descriptor, weights: weights.descriptor, bias: null, dst: dst.descriptor }
  record.run(record.resources.primitive({ kind: 'matmul', packs: true, ...layouts }, { adds }), { src, weights, dst })
}

/** A row length that fills an odd number of cache lines. With a power of two, the rows evict each other, and products take twice as long. */
export const rowLength = (columns: number): number => 16 * (Math.ceil(columns / 16) | 1)

/** Reads a matrix from a copy with longer rows, if its own would evict each other. */
function spaced(record: Recorder, value: string, transpose: boolean): Operand {
  const own = matrices(record, value, [], transpose, 'float32')
  const [rows, columns] = record.shapeOf(value) as [number, number]
  if (columns % 128 !== 0) return own
  const turn = (pair: number[]): number[] => (transpose ? pair.toReversed() : pair)
  const copy = record.temporary(record.resources.strided(turn([rows, columns]), turn([rowLength(columns), 1])))
  record.reorder(own, copy)
  return copy
}

/** With AVX2, the packing kernel reads the operands of smaller products in place. Version 2 has no other kernel. */
function readsInPlace({ instructions, version }: Library, packs: boolean): boolean {
  return instructions.avx2 && instructions.lanes === 8 && (packs || version.startsWith('2.'))
}

/** The sizes of the matrices of a product. */
function sizesOf({ node, record }: ProductContext): ProductShape {
  const { transposeA, transposeB } = node.attrs
  const [rows, columns] = node.shape.slice(-2).map(Number) as [number, number]
  const inner = record.shapeOf(node.inputs[0] as string).at(transposeA ? -2 : -1) as number
  return { rows, inner, columns, transposeA, transposeB }
}

/** In a product with a smaller side, each element is used so rarely that rounding it would take longer than it saves. */
const shortestRounded = { matmul: 32, batchMatmul: 96 } as const

/** The format in which a product reads its operands. */
function precisionOf({ rows, inner, columns }: ProductShape, { node, resources }: ProductContext): CpuPrecision {
  return Math.min(rows, inner, columns) >= shortestRounded[node.op] ? resources.precision : 'float32'
}

/** Whether packing was measured to be faster for a node. Undefined if it was not measured. */
export function isMeasuredPacked({ products, node, record }: EmitContext<OpName>): boolean | undefined {
  const shapes = node.inputs.map((id) => record.shapeOf(id))
  const formulation = products[productKey(node, shapes)]
  return formulation === undefined ? undefined : formulation === 'packed'
}

/** @param inner - The size of the dimension that is summed over */
export function isLarge(result: readonly number[], inner = 0): boolean {
  return elementCount(result) * inner >= anchorSize
}

/** Inputs: A, B, bias. The same primitive applies an activation that follows, or adds the product to another value. */
export const matmul: DnnRule<'matmul'> = {
  anchors: (node, [a]) => isLarge(node.shape.map(Number), a?.at(node.attrs.transposeA ? -2 : -1)),
  emit(context) {
    const { node, record, resources, fusions } = context
    const loss = fusions.lossOf.get(node.id)
    const [a, b, bias] = node.inputs.slice(0, loss === undefined ? 3 : 2) as [string, string, string?]
    const { transposeA, transposeB } = node.attrs
    const activation = fusions.activationOf.get(node.id)
    const sum = fusions.sumOf.get(node.id)
    const sizes = sizesOf(context)
    const { rows, columns } = sizes
    const precision = precisionOf(sizes, context)
    const packs = isMeasuredPacked(context) ?? isPacked(sizes)
    const evicted = readsInPlace(resources.library, packs) ? evictedOperands(sizes) : 'none'
    const src = evicted === 'both' ? spaced(record, a, transposeA) : matrices(record, a, [], transposeA, precision)
    const weights = evicted === 'none' ? matrices(record, b, [], transposeB, precision) : spaced(record, b, transposeB)
    const row = resources.plain([1, columns])
    const dst = resources.plain([rows, columns])
    const layouts = { src: src.descriptor, weights: weights.descriptor, bias: bias === undefined ? null : row, dst }
    const primitive = resources.primitive({ kind: 'matmul', packs, ...layouts }, { activation: activation?.op, adds: sum !== undefined })
    const slot = record.defineNew(loss ?? (activation ?? sum ?? node).id)
    if (loss !== undefined) record.define(node.id, slot)
    if (sum !== undefined) record.move(record.plainSlot(sum.input), slot)
    const shift = bias === undefined ? undefined : record.readPlain(bias, [1, columns])
    record.run(primitive, { src, weights, bias: shift, dst: { slot, descriptor: dst } })
  },
}

/** Inputs: A and B, with the same leading dimensions. */
export const batchMatmul: DnnRule<'batchMatmul'> = {
  anchors: (node, [a]) => isLarge(node.shape.map(Number), a?.at(node.attrs.transposeA ? -2 : -1)),
  emit(context) {
    const { node, record, resources } = context
    const [a, b] = node.inputs as [string, string]
    const { transposeA, transposeB, factor } = node.attrs
    const shape = node.shape.map(Number)
    const stack = [elementCount(shape.slice(0, -2))]
    const precision = precisionOf(sizesOf(context), context)
    const src = matrices(record, a, stack, transposeA, precision)
    const weights = matrices(record, b, stack, transposeB, precision)
    const dst = resources.plain([...stack, ...shape.slice(-2)])
    const packs = isMeasuredPacked(context) ?? false
    const operation = { kind: 'matmul', packs, src: src.descriptor, weights: weights.descriptor, bias: null, dst } as const
    const primitive = resources.primitive(operation, { factor })
    record.run(primitive, { src, weights, dst: { slot: record.defineNew(node.id), descriptor: dst } })
  },
}
