import { GraphBuilder, type Value } from '../../nn/graph/builder.ts'
import { outputNamed } from '../../nn/graph/graph.ts'
import { Model } from '../../nn/model.ts'
import type { Scales } from '../../systems/reinforcement/parts/units/scales.ts'

/** Builds the scales into the graph of a policy, so that it takes observations and returns actions in the units of its environment. */
export function scaledModel(model: Model, { observations, actions }: Scales = {}): Model {
  if (!observations && !actions) return model
  const builder = new GraphBuilder()
  const values = new Map(model.graph.inputs.map(({ name, shape, dtype }) => [name, builder.input(name, shape, dtype)]))
  const known = (id: string): Value => values.get(id) as Value
  const apply = (op: 'add' | 'sub' | 'mul' | 'div', x: Value, numbers: readonly number[], layer: string): Value => {
    const shape = numbers.length === 1 ? [1] : x.shape.slice(1).map(Number)
    return builder.add(op, [x, builder.add('constant', [], { values: numbers, shape, dtype: 'float32' }, layer)], {}, layer)
  }
  if (observations) {
    const centred = apply('sub', known('state'), observations.centre, 'observation-scale')
    values.set('state', apply('div', centred, observations.unit, 'observation-scale'))
  }
  for (const { id, op, inputs, attrs, layer } of model.graph.nodes) values.set(id, builder.add(op, inputs.map(known), attrs, layer))
  let output = known(outputNamed(model.graph, 'output').value)
  if (actions) {
    // The columns after the action stay as they are.
    const padded = (first: readonly number[], rest: number) => Array.from({ length: Number(output.shape[1]) }, (_, i) => first[i] ?? rest)
    output = apply('add', apply('mul', output, padded(actions.unit, 1), 'action-scale'), padded(actions.centre, 0), 'action-scale')
  }
  builder.output('output', output)
  return new Model({ ...model.toJSON(), graph: builder.build() })
}
