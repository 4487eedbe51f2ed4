/** Imports operators that slice, concatenate, pad and gather. */
import type { Value } from '../../graph/builder.ts'
import { elementCount, isBatchDim } from '../../graph/graph.ts'
import { progression, splitRanges } from '../fold.ts'
import { gatherings } from '../gatherings.ts'
import { axisOf, rangeOf } from '../operand.ts'
import type { Reader, Step } from '../step.ts'
import { asFloats, requireExact } from './integers.ts'

export const concat: Reader = (step) => {
  const given = step.inputs.map((_, i) => step.value(i))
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

/** The maximum number of slices that one node may become. */
const mostPieces = 1024

/** Selects these indices along a dimension. Consecutive indices become one slice. */
export function picked(step: Step, value: Value, dim: number, places: readonly number[]): Value {
  const runs: [number, number][] = []
  for (const place of places) {
    const last = runs.at(-1)
    if (last !== undefined && last[1] === place) last[1] = place + 1
    else runs.push([place, place + 1])
  }
  if (runs.length > mostPieces) throw step.fault('needs too many slices', `at most ${mostPieces}`, runs.length)
  const parts = runs.map(([start, end]) => step.slice(value, dim, start, end))
  return parts.length === 1 ? (parts[0] as Value) : step.add('concat', parts, { dim })
}

export const split: Reader = (step) => {
  const x = step.value(0)
  const dim = axisOf(step.attributes.int('axis', 0), x.shape.length)
  const extent = x.shape[dim]
  if (typeof extent !== 'number') throw step.fault('splits the batch dimension', 'another axis', dim)
  const ranges = splitRanges(extent, step.node.outputs.length, step.has(1) ? step.numbers(1) : undefined)
  return ranges.map(([start, end]) => step.slice(x, dim, start, end))
}

/** Pads with zeros. Negative padding crops. */
export const pad: Reader = (step) => {
  step.attributes.require('mode', 'constant', ['constant'])
  if (step.has(2) && step.numbers(2).some((value) => value !== 0))
    throw step.fault('pads with a non-zero value', 'zeros', step.numbers(2).join(', '))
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
  return [...front, ...back].every((zeros) => zeros === 0) ? cut : step.add('pad', [cut], { before: front, after: back })
}

/** An embedding lookup if the indices are computed, or a selection if they are constant. */
export const gather: Reader = (step) => {
  const indices = step.operand(1)
  const axis = step.attributes.int('axis', 0)
  if (indices.kind === 'computed') return rowsOf(step, indices.value, axis)
  const x = step.operand(0).kind === 'static' ? step.parameter(0, 'table') : step.value(0)
  const dim = axisOf(axis, x.shape.length)
  const extent = x.shape[dim]
  if (typeof extent !== 'number') throw step.fault('indexes the batch dimension', 'another axis', dim)
  const places = step.numbers(1).map((index) => axisOf(index, extent))
  const isTable = dim === 0 && x.shape.length === 2 && indices.shape.length > 0
  const isRun = places.every((place, i) => i === 0 || place === (places[i - 1] as number) + 1)
  if (isTable && !isRun) {
    const numbers = step.add('constant', [], { values: places, shape: indices.shape, dtype: 'int32' })
    return step.add('embedding', [x, numbers], {})
  }
  const chosen = picked(step, x, dim, places)
  return step.reshape(chosen, [...x.shape.slice(0, dim), ...indices.shape, ...x.shape.slice(dim + 1)])
}

/** GatherElements and GatherND of a value without a batch dimension, such as a parameter. `RowIndices` reads the other cases. */
export const gatherEach: Reader = (step) => {
  const [x, indices] = [step.value(0), step.operand(1)]
  if (indices.kind === 'computed') return lookedUp(step, x, indices.value)
  const from = step.extents(x, 0)
  const { shape, places } = gatherings[step.node.op]!(from, indices, step.attributes)
  return step.reshape(picked(step, step.reshape(x, [elementCount(from)]), 0, places), shape)
}

/** GatherElements with computed indices is an embedding if every row reads the same vector, such as the token types of RoBERTa. */
function lookedUp(step: Step, x: Value, indices: Value): Value {
  const { builder } = step.network
  const floats = asFloats(step, x)
  const node = builder.node(floats.id)
  const vector = node?.op === 'broadcastTo' ? builder.value(node.inputs[0]!) : floats
  const length = x.shape.at(-1)
  const isAlongVector = step.node.op === 'GatherElements' && axisOf(step.attributes.int('axis', 0), x.shape.length) === x.shape.length - 1
  if (
    !isAlongVector ||
    typeof length !== 'number' ||
    vector.shape.at(-1) !== length ||
    vector.shape.slice(0, -1).some((extent) => extent !== 1)
  )
    throw step.fault('computes its indices at run time', 'constant indices, or the same vector for all rows', 'computed ones')
  const found = step.reshape(step.add('embedding', [step.reshape(vector, [length, 1]), indices], {}), indices.shape)
  return x.dtype === 'int32' ? step.add('toInt', [found], {}) : found
}

function rowsOf(step: Step, given: Value, axis: number): Value {
  const rank = step.shape(0).length
  if (axisOf(axis, rank) !== 0) throw step.fault('gathers along an unsupported axis', 'axis 0', axis)
  // The graph holds some integers as floats, such as the zeros of ConstantOfShape that stand for token types.
  const indices = given.dtype === 'int32' ? given : step.add('toInt', [given], {})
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
