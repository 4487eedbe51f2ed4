/** Imports the operators that compute positions, and those that read or write single elements at them. */
import { upTo } from '../../../base/up-to.ts'
import type { Value } from '../../graph/builder.ts'
import { elementCount, formatShape, isBatchDim, mergedDim, plainStrides } from '../../graph/graph.ts'
import { limited } from '../fold.ts'
import { gatherings } from '../gatherings.ts'
import { axisOf, floatTypes, known, type Static } from '../operand.ts'
import type { Reader, Step } from '../step.ts'
import { isInteger } from './integers.ts'
import { picked } from './pieces.ts'

/** The sizes of the dimensions `start` to `end` − 1 of the first input. @throws {DataError} DATA if one is the batch */
function indexedSizes(step: Step, start: number, end: number): number[] {
  const sizes = step.shape(0).slice(start, end)
  if (sizes.some(isBatchDim)) throw step.fault('mixes the rows of a batch', 'indices within a row', `indices for ${formatShape(sizes)}`)
  return sizes as number[]
}

function axisFor(step: Step, otherwise: number): { readonly dim: number; readonly size: number } {
  const dim = axisOf(step.attributes.int('axis', otherwise), step.shape(0).length)
  return { dim, size: indexedSizes(step, dim, dim + 1)[0]! }
}

/** Converts a result back to integers if the first input has them. */
export const likeInput = (step: Step, value: Value): Value => (isInteger(step.inputs[0]) ? step.add('toInt', [value], {}) : value)

/** Outputs the values and their positions. */
export const topK: Reader = (step) => {
  const [x, { dim }] = [step.floats(0), axisFor(step, -1)]
  const sign = step.attributes.int('largest', 1) === 1 ? 1 : -1
  const positions = step.add('topPositions', [step.scale(x, sign)], { dim, count: step.numbers(1)[0]! })
  return [likeInput(step, step.add('takeAlong', [x, positions], { dim })), positions]
}

/** ArgMax, or ArgMin for the sign −1. */
export function argExtreme(sign: 1 | -1): Reader {
  return (step) => {
    step.attributes.require('select_last_index', 0, [0])
    const { dim } = axisFor(step, 0)
    const position = step.add('topPositions', [step.scale(step.floats(0), sign)], { dim, count: 1 })
    return step.attributes.int('keepdims', 1) === 1 ? position : step.reshape(position, position.shape.toSpliced(dim, 1))
  }
}

export const gatherElements: Reader = (step) => {
  const [positions, { dim }] = [step.integers(1), axisFor(step, 0)]
  // In the other dimensions, the positions may cover only the start of the input.
  const x = positions.shape.reduce(
    (value: Value, size, d) => (d === dim || isBatchDim(size) ? value : step.slice(value, d, 0, size)),
    step.floats(0),
  )
  return likeInput(step, step.add('takeAlong', [step.broadcast(x, positions.shape.with(dim, x.shape[dim]!)), positions], { dim }))
}

/** For constant coordinates in the first dimensions of the first input: their flat positions, and the input with these dimensions merged. */
function flattened(step: Step, indices: Static, x: Value) {
  const sizes = indexedSizes(step, 0, step.attributes.int('batch_dims', 0) + indices.shape.at(-1)!)
  const [count, rest] = [elementCount(sizes), x.shape.slice(sizes.length)]
  return { ...gatherings['GatherND']!(sizes, indices, step.attributes), count, rest, rows: step.reshape(x, [count, ...rest]) }
}

/** `RowIndices` reads constant indices of a value whose first dimension is the batch. */
export const gatherNd: Reader = (step) => {
  const indices = step.operand(1)
  if (indices.kind === 'computed') return atCoordinates(step, indices.value, step.attributes.int('batch_dims', 0))
  const { rows, places, shape, rest } = flattened(step, indices, step.value(0))
  return step.reshape(picked(step, rows, 0, places), [...shape, ...rest])
}

/** GatherND of the first input. @param shared - The number of leading dimensions that it has in common with the coordinates */
export function atCoordinates(step: Step, coordinates: Value, shared: number): Value {
  const [x, outer] = [step.floats(0), coordinates.shape.slice(0, -1)]
  const sizes = indexedSizes(step, shared, shared + Number(coordinates.shape.at(-1)))
  const [front, rest] = [x.shape.slice(0, shared), x.shape.slice(shared + sizes.length)]
  if (elementCount(sizes) > 2 ** 24) throw step.fault('indexes too many elements', `at most ${2 ** 24}`, elementCount(sizes))
  const strides = step.constant(plainStrides(sizes), [sizes.length])
  const offsets = step.add('mul', [fromStart(step, step.asFloats(coordinates), sizes), strides], {})
  const places = step.add('reduceSum', [offsets], { dims: [outer.length] })
  const table = step.reshape(x, [...front, elementCount(sizes), mergedDim(rest)])
  const finish = (found: Value): Value => likeInput(step, step.reshape(found, [...outer, ...rest]))
  if (shared === 0 && !rest.some(isBatchDim)) return finish(step.add('embedding', [table, step.add('toInt', [places], {})], {}))
  const column = step.reshape(places, [...front, mergedDim(outer.slice(shared)), 1])
  const positions = step.add('toInt', [step.broadcast(column, column.shape.with(-1, mergedDim(rest)))], {})
  return finish(step.add('takeAlong', [table, positions], { dim: shared }))
}

