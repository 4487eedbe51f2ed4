/** Imports the operators that differ only in training: dropout, and values that get no gradient. */
import type { Value } from '../../graph/builder.ts'
import { isBatchDim } from '../../graph/graph.ts'
import { isFoldable } from '../operand.ts'
import type { Reader, Step } from '../step.ts'
import { isInteger } from './integers.ts'

function dropped(step: Step, x: Value, given: number): Value {
  // The file stores float32, in which 0.1 is not exact.
  const rate = Number(given.toFixed(7))
  if (!(rate >= 0 && rate < 1)) throw step.fault('has an invalid rate', '0 ≤ rate < 1', rate)
  if (rate === 0) return x
  if (x.shape.some(isBatchDim)) return step.add('dropout', [x], { rate })
  // Each row has its own masks, so that the result does not depend on the workers.
  step.network.skipped.add(`the dropout of weights in ${step.node.call?.module || step.layer}`)
  return x
}

/** Dropout in training mode. Within attention, PyTorch writes the node only in that mode, but does not set its flag. */
export const dropout: Reader = (step) => {
  const isTraining = step.has(2) ? Boolean(step.scalar(2)) : step.node.call?.name.includes('scaled_dot_product')
  return isTraining ? dropped(step, step.value(0), step.has(1) ? step.numbers(1)[0]! : 0.5) : step.operand(0)
}

/** 1 with a given probability, otherwise 0. Predictions use the mean, which the model's division by that probability turns into 1. */
export const randomMask: Reader = (step) => {
  const keep = step.scalar(1)
  if (keep === undefined) throw step.fault('draws random numbers', 'one constant probability', 'computed ones')
  return dropped(step, step.filled(keep, step.shape(0)), 1 - keep)
}

export const identity: Reader = (step) => {
  const x = step.operand(0)
  return step.node.call?.name === 'detach' && !isInteger(x) && !isFoldable(x) ? step.add('stopGradient', [step.value(0)], {}) : x
}

/** Extends the reader of Gather. In PyTorch, the lookups of an embedding's `padding_idx` get no gradient. */
export function withPadding(gather: Reader): Reader {
  return (step) => {
    const found = gather(step) as Value
    const { call } = step.node
    if (call?.name !== 'embedding') return found
    if (call.args[3] === 'True') step.network.skipped.add(`scale_grad_by_freq in ${call.module}`)
    const padding = Number(call.args[2] ?? -1)
    if (!(padding >= 0)) return found
    const isPadding = step.add('equals', [step.integers(1)], { value: padding })
    return step.add('select', [step.reshape(isPadding, [...isPadding.shape, 1]), step.add('stopGradient', [found], {}), found], {})
  }
}
