/**
 * 2D and 3D convolution (cross-correlation, as usual in deep learning) and its two gradients. The gradients are separate operators, so that
 * each can have its own fastest lowering. The input gradient is also the "transposed convolution". All three are linear in each operand, so
 * their gradients consist of the other two.
 */
import { ShapeError } from '../../../base/errors.ts'
import { type Dim, elementCount, formatShape, type TensorType } from '../graph.ts'
import type { Value } from '../builder.ts'
import type { ConvAttributes, OpAttributes } from './attributes.ts'
import { requireFloat } from './elementwise.ts'
import { requireRank } from './require-shape.ts'
import { float32, type GradientContext, type OpRule, type ReferenceTensor } from './rule.ts'
import { chooseTile, patches, spreadFilter, type TiledConv } from './tiled-conv.ts'
import { imageSize, onnxConv, requireImage, windowPositions, windowTaps } from './window.ts'
import { lowerFilterGradient } from './conv-filter-gradient-lowering.ts'
import { lowerInputGradient } from './conv-input-gradient-lowering.ts'

/** Visits every product of a convolution: indices into the image, the filter and the result. */
function forEachProduct(
  image: readonly number[],
  filter: readonly number[],
  result: readonly number[],
  attrs: ConvAttributes,
  visit: (image: number, filter: number, result: number) => void,
): void {
  const [samples, channels, ...size] = image
  const [filters, depth, ...kernel] = filter
  const positions = result.slice(2)
  const [pixels, elements, places] = [elementCount(size), elementCount(kernel), elementCount(positions)]
  const taps = windowTaps(size, kernel, positions, attrs)
  for (let n = 0; n < samples; n++) {
    for (let o = 0; o < filters; o++) {
      // The filters of a group read only the channels of that group.
      const first = Math.floor(o / (filters / attrs.groups)) * depth
      for (let c = 0; c < depth; c++) {
        const [plane, filterPlane, resultPlane] = [
          (n * channels + first + c) * pixels,
          (o * depth + c) * elements,
          (n * filters + o) * places,
        ]
        for (const { position, tap, pixel } of taps) visit(plane + pixel, filterPlane + tap, resultPlane + position)
      }
    }
  }
}

/** The convolution attributes without `size` and `kernel`. */
function plain({ stride, padding, dilation, groups }: ConvAttributes): ConvAttributes {
  return { stride, padding, dilation, groups }
}

/** Checks that the filter fits the image and the attributes. @throws {ShapeError} SHAPE naming the layer */
function requireFilter(filter: TensorType, channels: Dim | undefined, attrs: ConvAttributes, layer: string): void {
  const spatial = attrs.stride.length
  requireRank(spatial + 2, filter.shape, layer, `out channels, in channels of a group, ${spatial === 3 ? 'depth, ' : ''}height, width`)
  const [filters, depth] = filter.shape as [number, number]
  if (filters % attrs.groups !== 0) {
    throw new ShapeError(`${layer}: the groups do not divide the filters — expected a divisor of ${filters}, got ${attrs.groups}`)
  }
  if (depth * attrs.groups !== channels) {
    const ofGroups = attrs.groups === 1 ? '' : ` in ${attrs.groups} groups`
    throw new ShapeError(
      `${layer}: the filter has the wrong number of channels — expected ${channels}${ofGroups}, got ${depth * attrs.groups}`,
    )
  }
}

/** The input image and its gradient use the tiles of the result, if these align with the image. */
const imageTile = (tiled: TiledConv | undefined): number | undefined => (tiled?.isAligned ? tiled.tile : undefined)

type ConvGradient = GradientContext<ConvAttributes>

function filterGradientOf({ add, attrs }: ConvGradient, image: Value, upstream: Value, filter: Value): Value {
  return add('convFilterGradient', [image, upstream], { ...plain(attrs), kernel: imageSize(filter.shape, 'conv') })
}

function inputGradientOf({ add, attrs }: ConvGradient, filter: Value, upstream: Value, image: Value): Value {
  return add('convInputGradient', [filter, upstream], { ...plain(attrs), size: imageSize(image.shape, 'conv') })
}