/** Resolves negative positions, which count from the end. */
export function fromStart(step: Step, positions: Value, sizes: readonly number[]): Value {
  const isNegative = step.add('compare', [positions, step.constant([0])], { relation: 'Less' })
  return step.add('add', [positions, step.add('mul', [isNegative, step.constant(sizes, [sizes.length])], {})], {})
}

/** An assignment at constant indices, such as `x[:, 1:] = y`. */
export const scatterNd: Reader = (step) => {
  step.attributes.require('reduction', 'none', ['none'])
  const indices = known('int64', step.shape(1).map(Number), step.numbers(1))
  const { rows, places, count, shape, rest } = flattened(step, indices, step.floats(0))
  if (places.length === 0) return step.operand(0)
  const updates = step.reshape(step.broadcast(step.floats(2), [...shape, ...rest]), [places.length, ...rest])
  const sources = upTo(count)
  for (const [i, place] of places.entries()) sources[place] = count + i
  return likeInput(step, step.reshape(picked(step, step.add('concat', [rows, updates], { dim: 0 }), 0, sources), step.shape(0)))
}

/** Adds or assigns elements. ONNX does not define several assignments to one position, which here give their mean. */
export const scatterElements: Reader = (step) => {
  step.attributes.require('reduction', 'none', ['none', 'add'])
  const [x, positions, axis] = [step.floats(0), step.integers(1), axisFor(step, 0)]
  const sums = step.add('addAlong', [step.floats(2), positions], axis)
  if (String(sums.shape) !== String(x.shape)) throw step.fault('covers a part of its input', formatShape(x.shape), formatShape(sums.shape))
  if (step.attributes.string('reduction', 'none') === 'add') return likeInput(step, step.add('add', [x, sums], {}))
  const counts = step.add('addAlong', [step.filled(1, positions.shape), positions], axis)
  const means = step.add('div', [sums, step.add('clip', [counts], { min: 1, max: 2 ** 31 })], {})
  return likeInput(step, step.add('select', [counts, means, x], {}))
}

export const oneHot: Reader = (step) => {
  const [labels, depth] = [step.floats(0), Math.trunc(step.numbers(1)[0]!)]
  const dim = axisOf(step.attributes.int('axis', -1), labels.shape.length + 1)
  const column = fromStart(step, step.reshape(labels, labels.shape.toSpliced(dim, 0, 1)), [depth])
  const classes = step.constant(upTo(depth), [depth, ...labels.shape.slice(dim).map(() => 1)])
  const onAndOff = step.numbers(2).map((value) => step.constant([value]))
  const result = step.add('select', [step.add('compare', [column, classes], { relation: 'Equal' }), ...onAndOff.reverse()], {})
  return isInteger(step.inputs[2]) ? step.add('toInt', [result], {}) : result
}

/** Keeps the upper or lower triangle of each matrix. */
export const trilu: Reader = (step) => {
  const x = step.floats(0)
  const [rows, columns] = step.extents(x, -2) as [number, number]
  const diagonal = step.has(1) ? step.numbers(1)[0]! : 0
  const starts = upTo(rows).map((row) => row + diagonal)
  const pair = [step.constant(starts, [rows, 1]), step.constant(upTo(columns), [columns])]
  const isKept = step.add('compare', step.attributes.int('upper', 1) === 1 ? pair : pair.reverse(), { relation: 'LessOrEqual' })
  return likeInput(step, step.add('select', [isKept, x, step.constant([0])], {}))
}

/** A matrix with ones on one diagonal. */
export const eyeLike: Reader = (step) => {
  const [rows, columns] = indexedSizes(step, 0, 2) as [number, number]
  const [diagonal, type] = [step.attributes.int('k', 0), step.attributes.int('dtype', isInteger(step.inputs[0]) ? 7 : 1)]
  const elements = upTo(limited(rows * columns)).map((at) => Number((at % columns) - Math.floor(at / columns) === diagonal))
  return known(floatTypes.has(type) ? 'float32' : type === 9 ? 'bool' : 'int64', [rows, columns], elements)
}
