/** Imports operators that slice, concatenate, pad and gather. */
import type { Value } from '../../graph/builder.ts'
import { elementCount, isBatchDim } from '../../graph/graph.ts'
import { limited, progression, splitRanges } from '../fold.ts'
import { axisOf, known, rangeOf } from '../operand.ts'
import type { Reader, Step } from '../step.ts'
import { isInteger, requireExact } from './integers.ts'

export const concat: Reader = (step) => {
  const filled = [...step.inputs.keys()].filter((i) => !step.shape(i).includes(0))
  const given = filled.map((i) => (step.inputs.some(isInteger) ? step.integers(i) : step.value(i)))
  const dim = axisOf(step.attributes.int('axis', 0), given[0]?.shape.length ?? 0)
  const values = given.map((value) => withBatch(step, value, given))
  return values.length === 1 ? (values[0] as Value) : step.add('concat', values, { dim })
}

/** In a file with batch size 1, broadcasts a value without a batch dimension to the batch of the values in `beside`. */
function withBatch(step: Step, value: Value, beside: readonly Value[]): Value {
  const place = beside.map(({ shape }) => shape.findIndex(isBatchDim)).find((d) => d >= 0)
  if (step.network.batchSize !== 1 || place === undefined || value.shape[place] !== 1) return value
  return step.add('broadcastTo', [value], { shape: value.shape.map((extent, d) => (d === place ? 'batch' : extent)) })
}

export const slice: Reader = (step) => {
  const x = step.value(0)
  const [starts, ends] = [step.elements(1), step.elements(2)]
  const axes = step.has(3) ? step.numbers(3) : starts.map((_, i) => i)
  const steps = step.has(4) ? step.numbers(4) : starts.map(() => 1)
  const isEmpty = axes.some((axis, i) => {
    const [first, last] = rangeOf(Number(starts[i]), Number(ends[i]), Number(x.shape.at(axis)))
    return steps[i] === 1 && first >= last
  })
  // Graphs have no empty values, but Concat skips them.
  if (isEmpty && step.onlyUser()?.op === 'Concat') return known('float32', [0], [])
  return axes.reduce((value, axis, i) => {
    const dim = axisOf(axis, x.shape.length)
    const extent = value.shape[dim]
    const [start, end, stride] = [starts[i], ends[i], steps[i] as number]
    if (isBatchDim(extent)) {
      const isWhole = start === 0 && stride === 1 && (end === extent || (typeof end === 'number' && end >= 2 ** 31 - 1))
      if (isWhole) return value
      throw step.fault('slices the batch dimension', 'the full range', `${start} to ${end}`)
    }
    if (typeof start !== 'number' || typeof end !== 'number')
      throw step.fault('depends on the batch size', 'fixed indices', `${start} to ${end}`)
    return strided(step, value, dim, start, end, stride)
  }, x)
}

/** A slice with any stride, which may be negative. */
function strided(step: Step, value: Value, dim: number, start: number, end: number, stride: number): Value {
  const extent = value.shape[dim] as number
  const [first, last] = rangeOf(start, end, extent, stride)
  const count = Math.ceil((last - first) / stride)
  if (count < 1) throw step.fault('gives an empty slice', 'at least one element', `${start} to ${end} of ${extent}`)
  return stride === 1 ? step.slice(value, dim, first, last) : picked(step, value, dim, progression(first, count, stride))
}

/** The maximum number of slices that one node may become. The gradient of each has the size of the whole input. */
const mostPieces = 8

/** Selects these indices along a dimension. Consecutive indices become one slice. */
export function picked(step: Step, value: Value, dim: number, places: readonly number[]): Value {
  const runs: [number, number][] = []
  for (const place of places) {
    const last = runs.at(-1)
    if (last !== undefined && last[1] === place) last[1] = place + 1
    else runs.push([place, place + 1])
  }
  // Slices keep integers above 2²⁴ exact.
  if (runs.length > (value.dtype === 'int32' ? 1024 : mostPieces)) return lookedUp(step, value, dim, places)
  const parts = runs.map(([start, end]) => step.slice(value, dim, start, end))
  return parts.length === 1 ? (parts[0] as Value) : step.add('concat', parts, { dim })
}

function lookedUp(step: Step, value: Value, dim: number, places: readonly number[]): Value {
  const size = Number(value.shape[dim])
  if (size > 2 ** 24) throw step.fault('indexes too many elements', `at most ${2 ** 24}`, size)
  const outside = places.find((place) => !(place >= 0 && place < size))
  if (outside !== undefined) throw step.fault('has an index out of range', `0 to ${size - 1}`, outside)
  const shape = value.shape.map((_, d) => (d === dim ? places.length : 1))
  const positions = step.broadcast(step.constant(places, shape), value.shape.with(dim, places.length))
  const found = step.add('takeAlong', [step.asFloats(value), step.add('toInt', [positions], {})], { dim })
  return value.dtype === 'int32' ? step.add('toInt', [found], {}) : found
}

