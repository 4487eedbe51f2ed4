/** The operators that depend on the position of a token: rotary positions and the causal mask. */
import { elementCount } from '../../../graph/graph.ts'
import { fillMask } from '../../../graph/ops/causal-mask.ts'
import { rotationTable } from '../../../graph/ops/rotary.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand } from '../../partition/step.ts'
import { emitBinary } from './elementwise.ts'
import { type DnnRule, floats, inputsOf, rowsOf } from './rule.ts'

/** x·cosines + x'·sines, where x' has the halves of each row swapped. */
export const rotary: DnnRule<'rotary'> = {
  emit({ node, record, resources, rotations }) {
    const { frequencies } = node.attrs
    const [rows, width] = rowsOf(record.shapeOf(node.id))
    const steps = Number(node.shape.at(-2))
    const [cosines, sines] = rotations.getOrInsertComputed(`${steps} ${frequencies.join()}`, () => emitFactors(record, steps, frequencies))
    const byHead = [rows / steps, steps * width]
    const [x, result] = [record.readPlain(inputsOf(node)[0], byHead), record.writePlain(node.id, byHead)]
    const swapped = record.temporary(x.descriptor)
    const halves = [0, width / 2].map((start) => resources.part(resources.plain([rows, width]), [rows, width / 2], [0, start]))
    for (const [at, descriptor] of halves.entries()) record.reorder({ ...x, descriptor }, { ...swapped, descriptor: halves[1 - at]! })
    emitBinary(record, 'mul', swapped, sines!, swapped)
    emitBinary(record, 'mul', x, cosines!, result)
    emitBinary(record, 'add', result, swapped, result)
  },
}

/** The cosines and the signed sines of all steps, each as one row. */
function emitFactors(record: Recorder, steps: number, frequencies: readonly number[]): Operand[] {
  const [table, half] = [rotationTable(steps, frequencies), frequencies.length]
  const cosines = table.map((value, at) => (at % (2 * half) < half ? value : table[at - half]!))
  const sines = table.map((value, at) => (at % (2 * half) < half ? -table[at + half]! : value))
  return [cosines, sines].map((values) => {
    const row = record.temporary(record.resources.plain([1, values.length]))
    record.loop({ row: floats(row.slot) }, (arrays) => () => arrays.row.set(values))
    return row
  })
}

/** Input: scores `[…, steps, steps]`. */
export const causalMask: DnnRule<'causalMask'> = {
  emit({ node, record, resources }) {
    const steps = Number(node.shape.at(-1))
    const rows = [elementCount(node.shape.slice(0, -2).map(Number)), steps ** 2]
    const mask = record.temporary(resources.plain([1, steps ** 2]))
    record.loop({ mask: floats(mask.slot) }, (arrays) => () => fillMask(arrays.mask, steps, node.attrs))
    emitBinary(record, 'add', record.readPlain(inputsOf(node)[0], rows), mask, record.writePlain(node.id, rows))
  },
}
