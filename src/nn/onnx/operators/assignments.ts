/** Imports PyTorch's assignments at computed positions. They become selections, so that all shapes stay fixed. */
import { upTo } from '../../../base/up-to.ts'
import type { Value } from '../../graph/builder.ts'
import { formatShape, sameShape } from '../../graph/graph.ts'
import type { Reader, Step } from '../step.ts'
import { fromStart, likeInput } from './indexing.ts'

/** The first input, with new values where the mask is set. */
function assigned(step: Step, mask: Value, values: Value): Value {
  step.attributes.require('reduction', 'none', ['none', 'add'])
  const x = step.floats(0)
  const updated = step.attributes.string('reduction', 'none') === 'add' ? step.add('add', [x, values], {}) : values
  const wide = step.reshape(mask, [...mask.shape, ...x.shape.slice(mask.shape.length).map(() => 1)])
  return likeInput(step, step.add('select', [wide, updated, x], {}))
}

/** `x[mask] = value`. Inputs: x, the mask of its first dimensions, and the value. */
export const assignMasked: Reader = (step) => {
  const [mask, value] = [step.floats(1), step.floats(2)]
  if (value.shape.length > step.shape(0).length - mask.shape.length && value.shape[0] !== 1)
    throw step.fault('assigns a list of values to a mask', 'one value, or torch.where', formatShape(value.shape))
  return assigned(step, mask, value)
}

/** `x[arange(batch), positions] = values`, with one position in each row. Inputs: x and the values. */
export function assignInRows(step: Step, positions: Value): Value {
  if (!sameShape(positions.shape, ['batch', 1]))
    throw step.fault('assigns at computed positions', 'one position in each row, or torch.scatter', formatShape(positions.shape))
  const [size, values] = [Number(step.shape(0)[1]), step.floats(1)]
  const mask = step.add('compare', [fromStart(step, positions, [size]), step.constant(upTo(size), [size])], { relation: 'Equal' })
  return assigned(step, mask, step.reshape(values, values.shape.toSpliced(1, 0, 1)))
}
