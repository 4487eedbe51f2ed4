import { consumersOf, type Graph, type Node, valueTypes } from '../../graph/graph.ts'
import { dnnRuleOf, isAnchor } from '../onednn/rules/table.ts'
import type { Fusions } from '../onednn/rules/rule.ts'
import { productKey, type Products } from '../choice/driver-plan.ts'
import { fuse } from './fuse.ts'

/** The backend that runs a node. */
export type Side = 'onnxruntime' | 'onednn'

/** The backend of each node, and the fused nodes. */
export interface Assignment {
  readonly sides: ReadonlyMap<string, Side>
  readonly fusions: Fusions
  /** Extra ordering constraints by node id. A node that computes a fused node's value must also wait for that node's inputs. */
  readonly after: ReadonlyMap<string, readonly string[]>
}

/** Options of {@link assignSides}. */
export interface AssignOptions {
  /** Nodes that oneDNN rejected. They run on ONNX Runtime. */
  readonly excluded?: ReadonlySet<string>
  /** The formulations of the measured products, some of which run on ONNX Runtime. */
  readonly products?: Products
  /** Whether followers run on oneDNN even if no neighbour does (default: false). */
  readonly eager?: boolean
}

/** Assigns every node of a bound graph to a backend. Anchors go to oneDNN, and their neighbours follow as far as oneDNN supports them. */
export function assignSides(graph: Graph, { excluded = new Set(), products = {}, eager = false }: AssignOptions = {}): Assignment {
  const types = valueTypes(graph)
  const shapesOf = (node: Node): number[][] => node.inputs.map((id) => (types.get(id)?.shape ?? []).map(Number))
  const consumers = consumersOf(graph)
  const onednn = new Set<string>()
  let followers: Node[] = []
  for (const node of graph.nodes) {
    const rule = dnnRuleOf(node)
    if (rule === undefined || excluded.has(node.id) || node.dtype !== 'float32' || rule.supports?.(node, shapesOf(node)) === false) continue
    if (products[productKey(node, shapesOf(node))] === 'onnxruntime') continue
    if (eager || isAnchor(node, shapesOf(node))) onednn.add(node.id)
    else followers.push(node)
  }
  for (let before = -1; before !== followers.length;) {
    before = followers.length
    followers = followers.filter((node) => {
      const follows = node.inputs.some((id) => onednn.has(id)) || (consumers.get(node.id) ?? []).some((user) => onednn.has(user.id))
      if (follows) onednn.add(node.id)
      return !follows
    })
  }
  const { fusions, after } = fuse(graph, onednn, consumers)
  for (const id of fusions.absorbed) onednn.add(id)
  return { sides: new Map(graph.nodes.map((node) => [node.id, onednn.has(node.id) ? 'onednn' : 'onnxruntime'])), fusions, after }
}
