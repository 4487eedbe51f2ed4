/** Helpers for average pooling and max pooling. */
import { elementCount, type TensorType } from '../graph.ts'
import type { PoolAttributes } from './attributes.ts'
import { requireFloat } from './elementwise.ts'
import { float32, type ShapeContext } from './rule.ts'
import { imageSize, onnxPads, requireImage, windowPositions, windowTaps } from './window.ts'

/** `[batch, c, …]` → `[batch, c, positions…]`; two or three spatial dimensions. */
export function inferPool(inputs: readonly TensorType[], attrs: PoolAttributes, { layer }: ShapeContext): TensorType {
  requireFloat(inputs, layer)
  const { shape } = inputs[0]
  requireImage(shape, attrs, layer)
  return float32([shape[0], shape[1], ...windowPositions(imageSize(shape, layer), attrs.kernel, attrs, layer)])
}

/** The ONNX attributes of a pooling window. */
export function onnxPool({ kernel, stride, padding }: PoolAttributes) {
  return { kernel_shape: kernel, strides: stride, pads: onnxPads(padding) }
}

/** Calls `visit(position, pixel)` for every pixel of every window, with flat indices into the output and the input. */
export function forEachWindowPixel(
  image: readonly number[],
  pooled: readonly number[],
  attrs: PoolAttributes,
  visit: (position: number, pixel: number) => void,
): void {
  const planes = image[0] * image[1]
  const [size, positions] = [image.slice(2), pooled.slice(2)]
  const [pixels, places] = [elementCount(size), elementCount(positions)]
  const taps = windowTaps(size, attrs.kernel, positions, attrs)
  for (let plane = 0; plane < planes; plane++) {
    for (const { position, pixel } of taps) visit(plane * places + position, plane * pixels + pixel)
  }
}
