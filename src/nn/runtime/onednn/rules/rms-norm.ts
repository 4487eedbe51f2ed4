/** RMS normalisation and its gradient. Primitives sum and scale the rows, and a loop computes the factor of each row. */
import type { Recorder } from '../../partition/recorder.ts'
import type { Slot } from '../../partition/step.ts'
import { emitBinary } from './elementwise.ts'
import { emitProduct } from './matmul.ts'
import { type DnnRule, floats, hasRows, inputsOf, rowsOf } from './rule.ts'

/** Input: x. */
export const rmsNorm: DnnRule<'rmsNorm'> = {
  supports: hasRows,
  emit({ node, record }) {
    const [x, result] = [record.plainSlot(inputsOf(node)[0]), record.defineNew(node.id)]
    const { scalesOf, scale } = rowSteps(record, rowsOf(record.shapeOf(node.id)), result)
    scale(x, scalesOf(x, node.attrs.epsilon))
  },
}

/** Inputs: x, dL/dy. */
export const rmsNormGradient: DnnRule<'rmsNormGradient'> = {
  supports: hasRows,
  emit({ node, record }) {
    const [x, dy] = node.inputs.map((id) => record.plainSlot(id)) as [Slot, Slot]
    const [rows, width] = rowsOf(record.shapeOf(node.id))
    const result = record.defineNew(node.id)
    const { combine, dots, scalesOf, scale } = rowSteps(record, [rows, width], result)
    const [scales, along] = [scalesOf(x, node.attrs.epsilon), dots(x, dy)]
    record.loop({ scales: floats(scales), along: floats(along) }, (arrays) => () => {
      for (let row = 0; row < rows; row++) arrays.along[row]! *= -(arrays.scales[row]! ** 2) / width
    })
    scale(x, along)
    combine('add', result, dy)
    scale(result, scales)
  },
}

/** Steps on matrices of one shape. Each of them overwrites `result`. */
function rowSteps(record: Recorder, [rows, width]: readonly [number, number], result: Slot) {
  const { resources } = record
  const operand = (slot: Slot, shape: readonly number[]) => ({ slot, descriptor: resources.plain(shape) })
  // oneDNN has a fast kernel for factors per channel, but not per row.
  const image = [1, rows, width, 1]
  const combine = (operator: 'add' | 'mul', a: Slot, b: Slot, shapeOfB = image): void =>
    emitBinary(record, operator, operand(a, image), operand(b, shapeOfB), operand(result, image))
  const scale = (x: Slot, factors: Slot): void => combine('mul', x, factors, [1, rows, 1, 1])
  const dots = (a: Slot, b: Slot): Slot => {
    const sums = record.newSlot(rows)
    combine('mul', a, b)
    emitProduct(record, operand(result, [rows, width]), operand(record.ones(width), [width, 1]), operand(sums, [rows, 1]))
    return sums
  }
  const scalesOf = (x: Slot, epsilon: number): Slot => {
    const slot = dots(x, x)
    record.loop({ sums: floats(slot) }, ({ sums }) => () => {
      for (let row = 0; row < rows; row++) sums[row] = 1 / Math.sqrt(sums[row]! / width + epsilon)
    })
    return slot
  }
  return { combine, dots, scalesOf, scale }
}