/** SequenceAt of SplitToSequence. Inputs: the value, the size of all pieces or of each, and the number of the piece. */
export const piece: Reader = (step) => {
  const x = step.value(0)
  const dim = axisOf(step.attributes.int('axis', 0), x.shape.length)
  const extent = x.shape[dim]
  if (typeof extent !== 'number') throw step.fault('splits the batch dimension', 'another axis', dim)
  const given = step.has(1) ? step.numbers(1) : [1]
  const sizes = step.has(1) && step.shape(1).length > 0 ? given : new Array<number>(limited(Math.ceil(extent / given[0]!))).fill(given[0]!)
  const number = step.numbers(2)[0]!
  const range = splitRanges(extent, sizes.length, sizes).at(number)
  if (range === undefined) throw step.fault('has an index out of range', `0 to ${sizes.length - 1}`, number)
  const part = step.slice(x, dim, range[0], Math.min(range[1], extent))
  return step.has(1) || step.attributes.int('keepdims', 1) === 1 ? part : step.reshape(part, x.shape.toSpliced(dim, 1))
}

export const split: Reader = (step) => {
  const x = step.value(0)
  const dim = axisOf(step.attributes.int('axis', 0), x.shape.length)
  const extent = x.shape[dim]
  if (typeof extent !== 'number') throw step.fault('splits the batch dimension', 'another axis', dim)
  const ranges = splitRanges(extent, step.node.outputs.length, step.has(1) ? step.numbers(1) : undefined)
  return ranges.map(([start, end]) => step.slice(x, dim, start, end))
}

/** For each mode of Pad, the position that one outside the input copies. */
const borders: Readonly<Record<string, (at: number, size: number) => number>> = {
  edge: (at, size) => Math.min(Math.max(at, 0), size - 1),
  reflect: (at, size) => size - 1 - Math.abs(size - 1 - Math.abs(at)),
  wrap: (at, size) => ((at % size) + size) % size,
}

/** Pads with a number, or with copies of the input. Negative padding crops. */
export const pad: Reader = (step) => {
  step.attributes.require('mode', 'constant', ['constant', ...Object.keys(borders)])
  const x = step.value(0)
  const pads = step.numbers(1)
  const axes = step.has(3) ? step.numbers(3).map((axis) => axisOf(axis, x.shape.length)) : x.shape.map((_, d) => d)
  const around = (offset: number): number[] => x.shape.map((_, d) => (axes.includes(d) ? (pads[axes.indexOf(d) + offset] ?? 0) : 0))
  const [before, after] = [around(0), around(axes.length)]
  const cut = x.shape.reduce<Value>((value, extent, d) => {
    const [front, back] = [Math.max(0, -(before[d] as number)), Math.max(0, -(after[d] as number))]
    return front + back === 0 ? value : step.slice(value, d, front, Number(extent) - back)
  }, x)
  const [front, back] = [before, after].map((side) => side.map((zeros) => Math.max(0, zeros))) as [number[], number[]]
  if ([...front, ...back].every((zeros) => zeros === 0)) return cut
  const padded = step.add('pad', [cut], { before: front, after: back })
  const border = borders[step.attributes.string('mode', 'constant')]
  if (border !== undefined) {
    const sources = (d: number): number[] =>
      progression(-front[d]!, limited(Number(padded.shape[d])), 1).map((at) => border(at, Number(cut.shape[d])))
    return cut.shape.reduce((value: Value, size, d) => (size === padded.shape[d] ? value : picked(step, value, d, sources(d))), cut)
  }
  if (!step.has(2) || step.shape(2).includes(0) || step.scalar(2) === 0) return padded
  const inside = cut.shape.map((size, d) => (size === padded.shape[d] ? 1 : size))
  return step.add('select', [step.add('pad', [step.filled(1, inside)], { before: front, after: back }), padded, step.floats(2)], {})
}

/** An embedding lookup if the indices are computed, or a selection if they are constant. */
export const gather: Reader = (step) => {
  const indices = step.operand(1)
  const axis = step.attributes.int('axis', 0)
  if (indices.kind === 'computed') return rowsOf(step, step.integers(1), axis)
  const x = step.operand(0).kind === 'static' ? step.parameter(0, 'table') : step.value(0)
  const dim = axisOf(axis, x.shape.length)
  const extent = x.shape[dim]
  if (typeof extent !== 'number') throw step.fault('indexes the batch dimension', 'another axis', dim)
  const places = step.numbers(1).map((index) => axisOf(index, extent))
  const isTable = dim === 0 && x.shape.length === 2 && indices.shape.length > 0 && x.dtype === 'float32' && !isBatchDim(x.shape[1])
  const isRun = places.every((place, i) => i === 0 || place === (places[i - 1] as number) + 1)
  if (isTable && !isRun) {
    const numbers = step.add('constant', [], { values: places, shape: indices.shape, dtype: 'int32' })
    return step.add('embedding', [x, numbers], {})
  }
  const chosen = picked(step, x, dim, places)
  return step.reshape(chosen, [...x.shape.slice(0, dim), ...indices.shape, ...x.shape.slice(dim + 1)])
}

function rowsOf(step: Step, indices: Value, axis: number): Value {
  const rank = step.shape(0).length
  if (axisOf(axis, rank) !== 0) throw step.fault('gathers along an unsupported axis', 'axis 0', axis)
  const source = step.operand(0)
  // A table of integers or of bool must not be trained.
  const isFixed = source.kind === 'static' && source.dtype !== 'float32'
  const table = isFixed ? step.network.materialise({ ...source, dtype: 'float32' }, step.layer) : step.parameter(0, 'table')
  const [rows, ...rest] = step.extents(table, 0) as [number, ...number[]]
  if (rows > 2 ** 24) requireExact(step, indices)
  const width = elementCount(rest)
  const found = step.add('embedding', [step.reshape(table, [rows, width]), indices], {})
  return step.reshape(found, [...indices.shape, ...rest])
}
