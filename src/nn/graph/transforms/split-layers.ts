/**
 * Tensor parallelism: finds layers that can be split across workers so that only an all-reduce is needed. One layer is split by its outputs
 * (columns) and the next by its inputs (rows). The operators between them must work on a shard. This applies to dense layers, attention
 * heads, and the channels of convolutions.
 *
 *   x ─ W₁ by outputs ─▸ a shard of the units ─ relu, heads, pooling, batch norm ─▸ W₂ by inputs ─ Σ over the workers ─▸ full value
 *
 * @see Shoeybi et al., Megatron-LM: training multi-billion parameter language models using model parallelism, 2019, section 3
 */
import {
  elementsPerSample,
  type Graph,
  isBatchDim,
  maskPrefix,
  type Node,
  parameterPrefix,
  type Shape,
  type TensorType,
  valueTypes,
} from '../graph.ts'
import type { OpName } from '../ops/attributes.ts'

/** How a model is split across workers. */
export interface SplitPlan {
  /** How each layer is split, by the id of its product node. */
  readonly layers: ReadonlyMap<string, 'outputs' | 'inputs'>
  /** The values that are split equally across the workers, each with its split dimension. */
  readonly values: ReadonlyMap<string, number>
  /** The parameters and dropout masks that are split equally, by input name, each with its split dimension. */
  readonly parameters: ReadonlyMap<string, number>
}

/** Options of {@link planSplit}. */
export interface SplitRules {
  /** The operators that may be split (default: both). */
  readonly kinds?: readonly ('matmul' | 'conv')[]
  /** Whether a layer with a split input gathers it and is also split by its outputs. By default, it is split by its inputs. */
  readonly gathers?: boolean
  /** Where a split starts: at `products`, or at embedding `tables`, which are split by columns (default: `products`). */
  readonly begins?: 'products' | 'tables'
}

/** Chooses how to split a forward graph across `ranks` workers. A layer is not split if a later operator needs its full output. */
export function planSplit(graph: Graph, ranks: number, rules: SplitRules = {}): SplitPlan {
  const { kinds = ['matmul', 'conv'], gathers = false, begins = 'products' } = rules
  const types = valueTypes(graph)
  const readers = new Map<string, number>()
  for (const { inputs } of graph.nodes) for (const id of inputs) readers.set(id, (readers.get(id) ?? 0) + 1)
  const isShared = ({ inputs }: Node): boolean => inputs.some((id) => id.startsWith(parameterPrefix) && readers.get(id) !== 1)
  const able = new Set(
    graph.nodes.filter((node) => kinds.some((kind) => kind === node.op) && isLayer(node) && !isShared(node)).map(({ id }) => id),
  )
  const tables = graph.nodes.filter((node) => node.op === 'embedding' && node.inputs[0].startsWith(parameterPrefix) && !isShared(node))
  const search = (starts: readonly Node[]): SplitPlan => {
    const byOutputs = new Set(starts.map(({ id }) => id))
    // If a shard reaches an operator that needs the full value, the layers that it came from are excluded, and the search starts again.
    for (;;) {
      const attempt = tryPlan(graph, ranks, able, byOutputs, types, gathers)
      if (!(attempt instanceof Set)) return attempt
      for (const id of attempt) byOutputs.delete(id)
    }
  }
  if (begins === 'tables') return search(tables)
  const layers = graph.nodes.filter(({ id }) => able.has(id))
  // If the two factors of an adapter became a pair, their sum would be whole, and so the large weight beside them could not be split.
  const ofWeights = !gathers && kinds.includes('conv') && search(layers.filter(({ inputs }) => !inputs[1].endsWith('.adapter.down')))
  return ofWeights && ofWeights.layers.size > 0 ? ofWeights : search(layers)
}

/** @returns the split, or the layers that cannot be split. */
function tryPlan(
  graph: Graph,
  ranks: number,
  able: ReadonlySet<string>,
  byOutputs: ReadonlySet<string>,
  types: ReadonlyMap<string, TensorType>,
  gathers: boolean,
): SplitPlan | Set<string> {
  const layers = new Map<string, 'outputs' | 'inputs'>()
  const values = new Map<string, number>()
  const parameters = new Map<string, number>()
  /** For each split value, the layers that it comes from. */
  const origins = new Map<string, ReadonlySet<string>>()
  for (const node of graph.nodes) {
    const [x, weight, bias] = node.inputs as [string, string, string?]
    const dims = node.inputs.map((id) => values.get(id))
    const isWhole = dims.every((dim) => dim === undefined)
    if (node.op === 'embedding' && byOutputs.has(node.id) && Number(types.get(x)?.shape[1]) % ranks === 0) {
      values.set(node.id, node.shape.length - 1)
      origins.set(node.id, new Set([node.id]))
      parameters.set(x, 1)
      continue
    }
    const groups = node.op === 'conv' ? node.attrs.groups : 1
    const mayBeByOutputs = byOutputs.has(node.id) && Number(types.get(weight)?.shape[0]) % ranks === 0
    if (mayBeByOutputs && (groups === 1 ? isWhole || (gathers && values.get(x) === 1) : values.get(x) === 1 && groups % ranks === 0)) {
      // In a grouped convolution, each worker's groups need no channels from other workers.
      if (groups === 1) layers.set(node.id, 'outputs')
      values.set(node.id, 1)
      origins.set(node.id, new Set([node.id, ...(groups === 1 ? [] : (origins.get(x) ?? []))]))
      for (const name of bias === undefined ? [weight] : [weight, bias]) parameters.set(name, 0)
      continue
    }
    if (isWhole) continue
    const from = new Set(node.inputs.flatMap((id) => [...(origins.get(id) ?? [])]))
    if (able.has(node.id) && groups === 1 && values.get(x) === 1) {
      layers.set(node.id, 'inputs')
      parameters.set(weight, 1)
      continue
    }
    const dim = (carries[node.op] ?? withinHeads[node.op])?.({
      node,
      dims,
      ranks,
      inputs: node.inputs.map((id) => (types.get(id) as TensorType).shape),
    })
    if (dim === undefined) return from
    values.set(node.id, dim)
    origins.set(node.id, from)
    if (node.op === 'batchNorm') for (const name of node.inputs.slice(1)) parameters.set(name, 0)
    if (node.op === 'dropout') parameters.set(maskPrefix + (node.layer ?? node.id), dim)
  }
  const lost = graph.outputs.flatMap(({ value }) => [...(origins.get(value) ?? [])])
  return lost.length > 0 ? new Set(lost) : { layers, values, parameters }
}

