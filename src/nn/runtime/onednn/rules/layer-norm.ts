/** Layer normalisation over the last dim, and its gradients, which one primitive computes together. */
import type { Operand } from '../../partition/step.ts'
import { type DnnRule, type EmitContext, hasRows, type RememberedNorm, rowsOf } from './rule.ts'

function keyOf(x: string, epsilon: number): string {
  return `${x} ${epsilon}`
}

/** Normalises x and remembers mean and variance of its rows. */
function normalise({ record, resources, norms }: Context, x: string, epsilon: number, given: Given): RememberedNorm {
  const rows = rowsOf(record.shapeOf(x))
  const width = resources.plain([rows[1]])
  const column = resources.plain([rows[0]])
  const primitive = resources.primitive({ kind: 'layer-norm', data: resources.plain(rows), statistics: column, epsilon })
  const [mean, variance] = [record.temporary(column), record.temporary(column)]
  const scale = given.gain === undefined ? record.temporary(width) : record.readPlain(given.gain)
  const shift = given.bias === undefined ? record.temporary(width) : record.readPlain(given.bias)
  const src = record.readPlain(x, rows)
  const dst = given.dst === undefined ? record.temporary(src.descriptor) : record.writePlain(given.dst, rows)
  record.run(primitive, { src, scale, shift, mean, variance, dst })
  const made = { hint: primitive.operation, mean, variance }
  norms.set(keyOf(x, epsilon), made)
  return made
}

type Context = Pick<EmitContext<'layerNorm'>, 'record' | 'resources' | 'norms'>

interface Given {
  readonly gain?: string
  readonly bias?: string
  /** The value to write. Absent if only the statistics are needed. */
  readonly dst?: string
}

/** Inputs: x, gain, bias. */
export const layerNorm: DnnRule<'layerNorm'> = {
  supports: hasRows,
  emit(context) {
    const { node } = context
    const [x, gain, bias] = node.inputs as [string, string, string]
    normalise(context, x, node.attrs.epsilon, { gain, bias, dst: node.id })
  },
}

/** Inputs: x, gain, dL/dy. Also computes the gradients of gain and bias. */
export const layerNormGradient: DnnRule<'layerNormGradient'> = {
  supports: hasRows,
  emit(context) {
    const { node, record, resources, fusions, norms, nodes } = context
    const [x, gain, upstream] = node.inputs as [string, string, string]
    const { epsilon } = node.attrs
    const rows = rowsOf(record.shapeOf(x))
    const data = resources.plain(rows)
    const { hint, mean, variance } = norms.get(keyOf(x, epsilon)) ?? normalise(context, x, epsilon, { gain })
    const primitive = resources.primitive({ kind: 'layer-norm-gradient', data, statistics: resources.plain([rows[0]]), epsilon, hint })
    const width = resources.plain([rows[1]])
    const companion = (op: 'layerNormGainGradient' | 'reduceSum'): Operand => {
      const id = fusions.companionsOf.get(node.id)?.find((other) => nodes.get(other)?.op === op)
      return id === undefined ? record.temporary(width) : record.writePlain(id)
    }
    const diffDst = record.readPlain(upstream, rows)
    const src = record.readPlain(x, rows)
    const scale = record.readPlain(gain)
    // oneDNN requires the bias, although no gradient depends on it.
    const shift = record.temporary(width)
    const [diffScale, diffShift] = [companion('layerNormGainGradient'), companion('reduceSum')]
    const diffSrc = record.writePlain(node.id, rows)
    record.run(primitive, { src, diffDst, mean, variance, scale, shift, diffSrc, diffScale, diffShift }, [diffDst, diffSrc])
  },
}
