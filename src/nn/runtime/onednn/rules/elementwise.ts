/** Activations, their gradients, and sums and products. */
import { elementCount, sameShape } from '../../../graph/graph.ts'
import type { OpName } from '../../../graph/ops/attributes.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand } from '../../partition/step.ts'
import type { Activation } from '../operations.ts'
import type { Primitive } from '../resources.ts'
import { type DnnRule, type EmitContext, inputsOf, isImage } from './rule.ts'

const hasElements = (_: unknown, [shape]: readonly (readonly number[])[]): boolean => (shape?.length ?? 0) > 0

/** The layout of the first blocked operand. The other operands are converted to it. */
function commonOrder(record: Recorder, inputs: readonly string[]): bigint {
  const [first] = inputs as readonly [string]
  return record.orderOf(inputs.find((input) => record.isBlocked(input)) ?? first)
}

function emitActivation({ node, record, resources }: EmitContext<OpName>, activation: Activation, alpha: number): void {
  const [x] = inputsOf(node)
  const data = record.orderOf(x)
  const primitive = resources.primitive({ kind: 'eltwise', activation, alpha, beta: 0, data })
  const src = record.read(x, data)
  const dst = record.write(node.id, data)
  record.run(primitive, { src, dst }, [src, dst])
}

type ActivationOp = 'relu' | 'tanh' | 'sigmoid' | 'gelu' | 'geluTanh' | 'silu'

function activation<O extends ActivationOp>(name: O): DnnRule<O> {
  return { supports: hasElements, emit: (context) => emitActivation(context as EmitContext<OpName>, name, alphaOf(name)) }
}

/** SiLU is x·σ(αx). */
function alphaOf(name: ActivationOp): number {
  return name === 'silu' ? 1 : 0
}

/** Inputs: the activation's output y (or its input x if `takes` is `src`), and dL/dy. */
function activationGradient<O extends `${ActivationOp}Gradient`>(name: ActivationOp, takes: 'dst' | 'src'): DnnRule<O> {
  return {
    supports: hasElements,
    emit({ node, record, resources }) {
      const [known, upstream] = inputsOf(node)
      // The gradient continues to the layers that produced this layout, such as the plain one of a group norm.
      const data = takes === 'src' ? record.orderOf(known) : commonOrder(record, [known, upstream])
      const alpha = alphaOf(name)
      const hint = resources.primitive({ kind: 'eltwise', activation: name, alpha, beta: 0, data }).operation
      const primitive = resources.primitive({ kind: 'eltwise-gradient', activation: name, alpha, data, hint })
      const diffDst = record.read(upstream, data)
      const operand = record.read(known, data)
      const diffSrc = record.write(node.id, data)
      record.run(primitive, { [takes]: operand, diffDst, diffSrc }, [diffDst, diffSrc])
    },
  }
}

/** Activations and their gradients. */
export const activations = {
  relu: activation('relu'),
  tanh: activation('tanh'),
  sigmoid: activation('sigmoid'),
  gelu: activation('gelu'),
  geluTanh: activation('geluTanh'),
  silu: activation('silu'),
  reluGradient: activationGradient<'reluGradient'>('relu', 'dst'),
  tanhGradient: activationGradient<'tanhGradient'>('tanh', 'dst'),
  sigmoidGradient: activationGradient<'sigmoidGradient'>('sigmoid', 'dst'),
  geluGradient: activationGradient<'geluGradient'>('gelu', 'src'),
  geluTanhGradient: activationGradient<'geluTanhGradient'>('geluTanh', 'src'),
  siluGradient: activationGradient<'siluGradient'>('silu', 'src'),
}

/** factor · x */
export const scale: DnnRule<'scale'> = {
  supports: hasElements,
  emit: (context) => emitActivation(context as EmitContext<OpName>, 'linear', context.node.attrs.factor),
}

type Operator = 'add' | 'mul' | 'sub' | 'div'

/** If `other` has one value per channel, returns its shape with all dimensions of the image. */
function ofChannels(image: readonly number[], other: readonly number[]): readonly number[] | undefined {
  const spread = [...new Array<number>(image.length - other.length).fill(1), ...other]
  return spread.every((extent, d) => extent === (d === 1 ? image[1] : 1)) ? spread : undefined
}

