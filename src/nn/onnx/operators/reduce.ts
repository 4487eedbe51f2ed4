/** Imports reductions such as sums, means and maxima. */
import type { Value } from '../../graph/builder.ts'
import { formatShape, isBatchDim } from '../../graph/graph.ts'
import { axisOf } from '../operand.ts'
import type { Reader, Step } from '../step.ts'
import { upTo } from '../../../base/up-to.ts'
import { negative } from './activations.ts'
import { alsoForIntegers } from './integers.ts'

/** The dimensions that a node reduces, in ascending order. */
function dimsOf(step: Step, rank: number): readonly number[] {
  const axes = step.axes(1)
  if (axes !== undefined && axes.length > 0) return axes.map((axis) => axisOf(axis, rank)).sort((a, b) => a - b)
  return step.attributes.int('noop_with_empty_axes', 0) === 1 ? [] : upTo(rank)
}

/** Reduces `from(x)`, and applies `finish` to the result. */
function reduction(
  op: 'reduceSum' | 'reduceMean' | 'reduceMax',
  from: (step: Step, x: Value) => Value = (_, x) => x,
  finish: (step: Step, value: Value) => Value = (_, value) => value,
): Reader {
  return (step) => {
    const x = step.value(0)
    const dims = dimsOf(step, x.shape.length)
    if (step.network.batchSize === 1 && dims.some((d) => isBatchDim(x.shape[d])))
      throw step.fault('reduces the batch dimension of a file with batch size 1', 'other dimensions', formatShape(x.shape))
    const source = from(step, x)
    const value = dims.length === 0 ? source : step.reduce(op, source, dims)
    const isKept = step.attributes.int('keepdims', 1) === 1
    const kept = x.shape.map((extent, d) => (dims.includes(d) ? 1 : extent))
    return finish(step, isKept ? step.reshape(value, kept) : value)
  }
}

/** log Σ eˣ. It subtracts the maximum first, so that nothing overflows. */
const logSumExp: Reader = (step) => {
  const x = step.value(0)
  const dims = dimsOf(step, x.shape.length)
  const largest = step.add('stopGradient', [step.add('reduceMax', [x], { dims })], {})
  const kept = x.shape.map((extent, d) => (dims.includes(d) ? 1 : extent))
  return reduction(
    'reduceSum',
    () => step.add('exp', [step.add('sub', [x, step.reshape(largest, kept)], {})], {}),
    (_, sum) => step.add('add', [step.add('log', [sum], {}), step.reshape(largest, sum.shape)], {}),
  )(step)
}

/** Multiplies the two halves of a dimension until it has one element. */
function productAlong(step: Step, x: Value, dim: number): Value {
  const size = x.shape[dim]!
  if (isBatchDim(size)) throw step.fault('mixes the rows of a batch', 'another axis', dim)
  if (size === 1) return x
  const half = Math.floor(size / 2)
  const pairs = productAlong(step, step.add('mul', [step.slice(x, dim, 0, half), step.slice(x, dim, half, 2 * half)], {}), dim)
  return size % 2 === 0 ? pairs : step.add('mul', [pairs, step.slice(x, dim, size - 1, size)], {})
}

/** Readers of the reductions, by operator. */
export const reductions: Readonly<Record<string, Reader>> = {
  ReduceSum: alsoForIntegers(reduction('reduceSum'), 1),
  ReduceMean: reduction('reduceMean'),
  ReduceMax: alsoForIntegers(reduction('reduceMax'), 1),
  ReduceMin: alsoForIntegers(reduction('reduceMax', negative, negative), 1),
  ReduceLogSumExp: logSumExp,
  // The sum only removes the dimensions, which have one element by then.
  ReduceProd: reduction('reduceSum', (step, x) => dimsOf(step, x.shape.length).reduce((value, dim) => productAlong(step, value, dim), x)),
  ReduceSumSquare: reduction('reduceSum', (step, x) => step.add('square', [x], {})),
  ReduceL1: reduction('reduceSum', (step, x) => step.add('abs', [x], {})),
  ReduceL2: reduction(
    'reduceSum',
    (step, x) => step.add('square', [x], {}),
    (step, sum) => step.add('sqrt', [sum], {}),
  ),
}
