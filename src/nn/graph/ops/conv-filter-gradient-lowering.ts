import { upTo } from '../../../base/up-to.ts'
import { elementCount, plainStrides } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import type { LowerContext } from './rule.ts'
import { chooseTile, gatherFilter, patches } from './tiled-conv.ts'
import { onnxPads, unreached } from './window.ts'

type Context = LowerContext<OpAttributes['convFilterGradient']>

/** The dimensions of a convolution with a bound batch size. */
interface Geometry {
  readonly batch: number
  readonly groups: number
  readonly filters: number
  /** Input channels per group. */
  readonly depth: number
  readonly size: readonly number[]
  readonly kernel: readonly number[]
  readonly positions: readonly number[]
  /** Number of output positions. */
  readonly places: number
}

function geometryOf({ inputTypes, attrs }: Context): Geometry {
  const [image, upstream] = inputTypes
  const [batch, channels, ...size] = image.shape.map(Number)
  const [, filters, ...positions] = upstream.shape.map(Number)
  const { groups, kernel } = attrs
  return { batch, groups, filters, depth: channels / groups, size, kernel, positions, places: elementCount(positions) }
}

/**
 * With fewer channels than this, several shifted images are concatenated into one wide product, because separate ones would be too narrow.
 */
const fewChannels = 8

/** Maximum number of elements in the concatenated shifted images (8 MiB). */
const fewElements = 2 ** 21

/** With fewer output positions than this, all samples are combined into one long product. */
const fewPlaces = 128

/**
 * Lowers dL/dw over tiles, or in the form that was measured to be fastest in ONNX Runtime for these sizes. Exported files use a single
 * convolution with a whole image as its filter, which is two to five times as slow.
 */
export function lowerFilterGradient(context: Context): string {
  if (context.target === 'portable') return byConvolution(context)
  const conv = chooseTile(context.inputTypes[0], context.type, context.attrs)
  if (conv !== undefined) {
    return gatherFilter(context, conv, context.emit('Gemm', [patches(context, conv), context.inputAs(1, conv.tile)], { transA: 1 }))
  }
  const geometry = geometryOf(context)
  const { batch, groups, depth, filters, places } = geometry
  if (groups > 1) return depth === 1 && filters === groups ? ofDepthwise(context, geometry) : byTap(context, geometry, 1)
  if (places < fewPlaces) return ofPixels(context, geometry)
  return byTap(context, geometry, depth < fewChannels ? Math.max(1, Math.floor(fewElements / (batch * depth * places))) : 1)
}

/** The offset of each tap (element of the filter) in the padded image. */
function tapStarts({ kernel }: Geometry, dilation: readonly number[]): number[][] {
  const strides = plainStrides(kernel)
  return upTo(elementCount(kernel)).map((tap) => kernel.map((extent, d) => (Math.floor(tap / strides[d]) % extent) * dilation[d]))
}

/** For each tap of the filter, the pixels that it multiplies: x shifted by the tap's offset and subsampled by the stride. */
function shifted(context: Context, geometry: Geometry): string[] {
  const { emit, integers, inputs, attrs } = context
  const { stride, padding, dilation } = attrs
  const { kernel, size, positions } = geometry
  if (stride.some((extent) => extent > 1) && elementCount(kernel) > 1) return shiftedPhases(context, geometry)
  const dims = kernel.map((_, d) => 2 + d)
  const isPadded = padding.some((extent) => extent > 0)
  const image = inputs[0]
  const padded = isPadded ? emit('Pad', [image, integers([0, 0, ...padding, 0, 0, ...padding])]) : image
  return tapStarts(geometry, dilation).map((starts) => {
    const ends = starts.map((start, d) => start + (positions[d] - 1) * stride[d] + 1)
    if (!isPadded && ends.every((end, d) => starts[d] === 0 && end === size[d])) return image
    return emit('Slice', [padded, integers(starts), integers(ends), integers(dims), integers(stride)])
  })
}

/**
 * Like {@link shifted}, for strides above 1. It first groups the pixels by their position within a stride, so that the pixels of a tap are
 * contiguous. Otherwise ONNX Runtime would copy them one by one.
 */
function shiftedPhases(context: Context, geometry: Geometry): string[] {
  const { emit, reshape, integers, inputs, attrs } = context
  const { stride, padding, dilation } = attrs
  const { batch, groups, depth, size, kernel, positions } = geometry
  const channels = groups * depth
  const cells = size.map((extent, d) => Math.ceil((extent + 2 * padding[d]) / stride[d]))
  const behind = size.map((extent, d) => cells[d] * stride[d] - extent - padding[d])
  const padded = emit('Pad', [inputs[0], integers([0, 0, ...padding, 0, 0, ...behind])])
  const split = reshape(padded, [batch, channels, ...cells.flatMap((count, d) => [count, stride[d]])])
  const [counts, phases] = [size.map((_, d) => 2 + 2 * d), size.map((_, d) => 3 + 2 * d)]
  const sorted = emit('Transpose', [split], { perm: [0, ...phases, 1, ...counts] })
  const byPhase = reshape(sorted, [batch, elementCount(stride) * channels, ...cells])
  const dims = [1, ...kernel.map((_, d) => 2 + d)]
  return tapStarts(geometry, dilation).map((starts) => {
    const phase = starts.reduce((number, start, d) => number * stride[d] + (start % stride[d]), 0)
    const from = [phase * channels, ...starts.map((start, d) => Math.floor(start / stride[d]))]
    const to = from.map((start, d) => start + (d === 0 ? channels : positions[d - 1]))
    return emit('Slice', [byPhase, integers(from), integers(to), integers(dims)])
  })
}

