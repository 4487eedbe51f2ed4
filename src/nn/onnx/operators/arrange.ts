/** Imports operators that read or change shapes. */
import type { Value } from '../../graph/builder.ts'
import { elementCount, elementsPerSample, formatShape, isBatchDim, mergedDim, perSample, timesBatch } from '../../graph/graph.ts'
import type { Shape } from '../../graph/graph.ts'
import { broadcastShapes } from '../../graph/ops/broadcast.ts'
import { shapeSlice, squeezed, unsqueezed } from '../fold.ts'
import { axisOf, type Element, finite, known } from '../operand.ts'
import type { Reader, Step } from '../step.ts'

/** The dimensions of a value, which may be multiples of the batch size. */
export const shape: Reader = (step) => shapeSlice(step.shape(0), step.attributes)

export const size: Reader = (step) => known('int64', [], [mergedDim(step.shape(0))])

export const reshape: Reader = (step) => {
  const x = step.value(0)
  const isLiteral = step.attributes.int('allowzero', 0) === 1
  const wanted = step.elements(1).map((extent, d) => (extent === 0 && !isLiteral ? (x.shape[d] as Element) : extent))
  return inShape(step, x, wanted)
}

/**
 * Reshapes x. A file with batch size 1 may move the batch dimension anywhere and merge it with any other. For larger batches, it must be
 * the outermost of the merged dimensions, so this function moves it to the front if necessary.
 */
function inShape(step: Step, x: Value, wanted: readonly Element[]): Value {
  const isOfOneRow = step.network.batchSize === 1 && x.shape.some(isBatchDim) && !wanted.some(isBatchDim)
  if (!isOfOneRow || elementsBefore(unbound(x.shape, wanted as number[], 1)) === elementsBefore(x.shape))
    return step.reshape(x, shapeFor(step, x, wanted))
  const at = x.shape.findIndex(isBatchDim)
  const behind = elementsPerSample(x.shape) / elementsBefore(x.shape)!
  const apart = step.reshape(x, [...x.shape.slice(0, at), timesBatch(1), behind])
  const front = step.transpose(apart, [at, ...x.shape.slice(0, at).keys(), at + 1])
  return step.reshape(front, shapeFor(step, front, wanted))
}

/** The product of the dimensions before the batch dimension. */
function elementsBefore(shape: Shape | undefined): number | undefined {
  return shape && elementsPerSample(shape.slice(0, shape.findIndex(isBatchDim)))
}

/** Resolves the −1 in `wanted`. If the file has a fixed batch size, it also finds the batch dimension. */
function shapeFor(step: Step, x: Value, wanted: readonly Element[]): Shape {
  const elements = elementsPerSample(x.shape)
  const missing = elements / elementCount(wanted.filter((extent) => extent !== -1).map(perSample))
  const fits = !wanted.includes(-1) || (Number.isInteger(missing) && missing >= 1)
  const { batchSize } = step.network
  if (!x.shape.some(isBatchDim) || wanted.some(isBatchDim)) {
    if (fits) return wanted.map((extent) => (extent === -1 ? missing : extent))
  } else if (batchSize === undefined && wanted.includes(-1)) {
    if (fits) return wanted.map((extent) => (extent === -1 ? timesBatch(missing) : extent))
  } else {
    const rows = wanted.includes(-1) ? (batchSize ?? 1) : elementCount(wanted as number[]) / elements
    const bound = unbound(x.shape, wanted as number[], rows)
    if (bound !== undefined) return bound
  }
  throw step.fault(
    'gives a shape that does not fit',
    `${elements} elements per sample, as in ${formatShape(x.shape)}`,
    formatShape(wanted as Shape),
  )
}

/**
 * Generalises a shape for `rows` samples to any batch size. The batch goes to the dimension that has as many elements before it as the
 * batch had in `from`, preferably one of size `rows`. If earlier dimensions were merged with the batch, it goes to the dimension that has
 * as many elements after it.
 */
