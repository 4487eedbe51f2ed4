import { ConfigError } from '../../../base/errors.ts'
import { edgePrefix, type Graph, type Node, type TensorType, valueTypes } from '../graph.ts'
import { planLayouts } from '../layouts.ts'

/** A value that one segment passes to later ones. It is an output of that segment and an input of the others, both called `name`. */
export interface Edge {
  /** `edge:` and the value's name. */
  readonly name: string
  /** Segment that computes it. */
  readonly from: number
  /** Segments that read it, ascending. */
  readonly to: readonly number[]
}

/** A graph that is split into subgraphs which run in order. */
export interface Segments {
  readonly graphs: readonly Graph[]
  readonly edges: readonly Edge[]
}

/**
 * Splits a graph into `count` segments. Running them in order gives the results of the uncut graph bit for bit, because edges keep the
 * layouts that they have in the uncut graph.
 *
 * @param owner - The segment of every node, by id. A node may read only nodes in its own or an earlier segment
 * @throws {ConfigError} CONFIG if a node has no segment, or reads a later one
 */
export function splitGraph(graph: Graph, owner: ReadonlyMap<string, number>, count: number): Segments {
  const segmentOf = (node: Node): number => {
    const segment = owner.get(node.id)
    if (segment === undefined) throw new ConfigError(`cut: node ${node.id} (${node.op}) is in no segment — expected one for every node`)
    return segment
  }
  const readers = new Map<string, Set<number>>()
  const read = (id: string, segment: number, user: string): void => {
    const from = owner.get(id)
    if (from === undefined || from === segment) return
    if (from > segment) {
      throw new ConfigError(
        `cut: ${user} in segment ${segment} reads ${id} of segment ${from} — expected segments that only read earlier ones`,
      )
    }
    readers.set(id, (readers.get(id) ?? new Set()).add(segment))
  }
  for (const node of graph.nodes) for (const id of node.inputs) read(id, segmentOf(node), `node ${node.id} (${node.op})`)
  const edges = [...readers].map(([id, to]) => ({
    name: edgePrefix + id,
    from: owner.get(id) as number,
    to: [...to].sort((a, b) => a - b),
  }))
  // Layouts are chosen once for all segments, so that they compute exactly what the uncut graph computes.
  const layouts = { ...planLayouts(graph) }
  for (const id of readers.keys()) if (layouts[id] !== undefined) layouts[edgePrefix + id] = layouts[id]
  const types = valueTypes(graph)
  const typed = (id: string): TensorType => {
    const { shape, dtype } = types.get(id) as TensorType
    return { shape, dtype }
  }
  const graphs = Array.from({ length: count }, (_, k): Graph => {
    const nodes = graph.nodes.filter((node) => owner.get(node.id) === k)
    const outputs = graph.outputs.filter((output) => (owner.get(output.value) ?? 0) === k)
    const incoming = [...readers.keys()].filter((id) => readers.get(id)?.has(k))
    const outgoing = [...readers.keys()].filter((id) => owner.get(id) === k)
    const used = new Set([...nodes.flatMap((node) => node.inputs), ...outputs.map((output) => output.value)])
    return {
      inputs: [...graph.inputs.filter((input) => used.has(input.name)), ...incoming.map((id) => ({ name: edgePrefix + id, ...typed(id) }))],
      nodes: nodes.map((node) => ({ ...node, inputs: node.inputs.map((id) => (readers.get(id)?.has(k) ? edgePrefix + id : id)) })),
      outputs: [...outputs, ...outgoing.map((id) => ({ name: edgePrefix + id, value: id, ...typed(id) }))],
      layouts,
    }
  })
  return { graphs, edges }
}
