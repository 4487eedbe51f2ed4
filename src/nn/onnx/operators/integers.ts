/**
 * Arithmetic on computed integers, with which text models derive masks and positions from their tokens. tutti's operators compute in
 * float32, which is exact up to 2²⁴.
 */
import type { GraphBuilder, Value } from '../../graph/builder.ts'
import { elementsPerSample, isBatchDim } from '../../graph/graph.ts'
import { axisOf, computed, known, type Operand } from '../operand.ts'
import { type Reader, Step } from '../step.ts'
import { alongDim } from './matmul.ts'

export const isInteger = (operand: Operand | undefined): boolean =>
  operand?.kind === 'static' ? operand.dtype === 'int64' : operand?.value.dtype === 'int32'

/** Extends a reader to integers. @param operands - The number of inputs that are values; the others are shapes or axes */
export function alsoForIntegers(reader: Reader, operands: number): Reader {
  return (step) => {
    if (!step.inputs.slice(0, operands).some(isInteger)) return reader(step)
    const { node, network } = step
    const inputs = node.inputs.map((name, i) => {
      if (i >= operands || name === '') return name
      const [operand, own] = [step.operand(i), `${name} as floats`]
      network.set(own, operand.kind === 'static' ? { ...operand, dtype: 'float32' } : computed(step.asFloats(operand.value)))
      return own
    })
    const floats = new Step(network, { ...node, inputs })
    return floats.add('toInt', [reader(floats) as Value], {})
  }
}

/** @throws {DataError} if a value that may exceed 2²⁴ was computed in float32 */
export function requireExact(step: Step, value: Value): void {
  const { builder } = step.network
  for (let node = builder.node(value.id); node !== undefined; node = builder.node(node.inputs[0] ?? '')) {
    if (node.op !== 'toInt') continue
    if (boundOf(builder, node.id) <= 2 ** 24) return
    throw step.fault('reads the result of integer arithmetic', 'an input of the model', 'values that may be too large')
  }
}

/** A limit for the magnitude of a value that counts the elements of masks, such as the length of a text. Infinity for other values. */
function boundOf(builder: GraphBuilder, id: string): number {
  const node = builder.node(id)
  const [first = '', second = ''] = node?.inputs ?? []
  switch (node?.op) {
    case 'compare':
    case 'equals':
      return 1
    case 'constant':
      return node.attrs.values.reduce((most, value) => Math.max(most, Math.abs(value)), 0)
    case 'add':
    case 'sub':
      return boundOf(builder, first) + boundOf(builder, second)
    case 'reduceSum':
      return boundOf(builder, first) * elementsPerSample(builder.value(first).shape)
    case 'toInt':
    case 'toFloat':
    case 'reshape':
      return boundOf(builder, first)
    default:
      return Infinity
  }
}

/** Beyond this length, such as that of a sound, the matrix for running sums would be too large. */
const longestProduct = 2048

/** Running sums, as a product with a triangular matrix, or by adding copies that are shifted by 1, 2, 4, … places. */
export const cumSum: Reader = (step) => {
  step.attributes.require('reverse', 0, [0])
  const x = step.value(0)
  const dim = axisOf(step.numbers(1)[0] ?? 0, x.shape.length)
  const size = x.shape[dim]!
  if (isBatchDim(size)) throw step.fault('sums along the batch dimension', 'another axis', dim)
  const skipped = step.attributes.int('exclusive', 0)
  if (size > longestProduct) {
    const after = x.shape.map(() => 0)
    const shifted = (value: Value, by: number): Value =>
      step.add('pad', [step.slice(value, dim, 0, size - by)], { before: after.with(dim, by), after })
    let sums = skipped ? shifted(x, 1) : x
    for (let by = 1; by < size; by *= 2) sums = step.add('add', [sums, shifted(sums, by)], {})
    return sums
  }
  const matrix = Float32Array.from({ length: size * size }, (_, i) => Number((i % size) + skipped <= Math.floor(i / size)))
  return alongDim(step, x, dim, known('float32', [size, size], matrix))
}
