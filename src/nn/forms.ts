/** Derives the training form and the inference form from the forward graph of a model. */
import { type Dim, elementsPerSample, type Graph, isBatchDim, maskPrefix, type Node, type Shape } from './graph/graph.ts'
import { withBatchStatistics } from './batch-norm-form.ts'
import type { Model } from './model.ts'
import { ancestorsOf } from './graph/prune.ts'

/** The forward graph for training: every dropout has a mask input, and batch norms use the statistics of the batch. */
export function trainingForm(model: Pick<Model, 'graph' | 'parameters'>): Graph {
  return withMasks(withBatchStatistics(model))
}

/** Adds a mask input for every dropout. The batch is always the first dimension of a mask, so that a mask depends only on its sample. */
function withMasks(graph: Graph): Graph {
  const inputs = [...graph.inputs]
  let next = 1 + Math.max(0, ...graph.nodes.map(({ id }) => Number(id.slice(1))))
  const nodes = graph.nodes.flatMap((node): Node[] => {
    if (node.op !== 'dropout') return [node]
    const name = maskPrefix + (node.layer ?? node.id)
    const at = node.shape.findIndex(isBatchDim)
    const shape = [node.shape[at] as Dim, ...node.shape.filter((_, i) => i !== at)]
    inputs.push({ name, shape, dtype: 'float32' })
    if (at === 0) return [{ ...node, inputs: [...node.inputs, name] }]
    const permutation = node.shape.map((_, i) => (i === at ? 0 : i < at ? i + 1 : i))
    const turned = { ...node, id: `#${next++}`, op: 'transpose' as const, inputs: [name], attrs: { permutation } }
    return [turned, { ...node, inputs: [...node.inputs, turned.id] }]
  })
  return { ...graph, inputs, nodes }
}

/** Whether a model computes its own loss; see `own-loss.ts`. */
export const hasOwnLoss = ({ graph }: Pick<Model, 'graph'>): boolean => graph.outputs.some(({ name }) => name === 'loss')

/** A forward graph without the model's own loss and its labels. All parameters stay. */
export function withoutLoss(graph: Graph): Graph {
  if (!hasOwnLoss({ graph })) return graph
  const outputs = graph.outputs.filter(({ name }) => name !== 'loss' && name !== 'prediction')
  return { ...graph, inputs: graph.inputs.filter(({ name }) => name !== 'target'), nodes: ancestorsOf(graph.nodes, outputs).nodes, outputs }
}

/** The forward graph for inference. */
export const inferenceForm = (graph: Graph): Graph => withoutDropout(withoutLoss(graph))

/** Removes the dropout nodes. Their consumers read the unmasked input instead. */
export function withoutDropout(graph: Graph): Graph {
  const replaced = new Map<string, string>()
  const resolve = (id: string): string => replaced.get(id) ?? id
  const nodes = graph.nodes.flatMap((node) => {
    const inputs = node.inputs.map(resolve)
    if (node.op !== 'dropout') return [{ ...node, inputs }]
    replaced.set(node.id, inputs[0] as string)
    return []
  })
  return { ...graph, nodes, outputs: graph.outputs.map((output) => ({ ...output, value: resolve(output.value) })) }
}

/** Lists the mask inputs of a training graph, with the names, shapes and rates that are needed to fill them. */
export function maskInputs(
  model: Model,
): { readonly name: string; readonly layer: string; readonly rate: number; readonly shape: Shape; readonly elementsPerSample: number }[] {
  return model.graph.nodes.flatMap((node) => {
    if (node.op !== 'dropout') return []
    const layer = node.layer ?? node.id
    return [{ name: maskPrefix + layer, layer, rate: node.attrs.rate, shape: node.shape, elementsPerSample: elementsPerSample(node.shape) }]
  })
}
