/**
 * cuDNN's attention is faster at every length, but graphs have the operator only for long sequences. This rewrite also finds the short
 * ones and their gradients. It moves the factor of the scores into the operator, which saves a pass over the queries.
 */
import { consumersOf, type Graph, type Node, type NodeOf, valueTypes } from '../../../graph/graph.ts'
import { ancestorsOf } from '../../../graph/prune.ts'
import { type AttentionParts, attentionParts, biasNodes } from '../../../graph/transforms/fuse-attention.ts'
import type { ScaledAttributes } from './attention.ts'

/** The nodes that take the place of a node, by its id. */
type Replacements = Map<string, readonly Node[]>

export function withFusedAttention(graph: Graph): Graph {
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]))
  const consumers = consumersOf(graph)
  const results = new Set(graph.outputs.map(({ value }) => value))
  const replaced: Replacements = new Map()
  for (const node of graph.nodes) {
    if (node.op === 'attention') takeFactor(node, nodes, consumers, results, replaced)
    const parts = node.op === 'batchMatmul' && attentionParts(node, nodes, graph, 2)
    // A later subgraph may need the weights.
    if (parts && !results.has(parts.weights.id)) fuse(node, parts, graph, consumers, replaced)
  }
  const all = graph.nodes.flatMap((node) => replaced.get(node.id) ?? node)
  return { ...graph, nodes: ancestorsOf(all, graph.outputs).nodes }
}

type Consumers = ReadonlyMap<string, readonly Node[]>

function fuse(mixed: NodeOf<'batchMatmul'>, parts: AttentionParts, graph: Graph, consumers: Consumers, replaced: Replacements): void {
  const { scores, weights, causal } = parts
  const attrs: ScaledAttributes = { causal, factor: scores.attrs.factor }
  const operands = [...scores.inputs, mixed.inputs[1]]
  const bias = biasNodes(parts, () => `${mixed.id} bias`)
  const biasIds = bias.map(({ id }) => id)
  replaced.set(mixed.id, [...bias, { ...mixed, op: 'attention', inputs: [...operands, ...biasIds], attrs }])

  const productOf = (value: Node | undefined, transposeA: boolean) =>
    consumers.get(value?.id ?? '')?.find((node) => node.op === 'batchMatmul' && node.attrs.transposeA === transposeA)
  const slopes = consumers.get(weights.id)!.find(({ op }) => op === 'softmaxGradient')
  const gradients = [productOf(slopes, false), productOf(slopes, true), productOf(weights, true)]
  const upstream = gradients[2]?.inputs[1] ?? graph.nodes.find(({ id }) => id === slopes?.inputs[1])?.inputs[0]
  const first = graph.nodes.find((node) => gradients.includes(node))
  if (upstream === undefined || first === undefined) return

  const types = valueTypes(graph)
  const dim = mixed.shape.length - 2
  const lengths = operands.map((id) => Number(types.get(id)!.shape[dim]))
  const ends = [lengths[0], lengths[0] + lengths[1], lengths[0] + 2 * lengths[1]]
  const made = (name: string, node: Pick<Node, 'op' | 'inputs' | 'attrs' | 'shape'>) =>
    ({ ...mixed, id: `${mixed.id} ${name}`, ...node }) as Node
  const [rows, column] = [mixed.shape.slice(0, -1), mixed.shape.with(-1, 1)]
  const terms = made('terms', { op: 'mul', inputs: [upstream, mixed.id], attrs: {}, shape: mixed.shape })
  const sums = made('sums', { op: 'reduceSum', inputs: [terms.id], attrs: { dims: [dim + 1] }, shape: rows })
  const upright = made('column', { op: 'reshape', inputs: [sums.id], attrs: { shape: column }, shape: column })
  const inputs = [...operands, upstream, upright.id, ...biasIds]
  const all = made('gradient', { op: 'attentionGradient', inputs, attrs, shape: mixed.shape.with(dim, ends[2]) })
  for (const [at, node] of gradients.entries()) {
    if (node === undefined) continue
    const part: Node = { ...node, op: 'slice', inputs: [all.id], attrs: { dim, start: ends[at] - lengths[at], end: ends[at] } }
    replaced.set(node.id, node === first ? [terms, sums, upright, all, part] : [part])
  }
}

/** A long attention reads scaled queries, and their gradient is scaled again. */
function takeFactor(
  attention: NodeOf<'attention'>,
  nodes: ReadonlyMap<string, Node>,
  consumers: Consumers,
  results: ReadonlySet<string>,
  replaced: Replacements,
): void {
  const scaled = nodes.get(attention.inputs[0])
  if (scaled?.op !== 'scale') return
  const gradient = consumers.get(scaled.id)!.find(({ op }) => op === 'attentionGradient')
  const ofQueries = gradient && consumers.get(gradient.id)?.find((node) => node.op === 'slice' && node.attrs.start === 0)
  if (ofQueries && results.has(ofQueries.id)) return
  const attrs: ScaledAttributes = { ...attention.attrs, factor: scaled.attrs.factor }
  for (const node of gradient ? [attention, gradient] : [attention])
    replaced.set(node.id, [{ ...node, inputs: node.inputs.with(0, scaled.inputs[0]), attrs } as Node])
  for (const node of consumers.get(ofQueries?.id ?? '') ?? [])
    replaced.set(node.id, [{ ...node, op: 'reshape', attrs: { shape: node.shape } }])
}
