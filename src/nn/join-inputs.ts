import { ConfigError } from '../base/errors.ts'
import { GraphBuilder, type Value } from './graph/builder.ts'
import { elementCount } from './graph/graph.ts'
import { type InputShapes, inputType, Model } from './model.ts'

/**
 * Returns the same model with a single input `x`. The original inputs read consecutive columns of `x`, in order.
 * @throws {ConfigError} if the inputs have different dtypes, because a row has only one
 */
export function joinInputs(model: Model): Model {
  const inputs = Object.entries(model.inputs).map(([name, spec]) => ({ name, ...inputType(spec) }))
  if (inputs.length < 2) return model
  const [{ name: first, dtype }] = inputs as [(typeof inputs)[0]]
  const other = inputs.find((input) => input.dtype !== dtype)
  if (other !== undefined)
    throw new ConfigError(
      `${model.name}: input ${other.name} takes ${other.dtype} and ${first} ${dtype} — expected one dtype, because all inputs come from the same rows (replace the embedding with nn.dense on one-hot columns)`,
    )
  const { graph } = model
  const others = graph.inputs.filter(({ name }) => !(name in model.inputs))
  const builder = new GraphBuilder()
  const columns = inputs.reduce((sum, { shape }) => sum + elementCount(shape), 0)
  const rows = builder.input('x', ['batch', columns], dtype)
  const values = new Map<string, Value>(others.map(({ name, shape, dtype: kind }) => [name, builder.input(name, shape, kind)]))
  let end = 0
  for (const { name, shape } of inputs) {
    const start = end
    end += elementCount(shape)
    const own = builder.add('slice', [rows], { dim: 1, start, end }, name)
    values.set(name, shape.length === 1 ? own : builder.add('reshape', [own], { shape: ['batch', ...shape] }, name))
  }
  const valueAt = (id: string): Value => values.get(id) as Value
  for (const { id, op, inputs: read, attrs, layer } of graph.nodes) values.set(id, builder.add(op, read.map(valueAt), attrs, layer))
  for (const { name, value } of graph.outputs) builder.output(name, valueAt(value))
  const joined = { x: dtype === 'float32' ? [columns] : { shape: [columns], dtype } }
  return new Model<InputShapes>({ ...model.toJSON(), inputs: joined, graph: builder.build() })
}

/** The columns of `x` that each original input reads, if the model comes from {@link joinInputs}. Unread inputs are missing. */
export function joinedInputs({ inputs, graph }: Model): { readonly name: string; readonly start: number; readonly end: number }[] {
  if (Object.keys(inputs).join() !== 'x') return []
  const readers = graph.nodes.filter((node) => node.inputs.includes('x'))
  const slices = readers.filter((node) => node.op === 'slice').filter(({ attrs, layer }) => attrs.dim === 1 && layer !== undefined)
  return slices.length < readers.length ? [] : slices.map(({ layer, attrs: { start, end } }) => ({ name: layer!, start, end }))
}
