import { GraphBuilder } from '../builder.ts'
import { edgePrefix, type Graph, type Node } from '../graph.ts'
import type { Cut, Segment } from './cut.ts'
import { ancestorsOf } from '../prune.ts'

/** Which stages recompute their activations. `except-last` skips the last stage, whose backward pass directly follows its forward pass. */
export type RematPolicy = 'always' | 'except-last'

/**
 * Rematerialisation (activation checkpointing): backward segments recompute the activations of their stage, so only the stage's inputs are
 * stashed. Both passes use the same dropout masks, because these are graph inputs. They also compute the same batch statistics.
 *
 *   kept        F1 ─ every activation of the stage ─▸ B1
 *   recomputed  F1           B1 = the needed part of F1, then B1, from the stage's inputs
 *
 * The results can differ by rounding, because values that are no longer outputs may be fused with later operators. Each segment must be a
 * separate executable, or the backend would merge the two computations again.
 * @see Chen et al., Training deep nets with sublinear memory cost, arXiv 1604.06174, 2016
 * @see Huang et al., GPipe, NeurIPS 2019
 */
export function remat(whole: Cut, policy: RematPolicy = 'always'): Cut {
  const stages = whole.segments.length / 2
  const again = (stage: number): boolean => policy === 'always' || stage < stages - 1
  const dropped = new Set(whole.edges.filter((edge) => edge.kind === 'stash' && again(edge.source)).map((edge) => edge.name))
  const segments = whole.segments.map((segment): Segment => {
    if (!again(segment.stage)) return segment
    if (segment.direction === 'forward') return { ...segment, graph: withoutOutputs(segment.graph, dropped) }
    const forward = whole.segments[segment.stage]
    return { ...segment, graph: computeAgain(segment.graph, forward.graph, dropped) }
  })
  // The backward segment of a stage now reads the stage's inputs, too.
  const edges = whole.edges
    .filter((edge) => !dropped.has(edge.name))
    .map((edge) => ({ ...edge, to: segments.flatMap(({ graph }, s) => (graph.inputs.some(({ name }) => name === edge.name) ? [s] : [])) }))
  return { segments, edges }
}

/** Removes the `dropped` outputs, and the nodes and inputs that only they need. */
function withoutOutputs(graph: Graph, dropped: ReadonlySet<string>): Graph {
  const outputs = graph.outputs.filter(({ name }) => !dropped.has(name))
  const { nodes, needed } = ancestorsOf(graph.nodes, outputs)
  return { ...graph, inputs: graph.inputs.filter(({ name }) => needed.has(name)), nodes, outputs }
}

/** Prepends the forward nodes that compute the `dropped` inputs of a backward segment. */
function computeAgain(backward: Graph, forward: Graph, dropped: ReadonlySet<string>): Graph {
  const missing = backward.inputs.filter(({ name }) => dropped.has(name)).map(({ name }) => name.slice(edgePrefix.length))
  if (missing.length === 0) return backward
  const builder = GraphBuilder.from(forward)
  for (const id of missing) builder.output(id, builder.value(id))
  const again = builder.build()
  const used = new Set(again.nodes.flatMap((node) => node.inputs))
  const own = (id: string): string => (dropped.has(id) ? id.slice(edgePrefix.length) : id)
  const known = new Set(backward.inputs.map(({ name }) => name))
  const nodes = backward.nodes.map((node): Node => ({ ...node, inputs: node.inputs.map(own) }))
  return {
    ...backward,
    inputs: [
      ...again.inputs.filter(({ name }) => used.has(name) && !known.has(name)),
      ...backward.inputs.filter(({ name }) => !dropped.has(name)),
    ],
    nodes: [...again.nodes, ...nodes],
  }
}
