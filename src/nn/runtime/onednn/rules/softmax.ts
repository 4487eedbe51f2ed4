/** Softmax over the last dim, and its gradient. */
import type { Recorder } from '../../partition/recorder.ts'
import type { Operand } from '../../partition/step.ts'
import type { Primitive, Resources } from '../resources.ts'
import { emitProduct } from './matmul.ts'
import { type DnnRule, hasRows, inputsOf, rowsOf } from './rule.ts'

/** The softmax of rows `[rows, classes]`. */
export function forward(resources: Resources, rows: readonly number[]): Primitive {
  return resources.primitive({ kind: 'softmax', data: resources.plain(rows), dim: 1 })
}

/** Input: scores `[…, classes]`. */
export const softmax: DnnRule<'softmax'> = {
  supports: hasRows,
  emit({ node, record, resources }) {
    const [x] = inputsOf(node)
    const rows = rowsOf(record.shapeOf(x))
    const src = record.readPlain(x, rows)
    const dst = record.writePlain(node.id, rows)
    record.run(forward(resources, rows), { src, dst }, [src, dst])
  },
}

/** Inputs: probabilities, dL/dprobabilities. */
export const softmaxGradient: DnnRule<'softmaxGradient'> = {
  supports: hasRows,
  emit({ node, record, resources }) {
    const [y, upstream] = inputsOf(node)
    const rows = rowsOf(record.shapeOf(y))
    const hint = forward(resources, rows).operation
    const primitive = resources.primitive({ kind: 'softmax-gradient', data: resources.plain(rows), dim: 1, hint })
    const dst = record.readPlain(y, rows)
    const diffDst = record.readPlain(upstream, rows)
    const diffSrc = record.writePlain(node.id, rows)
    if (primitive.kernel.startsWith('ref')) emitInParts(record, rows, dst, diffDst, diffSrc)
    else record.run(primitive, { dst, diffDst, diffSrc }, [diffDst, diffSrc])
  },
}

/** y·(dy − Σ y·dy). Without AVX-512, oneDNN 2 has only a general kernel for this, which is several times slower than these parts. */
function emitInParts(record: Recorder, [rows, classes]: readonly [number, number], y: Operand, dy: Operand, dx: Operand): void {
  const { resources } = record
  const mul = resources.primitive({ kind: 'binary', operator: 'mul', data: y.descriptor, right: y.descriptor })
  const sums = record.temporary(resources.plain([rows, 1]))
  record.run(mul, { src: dy, src1: y, dst: dx })
  emitProduct(record, dx, { slot: record.filled(classes, -1), descriptor: resources.plain([classes, 1]) }, sums)
  record.copy(dy.slot, dx.slot)
  emitProduct(record, sums, { slot: record.ones(classes), descriptor: resources.plain([1, classes]) }, dx, true)
  record.run(mul, { src: dx, src1: y, dst: dx })
}
