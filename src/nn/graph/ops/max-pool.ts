/** Max pooling and its gradient. */
import { elementCount } from '../graph.ts'
import type { OpAttributes, PoolAttributes } from './attributes.ts'
import { forEachWindowPixel, inferPool, onnxPool } from './pool-window.ts'
import { float32, type LowerContext, type OpRule, type ReferenceTensor } from './rule.ts'

/** The largest pixel of every window, or the first in a tie. Padding is ignored. */
export const maxPool: OpRule<OpAttributes['maxPool']> = {
  arity: [1, 1],
  infer: inferPool,
  gradient: ({ add, inputs, upstream, attrs }) => [add('maxPoolGradient', [inputs[0], upstream], attrs)],
  lower: (context) =>
    context.usedBy('maxPoolGradient', 0) ? maxPoolWithPlaces(context)[0] : context.emit('MaxPool', context.inputs, onnxPool(context.attrs)),
  evaluate({ inputs: [image], shape, attrs }) {
    return placesOfMaxima(image, shape, attrs).map((pixel) => image.data[pixel])
  },
}

/** Computes dL/dx from x and dL/dy. The gradient goes to the pixel that was the maximum. */
export const maxPoolGradient: OpRule<OpAttributes['maxPoolGradient']> = {
  arity: [2, 2],
  infer: (inputs) => float32(inputs[0].shape),
  lower(context) {
    const { emit, integers, reshape, inputs, constant, type } = context
    const [, places] = maxPoolWithPlaces(context)
    const shape = type.shape.map(Number)
    const flat = (name: string): string => reshape(name, [-1])
    const zeros = emit('Expand', [constant([0], [1], 'float32'), integers([elementCount(shape)])])
    // Overlapping windows can have the same maximum, so the gradients are added.
    const scattered = emit('ScatterElements', [zeros, flat(places), flat(inputs[1])], { axis: 0, reduction: 'add' })
    return reshape(scattered, shape)
  },
  evaluate({ inputs: [image, upstream], shape, attrs }) {
    const result = new Float64Array(elementCount(shape))
    placesOfMaxima(image, upstream.shape, attrs).forEach((pixel, position) => {
      result[pixel] += upstream.data[position]
    })
    return result
  },
}

/** ONNX's MaxPool with both outputs: the maxima, and their flat indices in the input. */
function maxPoolWithPlaces({ emitMany, inputs, attrs, shared }: LowerContext<PoolAttributes>): [string, string] {
  const image = inputs[0]
  const key = `max pool ${image} ${JSON.stringify(attrs)}`
  return shared(key, () => emitMany('MaxPool', [image], onnxPool(attrs), 2) as [string, string])
}

function placesOfMaxima(image: ReferenceTensor, pooled: readonly number[], attrs: PoolAttributes): Float64Array {
  const places = new Float64Array(elementCount(pooled)).fill(-1)
  forEachWindowPixel(image.shape, pooled, attrs, (position, pixel) => {
    const best = places[position]
    if (best < 0 || image.data[pixel] > image.data[best]) places[position] = pixel
  })
  return places
}
