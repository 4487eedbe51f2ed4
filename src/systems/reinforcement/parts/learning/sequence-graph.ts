/**
 * Graphs that apply a model to several steps in a row, and pass its memory from each step to the next. Their inputs are `state`
 * `[steps, batch, …]`, the first `memory` `[batch, m]`, and `valid` `[steps, batch, 1]`. A step with `valid` 0 is the last of its episode,
 * so the next step starts with zeros. A model without memory reads only `state`.
 */
import { GraphBuilder, type Value } from '../../../../nn/graph/builder.ts'
import type { Graph } from '../../../../nn/graph/graph.ts'
import { inferenceForm } from '../../../../nn/forms.ts'
import type { Model } from '../../../../nn/model.ts'
import { applyGraph, outputGradients } from './gradient-graph.ts'

/** The forward pass, with the `output` `[steps, batch, outputs]`. */
export function sequenceGraph(model: Model, steps: number): Graph {
  const output = unrolled(model, steps)
  output.builder.output('output', output)
  return output.builder.build()
}

/** Backpropagation through time. The extra input `slope` is the derivative of the loss by the output. */
export function sequenceGradientGraph(model: Model, steps: number): Graph {
  const output = unrolled(model, steps)
  const { builder } = output
  const terms = builder.add('mul', [output, builder.input('slope', output.shape, 'float32')], {})
  const learned = model.parameters.filter(({ update }) => update !== 'nothing')
  outputGradients(learned, builder.add('reduceSum', [terms], { dims: [0, 1, 2] }))
  return builder.build()
}

function unrolled(model: Model, steps: number): Value {
  const graph = inferenceForm(model.graph)
  const builder = new GraphBuilder()
  const inputs = new Map(
    graph.inputs.map(({ name, shape, dtype }) => [name, builder.input(name, name === 'state' ? [steps, ...shape] : shape, dtype)]),
  )
  let memory = inputs.get('memory')
  const valid = memory && builder.input('valid', [steps, 'batch', 1], 'float32')
  const stepOf = (all: Value, t: number): Value =>
    builder.add('reshape', [builder.add('slice', [all], { dim: 0, start: t, end: t + 1 })], { shape: all.shape.slice(1) })
  const outputs: Value[] = []
  for (let t = 0; t < steps; t++) {
    const values = new Map(inputs).set('state', stepOf(inputs.get('state') as Value, t))
    if (memory) values.set('memory', memory)
    const output = applyGraph(builder, graph, values)
    outputs.push(builder.add('reshape', [output], { shape: [1, ...output.shape] }))
    if (!memory || !valid) continue
    const end = Number(output.shape[1])
    const next = builder.add('slice', [output], { dim: 1, start: end - Number(memory.shape[1]), end })
    memory = builder.add('mul', [next, stepOf(valid, t)], {})
  }
  return steps === 1 ? outputs[0] : builder.add('concat', outputs, { dim: 0 })
}
