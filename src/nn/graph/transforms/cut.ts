import { ConfigError } from '../../../base/errors.ts'
import { didYouMean } from '../../../base/nearest-name.ts'
import { edgePrefix, elementsPerSample, gradientPrefix, type Graph, type Node, outputNamed, parameterPrefix, valueTypes } from '../graph.ts'
import { companions } from './companions.ts'
import { type Edge, splitGraph } from './segments.ts'
import { ancestorsOf } from '../prune.ts'

/** Whether a segment is the forward or the backward pass of its stage. */
export type Direction = 'forward' | 'backward'

/** One subgraph of a cut training graph. */
export interface Segment {
  readonly graph: Graph
  /** Index of the stage; stage 0 reads the input. */
  readonly stage: number
  readonly direction: Direction
}

/** A boundary tensor of a cut graph. */
export interface Boundary extends Edge {
  /**
   * An `activation` goes from a forward segment to other stages, which receive it once and keep it for their backward pass. An `error` is a
   * gradient that a backward segment sends. A `stash` goes from the forward to the backward segment of one stage, and stays on the worker.
   */
  readonly kind: 'activation' | 'error' | 'stash'
  /** Stage that computes it. */
  readonly source: number
  /** The other stages that read it, in ascending order. */
  readonly destinations: readonly number[]
  /** Number of elements per sample. */
  readonly elementsPerSample: number
}

/** A training graph in stages. */
export interface Cut {
  /** The segments in execution order: forward for stages 0 to K − 1, then backward for stages K − 1 to 0. */
  readonly segments: readonly Segment[]
  readonly edges: readonly Boundary[]
}

/**
 * Cuts a training graph into K stages of consecutive layers. Each stage has a forward and a backward segment with explicit boundary
 * tensors. Skip connections become edges that skip stages. The loss belongs to the last stage.
 *
 *   forward    F0 ─ activation ─ F1 ─ activation ─ F2 ─ loss
 *               │ stash           │ stash           │ stash
 *   backward   B0 ─── error ──── B1 ─── error ──── B2
 *
 * A trained parameter that several stages read is stored in the first of them. Its values are sent like activations, and the other stages
 * send their terms of its gradient back like errors.
 *
 * @param boundaries - The first layer of each stage except the first, in order: `['c3', 'c5']` makes three stages
 * @param end - The final output. Use `output` to cut the forward graph of a model, which has no backward pass
 * @throws {ConfigError} CONFIG if a layer does not exist or the boundaries are out of order
 * @see Huang et al., GPipe: efficient training of giant neural networks using pipeline parallelism, NeurIPS 2019
 */
export function cut(graph: Graph, boundaries: readonly string[], end: 'loss' | 'output' = 'loss'): Cut {
  const stages = boundaries.length + 1
  const { nodes: forwardNodes } = ancestorsOf(graph.nodes, [outputNamed(graph, end)])
  const starts = boundaries.map((layer) => firstNodeOf(forwardNodes, layer))
  starts.forEach((start, k) => {
    if (k > 0 && start <= starts[k - 1]) {
      throw new ConfigError(`cut: ${boundaries[k]} does not come after ${boundaries[k - 1]} — expected layers in the order of the model`)
    }
  })
  const stageOf = dealNodes(forwardNodes, boundaries)
  const stageOfLayer = new Map(forwardNodes.flatMap(({ id, layer }) => (layer === undefined ? [] : [[layer, stageOf.get(id) as number]])))
  const owner = new Map<string, number>()
  for (const node of graph.nodes) owner.set(node.id, stageOf.get(node.id) ?? backwardSegment(node, owner, stageOfLayer, stages))
  for (const [id, along] of companions(graph)) owner.set(id, owner.get(along) as number)
  const stageAt = (segment: number): number => (segment < stages ? segment : 2 * stages - 1 - segment)
  const withCopies = withParameterCopies(graph, owner, stageAt)
  const { graphs, edges } = splitGraph(withCopies, owner, 2 * stages)
  const types = valueTypes(withCopies)
  const boundary = (edge: Edge): Boundary => {
    const source = stageAt(edge.from)
    const destinations = [...new Set(edge.to.map(stageAt))].filter((other) => other !== source).sort((a, b) => a - b)
    const kind = destinations.length === 0 ? 'stash' : edge.from < stages ? 'activation' : 'error'
    const { shape = [] } = types.get(edge.name.slice(edgePrefix.length)) ?? {}
    return { ...edge, kind, source, destinations, elementsPerSample: elementsPerSample(shape) }
  }
  return {
    segments: graphs.map((each, s) => ({ graph: each, stage: stageAt(s), direction: s < stages ? 'forward' : 'backward' })),
    edges: edges.map(boundary),
  }
}

