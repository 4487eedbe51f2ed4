/** The parts from which the learners build their gradient graphs. */
import { inferenceForm } from '../../../../nn/forms.ts'
import { GraphBuilder, type Value } from '../../../../nn/graph/builder.ts'
import { backward, grad } from '../../../../nn/graph/grad.ts'
import { gradientPrefix, outputNamed, parameterPrefix } from '../../../../nn/graph/graph.ts'
import type { Model } from '../../../../nn/model.ts'

/** The output of a model's forward pass, in a new builder. */
export function outputOf(model: Model): Value {
  const forward = inferenceForm(model.graph)
  return GraphBuilder.from(forward).value(outputNamed(forward, 'output').value)
}

/**
 * Makes the gradients of these parameters outputs of the graph.
 * @param upstream - The gradient of the loss with respect to `value` (default: `value` is the loss)
 */
export function outputGradients(parameters: Model['parameters'], value: Value, upstream?: Value, prefix = parameterPrefix): void {
  const { builder } = value
  const wanted = parameters.map(({ name }) => builder.value(prefix + name))
  const gradients = upstream ? backward(value, () => upstream, wanted) : grad(builder, value, wanted)
  for (const [i, { name }] of parameters.entries()) builder.output(gradientPrefix + name, gradients[i])
}

export function arithmeticOf(builder: GraphBuilder) {
  return {
    add: (a: Value, b: Value) => builder.add('add', [a, b], {}),
    sub: (a: Value, b: Value) => builder.add('sub', [a, b], {}),
    mul: (a: Value, b: Value) => builder.add('mul', [a, b], {}),
    scale: (x: Value, factor: number) => builder.add('scale', [x], { factor }),
    apply: (op: 'exp' | 'relu' | 'square' | 'logSoftmax', x: Value) => builder.add(op, [x], {}),
    number: (value: number) => builder.add('fill', [], { value, shape: [] }),
    rowSums: (x: Value) => builder.add('reduceSum', [x], { dims: [1] }),
  }
}