/** If `other` equals the trailing dimensions of `shape`, returns its shape as a single row. */
function asRow(shape: readonly number[], other: readonly number[]): readonly number[] | undefined {
  const length = elementCount(other)
  const isLast = other.length > 0 && length > 1 && other.every((extent, d) => extent === shape[shape.length - other.length + d])
  return isLast && other.length < shape.length ? [1, length] : undefined
}

/**
 * A binary operation may overwrite its first operand, unless it has a fused activation. oneDNN would then apply the activation to values
 * that it has already overwritten.
 */
function inPlaceOf(src: Operand, dst: Operand, followedBy: unknown): readonly [Operand, Operand] | undefined {
  return followedBy === undefined ? [src, dst] : undefined
}

/** Supports equal shapes, and a second operand that is per channel or a single row. oneDNN has no fast kernel for other broadcasts. */
function binary<O extends Operator>(operator: O): DnnRule<O> {
  return {
    supports(node, [shape = [], other = []]) {
      if (shape.length === 0 || !sameShape(shape, node.shape.map(Number))) return false
      return sameShape(other, shape) || (isImage(shape) && ofChannels(shape, other) !== undefined) || asRow(shape, other) !== undefined
    },
    emit(context) {
      const { node, record, resources, fusions } = context as EmitContext<OpName>
      const [a, b] = inputsOf(node)
      const followedBy = fusions.activationOf.get(node.id)
      const [shape, other] = [record.shapeOf(a), record.shapeOf(b)]
      const isSame = sameShape(shape, other)
      const row = isSame || (isImage(shape) && ofChannels(shape, other) !== undefined) ? undefined : asRow(shape, other)
      if (row !== undefined) return emitWithRow(context as EmitContext<OpName>, operator, row)
      const spread = isSame ? undefined : ofChannels(shape, other)
      const data = commonOrder(record, spread === undefined ? [a, b] : [a])
      const src = record.read(a, data)
      const create = (right: bigint): Primitive =>
        resources.primitive({ kind: 'binary', operator, data, right }, { activation: followedBy?.op })
      // The fast kernels need values per channel in the kind of layout that the image has.
      const orders = spread === undefined ? [data] : [resources.plain(spread), resources.imageOrder(spread)]
      const order = orders.find((each) => each === orders.at(-1) || !create(each).kernel.startsWith('ref')) as bigint
      const right = record.read(b, order, spread)
      const primitive = create(order)
      const dst = record.write(followedBy?.id ?? node.id, data)
      record.run(primitive, { src, src1: right, dst }, inPlaceOf(src, dst, followedBy))
    },
  }
}

/** Treats the first operand as rows with the length of the second. */
function emitWithRow({ node, record, resources, fusions }: EmitContext<OpName>, operator: Operator, row: readonly number[]): void {
  const [a, b] = inputsOf(node)
  const followedBy = fusions.activationOf.get(node.id)
  const [, length] = row as [number, number]
  const rows = [elementCount(record.shapeOf(a)) / length, length]
  const [src, src1] = [record.readPlain(a, rows), record.readPlain(b, row)]
  const operation = { kind: 'binary', operator, data: src.descriptor, right: src1.descriptor } as const
  const dst = record.writePlain(followedBy?.id ?? node.id, rows)
  record.run(resources.primitive(operation, { activation: followedBy?.op }), { src, src1, dst }, inPlaceOf(src, dst, followedBy))
}

/** One step of another operator. `dst` may be `src`, or may take over its memory. */
export function emitBinary(record: Recorder, operator: Operator, src: Operand, src1: Operand, dst: Operand): void {
  const primitive = record.resources.primitive({ kind: 'binary', operator, data: src.descriptor, right: src1.descriptor })
  record.run(primitive, { src, src1, dst }, [src, dst])
}

/** a + b */
export const add = binary('add')

/** a − b */
export const sub = binary('sub')

/** a · b */
export const mul = binary('mul')

/** a / b */
export const div = binary('div')

/** x · mask; without a mask, x. */
export const dropout: DnnRule<'dropout'> = {
  supports: hasElements,
  emit(context) {
    if (context.node.inputs.length === 2) mul.emit(context as unknown as EmitContext<'mul'>)
    else emitActivation(context as EmitContext<OpName>, 'linear', 1)
  },
}
