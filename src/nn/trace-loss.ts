/** Traces the user's loss function into the graph of a model, so that workers receive no code. */
import { ConfigError, ShapeError } from '../base/errors.ts'
import { upTo } from '../base/up-to.ts'
import { GraphBuilder, type Value } from './graph/builder.ts'
import { elementCount, elementsPerSample, formatShape, type Node, outputNamed, perSample, type Shape } from './graph/graph.ts'
import { isTransposed } from './inference/match-arrays.ts'
import { hasClassesFirst, inShape, namesClasses } from './losses.ts'
import { Model } from './model.ts'
import { lossOfRows } from './own-loss.ts'
import { isTensor, shownTensor, type Tensor, Trace } from './trace.ts'

/**
 * Computes the loss of each row with layers. It is called once, with symbolic tensors. If the result has several values for a row, the loss
 * is their mean.
 * @param target - Has the shape of the output if its size is the same. Class numbers become one-hot, and an ignored class is all zeros.
 */
export type LossFunction = (output: Tensor, target: Tensor) => Tensor

/** The run returns the model without the function, so the function can have no state. */
class LossTrace extends Trace {
  override layer(kind: string, name: string | undefined): string {
    return kind === 'dropout' ? refuseState(kind) : super.layer(kind, name)
  }

  override parameter({ name }: { readonly name: string }): never {
    return refuseState(name)
  }

  override carry(name: string): never {
    return refuseState(name)
  }
}

function refuseState(name: string): never {
  throw new ConfigError(`the function has a state — expected no parameters and no dropout, got ${name} (move it into the model)`)
}

/**
 * Returns the model with its own loss.
 * @param stored - The target of the dataset
 * @throws {ShapeError} {@link ConfigError} if the function does not compute a loss for each row
 */
export function traceLoss(model: Model, loss: LossFunction, stored: { readonly shape: readonly number[]; readonly dtype: string }): Model {
  const builder = GraphBuilder.from(model.graph)
  void new LossTrace(builder)
  const output = bySample(builder.value(outputNamed(model.graph, 'output').value))
  const row = stored.shape.length > 1 ? stored.shape.slice(1) : [1]
  const columns = builder.input('target', ['batch', elementCount(row)], 'float32')
  const isLikeOutput = elementCount(row) === elementsPerSample(output.shape)
  const ofOutput = output.shape.slice(1).map(Number)
  if (isTransposed(row, ofOutput))
    throw new ShapeError(
      `loss: the targets have another layout — expected ${formatShape(ofOutput)}, got ${formatShape(row)} (transpose them)`,
    )
  const target = namesClasses(stored, output.shape)
    ? oneHot(columns, output.shape)
    : inShape(columns, isLikeOutput ? output.shape : ['batch', ...row])
  for (const { name, value } of model.graph.outputs) builder.output(name, builder.value(value))
  builder.output('loss', callLoss(loss, output, target))
  const added = builder.nodes.slice(model.graph.nodes.length)
  // The names of the new layers may also be those of the model's layers.
  const graph = builder.build()
  const nodes = graph.nodes.map((node) => (added.includes(node) ? unnamed(node) : node))
  return new Model({ ...model.toJSON(), graph: { ...graph, nodes } })
}

const unnamed = ({ layer: _, ...node }: Node): Node => node

function callLoss(loss: LossFunction, output: Tensor, target: Tensor): Value {
  try {
    const result: unknown = loss(output, target)
    if (isTensor(result)) return lossOfRows(result)
    throw new ConfigError(`the function returned no tensor — expected the result of a layer such as nn.mean, got ${shownTensor(result)}`)
  } catch (error) {
    if (error instanceof ConfigError) throw new ConfigError(`loss: ${error.message}`, {}, error)
    if (!(error instanceof ShapeError)) throw error
    const shapes = `the output is ${formatShape(output.shape)}, and the target ${formatShape(target.shape)}`
    throw new ShapeError(`loss: ${error.message} (compute the loss of each row from that row alone; ${shapes})`, {}, error)
  }
}

/** Turns `[batch*positions, …]` into `[batch, positions, …]`. */
function bySample(output: Value): Value {
  const [rows = 'batch', ...rest] = output.shape
  return rows === 'batch' ? output : inShape(output, ['batch', perSample(rows), ...rest])
}

/** max(0, 1 − |number − class|) for each class. */
function oneHot(numbers: Value, shape: Shape): Value {
  const { builder } = numbers
  const dim = hasClassesFirst(shape) ? 1 : shape.length - 1
  const count = Number(shape[dim])
  const along = [count, ...shape.slice(dim + 1).map(() => 1)]
  const classes = builder.add('constant', [], { values: upTo(count), shape: along, dtype: 'float32' })
  const distance = builder.add('abs', [builder.add('sub', [inShape(numbers, shape.with(dim, 1)), classes], {})], {})
  return builder.add('relu', [builder.add('sub', [builder.add('fill', [], { value: 1, shape: [] }), distance], {})], {})
}