/**
 * Assigns nodes to stages of consecutive layers. Returns the stage index for each node id.
 * @param nodes - In the order of the model
 * @param boundaries - The first layer of each stage except the first, in the same order
 */
export function dealNodes(nodes: readonly Node[], boundaries: readonly string[]): Map<string, number> {
  let stage = 0
  return new Map(
    nodes.map(({ id, layer }) => {
      if (layer !== undefined && layer === boundaries[stage]) stage++
      return [id, stage]
    }),
  )
}

/**
 * Assigns each trained parameter that several stages read to the first of them. The others read a copy, which is an ordinary value.
 * @param owner - The segment of each node. The copies are added to it
 */
function withParameterCopies(graph: Graph, owner: Map<string, number>, stageAt: (segment: number) => number): Graph {
  const learned = new Set(graph.outputs.map(({ name }) => name.replace(gradientPrefix, parameterPrefix)))
  const readers = new Map<string, number[]>()
  const stageOf = (node: Node): number => stageAt(owner.get(node.id) as number)
  for (const node of graph.nodes)
    for (const id of node.inputs) if (learned.has(id)) readers.set(id, [...(readers.get(id) ?? []), stageOf(node)])
  const copies = new Map<string, Node & { readonly home: number }>()
  let next = 1 + Math.max(...graph.nodes.map(({ id }) => Number(id.slice(1))))
  for (const { name, shape, dtype } of graph.inputs) {
    const stages = readers.get(name) ?? []
    const home = Math.min(...stages)
    if (stages.every((stage) => stage === home)) continue
    const id = `#${next++}`
    copies.set(name, { id, op: 'reshape', inputs: [name], attrs: { shape }, shape, dtype, home })
    owner.set(id, home)
  }
  if (copies.size === 0) return graph
  const nodes = graph.nodes.map((node): Node => {
    const own = (id: string): string => {
      const copy = copies.get(id)
      return copy === undefined || copy.home === stageOf(node) ? id : copy.id
    }
    return { ...node, inputs: node.inputs.map(own) }
  })
  return { ...graph, nodes: [...[...copies.values()].map(({ home: _, ...copy }) => copy), ...nodes] }
}

/** A backward node runs in the stage of the layer that it differentiates, but not before its inputs. */
function backwardSegment(
  node: Node,
  owner: ReadonlyMap<string, number>,
  stageOfLayer: ReadonlyMap<string, number>,
  stages: number,
): number {
  const stage = node.layer === undefined ? stages - 1 : (stageOfLayer.get(node.layer) ?? stages - 1)
  return Math.max(2 * stages - 1 - stage, ...node.inputs.map((id) => owner.get(id) ?? 0))
}

function firstNodeOf(nodes: readonly Node[], layer: string): number {
  const at = nodes.findIndex((node) => node.layer === layer)
  if (at >= 0) return at
  const names = [...new Set(nodes.flatMap((node) => node.layer ?? []))]
  throw new ConfigError(`cut: unknown layer ${layer} — expected one of ${names.join(', ')}${didYouMean(layer, names)}`)
}
