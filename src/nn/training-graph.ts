/**
 * Derives three graphs from the forward graph of a model: training (loss and gradients), evaluation (loss and the sums for a metric) and
 * inference.
 */
import { GraphBuilder, type Value } from './graph/builder.ts'
import { grad } from './graph/grad.ts'
import { gradientPrefix, type Graph, type GraphOutput, outputNamed, parameterPrefix } from './graph/graph.ts'
import { fuseAttention } from './graph/transforms/fuse-attention.ts'
import { addStatisticSteps } from './batch-norm-form.ts'
import { inferenceForm, trainingForm } from './forms.ts'
import { addLoss, asLogits, hasClassesFirst, type LossName, targetType } from './losses.ts'
import { defaultMetric, type MetricName, metricOf } from './metrics.ts'
import type { Model } from './model.ts'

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
  const forward = fuseAttention(trainingForm(model))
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
  const forward = inferenceGraph(model)
  const builder = GraphBuilder.from(forward)
  const inputs = lossInputs(builder, forward, model.name, loss)
  const divisor = builder.add('fill', [], { value: 1, shape: [] })
  builder.output('loss', addLoss(builder, loss, { ...inputs, divisor }))
  const tally = metricOf(metric).tally?.(builder, inputs)
  if (tally !== undefined) builder.output('tally', tally)
  for (const output of carriedOutputs(forward)) builder.output(output.name, builder.value(output.value))
  return builder.build()
}

/** Builds the graph for prediction. Inputs: the model's inputs and `param:<name>`. Output: `output`. */
export function inferenceGraph(model: Model): Graph {
  return fuseAttention(inferenceForm(model.graph))
}

function lossInputs(builder: GraphBuilder, forward: Graph, name: string, loss: LossName): Record<'output' | 'target' | 'weight', Value> {
  const scores = scoresOf(builder, builder.value(outputNamed(forward, 'output').value), loss)
  const output = loss === 'cross-entropy' ? asLogits(scores) : scores
  const { shape, dtype } = targetType(name, loss, output.shape)
  return { output, target: builder.input('target', shape, dtype), weight: builder.input('weight', ['batch'], 'float32') }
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
  return forward.outputs.filter((output) => output.name !== 'output')
}
