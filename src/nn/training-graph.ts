/**
 * Derives three graphs from the forward graph of a model: training (loss and gradients), evaluation (loss and the sums for a metric) and
 * inference.
 */
import { GraphBuilder, type Value } from './graph/builder.ts'
import { grad } from './graph/grad.ts'
import {
  elementsPerSample,
  gradientPrefix,
  type Graph,
  type GraphOutput,
  outputNamed,
  parameterPrefix,
  type TensorType,
} from './graph/graph.ts'
import { fuseAttention } from './graph/transforms/fuse-attention.ts'
import { addStatisticSteps } from './batch-norm-form.ts'
import { hasOwnLoss, inferenceForm, trainingForm, withoutDropout, withoutLoss } from './forms.ts'
import { addLoss, asLogits, hasClassesFirst, inShape, type LossInputs, type LossName, targetType } from './losses.ts'
import { defaultMetric, type MetricName, metricOf } from './metrics.ts'
import type { Model } from './model.ts'
import { labelWidth } from './own-loss.ts'
import { ConfigError } from '../base/errors.ts'

/**
 * Builds the graph that computes the loss and its gradients as *partial sums*: Σᵢ weightᵢ·ℓᵢ / divisor over the rows of this batch. If all
 * workers and micro-batches use the same divisor, their results add up to the mean over the global batch, even if their sizes differ.
 *
 * Inputs: the model's inputs (already normalised), `param:<name>`, `target` (see `targetType`), `weight` float32 `[batch]`, `divisor`
 * float32 scalar, and `mask:<layer>` for every dropout. A mask has the layer's shape with the batch first, and contains 0 or 1/(1 − rate).
 * Outputs: `loss` float32 scalar, and `gradient:<name>` for every trained parameter. For a running statistic, this is the amount that a
 * step subtracts.
 *
 * @throws {ShapeError} SHAPE if the model's output does not fit the loss
 */
export function trainingGraph(model: Pick<Model, 'name' | 'graph' | 'parameters'>, loss: LossName): Graph {
  const forward = fuseAttention(trainingForm({ graph: graphFor(model, loss), parameters: model.parameters }))
  const builder = GraphBuilder.from(forward)
  const inputs = lossInputs(builder, forward, model.name, loss)
  const summed = { ...inputs, divisor: builder.input('divisor', [], 'float32') }
  const value = addLoss(builder, loss, summed)
  builder.output('loss', value)
  for (const output of carriedOutputs(forward)) builder.output(output.name, builder.value(output.value))
  const trained = model.parameters.filter(({ update = 'optimizer' }) => update === 'optimizer')
  const gradients = grad(
    builder,
    value,
    trained.map((spec) => builder.value(parameterPrefix + spec.name)),
  )
  trained.forEach((spec, i) => {
    builder.output(gradientPrefix + spec.name, gradients[i] as Value)
  })
  addStatisticSteps(builder, model, summed)
  return builder.build()
}

/**
 * Builds the graph for evaluation. Its inputs are those of {@link trainingGraph} without `divisor` and masks. Its outputs are `loss` = Σᵢ
 * weightᵢ·ℓᵢ, a float32 scalar, and `tally`, the sums for the metric if it needs more than the loss.
 */
export function evaluationGraph(model: Model, loss: LossName, metric: MetricName = defaultMetric(loss)): Graph {
  const forward = fuseAttention(withoutDropout(graphFor(model, loss)))
  const builder = GraphBuilder.from(forward)
  const inputs = lossInputs(builder, forward, model.name, loss)
  const divisor = builder.add('fill', [], { value: 1, shape: [] })
  builder.output('loss', addLoss(builder, loss, { ...inputs, divisor }))
  const tally = metricOf(metric).tally?.(builder, loss === 'model' ? metricInputs(builder, model.name, forward, metric) : inputs, loss)
  if (tally !== undefined) builder.output('tally', tally)
  for (const output of carriedOutputs(forward)) builder.output(output.name, builder.value(output.value))
  return builder.build()
}

