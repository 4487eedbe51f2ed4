/**
 * Spatial parallelism: each worker has a slab of every image, an equal slice along the first spatial dimension. A window that crosses the
 * edge of a slab reads planes from the neighbouring worker (the halo), or padding at the edge of the image.
 *
 *   rank 0   ░░░░░░░░▒            ░ slab   ▒ halo
 *   rank 1          ▒░░░░░░░░▒
 *   rank 2                   ▒░░░░░░░░
 *
 * For a layer that needs more than a halo, such as a dense layer, the slabs are gathered and every worker computes the whole layer.
 * @see Oyama et al., The case for strong scaling in deep learning: training large 3D CNNs with hybrid parallelism, IEEE TPDS 2021, section
 * 3
 */
import { GraphBuilder, type Value } from '../builder.ts'
import { edgePrefix, type Graph, maskPrefix, type Node, type Shape, type TensorType, valueTypes } from '../graph.ts'
import { joinParts } from './join-parts.ts'
import { carries } from './split-layers.ts'

/** The forward graph of one worker. */
export interface SlabGraph {
  readonly graph: Graph
  /** Number of convolutions that run on slabs. */
  readonly convolutions: number
  /** The values that are split across the workers. */
  readonly parts: ReadonlySet<string>
  /** The dropout masks that are split across the workers, each with its split dimension. */
  readonly masks: ReadonlyMap<string, number>
}

/** Name of the input that holds the worker's slab. */
export const slabInput = `${edgePrefix}slab`

/** The dimension along which images are split: the depth in 3D, and the height in 2D. */
export const slabDim = 2

/** The lowest float32 value, used as padding for max pooling. */
const lowest = -(2 - 2 ** -23) * 2 ** 127

/** The number of planes that a window needs from each neighbour, and the padding value at the ends of the image. */
interface Halo {
  readonly before: number
  readonly behind: number
  readonly ends: number
}

/** @param image - The input to split. Its first spatial dimension must be a multiple of `ranks` */
export function onSlabs(whole: Graph, image: string, ranks: number): SlabGraph {
  const types = valueTypes(whole)
  const shapeOf = (id: string): Shape => (types.get(id) as TensorType).shape
  const builder = new GraphBuilder()
  const made = new Map<string, Value>()
  /** The split dimension of each split value. */
  const cut = new Map([[image, slabDim]])
  const masks = new Map<string, number>()
  let convolutions = 0
  for (const { name, shape, dtype } of whole.inputs)
    made.set(name, name === image ? builder.input(slabInput, partOf(shape, slabDim, ranks), dtype) : builder.input(name, shape, dtype))

  const joined = new Map<string, Value>()
  const wholeOf = (id: string): Value => {
    const [value, dim] = [made.get(id) as Value, cut.get(id)]
    return dim === undefined ? value : joined.getOrInsertComputed(id, () => joinParts(builder, value, dim, ranks, shapeOf(id)))
  }
  /** Caches values with their halos, so that layers with the same halo share one exchange. */
  const extended = new Map<string, Value>()
  const withHalo = (id: string, halo: Halo): Value =>
    extended.getOrInsertComputed(`${id} ${Object.values(halo).join(' ')}`, () => addHalo(builder, made.get(id) as Value, halo))

  for (const node of whole.nodes) {
    const add = (inputs: readonly Value[], attrs: object = node.attrs): void => {
      made.set(node.id, builder.add(node.op, inputs, attrs as never, node.layer))
    }
    const [x, ...others] = node.inputs
    const halo = x !== undefined && cut.get(x) === slabDim ? haloOf(node, shapeOf, ranks) : undefined
    if (x !== undefined && halo && 'padding' in node.attrs) {
      add([withHalo(x, halo), ...others.map(wholeOf)], { ...node.attrs, padding: node.attrs.padding.with(0, 0) })
      cut.set(node.id, slabDim)
      if (node.op === 'conv') convolutions++
      continue
    }
    const dim = carriedDim(node, cut, shapeOf, ranks)
    if (dim === undefined) {
      add(node.inputs.map(wholeOf))
      continue
    }
    add(
      node.inputs.map((id) => made.get(id) as Value),
      node.op === 'reshape' ? { shape: partOf(node.shape, dim, ranks) } : node.attrs,
    )
    cut.set(node.id, dim)
    if (node.op === 'dropout') masks.set(maskPrefix + (node.layer ?? node.id), dim)
  }
  for (const { name, value } of whole.outputs) builder.output(name, wholeOf(value))
  return { graph: builder.build(), convolutions, parts: new Set([...cut.keys()].map((id) => (made.get(id) as Value).id)), masks }
}

/** The split dimension of a node's value. Undefined if no input is split, or if the node needs its inputs in full. */
function carriedDim(node: Node, cut: ReadonlyMap<string, number>, shapeOf: (id: string) => Shape, ranks: number): number | undefined {
  const dims = node.inputs.map((id) => cut.get(id))
  if (dims.every((dim) => dim === undefined)) return undefined
  // In training, the statistics cover all slabs (slab-statistics.ts). The channel dimension must not be split.
  if (node.op === 'batchNorm') return dims[0] === 1 ? undefined : dims[0]
  return carries[node.op]?.({ node, dims, ranks, inputs: node.inputs.map(shapeOf) })
}

function partOf(shape: Shape, dim: number, ranks: number): Shape {
  return shape.map((extent, d) => (d === dim ? (extent as number) / ranks : extent))
}

/** The halo of a window. Undefined unless the output splits like the input and the halo fits within the neighbouring slabs. */
function haloOf(node: Node, shapeOf: (id: string) => Shape, ranks: number): Halo | undefined {
  if (node.op !== 'conv' && node.op !== 'avgPool' && node.op !== 'maxPool') return undefined
  const [image, filter] = node.inputs as [string, string]
  const [kernel, dilation] =
    node.op === 'conv' ? [Number(shapeOf(filter)[slabDim]), node.attrs.dilation[0] ?? 1] : [node.attrs.kernel[0] ?? 1, 1]
  const [stride = 1, padding = 0] = [node.attrs.stride[0], node.attrs.padding[0]]
  const [extent, positions] = [Number(shapeOf(image)[slabDim]), Number(node.shape[slabDim])]
  const behind = Math.max(0, (kernel - 1) * dilation + 1 - stride - padding)
  const fits = positions * stride === extent && positions % ranks === 0 && Math.max(padding, behind) <= extent / ranks
  return fits ? { before: padding, behind, ends: node.op === 'maxPool' ? lowest : 0 } : undefined
}

function addHalo(builder: GraphBuilder, slab: Value, { before, behind, ends }: Halo): Value {
  const extent = slab.shape[slabDim] as number
  const planes = (start: number, end: number, by: 1 | -1): Value[] =>
    start === end ? [] : [builder.add('ofNeighbour', [builder.add('slice', [slab], { dim: slabDim, start, end })], { by, ends })]
  const parts = [...planes(extent - before, extent, 1), slab, ...planes(0, behind, -1)]
  return parts.length === 1 ? slab : builder.add('concat', parts, { dim: slabDim })
}
