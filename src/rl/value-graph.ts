import { GraphBuilder } from '../graph/builder.ts'
import { grad } from '../graph/grad.ts'
import { type Graph, gradientPrefix, outputNamed, parameterPrefix } from '../graph/graph.ts'
import { inferenceForm } from '../nn/forms.ts'
import type { Model } from '../nn/model.ts'

/**
 * The gradient graph of ½ Σ w_i (y_i − Q(x_i, a_i))². Its extra inputs are `chosen` `[batch, actions]` (1 at a_i), and `value` y and
 * `weight` w `[batch]`.
 */
export function valueGraph(model: Model): Graph {
  const forward = inferenceForm(model.graph)
  const builder = GraphBuilder.from(forward)
  const output = builder.value(outputNamed(forward, 'output').value)
  const chosen = builder.add('mul', [output, builder.input('chosen', output.shape, 'float32')], {})
  const error = builder.add('sub', [builder.input('value', ['batch'], 'float32'), builder.add('reduceSum', [chosen], { dims: [1] })], {})
  const weighted = builder.add('mul', [builder.add('square', [error], {}), builder.input('weight', ['batch'], 'float32')], {})
  const loss = builder.add('scale', [builder.add('reduceSum', [weighted], { dims: [0] })], { factor: 0.5 })
  builder.output('loss', loss)
  const parameters = model.parameters.map(({ name }) => name)
  const gradients = grad(
    builder,
    loss,
    parameters.map((name) => builder.value(parameterPrefix + name)),
  )
  for (const [i, name] of parameters.entries()) builder.output(gradientPrefix + name, gradients[i])
  return builder.build()
}
