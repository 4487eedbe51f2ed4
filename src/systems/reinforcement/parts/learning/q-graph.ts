/**
 * The gradient graphs of Q-learning. Their extra inputs are `target` and `weight` `[batch, actions]`, which is 0 except at the action of a
 * transition. The derivative of the loss is written out, because a small network spends its time on the number of operators.
 */
import type { Value } from '../../../../nn/graph/builder.ts'
import type { Graph } from '../../../../nn/graph/graph.ts'
import type { Model } from '../../../../nn/model.ts'
import { outputGradients, outputOf } from './gradient-graph.ts'

/**
 * The gradient of Σ weight · ℓ(Q − target) with `target` `[batch]`, where ℓ(δ) is the Huber loss, or δ². The output `fit` is Q − target,
 * `[batch, actions]`.
 */
export function valueGraph(model: Model, loss: 'huber' | 'squared'): Graph {
  const output = outputOf(model)
  const { builder } = output
  const error = builder.add('sub', [output, builder.input('target', ['batch', 1], 'float32')], {})
  const slope = loss === 'huber' ? builder.add('clip', [error], { min: -1, max: 1 }) : builder.add('add', [error, error], {})
  builder.output('fit', error)
  return finish(model, output, builder.add('mul', [slope, builder.input('weight', output.shape, 'float32')], {}))
}

/**
 * The gradient of the weighted cross-entropy of the logits that follow the action values, with `target` `[batch, atoms]`. The output `fit`
 * holds the probabilities, `[batch, actions, atoms]`.
 */
export function categoricalGraph(model: Model, actions: number, atoms: number): Graph {
  const output = outputOf(model)
  const { builder } = output
  const columns = builder.add('slice', [output], { dim: 1, start: actions, end: actions * (1 + atoms) })
  // If the model joins values and logits, the backward pass starts at the logits, because the values have no gradient.
  const last = builder.node(output.id)
  const part = last?.op === 'concat' && last.inputs.length === 2 ? builder.value(last.inputs[1]) : undefined
  const flat = part?.shape[1] === actions * atoms ? part : columns
  const logits = builder.add('reshape', [flat], { shape: ['batch', actions, atoms] })
  const probabilities = builder.add('softmax', [logits], {})
  const slope = builder.add('sub', [probabilities, builder.input('target', ['batch', 1, atoms], 'float32')], {})
  builder.output('fit', probabilities)
  return finish(model, logits, builder.add('mul', [slope, builder.input('weight', ['batch', actions, 1], 'float32')], {}))
}

function finish({ parameters }: Model, value: Value, upstream: Value): Graph {
  const learned = parameters.filter(({ update = 'optimizer' }) => update === 'optimizer')
  outputGradients(learned, value, upstream)
  return value.builder.build()
}
