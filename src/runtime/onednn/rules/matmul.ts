/** Single and batched matrix products. A transposed operand is read through its strides, without a copy. */
import type { OpName } from '../../../graph/ops/attributes.ts'
import { productKey } from '../../choice/driver-plan.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand } from '../../partition/step.ts'
import type { Resources } from '../resources.ts'
import type { DnnRule, EmitContext } from './rule.ts'

/** The minimum number of multiplications for which a product moves to oneDNN. Below it, the extra calls cost more than they save. */
const anchorSize = 2 ** 21

/** Describes a stack of plain matrices, with swapped strides if `transpose` is set. */
function matrices(record: Recorder, resources: Resources, value: string, stack: readonly number[], transpose: boolean): Operand {
  const [rows, columns] = record.shapeOf(value).slice(-2) as [number, number]
  const shape = [...stack, ...(transpose ? [columns, rows] : [rows, columns])]
  const strides = [...stack.map(() => rows * columns), ...(transpose ? [1, columns] : [columns, 1])]
  return { slot: record.plainSlot(value), descriptor: resources.strided(shape, strides) }
}

/** The minimum layer sizes for which operands are packed. */
const wide = 2560
const wideStraight = 512

/**
 * The heuristic for products that were not measured. Packing is faster than copying if the layer is wide, or if neither operand is
 * transposed and the right one has long rows. The gain was up to a half with version 2.6 on AVX-512.
 */
function isPacked(columns: number, leftShape: readonly number[], transposeA: boolean, transposeB: boolean): boolean {
  if (!transposeA && !transposeB && columns >= wideStraight) return true
  // The rows of the left operand are samples. All other dimensions belong to the layer.
  return columns >= wide || (leftShape[1] as number) >= wide
}

/** Whether packing was measured to be faster for a node. Undefined if it was not measured. */
export function isMeasuredPacked({
  products,
  node,
  record,
}: Pick<EmitContext<OpName>, 'products' | 'node' | 'record'>): boolean | undefined {
  const shapes = node.inputs.map((id) => record.shapeOf(id))
  const formulation = products[productKey(node, shapes)]
  return formulation === undefined ? undefined : formulation === 'packed'
}

/** @param inner - The size of the dimension that is summed over */
export function isLarge(result: readonly number[], inner = 0): boolean {
  return result.reduce((product, extent) => product * extent, inner) >= anchorSize
}

/** Inputs: A, B, bias. The same primitive applies an activation that follows, or adds the product to an input of the graph. */
export const matmul: DnnRule<'matmul'> = {
  role: 'anchor',
  anchors: (node, [a]) => isLarge(node.shape.map(Number), a?.at(node.attrs.transposeA ? -2 : -1)),
  supports: () => true,
  emit(context) {
    const { node, record, resources, fusions } = context
    const [a, b, bias] = node.inputs as [string, string, string?]
    const { transposeA, transposeB } = node.attrs
    const activation = fusions.activationOf.get(node.id)
    const sum = fusions.sumOf.get(node.id)
    const [rows, columns] = node.shape.map(Number) as [number, number]
    const src = matrices(record, resources, a, [], transposeA)
    const weights = matrices(record, resources, b, [], transposeB)
    const row = resources.plain([1, columns])
    const dst = resources.plain([rows, columns])
    const primitive = resources.primitive(
      {
        kind: 'matmul',
        packs: isMeasuredPacked(context) ?? isPacked(columns, record.shapeOf(a), transposeA, transposeB),
        src: src.descriptor,
        weights: weights.descriptor,
        bias: bias === undefined ? null : row,
        dst,
      },
      { activation: activation?.op, adds: sum !== undefined },
    )
    const slot = record.defineNew((activation ?? sum ?? node).id)
    if (sum !== undefined) record.copy(record.plainSlot(sum.input), slot)
    record.run(primitive, {
      src,
      weights,
      ...(bias === undefined ? {} : { bias: { slot: record.plainSlot(bias), descriptor: row } }),
      dst: { slot, descriptor: dst },
    })
  },
}

/** Inputs: A and B, with the same leading dimensions. */
export const batchMatmul: DnnRule<'batchMatmul'> = {
  role: 'anchor',
  anchors: (node, [a]) => isLarge(node.shape.map(Number), a?.at(node.attrs.transposeA ? -2 : -1)),
  supports: () => true,
  emit(context) {
    const { node, record, resources } = context
    const [a, b] = node.inputs as [string, string]
    const { transposeA, transposeB, factor } = node.attrs
    const shape = node.shape.map(Number)
    const stack = [shape.slice(0, -2).reduce((product, extent) => product * extent, 1)]
    const src = matrices(record, resources, a, stack, transposeA)
    const weights = matrices(record, resources, b, stack, transposeB)
    const dst = resources.plain([...stack, ...shape.slice(-2)])
    const packs = isMeasuredPacked(context) ?? false
    const operation = { kind: 'matmul', packs, src: src.descriptor, weights: weights.descriptor, bias: null, dst } as const
    const primitive = resources.primitive(operation, { factor })
    record.run(primitive, { src, weights, dst: { slot: record.defineNew(node.id), descriptor: dst } })
  },
}