/** Multiplies dL/dy and shifted images, both `[batch, groups, …, places]`, per sample and group, and sums over the samples. */
function productOf(context: Context, { batch, groups, filters, places }: Geometry, ofImage: string, rows: number): string {
  const upstream = context.reshape(context.inputs[1], [batch, groups, filters / groups, places])
  const image = context.reshape(ofImage, [batch, groups, rows, places])
  return context.sumOver(context.emit('FusedMatMul', [upstream, image], { transB: 1 }, 'com.microsoft'), 0)
}

/** Computes the products for all taps, `atOnce` taps at a time. */
function byTap(context: Context, geometry: Geometry, atOnce: number): string {
  const { batch, groups, filters, depth, kernel, places } = geometry
  const join = (names: readonly string[]): string => (names.length === 1 ? names[0] : context.emit('Concat', names, { axis: 2 }))
  const images = shifted(context, geometry)
  const parts: string[] = []
  for (let tap = 0; tap < images.length; tap += atOnce) {
    const some = images.slice(tap, tap + atOnce)
    const ofTaps = join(some.length === 1 ? some : some.map((image) => context.reshape(image, [batch, groups * depth, 1, places])))
    parts.push(context.reshape(productOf(context, geometry, ofTaps, depth * some.length), [filters, depth, some.length]))
  }
  return context.reshape(join(parts), [filters, depth, ...kernel])
}

/** Like {@link shifted} with channels last, so that all channels of a pixel are copied together. */
function shiftedPixels(context: Context, image: string, geometry: Geometry): string[] {
  const { emit, integers, attrs } = context
  const { stride, padding, dilation } = attrs
  const { kernel, positions } = geometry
  const dims = kernel.map((_, d) => 1 + d)
  const isPadded = padding.some((extent) => extent > 0)
  const padded = isPadded ? emit('Pad', [image, integers([0, ...padding, 0, 0, ...padding, 0])]) : image
  return tapStarts(geometry, dilation).map((starts) => {
    const ends = starts.map((start, d) => start + (positions[d] - 1) * stride[d] + 1)
    return emit('Slice', [padded, integers(starts), integers(ends), integers(dims), integers(stride)])
  })
}

/** One product over all pixels of all samples, channels last. */
function ofPixels(context: Context, geometry: Geometry): string {
  const { emit, reshape, inputs } = context
  const { batch, filters, depth, kernel, places } = geometry
  const spatial = kernel.map((_, d) => 2 + d)
  const taps = shiftedPixels(context, emit('Transpose', [inputs[0]], { perm: [0, ...spatial, 1] }), geometry)
  const windows = taps.length === 1 ? taps[0] : emit('Concat', taps, { axis: kernel.length + 1 })
  const upstream = emit('Transpose', [reshape(inputs[1], [batch, filters, places])], { perm: [0, 2, 1] })
  const pixels = batch * places
  const product = emit('Gemm', [reshape(upstream, [pixels, filters]), reshape(windows, [pixels, taps.length * depth])], {
    transA: 1,
  })
  const byChannel = emit('Transpose', [reshape(product, [filters, taps.length, depth])], { perm: [0, 2, 1] })
  return reshape(byChannel, [filters, depth, ...kernel])
}

/** For a depthwise convolution. There is no sum over channels, so the products are element-wise. */
function ofDepthwise(context: Context, geometry: Geometry): string {
  const { emit, sumOver, reshape, inputs } = context
  const { batch, filters, kernel, places } = geometry
  const taps = shifted(context, geometry).map((image) => {
    const products = reshape(emit('Mul', [image, inputs[1]]), [batch * filters, places])
    const sums = reshape(sumOver(products, 1), [batch, filters])
    return reshape(sumOver(sums, 0), [filters, 1])
  })
  return reshape(taps.length === 1 ? taps[0] : emit('Concat', taps, { axis: 1 }), [filters, 1, ...kernel])
}

/**
 * Computes dL/dw as a convolution with batch and channels swapped. x becomes `[in/groups, groups·batch, …]`, and dL/dy becomes a filter
 * `[out, batch, …]` that is dilated by the stride. Each group is convolved with its own batch of images.
 */
function byConvolution(context: Context): string {
  const { emit, reshape, inputs, inputTypes, attrs } = context
  const { groups, stride, padding, dilation, kernel } = attrs
  const [imageType, upstreamType] = inputTypes
  const size = imageType.shape.slice(2).map(Number)
  const depth = Number(imageType.shape[1]) / groups
  const spatial = size.map((_, d) => 2 + d)
  const exchange = (name: string): string => emit('Transpose', [name], { perm: [1, 0, ...spatial] })
  const byGroup = (name: string): string => {
    if (groups === 1) return name
    const split = emit('Transpose', [reshape(name, [groups, depth, -1, ...size])], {
      perm: [1, 0, 2, ...spatial.map((d) => d + 1)],
    })
    return reshape(split, [depth, -1, ...size])
  }
  const positions = upstreamType.shape.slice(2).map(Number)
  const product = emit('Conv', [byGroup(exchange(inputs[0])), exchange(inputs[1])], {
    kernel_shape: positions,
    pads: onnxPads(padding),
    dilations: stride,
    strides: dilation,
    group: groups,
  })
  // If the stride does not divide the size, the unused last pixels of x produce extra taps, which must be cropped.
  const isExact = unreached(size, kernel, positions, attrs).every((rest, d) => rest < dilation[d])
  const bounds = [kernel.map(() => 0), kernel, spatial].map(context.integers)
  const cropped = isExact ? product : emit('Slice', [product, ...bounds])
  return emit('Transpose', [cropped], { perm: [1, 0, ...spatial] })
}
