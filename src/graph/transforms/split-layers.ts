/**
 * Which layers ranks can share so that they only exchange sums: one by its outputs (columns), the next by its inputs (rows), with nothing
 * in between that needs more than a rank has. Dense layers and the heads of attention work so, and convolutions by their channels.
 *
 *   x ─ W₁ by outputs ─▸ a part of the units ─ relu, heads, pools, batch norm ─▸ W₂ by inputs ─ Σ over the ranks ─▸ whole
 *
 * @see Shoeybi et al., Megatron-LM: training multi-billion parameter language models using model parallelism, 2019, section 3
 * @packageDocumentation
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

/** What ranks share of a model. */
export interface SplitPlan {
  /** How a layer is dealt out, by the id of its product. */
  readonly layers: ReadonlyMap<string, 'outputs' | 'inputs'>
  /** Values of which each rank has an equal part, and the dim that is cut. */
  readonly values: ReadonlyMap<string, number>
  /** Parameters, and masks of dropouts, of which each rank has an equal part, by the name of their input. */
  readonly parameters: ReadonlyMap<string, number>
}

/** What is shared, and how. */
export interface SplitRules {
  /** Products that may be shared (default: all). */
  readonly kinds?: readonly ('matmul' | 'conv')[]
  /**
   * A layer that needs a value whole of which ranks have parts gets it whole, and is dealt out by its outputs, too (default: by its
   * inputs).
   */
  readonly gathers?: boolean
  /** What is dealt out first: products (default), or tables of rows, by their columns, with the products that read them. */
  readonly begins?: 'products' | 'tables'
}

/** Plans a forward graph for so many ranks. Layers whose parts would be needed whole somewhere stay whole. */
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
  const byOutputs = begins === 'tables' ? new Set(tables.map(({ id }) => id)) : new Set(able)
  // Where a part gets to what cannot use it, the layers that it comes from keep their outputs whole, and all begins again.
  for (;;) {
    const attempt = tryPlan(graph, ranks, able, byOutputs, types, gathers)
    if (!(attempt instanceof Set)) return attempt
    for (const id of attempt) byOutputs.delete(id)
  }
}

/** @returns a plan, or the layers that cannot be shared. */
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
  /** Layers that a part comes from. */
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
      // Groups of channels that a rank has need nothing of the others.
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
    const dim = carries[node.op]?.({ node, dims, ranks, inputs: node.inputs.map((id) => (types.get(id) as TensorType).shape) })
    if (dim === undefined) return from
    values.set(node.id, dim)
    origins.set(node.id, from)
    if (node.op === 'batchNorm') for (const name of node.inputs.slice(1)) parameters.set(name, 0)
    if (node.op === 'dropout') parameters.set(maskPrefix + (node.layer ?? node.id), dim)
  }
  const lost = graph.outputs.flatMap(({ value }) => [...(origins.get(value) ?? [])])
  return lost.length > 0 ? new Set(lost) : { layers, values, parameters }
}

/** A product with a weight whose first dim are outputs and whose second are inputs. */
function isLayer(node: Node): boolean {
  if (!node.inputs[1]?.startsWith(parameterPrefix)) return false
  if (node.op === 'matmul') return node.attrs.transposeB && !node.attrs.transposeA
  return node.op === 'conv'
}

interface Carried {
  readonly node: Node
  /** Cut dim of each input; undefined where it is whole. */
  readonly dims: readonly (number | undefined)[]
  readonly inputs: readonly Shape[]
  readonly ranks: number
}

/** The cut dim of a value, if a rank can compute its part from parts. */
type Carries = (of: Carried) => number | undefined

const sameDim: Carries = ({ dims }) => dims[0]
const channels: Carries = ({ dims }) => (dims[0] === 1 && dims.slice(1).every((dim) => dim === undefined) ? 1 : undefined)

/** Operands are aligned at their last dim; one that is whole must be the same for all parts. */
const elementwise: Carries = ({ node, dims, inputs }) => {
  const cut = new Set(dims.flatMap((dim, i) => (dim === undefined ? [] : [dim + node.shape.length - inputs[i].length])))
  const [dim] = cut as Set<number> & Iterable<number>
  if (cut.size !== 1 || dim === undefined) return undefined
  const fits = inputs.every((shape, i) => dims[i] !== undefined || (shape[dim - node.shape.length + shape.length] ?? 1) === 1)
  return fits ? dim : undefined
}

/** Blocks stay blocks where a dim begins at the same stride and can be dealt out itself. */
const reshaped: Carries = ({ node, dims, inputs, ranks }) => {
  const size = elementsPerSample(inputs[0].slice(dims[0]))
  const dim = node.shape.findIndex((extent, d) => Number(extent) % ranks === 0 && elementsPerSample(node.shape.slice(d)) === size)
  return dim < 0 || node.shape.slice(dim).some(isBatchDim) ? undefined : dim
}

/** How parts go through operators that need no more than a part. */
export const carries: Partial<Record<OpName, Carries>> = {
  ...Object.fromEntries(
    (['relu', 'leakyRelu', 'tanh', 'sigmoid', 'gelu', 'silu', 'scale', 'exp', 'square', 'abs', 'clip'] as const).map((op) => [op, sameDim]),
  ),
  ...{ add: elementwise, sub: elementwise, mul: elementwise, div: elementwise },
  ...{ avgPool: channels, maxPool: channels, batchNorm: channels },
  reshape: reshaped,
  transpose: ({ node, dims }) => (node.op === 'transpose' ? node.attrs.permutation.indexOf(dims[0] as number) : undefined),
  softmax: ({ node, dims }) => (dims[0] === node.shape.length - 1 ? undefined : dims[0]),
  upsample: sameDim,
  reduceMean: ({ node, dims: [dim] }) => {
    const reduced = node.op === 'reduceMean' ? node.attrs.dims : []
    return dim === undefined || reduced.includes(dim) ? undefined : dim - reduced.filter((each) => each < dim).length
  },
  concat: ({ node, dims }) => (node.op === 'concat' && dims[0] !== node.attrs.dim && new Set(dims).size === 1 ? dims[0] : undefined),
  // A mask is sample after sample.
  dropout: ({ node, dims }) => (isBatchDim(node.shape[0]) ? dims[0] : undefined),
  // Heads are independent of each other.
  batchMatmul: ({ node, dims }) => (dims[0] === dims[1] && (dims[0] as number) < node.shape.length - 2 ? dims[0] : undefined),
}