/** Whether the node is a product with a weight of shape `[outputs, inputs, …]`. */
export function isLayer(node: Node): boolean {
  if (!node.inputs[1]?.startsWith(parameterPrefix)) return false
  if (node.op === 'matmul') return node.attrs.transposeB && !node.attrs.transposeA
  return node.op === 'conv'
}

interface Carried {
  readonly node: Node
  /** The split dimension of each input; undefined if it is not split. */
  readonly dims: readonly (number | undefined)[]
  readonly inputs: readonly Shape[]
  readonly ranks: number
}

/** Returns the split dimension of a node's value, or undefined if a worker cannot compute its shard from the shards of the inputs. */
type Carries = (of: Carried) => number | undefined

const sameDim: Carries = ({ dims }) => dims[0]
const wholeRows: Carries = ({ node, dims }) => (dims[0] === node.shape.length - 1 ? undefined : dims[0])
const wholeMatrices: Carries = ({ node, dims }) => ((dims[0] as number) < node.shape.length - 2 ? dims[0] : undefined)
const channels: Carries = ({ dims }) => (dims[0] === 1 && dims.slice(1).every((dim) => dim === undefined) ? 1 : undefined)

/** Operands are aligned at their last dimension. An operand that is not split must be broadcast along the split dimension. */
const elementwise: Carries = ({ node, dims, inputs }) => {
  const cut = new Set(dims.flatMap((dim, i) => (dim === undefined ? [] : [dim + node.shape.length - inputs[i].length])))
  const [dim] = cut as Set<number> & Iterable<number>
  if (cut.size !== 1 || dim === undefined) return undefined
  const fits = inputs.every((shape, i) => dims[i] !== undefined || (shape[dim - node.shape.length + shape.length] ?? 1) === 1)
  return fits ? dim : undefined
}

/** A reshape keeps the shards contiguous if a dimension of the result starts at the same stride and is divisible by `ranks`. */
const reshaped: Carries = ({ node, dims, inputs, ranks }) => {
  const size = elementsPerSample(inputs[0].slice(dims[0]))
  const dim = node.shape.findIndex((extent, d) => Number(extent) % ranks === 0 && elementsPerSample(node.shape.slice(d)) === size)
  return dim < 0 || node.shape.slice(dim).some(isBatchDim) ? undefined : dim
}

const activations = ['relu', 'leakyRelu', 'tanh', 'sigmoid', 'gelu', 'geluTanh', 'silu', 'scale', 'exp', 'square', 'abs', 'clip'] as const

/** The rules for the operators that can work on shards. */
export const carries: Partial<Record<OpName, Carries>> = {
  ...Object.fromEntries(activations.map((op) => [op, sameDim])),
  ...{ add: elementwise, sub: elementwise, mul: elementwise, div: elementwise, select: elementwise, stopGradient: sameDim },
  ...{ avgPool: channels, maxPool: channels, batchNorm: channels },
  reshape: reshaped,
  transpose: ({ node, dims }) => (node.op === 'transpose' ? node.attrs.permutation.indexOf(dims[0] as number) : undefined),
  ...{ softmax: wholeRows, rmsNorm: wholeRows, rotary: wholeMatrices, causalMask: wholeMatrices },
  upsample: sameDim,
  reduceMean: ({ node, dims: [dim] }) => {
    const reduced = node.op === 'reduceMean' ? node.attrs.dims : []
    return dim === undefined || reduced.includes(dim) ? undefined : dim - reduced.filter((each) => each < dim).length
  },
  concat: ({ node, dims }) => (node.op === 'concat' && dims[0] !== node.attrs.dim && new Set(dims).size === 1 ? dims[0] : undefined),
  // Masks always have the batch as their first dimension.
  dropout: ({ node, dims }) => (isBatchDim(node.shape[0]) ? dims[0] : undefined),
  // Heads are independent of each other.
  batchMatmul: ({ node, dims }) => (dims[0] === dims[1] && (dims[0] as number) < node.shape.length - 2 ? dims[0] : undefined),
}

/** The parts from which imported models build rotary positions, grouped keys and the norms of heads. */
const withinHeads: Partial<Record<OpName, Carries>> = {
  ...{ sqrt: sameDim, reciprocal: sameDim, broadcastTo: elementwise },
  slice: ({ node, dims }) => (node.op === 'slice' && dims[0] !== node.attrs.dim ? dims[0] : undefined),
}
