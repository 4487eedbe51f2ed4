/** Counts correct predictions, predictions and targets per class, for intersection over union. */
import type { OpAttributes } from './attributes.ts'
import { requireLossInputs } from './classification.ts'
import { float32, type OpRule } from './rule.ts'
import { upTo } from '../../../base/up-to.ts'

/**
 * Inputs: logits `[rows, classes]`, target int32 `[rows]`, weight `[rows]`. Value `[3, classes]`: the weighted counts of correct
 * predictions, of all predictions, and of targets. The prediction is the first largest logit. Rows with target −1 are ignored.
 */
export const classCounts: OpRule<OpAttributes['classCounts']> = {
  arity: [3, 3],
  infer(inputs, _, { layer }) {
    const { shape } = requireLossInputs(inputs, layer)
    return float32([3, shape[1] as number])
  },
  lower({ emit, sumOver, integers, inputs: [logits, target, weight], constant, inputTypes }) {
    const classes = Number(inputTypes[0].shape[1])
    const numbers = constant(upTo(classes), [classes], 'int32')
    const column = (name: string): string => emit('Unsqueeze', [name, integers([1])])
    const hot = (name: string): string => emit('Cast', [emit('Equal', [column(name), numbers])], { to: 1 })
    const predicted = hot(emit('Cast', [emit('ArgMax', [logits], { axis: 1, keepdims: 0 })], { to: 6 }))
    const actual = hot(target)
    // A row with target −1 has an all-zero one-hot vector.
    const counted = column(emit('Mul', [weight, sumOver(actual, 1)]))
    const sums = [emit('Mul', [predicted, actual]), predicted, actual].map((rows) =>
      emit('ReduceSum', [emit('Mul', [rows, counted]), integers([0])], { keepdims: 1 }),
    )
    return emit('Concat', sums, { axis: 0 })
  },
  evaluate({ inputs: [logits, target, weight] }) {
    const classes = logits.shape[1]
    const counts = new Float64Array(3 * classes)
    target.data.forEach((actual, i) => {
      if (actual < 0) return
      const row = logits.data.subarray(i * classes, (i + 1) * classes)
      const predicted = row.indexOf(Math.max(...row))
      if (predicted === actual) counts[actual] += weight.data[i]
      counts[classes + predicted] += weight.data[i]
      counts[2 * classes + actual] += weight.data[i]
    })
    return counts
  },
}
