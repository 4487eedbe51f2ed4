/** The operators that depend on the position of a token: rotary positions and the causal mask. */
import { cached } from '../../../cached.ts'
import { elementCount } from '../../../graph/graph.ts'
import { fillMask } from '../../../graph/ops/causal-mask.ts'
import { rotate, rotationTable } from '../../../graph/ops/rotary.ts'
import { type DnnRule, floats, inputsOf } from './rule.ts'

/** oneDNN has no primitive that combines two halves of a row, so this is a loop. */
export const rotary: DnnRule<'rotary'> = {
  emit({ node, record, rotations }) {
    const { frequencies } = node.attrs
    const steps = Number(node.shape.at(-2))
    const table = cached(rotations, `${steps} ${frequencies.join()}`, () => rotationTable(steps, frequencies))
    const operands = { x: floats(record.plainSlot(inputsOf(node)[0])), result: floats(record.defineNew(node.id)) }
    record.loop(operands, (arrays) => () => rotate(arrays.x, table, frequencies.length, arrays.result))
  },
}

/** Input: scores `[…, steps, steps]`. */
export const causalMask: DnnRule<'causalMask'> = {
  emit({ node, record, resources }) {
    const steps = Number(node.shape.at(-1))
    const rows = [elementCount(node.shape.slice(0, -2).map(Number)), steps ** 2]
    const mask = record.temporary(resources.plain([1, steps ** 2]))
    record.loop({ mask: floats(mask.slot) }, (arrays) => () => fillMask(arrays.mask, steps, node.attrs))
    const [src, dst] = [record.readPlain(inputsOf(node)[0], rows), record.writePlain(node.id, rows)]
    const add = resources.primitive({ kind: 'binary', operator: 'add', data: src.descriptor, right: mask.descriptor })
    record.run(add, { src, src1: mask, dst }, [src, dst])
  },
}