function unbound(from: Shape, wanted: readonly number[], rows: number): Shape | undefined {
  const rest = elementCount(wanted.filter((extent) => extent !== -1))
  const missing = (elementsPerSample(from) * rows) / rest
  if (!Number.isInteger(rows) || rows < 1 || !Number.isInteger(missing)) return undefined
  const whole = wanted.map((extent) => (extent === -1 ? missing : extent))
  const batch = from.findIndex(isBatchDim)
  const [before, behind] = [elementsPerSample(from.slice(0, batch)), elementsPerSample(from.slice(batch + 1))]
  const isSameBefore = (place: number): boolean => elementCount(whole.slice(0, place)) === before
  const isSameBehind = (place: number): boolean => elementCount(whole.slice(place + 1)) === behind
  const find = (isPlace: (place: number) => boolean): number => whole.findIndex((extent, d) => extent % rows === 0 && isPlace(d))
  const places = [
    find((d) => isSameBefore(d) && whole[d] === rows),
    find((d) => isSameBefore(d) && isSameBehind(d)),
    find(isSameBehind),
    find(isSameBefore),
  ]
  const place = places.find((each) => each >= 0)
  return place === undefined ? undefined : whole.map((extent, d) => (d === place ? timesBatch(extent / rows) : extent))
}

/** Flattens to a matrix: the dimensions before `axis` become the rows, and the others the columns. */
export const flatten: Reader = (step) => {
  const x = step.value(0)
  const axis = axisOf(step.attributes.int('axis', 1), x.shape.length)
  const parts = [x.shape.slice(0, axis), x.shape.slice(axis)]
  return step.network.batchSize === 1 ? inShape(step, x, parts.map(elementsPerSample)) : step.reshape(x, parts.map(mergedDim))
}

export const transpose: Reader = (step) => {
  const x = step.operand(0).kind === 'static' ? step.parameter(0, 'weight') : step.value(0)
  return step.transpose(x, step.attributes.ints('perm') ?? x.shape.map((_, d) => x.shape.length - 1 - d))
}

export const unsqueeze: Reader = (step) => {
  const x = step.value(0)
  return step.reshape(x, unsqueezed(x.shape, step.axes(1) ?? []))
}

export const squeeze: Reader = (step) => {
  const x = step.value(0)
  return step.reshape(x, squeezed(x.shape, step.axes(1)))
}

/** Broadcasts dimensions of size 1. */
export const expand: Reader = (step) => {
  const x = step.value(0)
  const wanted = step.elements(1) as Shape
  const { batchSize } = step.network
  const extents = wanted.map((extent, d) => {
    const from = x.shape[d - wanted.length + x.shape.length] ?? 1
    // Broadcasting to the file's fixed batch size becomes broadcasting to any batch size.
    const isBatch = d === 0 && extent === batchSize && (isBatchDim(from) || extent > 1)
    return isBatch ? timesBatch(1) : extent === 1 ? from : extent
  })
  return step.broadcast(x, broadcastShapes(x.shape, extents, step.layer))
}

/** Repeats the tensor along each dimension. */
export const tile: Reader = (step) => {
  const repeats = step.elements(1)
  return repeats.reduce((value: Value, times, dim) => {
    if (times === 1) return value
    if (!isBatchDim(times)) return step.add('concat', new Array<Value>(times).fill(value), { dim })
    const { shape: from } = value
    if (from.some(isBatchDim)) throw step.fault('mixes the rows of a batch', 'one batch dimension', `${times} times ${formatShape(from)}`)
    const copies = step.broadcast(step.reshape(step.asFloats(value), from.toSpliced(dim, 0, 1)), from.toSpliced(dim, 0, times))
    const joined = step.reshape(copies, from.with(dim, mergedDim([times, from[dim]!])))
    return value.dtype === 'int32' ? step.add('toInt', [joined], {}) : joined
  }, step.value(0))
}

/** Moves channels into blocks of pixels, as a pixel shuffle does. */
export const depthToSpace: Reader = (step) => {
  const [x, side] = [step.value(0), step.attributes.int('blocksize', 1)]
  const [depth, height, width] = step.extents(x, 1) as [number, number, number]
  const [rows, channels] = [x.shape[0]!, depth / side ** 2]
  const blocks =
    step.attributes.string('mode', 'DCR') === 'DCR'
      ? step.transpose(step.reshape(x, [rows, side, side, channels, height, width]), [0, 3, 4, 1, 5, 2])
      : step.transpose(step.reshape(x, [rows, channels, side, side, height, width]), [0, 1, 4, 2, 5, 3])
  return step.reshape(blocks, [rows, channels, height * side, width * side])
}

/** A tensor filled with one value. */
export const constantOfShape: Reader = (step) => {
  const extents = step.elements(0) as Shape
  return step.filled(finite(Number(step.attributes.tensor('value')?.data[0] ?? 0)), extents)
}
