import { elementCount } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import type { LowerContext } from './rule.ts'
import { addPatches, chooseTile, spreadFilter, type TiledConv } from './tiled-conv.ts'
import { onnxConv, unreached } from './window.ts'

type Context = LowerContext<OpAttributes['convInputGradient']>

/** Lowers dL/dx as a transposed convolution, as a convolution with flipped filters, or over tiles. */
export function lowerInputGradient(context: Context): string {
  const { emit, inputs, inputTypes, type, attrs, target } = context
  const [filter, upstream] = inputTypes
  const conv = target === 'native' ? chooseTile(type, filter, attrs) : undefined
  if (conv !== undefined) return overTiles(context, conv)
  if (prefersFlipped(context)) return byFlippedFilters(context)
  const kernel = filter.shape.slice(2).map(Number)
  // The last pixels get no gradient if no window covers them. They become the output padding of the transposed convolution.
  const rest = unreached(attrs.size, kernel, upstream.shape.slice(2).map(Number), attrs)
  return emit('ConvTranspose', [inputs[1], inputs[0]], { ...onnxConv(kernel, attrs), output_padding: rest })
}

/** With at least this many positions, ONNX Runtime's 2D convolution is up to twice as fast as its transposed convolution. */
const manyPlaces = 512

/**
 * Whether to use flipped filters. In 3D, ONNX Runtime's transposed convolution is ten times as slow as its convolution, even if that must
 * read the zeros that a stride inserts. In 2D, the convolution is faster without a stride if the images are large or each group has one
 * filter.
 */
function prefersFlipped({ inputTypes: [filter, upstream], attrs, target }: Context): boolean {
  const [filters, , ...kernel] = filter.shape.map(Number)
  const [batch, , ...positions] = upstream.shape
  const isInside = kernel.every((extent, d) => (extent - 1) * attrs.dilation[d] >= attrs.padding[d])
  const isStrided = attrs.stride.some((extent) => extent > 1)
  if (!isInside || (isStrided && (target === 'portable' || typeof batch !== 'number'))) return false
  if (kernel.length === 3) return true
  return !isStrided && (filters === attrs.groups || elementCount(positions.map(Number)) >= manyPlaces)
}

/** Convolves dL/dy with the filters rotated by 180°. For a stride, zeros are inserted into dL/dy. */
function byFlippedFilters(context: Context): string {
  const { emit, integers, reshape, inputs, inputTypes, attrs } = context
  const { groups, stride, padding, dilation, size } = attrs
  const [filters, depth, ...kernel] = inputTypes[0].shape.map(Number)
  const taps = elementCount(kernel)
  const byGroup = reshape(inputs[0], [groups, filters / groups, depth, taps])
  const reversed = Array.from({ length: taps }, (_, tap) => taps - 1 - tap)
  const flipped = taps === 1 ? byGroup : emit('Gather', [byGroup, integers(reversed)], { axis: 3 })
  const exchanged = emit('Transpose', [flipped], { perm: [0, 2, 1, 3] })
  const weight = reshape(exchanged, [groups * depth, filters / groups, ...kernel])
  const positions = inputTypes[1].shape.slice(2).map(Number)
  const before = kernel.map((extent, d) => (extent - 1) * dilation[d] - padding[d])
  // The end padding makes the result as long as x. A stride already adds zeros after the last pixel.
  const after = kernel.map((extent, d) => size[d] - positions[d] * stride[d] - before[d] + (extent - 1) * dilation[d])
  // Those zeros can make the image too long.
  const surplus = after.map((extent) => Math.max(0, -extent))
  const image = spreadByStride(context, positions, surplus)
  return emit('Conv', [image, weight], {
    kernel_shape: kernel,
    pads: [...before, ...after.map((extent) => Math.max(0, extent))],
    dilations: dilation,
    group: groups,
  })
}

/** Inserts stride − 1 zeros after every pixel of dL/dy, and removes `surplus` zeros at the end. */
function spreadByStride(context: Context, positions: readonly number[], surplus: readonly number[]): string {
  const { emit, inputs, inputTypes, attrs, integers, reshape } = context
  const upstream = inputs[1]
  const { stride } = attrs
  if (stride.every((extent) => extent === 1)) return upstream
  const outer = inputTypes[1].shape.slice(0, 2).map(Number)
  const apart = reshape(upstream, [...outer, ...positions.flatMap((extent) => [extent, 1])])
  const zeros = [0, 0, ...stride.flatMap((extent) => [0, extent - 1])]
  const padded = emit('Pad', [apart, integers([...zeros.map(() => 0), ...zeros])])
  const spread = positions.map((extent, d) => extent * stride[d])
  const image = reshape(padded, [...outer, ...spread])
  if (surplus.every((extent) => extent === 0)) return image
  const ends = spread.map((extent, d) => extent - surplus[d])
  return emit('Slice', [image, integers(ends.map(() => 0)), integers(ends), integers(ends.map((_, d) => 2 + d))])
}

function overTiles(context: Context, conv: TiledConv): string {
  const { emit, inputs, type, integers } = context
  const [batch, channels, height, width] = type.shape.map(Number)
  const spread = spreadFilter(context, conv, inputs[0])
  const ofPatches = emit('Gemm', [context.inputAs(1, conv.tile), spread], { transB: 1 })
  const tiles = addPatches(context, conv, ofPatches, batch)
  if (conv.isAligned) return tiles
  const padded = context.fromTiles(tiles, [batch, channels, conv.grid[0] * conv.tile, conv.grid[1] * conv.tile], conv.tile)
  const [top, left] = conv.padding
  return emit('Slice', [padded, integers([top, left]), integers([top + height, left + width]), integers([2, 3])])
}
