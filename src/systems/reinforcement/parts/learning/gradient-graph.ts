/** The parts from which the learners build their gradient graphs. */
import { inferenceForm } from '../../../../nn/forms.ts'
import { GraphBuilder, type Value } from '../../../../nn/graph/builder.ts'
import { backward, grad } from '../../../../nn/graph/grad.ts'
import { type Graph, gradientPrefix, outputNamed, parameterPrefix } from '../../../../nn/graph/graph.ts'
import type { Model } from '../../../../nn/model.ts'

/** The output of a model's forward pass, in a new builder. */
export function outputOf(model: Model): Value {
  const forward = inferenceForm(model.graph)
  return GraphBuilder.from(forward).value(outputNamed(forward, 'output').value)
}

/** Adds the nodes of a model's graph to a builder, and returns its output. @param inputs - The value of each of its inputs, by name */
export function applyGraph(builder: GraphBuilder, graph: Graph, inputs: Iterable<readonly [string, Value]>): Value {
  const values = new Map(inputs)
  const copyOf = (id: string): Value => values.get(id) as Value
  for (const node of graph.nodes) values.set(node.id, builder.add(node.op, node.inputs.map(copyOf), node.attrs, node.layer))
  return copyOf(outputNamed(graph, 'output').value)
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
    apply: (op: 'exp' | 'log' | 'tanh' | 'relu' | 'square' | 'logSoftmax', x: Value) => builder.add(op, [x], {}),
    number: (value: number) => builder.add('fill', [], { value, shape: [] }),
    constant: (values: readonly number[]) => builder.add('constant', [], { values, shape: [values.length], dtype: 'float32' }),
    /** An input with one row of this shape for each row of the batch. */
    input: (name: string, ...shape: number[]) => builder.input(name, ['batch', ...shape], 'float32'),
    batchSum: (x: Value) => builder.add('reduceSum', [x], { dims: [0] }),
    rowSums: (x: Value) => builder.add('reduceSum', [x], { dims: [1] }),
  }
}
