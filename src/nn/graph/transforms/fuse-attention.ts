import { type Graph, type Node, type NodeOf, valueTypes } from '../graph.ts'
import { ancestorsOf } from '../prune.ts'

/** Score of a masked key. Its softmax weight is 0, but unlike −Infinity it gives no NaN if all keys are masked. */
export const hiddenScore = -1e9

/** With fewer queries or keys, the scores are small, so they are stored instead of being computed twice. */
export const longSequence = 512

type Nodes = ReadonlyMap<string, Node>

/** Replaces the products, masks and softmax of each long attention by the operator `attention`. Models and their files keep the parts. */
export function fuseAttention(graph: Graph): Graph {
  const byId = new Map(graph.nodes.map((node) => [node.id, node]))
  let last = graph.nodes.reduce((most, { id }) => Math.max(most, Number(id.slice(1))), 0)
  const nodes = graph.nodes.flatMap((node) => (node.op === 'batchMatmul' && fused(node, byId, graph, () => `#${++last}`)) || node)
  return nodes.length === graph.nodes.length ? graph : { ...graph, nodes: ancestorsOf(nodes, graph.outputs).nodes }
}

function fused(mixed: NodeOf<'batchMatmul'>, nodes: Nodes, graph: Graph, newId: () => string): Node[] | undefined {
  const parts = attentionParts(mixed, nodes, graph, longSequence)
  if (parts === undefined) return undefined
  const { scores, causal } = parts
  const [q, k] = scores.inputs
  const bias = biasNodes(parts, newId)
  const scaled: Node = { ...mixed, id: newId(), op: 'scale', inputs: [q], attrs: { factor: scores.attrs.factor } }
  const inputs = [scaled.id, k, mixed.inputs[1], ...bias.map(({ id }) => id)]
  return [scaled, ...bias, { ...mixed, op: 'attention', inputs, attrs: { causal } }]
}

/** The nodes of an attention that the operator `attention` can replace. */
export interface AttentionParts {
  /** The product of the queries and the keys. */
  readonly scores: NodeOf<'batchMatmul'>
  readonly weights: Node
  readonly causal: boolean
  readonly keyMask: Node | undefined
}

/** @param mixed - The product of the weights and the values @param shortest - The least number of queries and of keys */
export function attentionParts(mixed: NodeOf<'batchMatmul'>, nodes: Nodes, graph: Graph, shortest: number): AttentionParts | undefined {
  const weights = nodes.get(mixed.inputs[0])
  if (weights?.op !== 'softmax' || mixed.attrs.transposeA || mixed.attrs.transposeB || mixed.attrs.factor !== 1) return undefined
  if (!weights.shape.slice(-2).every((length) => Number(length) >= shortest)) return undefined
  let keyMask: Node | undefined
  let causal = false
  let scores = nodes.get(weights.inputs[0])
  if (scores?.op === 'causalMask' && scores.attrs.window >= Number(scores.shape.at(-1))) {
    causal = true
    scores = nodes.get(scores.inputs[0])
  }
  for (; scores?.op === 'add'; scores = nodes.get(scores.inputs[0])) {
    const mask = nodes.get(scores.inputs[1])
    if (isCausal(mask, nodes) && mask?.shape.every((length) => length === weights.shape.at(-1))) causal = true
    else if (!isMask(mask) || mask.shape.at(-2) !== 1 || keyMask) return undefined
    else keyMask = mask
  }
  if (scores?.op !== 'batchMatmul' || scores.attrs.transposeA || !scores.attrs.transposeB) return undefined
  return valueTypes(graph).get(scores.inputs[0])?.shape.join() === mixed.shape.join() ? { scores, weights, causal, keyMask } : undefined
}

/** The node that repeats the mask of the keys for each head, if there is a mask. */
export function biasNodes({ weights, keyMask }: AttentionParts, newId: () => string): Node[] {
  const shape = weights.shape.with(-2, 1)
  return keyMask ? [{ ...weights, id: newId(), op: 'broadcastTo', inputs: [keyMask.id], attrs: { shape }, shape }] : []
}

const isMask = (node: Node | undefined): node is NodeOf<'scale'> => node?.op === 'scale' && node.attrs.factor === hiddenScore

/** Whether a node is the result of `causalBias`, a constant with the same values, or the start of either. */
function isCausal(node: Node | undefined, nodes: Nodes): boolean {
  const inner = nodes.get(node?.inputs[0] ?? '')
  if (node?.op === 'slice') return node.attrs.start === 0 && isCausal(inner, nodes)
  if (node?.op === 'constant' && node.shape.length === 2) {
    const keys = Number(node.shape[1])
    return node.attrs.values.every((value, at) => value === (at % keys > Math.floor(at / keys) ? hiddenScore : 0))
  }
  if (!isMask(node) || inner?.op !== 'clip' || inner.attrs.min !== 0 || inner.attrs.max !== 1) return false
  const ahead = nodes.get(inner.inputs[0])
  const isPositions = (each: Node | undefined, dim: number): boolean =>
    each?.op === 'constant' && each.shape.length === 2 && each.shape[dim] === 1 && each.attrs.values.every((value, i) => value === i)
  return ahead?.op === 'sub' && ahead.inputs.every((id, dim) => isPositions(nodes.get(id), dim))
}
