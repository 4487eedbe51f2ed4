/** The gradient of a network's prediction with respect to its inputs. */
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { MLPClassifier, MLPRegressor } from '../networks/mlp.ts'
import { GraphBuilder } from '../../nn/graph/builder.ts'
import { grad } from '../../nn/graph/grad.ts'
import { type Graph, outputNamed, parameterPrefix } from '../../nn/graph/graph.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { inputType } from '../../nn/model.ts'
import { scoresOf } from '../../nn/scores.ts'
import { inferenceGraph } from '../../nn/training-graph.ts'
import { compile } from '../../nn/runtime/compile.ts'
import { estimatorOf, type Explainable, type ModelOutputs, outputWidth, rawScores, type Unit } from './model-outputs.ts'

/** A network whose outputs can be differentiated. */
export interface Differentiable {
  readonly unit: Unit
  /** The outputs for rows of the table, `[rows, classes]` or `[rows]`. */
  outputsOf(rows: Dataset): Float64Array | Promise<Float64Array>
  /** @param width - The number of inputs @param points - The number of gradients that one explanation needs */
  open(width: number, points: number): Slopes | Promise<Slopes>
}

/** Computes gradients for one batch of inputs at a time. */
export interface Slopes {
  /** The inputs, `[batch, width]`. The caller fills them. */
  readonly batch: Float32Array
  /** The gradients of the output for a class, in the shape of `batch`. They are valid until the next call. */
  compute(label: number): ArrayLike<number> | Promise<ArrayLike<number>>
  close?(): Promise<void>
}

/** The number of rows in a batch of a trained network. */
const batchSize = 128

/** The number of values in a batch of a perceptron. It is large, because each call compiles the network again. */
const perceptronValues = 2 ** 20

/** The input that selects the explained class, and the output with the gradients. Inputs of models cannot have a colon. */
const [selector, slopes] = ['explain:class', 'explain:gradient']

/** @returns undefined if the model is not a network, its input consists of ids, or one of its operators has no gradient */
export function differentiable(model: Explainable, outputs: ModelOutputs): Differentiable | undefined {
  const K = outputWidth(outputs)
  if (model instanceof TrainedModel) {
    const graph = gradientGraph(model, K > 1)
    return graph && { unit: outputs.unit, outputsOf: (rows) => outputs.of(rows), open: () => compiledSlopes(model, graph, K) }
  }
  const last = estimatorOf(model)
  if (!(last instanceof MLPClassifier || last instanceof MLPRegressor)) return undefined
  return {
    unit: last instanceof MLPRegressor ? 'target' : K === 2 ? 'log-odds' : 'score',
    outputsOf: (rows) => rawScores(model, rows),
    open(width, points) {
      const count = Math.min(points, Math.ceil(perceptronValues / width))
      const batch = new Float32Array(count * width)
      const rows = { values: batch, rows: count }
      // With two classes, the only output belongs to the second class.
      const ofTwo = (label: number): Float64Array =>
        label === 1 ? last.inputGradients(rows) : last.inputGradients(rows).map((slope) => -slope)
      return { batch, compute: K === 2 ? ofTwo : (label) => last.inputGradients(rows, label) }
    },
  }
}

function gradientGraph({ model }: TrainedModel, hasClasses: boolean): Graph | undefined {
  const [[name, spec]] = Object.entries(model.inputs)
  if (inputType(spec).dtype !== 'float32') return undefined
  const forward = inferenceGraph(model)
  const builder = GraphBuilder.from(forward)
  const output = builder.value(outputNamed(forward, 'output').value)
  // The softmax of log-probabilities is the probabilities, too.
  const explained = hasClasses && scoresOf(model) !== 'probabilities' ? builder.add('softmax', [output], {}) : output
  const selected = builder.add('mul', [explained, builder.input(selector, output.shape, 'float32')], {})
  const total = builder.add('reduceSum', [selected], { dims: [...output.shape.keys()] })
  try {
    builder.output(slopes, grad(builder, total, [builder.value(name)])[0])
    return builder.build()
  } catch (error) {
    if (error instanceof ConfigError) return undefined
    throw error
  }
}

async function compiledSlopes({ model, values }: TrainedModel, graph: Graph, K: number): Promise<Slopes> {
  const executable = await compile(graph, { batchSize, intraOpThreads: 1 })
  const arrays = Object.fromEntries(
    [...executable.inputs, ...executable.outputs].map(({ name, length }) => [name, new Float32Array(length)]),
  )
  for (const [name, own] of Object.entries(values)) arrays[parameterPrefix + name]?.set(own)
  const bound = executable.bind(arrays)
  return {
    batch: arrays[Object.keys(model.inputs)[0]],
    async compute(label) {
      for (let at = 0; at < batchSize * K; at++) arrays[selector][at] = at % K === label ? 1 : 0
      await bound.run()
      return arrays[slopes]
    },
    close: () => executable.close(),
  }
}
