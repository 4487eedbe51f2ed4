import { GraphBuilder, type Value } from './graph/builder.ts'
import { elementCount, elementsPerSample, type Graph, type GraphInput } from './graph/graph.ts'
import { type InputShapes, Model } from './model.ts'

/**
 * Returns the same model with a single input `x`. The original inputs read consecutive columns of `x`, in order. It is int32 only if all of
 * them are.
 */
export function joinInputs(model: Model): Model {
  const parts = Object.keys(model.inputs).map((name) => model.graph.inputs.find((input) => input.name === name)!)
  if (parts.length < 2) return model
  const dtype = parts.every((part) => part.dtype === 'int32') ? 'int32' : 'float32'
  const builder = new GraphBuilder()
  const values = addJoined(builder, 'x', dtype, parts)
  for (const input of model.graph.inputs) if (!parts.includes(input)) builder.input(input.name, input.shape, input.dtype)
  const copyOf = copyNodes(builder, model.graph.nodes, values)
  for (const { name, value } of model.graph.outputs) builder.output(name, copyOf(value))
  const shape = [elementsPerSample(builder.value('x').shape)]
  return new Model<InputShapes>({
    ...model.toJSON(),
    inputs: { x: dtype === 'float32' ? shape : { shape, dtype } },
    graph: builder.build(),
  })
}

/** Adds an input whose consecutive columns are the `parts`. @returns the value of each part by its name */
export function addJoined(
  builder: GraphBuilder,
  input: string,
  dtype: 'float32' | 'int32',
  parts: readonly GraphInput[],
): Map<string, Value> {
  const columns = parts.reduce((sum, { shape }) => sum + elementsPerSample(shape), 0)
  const rows = builder.input(input, ['batch', columns], dtype)
  const values = new Map<string, Value>()
  let end = 0
  for (const { name, shape, dtype: wanted } of parts) {
    const start = end
    end += elementsPerSample(shape)
    const own = builder.add('slice', [rows], { dim: 1, start, end }, name)
    const typed = wanted === dtype ? own : builder.add('toInt', [own], {}, name)
    values.set(name, shape.length === 2 ? typed : builder.add('reshape', [typed], { shape }, name))
  }
  return values
}

/**
 * Adds the nodes of another graph.
 * @param values - The values that replace those of the other graph. The copies are added to it.
 * @returns a function that finds the counterpart of a value
 */
export function copyNodes(builder: GraphBuilder, nodes: Graph['nodes'], values: Map<string, Value>): (id: string) => Value {
  const copyOf = (id: string): Value => values.get(id) ?? builder.value(id)
  for (const { id, op, inputs, attrs, layer } of nodes) values.set(id, builder.add(op, inputs.map(copyOf), attrs, layer))
  return copyOf
}

/** An original input, and its columns in the joined one. */
export interface JoinedPart {
  readonly name: string
  readonly start: number
  readonly end: number
  /** The shape of one sample. */
  readonly shape: readonly number[]
  readonly isInteger: boolean
}

/** The original inputs, if the model comes from {@link joinInputs}. Unread inputs are missing. */
export function joinedInputs({ inputs, graph }: Model): JoinedPart[] {
  return Object.keys(inputs).join() === 'x' ? joinedParts(graph, 'x') : []
}

/** The parts of an input from {@link addJoined}. Empty for other inputs. */
export function joinedParts({ nodes }: Graph, input: string): JoinedPart[] {
  const readers = nodes.filter((node) => node.inputs.includes(input))
  const slices = readers.filter((node) => node.op === 'slice').filter(({ attrs, layer }) => attrs.dim === 1 && layer !== undefined)
  if (slices.length < readers.length) return []
  return slices.map((slice) => {
    const { start, end } = slice.attrs
    const own = nodes.slice(nodes.indexOf(slice), nodes.indexOf(slice) + 3).filter(({ layer }) => layer === slice.layer)
    const shape = own.at(-1)!.shape.slice(1).map(Number)
    const isInteger = own.some(({ dtype }) => dtype === 'int32')
    return { name: slice.layer!, start, end, isInteger, shape: elementCount(shape) === end - start ? shape : [end - start] }
  })
}
