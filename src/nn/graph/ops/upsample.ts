/** Nearest-neighbour upsampling by integer factors. */
import { elementCount } from '../graph.ts'
import type { OpAttributes } from './attributes.ts'
import { forEachWindowPixel } from './pool-window.ts'
import { requireFloat } from './elementwise.ts'
import { float32, type OpRule } from './rule.ts'
import { imageSize, requireImage } from './window.ts'

/** `[batch, c, h, w]` → `[batch, c, factor·h, factor·w]`, or with three spatial dimensions. */
export const upsample: OpRule<OpAttributes['upsample']> = {
  arity: [1, 1],
  infer(inputs, { factor }, { layer }) {
    requireFloat(inputs, layer)
    const { shape } = inputs[0]
    requireImage(shape, { stride: factor, padding: factor }, layer)
    const size = imageSize(shape, layer).map((extent, d) => extent * factor[d])
    return float32([shape[0], shape[1], ...size])
  },
  // The gradient is the sum over the copies of a pixel, computed as their mean times their number.
  gradient: ({ add, upstream, attrs: { factor } }) => [
    add('scale', [add('avgPool', [upstream], { kernel: factor, stride: factor, padding: factor.map(() => 0) })], {
      factor: elementCount(factor),
    }),
  ],
  lower: ({ emit, inputs, constant, attrs }) =>
    emit('Resize', [inputs[0], '', constant([1, 1, ...attrs.factor], [attrs.factor.length + 2], 'float32')], {
      mode: 'nearest',
      coordinate_transformation_mode: 'asymmetric',
      nearest_mode: 'floor',
    }),
  evaluate({ inputs: [small], shape, attrs: { factor } }) {
    const result = new Float64Array(elementCount(shape))
    const window = { kernel: factor, stride: factor, padding: factor.map(() => 0) }
    forEachWindowPixel(shape, small.shape, window, (position, pixel) => {
      result[pixel] = small.data[position]
    })
    return result
  },
}
