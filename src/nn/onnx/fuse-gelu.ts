import { consumersOf, type Graph, type Node, type NodeOf } from '../graph/graph.ts'
import { prune } from '../graph/prune.ts'

/**
 * Replaces x/2 · (1 + erf(x/√2)), with its factors in any order, by `gelu`. This needs one pass instead of five, and has a simpler
 * gradient.
 */
export function fuseGelu(graph: Graph): Graph {
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]))
  const users = consumersOf(graph)
  const onlyUser = ({ id }: Node): Node | undefined =>
    users.get(id)?.length === 1 && graph.outputs.every(({ value }) => value !== id) ? users.get(id)![0] : undefined
  const replaced = new Map<string, NodeOf<'gelu'>>()
  for (const node of graph.nodes) {
    const found = node.op === 'erf' ? geluOf(node, nodes, onlyUser) : undefined
    if (found === undefined) continue
    const { id, shape, dtype, layer } = found.last
    replaced.set(id, { id, op: 'gelu', inputs: [found.x], attrs: {}, shape, dtype, ...(layer === undefined ? {} : { layer }) })
  }
  if (replaced.size === 0) return graph
  return prune({ ...graph, nodes: graph.nodes.map((node) => replaced.get(node.id) ?? node) })
}

/** Follows `erf` to the last product of a GELU. Returns that node and the GELU's input, or undefined if the pattern does not match. */
function geluOf(erf: Node, nodes: ReadonlyMap<string, Node>, onlyUser: (node: Node) => Node | undefined) {
  const inner = nodes.get(erf.inputs[0] ?? '')
  if (inner?.op !== 'scale' || !isNear(inner.attrs.factor, Math.SQRT1_2)) return undefined
  const x = inner.inputs[0] as string
  const plusOne = onlyUser(erf)
  if (plusOne?.op !== 'add' || !plusOne.inputs.some((id) => isOne(nodes.get(id)))) return undefined
  let factor = 1
  let isTimesX = false
  let last: Node = plusOne
  for (;;) {
    const next: Node | undefined = isTimesX && isNear(factor, 0.5) ? undefined : onlyUser(last)
    if (next?.op === 'scale') factor *= next.attrs.factor
    else if (next?.op === 'mul' && !isTimesX) {
      const other = next.inputs.find((id) => id !== last.id) ?? ''
      const scaled = nodes.get(other)
      if (other !== x && !(scaled?.op === 'scale' && scaled.inputs[0] === x)) return undefined
      if (other !== x && scaled?.op === 'scale') factor *= scaled.attrs.factor
      isTimesX = true
    } else break
    last = next
  }
  return isTimesX && isNear(factor, 0.5) ? { x, last } : undefined
}

function isOne(node: Node | undefined): boolean {
  return node?.op === 'constant' && node.attrs.values.length === 1 && node.attrs.values[0] === 1
}

/** Relative tolerance for comparing a stored factor with the factor in the formula. */
const tolerance = 1e-5

function isNear(value: number, expected: number): boolean {
  return Math.abs(value - expected) <= tolerance * expected
}