/** Builds the graph for prediction. Inputs: the model's inputs and `param:<name>`. Output: `output`. */
export function inferenceGraph(model: Model): Graph {
  return fuseAttention(inferenceForm(model.graph))
}

/** The type of the input `target` of these graphs. @throws {ShapeError} SHAPE if the model's output does not fit the loss */
export function targetOf(model: Pick<Model, 'name' | 'graph'>, loss: LossName): TensorType {
  if (loss !== 'model') return targetType(model.name, loss, outputNamed(model.graph, 'output').shape)
  return { shape: ['batch', labelWidth({ graph: graphFor(model, loss) })], dtype: 'float32' }
}

/** The forward graph, which keeps the model's own loss only if that is used. */
function graphFor(model: Pick<Model, 'name' | 'graph'>, loss: LossName): Graph {
  if (loss !== 'model') return withoutLoss(model.graph)
  if (hasOwnLoss(model)) return model.graph
  throw new ConfigError(
    `loss: ${model.name} computes no loss of its own — expected an ONNX file whose output loss has one value per row (export it with reduction='none' and output_names=['output', 'loss'], or choose another loss)`,
  )
}

type Compared = Omit<LossInputs, 'divisor'>

function lossInputs(builder: GraphBuilder, forward: Graph, name: string, loss: LossName): Compared {
  const output = outputFor(builder, forward, loss)
  const { shape, dtype } = targetOf({ name, graph: forward }, loss)
  // The model's own loss has already read its labels, if it has any.
  const target = loss === 'model' ? output : builder.input('target', shape, dtype)
  return { output, target, weight: builder.input('weight', ['batch'], 'float32') }
}

/** Beside the model's own loss, a metric reads the output and the labels as it does beside its usual loss. */
function metricInputs(builder: GraphBuilder, name: string, graph: Graph, metric: MetricName): Compared {
  const usual = metricOf(metric).losses[0]!
  const { shape, dtype } = targetOf({ name, graph }, usual)
  const [expected, got] = [elementsPerSample(shape), labelWidth({ graph })]
  if (expected !== got)
    throw new ConfigError(
      `metric: ${metric} does not fit the labels of ${name} — expected ${expected} per row, got ${got} (use the metric loss)`,
    )
  const labels = inShape(builder.value('target'), shape)
  const target = dtype === 'int32' ? builder.add('toInt', [labels], {}) : labels
  return { output: outputFor(builder, graph, usual), target, weight: builder.value('weight') }
}

function outputFor(builder: GraphBuilder, forward: Graph, loss: LossName): Value {
  const scores = scoresOf(builder, builder.value(outputNamed(forward, loss === 'model' ? 'loss' : 'output').value), loss)
  return loss === 'cross-entropy' ? asLogits(scores) : scores
}

/** Skips a final softmax or sigmoid, because the loss applies it itself. Imported networks often end with one. */
function scoresOf(builder: GraphBuilder, output: Value, loss: LossName): Value {
  const node = builder.node(output.id)
  if (loss === 'cross-entropy' && hasClassesFirst(output.shape) && node?.op === 'transpose') {
    // A softmax over the channels is one over the last dimension, between two transposes.
    const inner = builder.node(node.inputs[0]!)
    const isOfChannels = inner?.op === 'softmax' && node.attrs.permutation[1] === output.shape.length - 1
    return isOfChannels ? builder.add('transpose', [builder.value(inner.inputs[0]!)], node.attrs, node.layer) : output
  }
  const isApplied = loss === 'cross-entropy' ? node?.op === 'softmax' : loss === 'binary-cross-entropy' && node?.op === 'sigmoid'
  return isApplied ? builder.value(node!.inputs[0]!) : output
}

/** The outputs for carried states. */
function carriedOutputs(forward: Graph): readonly GraphOutput[] {
  return forward.outputs.filter((output) => output.name !== 'output' && output.name !== 'loss')
}
