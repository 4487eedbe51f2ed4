import { GraphBuilder } from './graph/builder.ts'
import { elementsPerSample, isBatchDim, outputNamed, parameterPrefix, perSample, sameShape, timesBatch } from './graph/graph.ts'
import type { Dim, Graph, Node, Shape } from './graph/graph.ts'
import { avgPool, dense, flatten, relu } from './layers/index.ts'
import type { Model } from './model.ts'
import { init, type ParameterSpec } from './parameter.ts'
import { type Tensor, Trace } from './trace.ts'
import { withoutLoss } from './forms.ts'
import { dependents } from './graph/grad.ts'
import type { OpName } from './graph/ops/attributes.ts'
import { ancestorsOf } from './graph/prune.ts'
import { products } from './graph/transforms/blocks.ts'
import { copyNodes } from './join-inputs.ts'

/** Options of {@link withAuxiliaryClassifier}. */
export interface AuxiliaryClassifierOptions {
  /** Prefix of the layer names `<name>.hidden` and `<name>.out`. */
  readonly name: string
  /** Size of the hidden layer, which uses ReLU; 0 for no hidden layer. */
  readonly hiddenUnits: number
}

/**
 * Adds a classifier after the last output of a stage, so that the stage can learn without the later ones. The classifier averages over the
 * quadrants of an image, and over the positions of a sequence if the model predicts once per sequence.
 * @param part - The graph of the stage. None of its outputs may be named `output`
 * @param outputShape - Output shape of the model, and therefore of the classifier
 * @returns the graph with the additional output `output`, and the parameters of the classifier
 */
export function withAuxiliaryClassifier(
  part: Graph,
  outputShape: Shape,
  options: AuxiliaryClassifierOptions,
): { readonly graph: Graph; readonly parameters: readonly ParameterSpec[] } {
  const builder = GraphBuilder.from(part)
  const trace = new Trace(builder)
  const scores = addClassifier(builder, part, outputShape, options)
  for (const output of part.outputs) builder.output(output.name, builder.value(output.value))
  builder.output('output', scores)
  return { graph: builder.build(), parameters: trace.parameters }
}

function addClassifier(builder: GraphBuilder, part: Graph, outputShape: Shape, { name, hiddenUnits }: AuxiliaryClassifierOptions): Tensor {
  const handedOn = new Set(part.outputs.map(({ value }) => value))
  const last = part.nodes.findLast(({ id }) => handedOn.has(id)) as Node
  const features = rowsFor(outputShape, unflattened(builder.value(last.id)), name)
  const layer = `${name}.hidden`
  const hidden = hiddenUnits === 0 ? features : relu(dense(features, hiddenUnits, { name: layer }), { name: `${layer}.relu` })
  const scores = dense(hidden, elementsPerSample(outputShape) / perSample(features.shape[0] as Dim), { name: `${name}.out` })
  return sameShape(scores.shape, outputShape) ? scores : builder.add('reshape', [scores], { shape: outputShape }, `${name}.out`)
}

/** The operators at the end of a model that limit its outputs to the range that the loss expects. */
const finalOps: readonly OpName[] = ['softmax', 'logSoftmax', 'sigmoid', 'tanh', 'exp', 'clip', 'reshape', 'transpose']

/**
 * Like {@link withAuxiliaryClassifier}, for a model with its own loss. The stage gets a copy of that loss, and a classifier for each learned
 * value that the loss reads. It also trains its own copy of the parameters of the loss.
 */
export function withAuxiliaryLoss(
  part: Graph,
  { graph: whole, parameters }: Pick<Model, 'graph' | 'parameters'>,
  options: AuxiliaryClassifierOptions,
): ReturnType<typeof withAuxiliaryClassifier> {
  const isParameter = (id: string): boolean => id.startsWith(parameterPrefix)
  const learned = dependents(whole.nodes, new Set(whole.inputs.map(({ name }) => name).filter(isParameter)))
  const ofPrediction = new Set(withoutLoss(whole).nodes)
  const isPredicted = (node: Node): boolean =>
    learned.has(node.id) && isBatchDim(node.shape[0]) && (products.has(node.op) || (ofPrediction.has(node) && !finalOps.includes(node.op)))
  const loss = outputNamed(whole, 'loss')
  const { nodes, needed } = ancestorsOf(
    whole.nodes.filter((node) => !isPredicted(node)),
    [loss],
  )

  const builder = GraphBuilder.from(part)
  const trace = new Trace(builder)
  const predicted = whole.nodes.filter((node) => needed.has(node.id) && isPredicted(node))
  const values = new Map(
    predicted.map(({ id, shape }, at) => [
      id,
      addClassifier(builder, part, shape, { ...options, name: at === 0 ? options.name : `${options.name}-${at + 1}` }),
    ]),
  )
  for (const { name, shape, decay, update } of parameters) {
    if (!needed.has(parameterPrefix + name) || update === 'nothing') continue
    // The loss may take their logarithm, or divide by them.
    values.set(parameterPrefix + name, trace.parameter({ name: `${options.name}.loss.${name}`, shape, decay, init: init.constant(1) }))
  }
  for (const { name, shape, dtype } of whole.inputs)
    if (needed.has(name) && !values.has(name) && !part.inputs.some((input) => input.name === name)) builder.input(name, shape, dtype)
  for (const output of part.outputs) builder.output(output.name, builder.value(output.value))
  builder.output('loss', copyNodes(builder, nodes, values)(loss.value))
  return { graph: builder.build(), parameters: trace.parameters }
}

/** If `value` is a flattened image, returns the image. Otherwise returns `value`. */
function unflattened(value: Tensor): Tensor {
  const node = value.builder.node(value.id)
  const before = node?.op === 'reshape' ? value.builder.value(node.inputs[0] as string) : value
  return before.shape.length > 3 ? before : value
}

/** Converts `value` to a feature matrix with one row per output row, or one row per sample. */
function rowsFor(outputShape: Shape, value: Tensor, name: string): Tensor {
  if (value.shape.length > 3) {
    const half = value.shape.slice(2).map((extent) => Math.max(1, Math.floor(Number(extent) / 2)))
    return flatten(avgPool(value, half as [number, number], { name: `${name}.pool` }), { name: `${name}.flatten` })
  }
  const features = Number(value.shape.at(-1))
  const rows = elementsPerSample(value.shape) / features
  const add = value.builder.add.bind(value.builder)
  if (rows === 1 || rows === perSample(outputShape[0] as Dim)) return add('reshape', [value], { shape: [timesBatch(rows), features] }, name)
  return add('reduceMean', [add('reshape', [value], { shape: ['batch', rows, features] }, name)], { dims: [1] }, name)
}
