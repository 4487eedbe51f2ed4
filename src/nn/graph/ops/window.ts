import { ShapeError } from '../../../base/errors.ts'
import type { ConvAttributes, Extents, WindowAttributes } from './attributes.ts'
import { requireNumber } from './require-shape.ts'
import type { Shape } from '../graph.ts'

/** A window with optional dilation. */
type Window = WindowAttributes & { readonly dilation?: Extents }

/** The size of a dilated window along dimension `d`. */
function reach(kernel: Extents, { dilation }: Window, d: number): number {
  return (kernel[d] - 1) * (dilation?.[d] ?? 1) + 1
}

/**
 * The output size per dimension: floor((size + 2·padding − reach) / stride) + 1, with reach = (kernel − 1)·dilation + 1.
 * @throws {ShapeError} SHAPE if the window is larger than the padded image
 */
export function windowPositions(size: Extents, kernel: Extents, attrs: Window, layer: string): Extents {
  return size.map((extent, d) => {
    const padding = attrs.padding[d]
    const room = extent + 2 * padding - reach(kernel, attrs, d)
    if (room < 0) {
      throw new ShapeError(
        `${layer}: the window does not fit — expected at most ${extent + 2 * padding} (${extent} and padding), got ${reach(kernel, attrs, d)}`,
      )
    }
    return Math.floor(room / attrs.stride[d]) + 1
  })
}

/** The number of pixels at the end of each dimension that no window covers because of the stride. */
export function unreached(size: Extents, kernel: Extents, positions: Extents, attrs: Window): Extents {
  return size.map((extent, d) => {
    const last = (positions[d] - 1) * attrs.stride[d]
    return extent + 2 * attrs.padding[d] - last - reach(kernel, attrs, d)
  })
}

/** The spatial size of a `[batch, channels, …]` shape. */
export function imageSize(shape: Shape, layer: string): Extents {
  const names = shape.length === 5 ? ['the depth', 'the height', 'the width'] : ['the height', 'the width']
  return shape.slice(2).map((dim, d) => requireNumber(dim, layer, names[d] ?? `spatial dimension ${d}`))
}

/**
 * Checks that the image has two or three spatial dimensions, and that the window has the same number.
 * @throws {ShapeError} SHAPE naming the layer
 */
export function requireImage(shape: Shape, attrs: WindowAttributes, layer: string): void {
  const spatial = shape.length - 2
  if ((spatial === 2 || spatial === 3) && attrs.stride.length === spatial && attrs.padding.length === spatial) return
  const expected = attrs.stride.length === 3 ? 'batch, channels, depth, height, width' : 'batch, channels, height, width'
  throw new ShapeError(
    `${layer}: the input has the wrong number of dimensions — expected ${attrs.stride.length + 2} (${expected}), got [${shape.join(', ')}]`,
  )
}

/** Padding in ONNX's format: all starts, then all ends. */
export function onnxPads(padding: Extents): readonly number[] {
  return [...padding, ...padding]
}

/** The window attributes of ONNX's Conv and ConvTranspose. */
export function onnxConv(kernel: Extents, { stride, padding, dilation, groups }: ConvAttributes) {
  return { kernel_shape: kernel, pads: onnxPads(padding), strides: stride, dilations: dilation, group: groups }
}

/** A pixel under a window, as flat indices of the output position, the window element and the input pixel. */
export interface Tap {
  readonly position: number
  readonly tap: number
  readonly pixel: number
}

/** Lists every element of a window at every position in one image, except those in the padding. */
export function windowTaps(size: Extents, kernel: Extents, positions: Extents, { stride, padding, dilation }: Window): readonly Tap[] {
  let taps: Tap[] = [{ position: 0, tap: 0, pixel: 0 }]
  size.forEach((extent, d) => {
    const [window, places] = [kernel[d], positions[d]]
    const along: Tap[] = []
    for (let position = 0; position < places; position++) {
      for (let tap = 0; tap < window; tap++) {
        const pixel = position * stride[d] - padding[d] + tap * (dilation?.[d] ?? 1)
        if (pixel >= 0 && pixel < extent) along.push({ position, tap, pixel })
      }
    }
    taps = taps.flatMap((outer) =>
      along.map((inner) => ({
        position: outer.position * places + inner.position,
        tap: outer.tap * window + inner.tap,
        pixel: outer.pixel * extent + inner.pixel,
      })),
    )
  })
  // Sorted by position and then by tap, so that the first of equal maxima is the first in memory.
  return taps.sort((a, b) => a.position - b.position || a.tap - b.tap)
}
