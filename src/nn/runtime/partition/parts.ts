import { ConfigError } from '../../../base/errors.ts'
import type { Graph, Node } from '../../graph/graph.ts'
import type { Assignment, Side } from './assign.ts'

/** Consecutive nodes that run on one backend. */
export interface Part {
  readonly side: Side
  readonly nodes: readonly Node[]
}

/**
 * Orders the nodes greedily, so that the backend changes rarely, because each change costs layout conversions and a session call. All nodes
 * that are ready on one backend run before the other takes over. It tries starting with each backend, and returns the order with fewer
 * parts.
 */
export function planParts(graph: Graph, { sides, after }: Assignment): readonly Part[] {
  const plans = (['onnxruntime', 'onednn'] as const).map((first) => order(graph, sides, after, first))
  const [a, b] = plans as [Part[], Part[]]
  return b.length < a.length ? b : a
}

function order(graph: Graph, sides: ReadonlyMap<string, Side>, after: Assignment['after'], first: Side): Part[] {
  const done = new Set(graph.inputs.map((input) => input.name))
  const parts: Part[] = []
  let waiting = graph.nodes
  let side = first
  while (waiting.length > 0) {
    const nodes: Node[] = []
    const isReady = (node: Node): boolean => {
      return node.inputs.every((id) => done.has(id)) && (after.get(node.id) ?? []).every((id) => done.has(id))
    }
    // Fused nodes wait for their host, which breaks the topological order, so this loop repeats until no more nodes are ready.
    for (let before = -1; before !== nodes.length;) {
      before = nodes.length
      waiting = waiting.filter((node) => {
        if (sides.get(node.id) !== side || !isReady(node)) return true
        nodes.push(node)
        done.add(node.id)
        return false
      })
    }
    if (nodes.length > 0) parts.push({ side, nodes })
    else if (side !== first || parts.length > 0) {
      throw new ConfigError(`partition: ${waiting[0]?.id} never becomes ready — expected nodes that only read earlier ones`)
    }
    side = side === 'onnxruntime' ? 'onednn' : 'onnxruntime'
  }
  return parts
}
