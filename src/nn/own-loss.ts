/**
 * A model may compute its own loss. Its graph then has the output `loss`, float32 `[batch]`, and reads all its labels from the columns of the
 * input `target`. Systems transform such a graph like any other, and `inferenceForm` removes both.
 *
 * If the first output of a file is a loss without labels, `output` is that loss, too. The next one waits as `prediction` until training.
 */
import { ConfigError, ShapeError } from '../base/errors.ts'
import { upTo } from '../base/up-to.ts'
import { hasOwnLoss, withoutLoss } from './forms.ts'
import { GraphBuilder, type Value } from './graph/builder.ts'
import { elementsPerSample, formatShape, isBatchDim, outputNamed, parameterPrefix, type Shape } from './graph/graph.ts'
import { ancestorsOf } from './graph/prune.ts'
import { addJoined, copyNodes, joinedInputs } from './join-inputs.ts'
import { Model } from './model.ts'

/**
 * Averages a loss over each row.
 * @throws {ShapeError} if it mixes rows, because the result would then depend on the workers and the micro-batches
 * @throws {ConfigError} if it has no gradient
 */
export function lossOfRows(loss: Value): Value {
  const { builder, shape, dtype } = loss
  const { nodes, needed } = ancestorsOf(builder.nodes, [{ value: loss.id }])
  const batchDims = (of: Shape): number => of.filter(isBatchDim).length
  const mixing = nodes.find((node) => batchDims(node.shape) !== 1 && node.inputs.some((id) => batchDims(builder.value(id).shape) > 0))
  if (mixing)
    throw new ShapeError(
      `${mixing.layer ?? mixing.op}: mixes the rows of a batch — expected one batch dimension, got ${formatShape(mixing.shape)}`,
    )
  if (shape[0] !== 'batch' || dtype !== 'float32')
    throw new ShapeError(`the result has no value for each row — expected float32 [batch], got ${dtype} ${formatShape(shape)}`)
  if (![...needed].some((id) => id.startsWith(parameterPrefix)))
    throw new ConfigError('the result depends on no parameter — expected a value that is computed from the output')
  return shape.length === 1 ? loss : builder.add('reduceMean', [loss], { dims: upTo(shape.length).slice(1) })
}

/** The labels of a model are the inputs that only its loss reads. This joins them into `target`, so that predictions do not ask for them. */
export function joinLabels(model: Model): Model {
  if (!hasOwnLoss(model)) return model
  const { inputs, nodes, outputs } = model.graph
  const [ofLoss, ofPrediction] = [ancestorsOf(nodes, outputs), ancestorsOf(nodes, withoutLoss(model.graph).outputs)]
  const labels = inputs.filter(({ name }) => name in model.inputs && ofLoss.needed.has(name) && !ofPrediction.needed.has(name))
  // The loss comes after the prediction, so that it belongs to the last stage of a pipeline.
  const builder = GraphBuilder.from({ inputs: inputs.filter((input) => !labels.includes(input)), nodes: ofPrediction.nodes })
  const values = labels.length > 0 ? addJoined(builder, 'target', 'float32', labels) : new Map<string, Value>()
  const later = nodes.filter(({ id }) => !ofPrediction.needed.has(id))
  const copyOf = copyNodes(builder, later, values)
  for (const { name, value } of outputs) builder.output(name, copyOf(value))
  const others = Object.entries(model.inputs).filter(([name]) => !labels.some((label) => label.name === name))
  return new Model({ ...model.toJSON(), inputs: Object.fromEntries(others), graph: builder.build() })
}

/** The model whose `output` is its waiting `prediction`, if it has one. */
export function withPrediction(model: Model): Model {
  const prediction = model.graph.outputs.find(({ name }) => name === 'prediction')
  if (!prediction) return model
  const outputs = [outputNamed(model.graph, 'loss'), { ...prediction, name: 'output' }]
  return joinLabels(new Model({ ...model.toJSON(), graph: { ...model.graph, outputs } }))
}

/** Whether a model has a loss, and it is surely meant as one. The only output for a single input may also be a predicted loss of money. */
export function prefersOwnLoss(model: Model): boolean {
  if (!hasOwnLoss(model)) return false
  const { graph } = withPrediction(model)
  const [loss, output] = [outputNamed(graph, 'loss').value, outputNamed(graph, 'output').value]
  const isOutput = loss === output || graph.nodes.some(({ id, op, inputs }) => id === loss && op === 'reduceMean' && inputs[0] === output)
  return !isOutput || Object.keys(model.inputs).length > 1 || joinedInputs(model).length > 1
}

/** The number of labels that the loss of a model reads for each row. */
export function labelWidth({ graph }: Pick<Model, 'graph'>): number {
  const target = graph.inputs.find(({ name }) => name === 'target')
  return target ? elementsPerSample(target.shape) : 0
}

/** The model without its loss. The parameters that only the loss reads are frozen, so that an export still has them. */
export function withoutOwnLoss(model: Model): Model {
  if (!hasOwnLoss(model)) return model
  const graph = withoutLoss(model.graph)
  const { needed } = ancestorsOf(graph.nodes, graph.outputs)
  const parameters = model.parameters.map((spec) =>
    needed.has(parameterPrefix + spec.name) ? spec : { ...spec, update: 'nothing' as const },
  )
  return new Model({ ...model.toJSON(), graph, parameters })
}
