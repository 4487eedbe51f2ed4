import { GraphBuilder, type Value } from '../builder.ts'
import type { Graph, Node, NodeOf } from '../graph.ts'
import type { OpName } from '../ops/attributes.ts'

/**
 * Synchronises the batch norms of a training graph whose images are split across workers. The statistics and the sums in the backward pass
 * then cover all slabs.
 *
 *   μ = Σ_r μ_r / S,   σ² = Σ_r (σ_r² + (μ_r − μ)²) / S           S equal slabs
 *
 * @param parts - The values that are split equally across the `ranks` workers
 */
export function withSlabStatistics(graph: Graph, parts: ReadonlySet<string>, ranks: number): Graph {
  const ofParts = new Set(parts)
  for (const { id, op, inputs } of graph.nodes) if (op === 'batchStatistics' && parts.has(inputs[0])) ofParts.add(id)
  if (ofParts.size === parts.size) return graph
  const builder = new GraphBuilder()
  const made = new Map<string, Value>()
  for (const { name, shape, dtype } of graph.inputs) made.set(name, builder.input(name, shape, dtype))
  /** The statistics of each normalised value. They are cached, so that they are gathered only once. */
  const statistics = new Map<string, Value>()
  const statisticsOf = (id: string, layer: string | undefined): Value =>
    statistics.getOrInsertComputed(id, () => addStatistics(builder, made.get(id) as Value, ranks, layer))
  const rules: { readonly [O in OpName]?: (node: NodeOf<O>, inputs: readonly Value[]) => Value } = {
    batchStatistics: ({ inputs: [x], layer }) => statisticsOf(x, layer),
    batchNormTrain: ({ inputs: [x], attrs, layer }, inputs) => {
      const all = statisticsOf(x, layer)
      const channels = { shape: [all.shape[1] as number] }
      const [mean, variance] = [0, 1].map((start) =>
        builder.add('reshape', [builder.add('slice', [all], { dim: 0, start, end: start + 1 })], channels),
      ) as [Value, Value]
      return builder.add('batchNorm', [...inputs, mean, variance], { ...attrs, momentum: 0 }, layer)
    },
    // The operator divides by the element count of one slab, so the sums over all slabs are divided by the number of slabs.
    batchNormInputGradient: ({ attrs, layer }, [x, upstream, gamma, all, sums]) => {
      const ofAll = builder.add('scale', [builder.add('sumOfRanks', [sums], {})], { factor: 1 / ranks })
      return builder.add('batchNormInputGradient', [x, upstream, gamma, all, ofAll] as Value[], attrs, layer)
    },
    // This operator uses `shape` only to count the elements of a channel.
    runningStatisticStep: ({ attrs, layer }, inputs) =>
      builder.add('runningStatisticStep', inputs, { ...attrs, shape: [...attrs.shape, ranks] }, layer),
  }
  for (const node of graph.nodes) {
    const inputs = node.inputs.map((id) => made.get(id) as Value)
    const rule = rules[node.op] as ((of: Node, inputs: readonly Value[]) => Value) | undefined
    const isOfParts = rule !== undefined && node.inputs.some((id) => ofParts.has(id))
    made.set(node.id, isOfParts ? rule(node, inputs) : builder.add(node.op, inputs, node.attrs as never, node.layer))
  }
  for (const { name, value } of graph.outputs) builder.output(name, made.get(value) as Value)
  return builder.build()
}

/** Computes the statistics `[2, channels]` over all slabs. */
function addStatistics(builder: GraphBuilder, part: Value, ranks: number, layer: string | undefined): Value {
  const own = builder.add('batchStatistics', [part], {}, layer)
  const all = builder.add('gatherParts', [own], { ranks })
  const [means, variances] = [0, 1].map((start) => builder.add('slice', [all], { dim: 1, start, end: start + 1 })) as [Value, Value]
  const mean = builder.add('reduceMean', [means], { dims: [0] })
  const off = builder.add('sub', [means, mean], {})
  const variance = builder.add('reduceMean', [builder.add('add', [variances, builder.add('mul', [off, off], {})], {})], { dims: [0] })
  return builder.add('concat', [mean, variance], { dim: 0 })
}
