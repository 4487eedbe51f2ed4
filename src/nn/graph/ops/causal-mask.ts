/** The mask of a language model. It has no operand, so it works for any length, and the stages of a pipeline need not send it. */
import { ShapeError } from '../../../base/errors.ts'
import type { NumericArray } from '../../../base/memory/dtype.ts'
import { formatShape } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { inferFirst } from './elementwise.ts'
import type { OpRule } from './rule.ts'

type Attributes = OpAttributes['causalMask']

/** Input: scores `[…, steps, steps]`. A query sees `window` keys, of which the last is its own. `bias` is added to the other scores. */
export const causalMask: OpRule<Attributes> = {
  arity: [1, 1],
  infer(inputs, attrs, context) {
    const { shape } = inputs[0]
    if (typeof shape.at(-2) === 'number' && shape.at(-2) === shape.at(-1)) return inferFirst(inputs, attrs, context)
    throw new ShapeError(`${context.layer}: a causal mask does not apply — expected […, steps, steps], got ${formatShape(shape)}`)
  },
  gradient: ({ upstream }) => [upstream],
  lower({ emit, constant, scalar, integers, shared, inputs, type, attrs: { window, bias } }) {
    const steps = Number(type.shape.at(-1))
    const mask = shared(`causal mask ${steps} ${window} ${bias}`, () => {
      const all = emit('Expand', [scalar(bias), integers([steps, steps])])
      const later = emit('Trilu', [all, constant([1], [], 'int64')])
      return window >= steps ? later : emit('Add', [later, emit('Trilu', [all, constant([-window], [], 'int64')], { upper: 0 })])
    })
    return emit('Add', [inputs[0], mask])
  },
  evaluate({ inputs: [scores], shape, attrs }) {
    const mask = new Float64Array(shape.at(-1)! ** 2)
    fillMask(mask, shape.at(-1)!, attrs)
    return scores.data.map((score, i) => score + mask[i % mask.length])
  },
}

/** Writes the values that {@link causalMask} adds, `[steps, steps]`. */
export function fillMask(mask: NumericArray, steps: number, { window, bias }: Attributes): void {
  mask.fill(bias)
  for (let query = 0; query < steps; query++) mask.fill(0, query * steps + Math.max(0, query + 1 - window), query * steps + query + 1)
}
