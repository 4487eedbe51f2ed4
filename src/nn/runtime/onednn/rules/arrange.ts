/** Rules for reshape, transpose, concat, slice and pad. */
import { elementCount, plainStrides } from '../../../graph/graph.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand } from '../../partition/step.ts'
import { DnnError } from '../library.ts'
import type { Descriptor } from '../operations.ts'
import type { Resources } from '../resources.ts'
import { type DnnRule, firstIsImage, inputsOf, isImage } from './rule.ts'

/** A view, which is free unless the input must be converted to the plain layout. */
export const reshape: DnnRule<'reshape'> = {
  emit: ({ node, record }) => record.view(node.id, node.inputs[0] as string),
}

/** Dimension d of the result is dimension `permutation[d]` of the input. */
export const transpose: DnnRule<'transpose'> = {
  emit({ node, record, resources }) {
    const [x] = inputsOf(node)
    const strides = plainStrides(record.shapeOf(x))
    const permuted = node.attrs.permutation.map((dim) => strides[dim] as number)
    const from = { slot: record.plainSlot(x), descriptor: resources.strided(node.shape.map(Number), permuted) }
    record.reorder(from, record.writePlain(node.id))
  },
}

/** The shape and position of a sub-tensor. */
interface Box {
  readonly shape: readonly number[]
  readonly offsets: readonly number[]
}

/** Describes the boxes in the first layout whose blocks they align with. The last of `orders` must be the plain layout. */
function boxesIn(resources: Resources, orders: readonly Descriptor[], boxes: readonly Box[]): { order: Descriptor; parts: Descriptor[] } {
  for (const order of orders) {
    try {
      return { order, parts: boxes.map(({ shape, offsets }) => resources.part(order, shape, offsets)) }
    } catch (error) {
      if (!(error instanceof DnnError && error.isUnimplemented) || order === orders.at(-1)) throw error
    }
  }
  throw new RangeError('no layout was given')
}

/** The candidate layouts for a new image: that of convolutions if an input is blocked, then the plain layout. */
function ordersFor(record: Recorder, resources: Resources, shape: readonly number[], inputs: readonly string[]): Descriptor[] {
  const isBlocked = isImage(shape) && inputs.some((input) => record.isBlocked(input))
  return [...(isBlocked ? [resources.imageOrder(shape)] : []), resources.plain(shape)]
}

/** Reads a value in its current layout. */
function inCurrentLayout(record: Recorder, value: string): Operand {
  return record.read(value, record.orderOf(value))
}

/** Concatenates images along a dimension. */
export const concat: DnnRule<'concat'> = {
  supports: firstIsImage,
  emit({ node, record, resources }) {
    const shape = node.shape.map(Number)
    let start = 0
    const boxes = node.inputs.map((input) => {
      const box = { shape: record.shapeOf(input), offsets: shape.map((_, d) => (d === node.attrs.dim ? start : 0)) }
      start += box.shape[node.attrs.dim] as number
      return box
    })
    const { order, parts } = boxesIn(resources, ordersFor(record, resources, shape, node.inputs), boxes)
    const sources = node.inputs.map((input) => inCurrentLayout(record, input))
    const { slot } = record.write(node.id, order)
    for (const [i, source] of sources.entries()) record.reorder(source, { slot, descriptor: parts[i] as Descriptor })
  },
}

/** Slices along a dimension. A contiguous slice needs no copy. */
export const slice: DnnRule<'slice'> = {
  supports: (node, [shape]) => isImage(shape) || node.attrs.dim === 0,
  emit({ node, record, resources }) {
    const [x] = inputsOf(node)
    const { dim, start } = node.attrs
    if (dim === 0) {
      record.view(node.id, x, start * elementCount(record.shapeOf(x).slice(1)))
      return
    }
    const shape = node.shape.map(Number)
    const box = { shape, offsets: shape.map((_, d) => (d === dim ? start : 0)) }
    const { order, parts } = boxesIn(resources, [record.orderOf(x), resources.plain(record.shapeOf(x))], [box])
    const { slot } = record.read(x, order)
    const [target] = ordersFor(record, resources, shape, [x]) as [Descriptor]
    record.reorder({ slot, descriptor: parts[0] as Descriptor }, record.write(node.id, target))
  },
}

/** Pads an image with zeros. */
export const pad: DnnRule<'pad'> = {
  supports: firstIsImage,
  emit({ node, record, resources }) {
    const [x] = inputsOf(node)
    const box = { shape: record.shapeOf(x), offsets: node.attrs.before }
    const orders = ordersFor(record, resources, node.shape.map(Number), [x])
    // Copying into a part of a block of channels takes fifty times as long as copying into the plain layout.
    const fillsBlocks = (box.shape[1] as number) % resources.library.instructions.lanes === 0 || box.shape[1] === node.shape[1]
    const { order, parts } = boxesIn(resources, fillsBlocks ? orders : orders.slice(-1), [box])
    const source = inCurrentLayout(record, x)
    const { slot } = record.write(node.id, order)
    record.clear(slot)
    record.reorder(source, { slot, descriptor: parts[0] as Descriptor })
  },
}
