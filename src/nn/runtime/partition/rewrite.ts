/** Replaces some nodes by others with the same value that are faster on oneDNN. */
import type { Graph, Node, NodeOf, Shape, TensorType } from '../../graph/graph.ts'
import { valueTypes } from '../../graph/graph.ts'
import type { OpAttributes, OpName } from '../../graph/ops/attributes.ts'
import { prune } from '../../graph/prune.ts'

interface Context {
  readonly nodes: ReadonlyMap<string, Node>
  readonly types: ReadonlyMap<string, TensorType>
  /** The number of float32 values in a vector of the processor. */
  readonly lanes: number
}

/** @param graph - A graph with a bound batch size */
export function rewrite(graph: Graph, lanes: number): Graph {
  const context = { nodes: new Map(graph.nodes.map((node) => [node.id, node])), types: valueTypes(graph), lanes }
  const pools = new Map<string, NodeOf<'maxPool'>>()
  const nodes = graph.nodes.flatMap((node) => {
    if (node.op === 'maxPool') pools.set(poolKey(node), node)
    if (node.op === 'reluGradient') return maskedBeforePooling(node, pools, context) ?? node
    return node.op === 'convFilterGradient' ? (withWholeVectors(node, context) ?? inStrips(node, context) ?? node) : node
  })
  return prune({ ...graph, nodes })
}

function poolKey({ inputs: [image], attrs }: NodeOf<'maxPool'> | NodeOf<'maxPoolGradient'>): string {
  return JSON.stringify([image, attrs.kernel, attrs.stride, attrs.padding])
}

/** After a ReLU and a max pooling, only the maxima get a gradient. So the ReLU's gradient is applied to the small, pooled image. */
function maskedBeforePooling(node: Node, pools: ReadonlyMap<string, NodeOf<'maxPool'>>, { nodes }: Context): Node[] | undefined {
  const [activation, upstream] = node.inputs as [string, string]
  const spread = nodes.get(upstream)
  if (spread?.op !== 'maxPoolGradient' || spread.inputs[0] !== activation) return undefined
  const pool = pools.get(poolKey(spread))
  if (pool === undefined) return undefined
  const masked = { ...node, id: `${node.id} pooled`, inputs: [pool.id, spread.inputs[1] as string], shape: pool.shape }
  return [masked, { ...spread, id: node.id, inputs: [activation, masked.id] }]
}

/** oneDNN has kernels for this many channels, as in photographs, and for whole vectors. */
const mostColours = 3

/** For volumes with other numbers of channels, the filter gradient is three times as fast if zeros fill the vector. */
function withWholeVectors(node: NodeOf<'convFilterGradient'>, { types, lanes }: Context): Node[] | undefined {
  const [image, upstream] = node.inputs as [string, string]
  const { shape } = types.get(image) as TensorType
  const channels = Number(shape[1])
  if (shape.length !== 5 || node.attrs.groups !== 1 || channels <= mostColours || channels >= lanes) return undefined
  const attrs = { before: [0, 0, 0, 0, 0], after: [0, lanes - channels, 0, 0, 0] }
  const padded: Node = { ...node, id: `${node.id} input`, op: 'pad', inputs: [image], attrs, shape: shape.with(1, lanes) }
  const wide: Node = { ...node, id: `${node.id} wide`, inputs: [padded.id, upstream], shape: node.shape.with(1, lanes) }
  return [padded, wide, { ...node, op: 'slice', inputs: [wide.id], attrs: { dim: 1, start: 0, end: channels } }]
}

/** The widest depthwise filter whose gradient has its own kernel in oneDNN. */
const stripWidth = 3

/** Computes the gradient of a wider depthwise filter, as in ConvNeXt and EfficientNet, in strips of a few columns. */
function inStrips(node: NodeOf<'convFilterGradient'>, { types }: Context): Node[] | undefined {
  const [image, upstream] = node.inputs as [string, string]
  const { groups, padding, stride, dilation } = node.attrs
  const [filters, channels, height, width] = node.shape as [number, number, number, number]
  const isDepthwise = node.shape.length === 4 && groups > 1 && filters === groups && channels === 1
  if (!isDepthwise || width <= stripWidth || dilation.some((each) => each !== 1)) return undefined

  const nodes: Node[] = []
  function add<O extends OpName>(op: O, inputs: readonly string[], attrs: OpAttributes[O], shape: Shape): string {
    const id = `${node.id} ${nodes.length}`
    nodes.push({ ...node, id, op, inputs, attrs, shape } as Node)
    return id
  }
  const { shape } = types.get(image)!
  const margins = [0, 0, 0, padding[1]!]
  const padded = add('pad', [image], { before: margins, after: margins }, shape.with(3, Number(shape[3]) + 2 * padding[1]!))
  const lastWindow = (Number(types.get(upstream)!.shape[3]) - 1) * stride[1]!
  const strips: string[] = []
  for (let start = 0; start < width; start += stripWidth) {
    const columns = Math.min(stripWidth, width - start)
    const seen = add('slice', [padded], { dim: 3, start, end: start + lastWindow + columns }, shape.with(3, lastWindow + columns))
    const attrs = { ...node.attrs, kernel: [height, columns], padding: padding.with(1, 0) }
    const stripShape = node.shape.with(3, columns)
    const strip = add('convFilterGradient', [seen, upstream], attrs, stripShape)
    // The reshape converts the layout of a grouped filter, which `concat` cannot read.
    strips.push(add('reshape', [strip], { shape: stripShape }, stripShape))
  }
  return [...nodes, { ...node, op: 'concat', inputs: strips, attrs: { dim: 3 } }]
}
