import { ConfigError } from '../../../base/errors.ts'
import { gradientPrefix, type Graph, outputNamed } from '../graph.ts'
import { ancestorsOf } from '../prune.ts'
import { companions } from './companions.ts'
import { splitGraph } from './segments.ts'

/** A subgraph of a training graph that computes the gradients of one bucket. */
export interface BucketSegment {
  readonly graph: Graph
  /** Parameters whose gradients are complete when this segment has run. */
  readonly bucket: readonly string[]
}

/**
 * The parameter names in the order in which the backward pass finishes their gradients, starting with the last layer. A bucket of
 * consecutive names can be communicated while the rest of the backward pass runs.
 */
export function backwardOrder(graph: Graph): string[] {
  const position = new Map(graph.nodes.map((node, n) => [node.id, n]))
  return graph.outputs
    .filter((output) => output.name.startsWith(gradientPrefix))
    .sort((a, b) => (position.get(a.value) ?? 0) - (position.get(b.value) ?? 0))
    .map((output) => output.name.slice(gradientPrefix.length))
}

/**
 * Cuts a training graph into consecutive segments, one per bucket of parameters. The first segment computes the loss, any other outputs
 * that are not gradients, and the gradients of the first bucket. Segment k computes what bucket k needs in addition. A value that a later
 * segment reads becomes an output and an input named `edge:<value>`.
 *
 *   uncut      forward ─ loss ─ ∂f6 ─ ∂c5 ─ ∂c3 ─ ∂c1
 *   buckets    [f6, c5] [c3, c1]
 *   segment 0  forward ─ loss ─ ∂f6 ─ ∂c5 ─┐ edges: activations and the upstream gradient
 *   segment 1                              └─ ∂c3 ─ ∂c1
 *
 * Running the segments in order gives the values of the uncut graph, bit for bit.
 *
 * @param buckets - Every parameter name exactly once, in an order that the backward pass allows (see {@link backwardOrder})
 * @throws {ConfigError} CONFIG if the buckets are not a partition of the graph's parameters
 */
export function bucket(graph: Graph, buckets: readonly (readonly string[])[]): BucketSegment[] {
  requirePartition(graph, buckets)
  const rest = graph.outputs.filter((output) => !output.name.startsWith(gradientPrefix))
  const owner = new Map<string, number>()
  buckets.forEach((names, k) => {
    const gradients = names.map((name) => outputNamed(graph, gradientPrefix + name))
    const { nodes } = ancestorsOf(graph.nodes, [...(k === 0 ? rest : []), ...gradients])
    for (const { id } of nodes) if (!owner.has(id)) owner.set(id, k)
  })
  for (const [id, along] of companions(graph)) {
    const first = owner.get(along)
    if (owner.has(id) && first !== undefined && first < (owner.get(id) as number)) owner.set(id, first)
  }
  const needed = { ...graph, nodes: graph.nodes.filter((node) => owner.has(node.id)) }
  return splitGraph(needed, owner, buckets.length).graphs.map((segment, k) => ({ graph: segment, bucket: buckets[k] }))
}

function requirePartition(graph: Graph, buckets: readonly (readonly string[])[]): void {
  const expected = backwardOrder(graph).sort()
  const got = buckets.flat().sort()
  if (expected.length !== got.length || expected.some((name, i) => name !== got[i])) {
    throw new ConfigError(
      `bucket: the buckets are not a partition of the parameters — expected each of ${expected.join(', ')} once, got ${got.join(', ') || 'none'}`,
    )
  }
  if (buckets.some((names) => names.length === 0))
    throw new ConfigError('bucket: a bucket is empty — expected at least one parameter in each')
}
