/**
 * Derives the model for shorter texts from its graph, so that this also works after `replaceHead`, `adapt` or an import. The nodes are added
 * again, beginning with a shorter input. Two kinds need more:
 *
 *   reshape        [batch, 64, 384] → [batch*64, 384]      the dimension that contains the tokens shrinks
 *   add, mul, …    [batch, 16, 384] + [64, 384]            a position table or a mask is cut to its first positions
 */
import { ShapeError, TuttiError } from '../base/errors.ts'
import { GraphBuilder, type Value } from './graph/builder.ts'
import { elementsPerSample, isBatchDim, outputNamed, perSample, timesBatch, valueTypes } from './graph/graph.ts'
import type { Dim, Node, NodeOf, Shape } from './graph/graph.ts'
import { inputType, Model } from './model.ts'

/** The number of tokens in the input of a text model. */
export function stepsOf({ inputs }: Pick<Model, 'inputs'>): number {
  return inputType(Object.values(inputs)[0]!).shape[0]!
}

/** Whether a text model has an output for each token, as a language model has, instead of one for each text. */
export function predictsTokens({ graph }: Pick<Model, 'graph'>): boolean {
  return perSample(outputNamed(graph, 'output').shape[0]!) > 1
}

/**
 * Returns the model for rows of only `steps` tokens. It has the same parameters, and computes the same if the model ignores padding.
 * @throws {ShapeError} if a layer needs all tokens, such as a dense layer on the flattened sequence
 */
export function shorten(model: Model, steps: number): Model {
  if (steps === stepsOf(model)) return model
  const { graph } = model
  const [tokens] = Object.keys(model.inputs) as [string]
  const before = valueTypes(graph)
  const builder = new GraphBuilder()
  const values = new Map<string, Value>()
  for (const { name, shape, dtype } of graph.inputs)
    values.set(name, builder.input(name, name === tokens ? ['batch', steps] : shape, dtype))
  for (const node of graph.nodes) {
    const operands = node.inputs.map((id) => ({ value: values.get(id)!, before: before.get(id)!.shape }))
    values.set(node.id, addShortened(builder, node, operands, stepsOf(model), steps))
  }
  for (const { name, value } of graph.outputs) builder.output(name, values.get(value)!)
  return new Model({ ...model.toJSON(), inputs: { [tokens]: { shape: [steps], dtype: 'int32' } }, graph: builder.build() })
}

/** Whether {@link shorten} works for this model. */
export function canShorten(model: Model): boolean {
  try {
    return shorten(model, stepsOf(model) - 1) !== undefined
  } catch (error) {
    if (error instanceof TuttiError) return false
    throw error
  }
}

/** An input of a node, with its shape in the original graph. */
interface Operand {
  readonly value: Value
  readonly before: Shape
}

function addShortened(builder: GraphBuilder, node: Node, operands: readonly Operand[], whole: number, steps: number): Value {
  const { op, layer } = node
  const inputs = operands.map(({ value }) => value)
  if (!operands.some(isShorter)) return builder.add(op, inputs, node.attrs, layer)
  if (op === 'reshape') return builder.add(op, inputs, { shape: reshaped(node, operands[0]!, whole, steps) }, layer)
  if (op === 'broadcastTo') return builder.add(op, inputs, { shape: common(node.shape, operands) }, layer)
  if (op === 'add' || op === 'sub' || op === 'mul' || op === 'div') {
    const shape = common(node.shape, operands)
    const cut = inputs.map((input) => cutTo(shape, input, layer))
    return builder.add(op, cut, {}, layer)
  }
  // A fixed position other than the first, or a mean that counts the padding, would give other results.
  const dims = op === 'slice' && node.attrs.end > 1 ? [node.attrs.dim] : op === 'reduceMean' || op === 'reduceMax' ? node.attrs.dims : []
  if (dims.some((dim) => inputs[0]!.shape[dim] !== operands[0]!.before[dim])) throw needsAll(node)
  return builder.add(op, inputs, node.attrs, layer)
}

const isShorter = ({ value, before }: Operand): boolean => value.shape.some((dim, at) => dim !== before[at])

/** The shape of a broadcast, in which every dimension that shrank in an operand shrinks too. */
function common(shape: Shape, operands: readonly Operand[]): Shape {
  return shape.map((dim, at) => {
    const fromEnd = at - shape.length
    return operands.find(({ value, before }) => value.shape.at(fromEnd) !== before.at(fromEnd))?.value.shape.at(fromEnd) ?? dim
  })
}

function cutTo(shape: Shape, input: Value, layer: string | undefined): Value {
  return input.shape.reduce((value, extent, dim) => {
    const end = shape[shape.length - input.shape.length + dim]
    const isLonger = typeof extent === 'number' && typeof end === 'number' && extent > end
    return isLonger ? value.builder.add('slice', [value], { dim, start: 0, end }, layer) : value
  }, input)
}

/** The new result shape of a reshape. A dimension shrinks if its elements span those of a dimension of tokens in the input. */
function reshaped(node: NodeOf<'reshape'>, { value, before }: Operand, whole: number, steps: number): Shape {
  const shape: Dim[] = [...node.attrs.shape]
  const inner = (dims: Shape, at: number): number => elementsPerSample(dims.slice(at + 1))
  for (const [at, dim] of before.entries()) {
    if (dim === value.shape[at]) continue
    // In `batch*steps` and `heads*steps`, the tokens are the inner part. In `steps*width`, they are the outer part.
    const spans = (stride: number): number =>
      node.attrs.shape.findIndex(
        (extent, to, all) => stride % inner(all, to) === 0 && (inner(all, to) * perSample(extent)) % (stride * whole) === 0,
      )
    const to = [inner(before, at), (inner(before, at) * perSample(dim)) / whole].map(spans).find((found) => found >= 0)
    if (to === undefined) throw needsAll(node)
    const extent = (perSample(shape[to]!) / whole) * steps
    shape[to] = isBatchDim(shape[to]) ? timesBatch(extent) : extent
  }
  return shape
}

function needsAll({ layer, op }: Node): ShapeError {
  return new ShapeError(`${layer ?? op}: the layer needs all tokens — expected one that works on texts of any length`)
}
