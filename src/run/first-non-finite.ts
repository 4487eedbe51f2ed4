/** Finds the layer in which a network gives NaN or infinity before any update. A lower learning rate cannot cure that. */
import type { Dataset } from '../data/dataset.ts'
import { take } from '../data/rows/take.ts'
import { type Graph, parameterPrefix } from '../nn/graph/graph.ts'
import { prune } from '../nn/graph/prune.ts'
import type { Model } from '../nn/model.ts'
import { compile } from '../nn/runtime/compile.ts'
import type { TrainedModel } from '../nn/inference/trained-model.ts'
import { arrayConstructor } from '../base/memory/dtype.ts'
import { featuresFor } from '../nn/inference/model-rows.ts'
import { inferenceForm } from '../nn/forms.ts'
import { initialiseOne } from '../nn/initialise.ts'
import { isSparse } from '../data/sparse.ts'

/** The search tries at most this many rows, and this many operations in all. */
const [mostRows, mostFlops] = [10_000, 1e10]

/** The first layer whose values are not finite, and the training row that causes it, from 0. */
export interface NonFinite {
  readonly layer: string
  readonly op: string
  readonly row: number
}

/** @param given - The initial values of a trained model */
export async function firstNonFinite(
  model: Model,
  given: TrainedModel['values'],
  seed: number,
  data: Dataset,
): Promise<NonFinite | undefined> {
  const rows = Math.min(data.rows, mostRows, Math.floor(mostFlops / Math.max(1, model.flopsPerSample)))
  if (rows === 0 || isSparse(data.features)) return undefined
  const graph = withAllValues(prune(inferenceForm(model.graph)))
  await using executable = await compile(graph, { batchSize: 1 })
  const buffers = Object.fromEntries(
    [...executable.inputs, ...executable.outputs].map(({ name, dtype, length }) => [name, new (arrayConstructor(dtype))(length)]),
  )
  for (const [at, spec] of model.parameters.entries()) {
    const values = buffers[parameterPrefix + spec.name] as Float32Array | undefined
    if (values && given[spec.name]) values.set(given[spec.name]!)
    else if (values) initialiseOne(spec, at, seed, values)
  }
  const bound = executable.bind(buffers)
  const areFinite = (name: string): boolean => buffers[name]!.every(Number.isFinite)
  for (let row = 0; row < rows; row++) {
    buffers[Object.keys(model.inputs)[0]!]!.set(featuresFor(model, take(data, [row])))
    await bound.run()
    const node = areFinite('output') ? undefined : graph.nodes.find(({ id, dtype }) => dtype === 'float32' && !areFinite(probe + id))
    if (node) return { layer: node.layer ?? node.id, op: node.op, row }
  }
  return undefined
}

const probe = 'probe:'

function withAllValues(graph: Graph): Graph {
  const probes = graph.nodes
    .filter(({ dtype }) => dtype === 'float32')
    .map(({ id, shape, dtype }) => ({ name: probe + id, value: id, shape, dtype }))
  return { ...graph, outputs: [...graph.outputs, ...probes] }
}