/** `[batch, in, …]` * `[out, in/groups, …]` + `[out]` → `[batch, out, …]`; the bias is optional. */
export const conv: OpRule<OpAttributes['conv']> = {
  arity: [2, 3],
  infer(inputs, attrs, { layer }) {
    requireFloat(inputs, layer)
    const [image, filter, bias] = inputs as [TensorType, TensorType, TensorType?]
    requireImage(image.shape, attrs, layer)
    requireFilter(filter, image.shape[1], attrs, layer)
    const filters = filter.shape[0]
    if (bias !== undefined && (bias.shape.length !== 1 || bias.shape[0] !== filters)) {
      throw new ShapeError(`${layer}: the bias has the wrong shape — expected [${filters}], got ${formatShape(bias.shape)}`)
    }
    const positions = windowPositions(imageSize(image.shape, layer), imageSize(filter.shape, layer), attrs, layer)
    return float32([image.shape[0], filters, ...positions])
  },
  gradient(context) {
    const { add, inputs, upstream, needs } = context
    const [image, filter] = inputs
    const dims = upstream.shape.map((_, d) => d).filter((d) => d !== 1)
    const bias = needs(2) ? add('reduceSum', [upstream], { dims }) : undefined
    const ofFilter = needs(1) ? filterGradientOf(context, image, upstream, filter) : undefined
    return [needs(0) ? inputGradientOf(context, filter, upstream, image) : undefined, ofFilter, bias]
  },
  layout: ({ inputTypes: [image, filter], attrs }) => chooseTile(image, filter, attrs)?.tile,
  wants: ({ inputTypes: [image, filter], attrs }) => [imageTile(chooseTile(image, filter, attrs))],
  lower(context) {
    const { emit, inputs, inputTypes, attrs, layout, integers } = context
    const [image, filter] = inputTypes
    const tiled = layout === undefined ? undefined : chooseTile(image, filter, attrs)
    if (tiled === undefined) return emit('Conv', inputs, onnxConv(filter.shape.slice(2).map(Number), attrs))
    const operands = [patches(context, tiled), spreadFilter(context, tiled, inputs[1])]
    if (inputs.length === 3) operands.push(emit('Tile', [inputs[2], integers([tiled.tile ** 2])]))
    return emit('Gemm', operands)
  },
  evaluate({ inputs, shape, attrs }) {
    const [image, filter, bias] = inputs as [ReferenceTensor, ReferenceTensor, ReferenceTensor?]
    const result = new Float64Array(elementCount(shape))
    if (bias !== undefined) {
      const places = elementCount(shape.slice(2))
      result.forEach((_, i) => {
        result[i] = bias.data[Math.floor(i / places) % bias.data.length]
      })
    }
    forEachProduct(image.shape, filter.shape, shape, attrs, (x, w, y) => {
      result[y] += image.data[x] * filter.data[w]
    })
    return result
  },
  flopsPerSample([, filter, bias], type) {
    const places = elementCount(type.shape.slice(1).map(Number))
    return 2 * places * elementCount(filter.shape.slice(1).map(Number)) + (bias === undefined ? 0 : places)
  },
}

/** Computes dL/dx from the filter and dL/dy. `size` is the spatial size of x. */
export const convInputGradient: OpRule<OpAttributes['convInputGradient']> = {
  arity: [2, 2],
  infer(inputs, attrs, { layer }) {
    requireFloat(inputs, layer)
    const [filter, upstream] = inputs
    requireImage(upstream.shape, attrs, layer)
    const channels = Number(filter.shape[1]) * attrs.groups
    requireFilter(filter, channels, attrs, layer)
    if (upstream.shape[1] !== filter.shape[0]) {
      throw new ShapeError(`${layer}: the filter has the wrong number of channels — expected ${upstream.shape[1]}, got ${filter.shape[0]}`)
    }
    const positions = windowPositions(attrs.size, imageSize(filter.shape, layer), attrs, layer)
    if (positions.some((extent, d) => extent !== upstream.shape[2 + d])) {
      const got = imageSize(upstream.shape, layer).join(', ')
      throw new ShapeError(`${layer}: the size does not match the input — expected [${positions.join(', ')}] positions, got [${got}]`)
    }
    return float32([upstream.shape[0], channels, ...attrs.size])
  },
  gradient(context) {
    const { add, inputs, upstream, attrs, needs } = context
    const [filter, value] = inputs
    return [
      needs(0) ? filterGradientOf(context, upstream, value, filter) : undefined,
      needs(1) ? add('conv', [upstream, filter], plain(attrs)) : undefined,
    ]
  },
  layout: ({ type, inputTypes: [filter], attrs }) => imageTile(chooseTile(type, filter, attrs)),
  wants: ({ type, inputTypes: [filter], attrs }) => [undefined, chooseTile(type, filter, attrs)?.tile],
  lower: lowerInputGradient,
  evaluate({ inputs: [filter, upstream], shape, attrs }) {
    const result = new Float64Array(elementCount(shape))
    forEachProduct(shape, filter.shape, upstream.shape, attrs, (x, w, y) => {
      result[x] += filter.data[w] * upstream.data[y]
    })
    return result
  },
  flopsPerSample([filter, upstream]) {
    const places = elementCount(upstream.shape.slice(1).map(Number))
    return 2 * places * elementCount(filter.shape.slice(1).map(Number))
  },
}

/** Computes dL/dw from x and dL/dy. `kernel` is the spatial size of the filter. */
export const convFilterGradient: OpRule<OpAttributes['convFilterGradient']> = {
  arity: [2, 2],
  infer(inputs, attrs, { layer }) {
    requireFloat(inputs, layer)
    const [image, upstream] = inputs
    requireImage(image.shape, attrs, layer)
    return float32([upstream.shape[1], Number(image.shape[1]) / attrs.groups, ...attrs.kernel])
  },
  gradient(context) {
    const { add, inputs, upstream, attrs, needs } = context
    const [image, value] = inputs
    return [
      needs(0) ? inputGradientOf(context, upstream, value, image) : undefined,
      needs(1) ? add('conv', [image, upstream], plain(attrs)) : undefined,
    ]
  },
  wants({ type, inputTypes: [image], attrs }) {
    const tiled = chooseTile(image, type, attrs)
    return [imageTile(tiled), tiled?.tile]
  },
  lower: lowerFilterGradient,
  flopsPerSample: ([, upstream], filter) => 2 * elementCount([...upstream.shape.slice(1), ...filter.shape.slice(1)].map(Number)),
  evaluate({ inputs: [image, upstream], shape, attrs }) {
    const result = new Float64Array(elementCount(shape))
    forEachProduct(image.shape, shape, upstream.shape, attrs, (x, w, y) => {
      result[w] += image.data[x] * upstream.data[y]
    })
    return result
  },
}
