/** Converts the ONNX operators Resize and Upsample. */
import type { Value } from '../../graph/builder.ts'
import { type Dim, elementCount, formatShape, isBatchDim } from '../../graph/graph.ts'
import { limited } from '../fold.ts'
import { axisOf, known } from '../operand.ts'
import type { Reader, Step } from '../step.ts'
import { alongDim } from './matmul.ts'
import { picked } from './pieces.ts'
import { asImage, fromImage } from './window.ts'

/** Linear or cubic interpolation, or nearest neighbours. */
export const resize: Reader = (step) => {
  const x = step.value(0)
  step.attributes.require('mode', 'nearest', step.node.op === 'Resize' ? ['nearest', 'linear', 'cubic'] : ['nearest'])
  const scales = factorsOf(step, x)
  // ONNX Runtime copies a tensor that keeps its shape, even if the scales are not 1.
  const keepsShape = x.shape.every((size, d) => (isBatchDim(size) ? scales[d] === 1 : resized(size, scales[d]!) === size))
  if (keepsShape && step.attributes.string('coordinate_transformation_mode', '') !== 'tf_crop_and_resize') return x
  if (step.attributes.string('mode', 'nearest') !== 'nearest') return interpolated(step, x, scales)
  const sources = scales.map((factor, d) => (factor === 1 ? undefined : nearestPixels(step, x.shape[d]!, factor)))
  const repeats = (factor: number, d: number): boolean =>
    sources[d]?.every((pixel, at) => d >= 2 && Number.isInteger(factor) && pixel === Math.floor(at / factor)) ?? true
  if (!scales.every(repeats)) return sources.reduce((value, pixels, dim) => (pixels ? picked(step, value, dim, pixels) : value), x)
  const image = asImage(step, x)
  const isLine = x.shape.length === 3
  const factor = isLine ? [1, ...scales.slice(2)] : scales.slice(2)
  return fromImage(step, step.add('upsample', [image], { factor }), { isLine })
}

const roundings: Readonly<Record<string, (place: number) => number>> = {
  round_prefer_floor: (place) => Math.ceil(place - 0.5),
  round_prefer_ceil: (place) => Math.floor(place + 0.5),
  floor: Math.floor,
  ceil: Math.ceil,
}

/** For each pixel of the result along one dimension, the pixel that it copies. */
function nearestPixels(step: Step, size: Dim, factor: number): number[] {
  const { attributes, node } = step
  if (isBatchDim(size) || !(resized(size, factor) >= 1)) throw step.fault('has unsupported scales', 'a result with all rows', factor)
  const [way, rounding] = node.op === 'Upsample' ? ['asymmetric', 'floor'] : ['half_pixel', 'round_prefer_floor']
  attributes.require('coordinate_transformation_mode', way, Object.keys(places))
  attributes.require('nearest_mode', rounding, Object.keys(roundings))
  const place = places[attributes.string('coordinate_transformation_mode', way)]!
  const round = roundings[attributes.string('nearest_mode', rounding)]!
  const nearest = (at: number): number => Math.min(Math.max(round(Math.fround(place(at, factor, size))), 0), size - 1)
  return Array.from({ length: limited(resized(size, factor)) }, (_, at) => nearest(at))
}

/** The factor for each dimension of x. */
function factorsOf(step: Step, x: Value): number[] {
  if (step.node.op === 'Upsample') return step.numbers(1)
  const hasScales = step.has(2) && elementCount(step.shape(2).map(Number)) > 0
  if (!hasScales) step.attributes.require('keep_aspect_ratio_policy', 'stretch', ['stretch'])
  const given = hasScales ? step.numbers(2) : step.elements(3)
  const dims = step.attributes.ints('axes')?.map((axis) => axisOf(axis, x.shape.length)) ?? x.shape.map((_, d) => d)
  if (given.length !== dims.length) throw step.fault('has a wrong number of scales or sizes', String(dims.length), given.length)
  return x.shape.map((from, d) => {
    const wanted = given[dims.indexOf(d)]
    if (wanted === undefined) return 1
    if (hasScales) return Number(wanted)
    if (wanted === from || (from === 'batch' && wanted === step.network.batchSize)) return 1
    if (typeof wanted === 'number' && typeof from === 'number') return wanted / from
    throw step.fault('changes the batch size', formatShape(x.shape), String(wanted))
  })
}

/** Maps an output pixel to a coordinate in the input, for each coordinate transformation mode of ONNX. */
const places: Readonly<Record<string, (at: number, factor: number, size: number) => number>> = {
  half_pixel: (at, factor) => (at + 0.5) / factor - 0.5,
  half_pixel_symmetric: (at, factor, size) => (size / 2) * (1 - resized(size, factor) / (size * factor)) + (at + 0.5) / factor - 0.5,
  pytorch_half_pixel: (at, factor, size) => (resized(size, factor) > 1 ? (at + 0.5) / factor - 0.5 : 0),
  asymmetric: (at, factor) => at / factor,
  align_corners: (at, factor, size) => (resized(size, factor) > 1 ? (at * (size - 1)) / (resized(size, factor) - 1) : 0),
}

/** The product is rounded to float32 first, so that a factor such as 4 / 37 gives the size that it came from. */
const resized = (size: number, factor: number): number => Math.floor(Math.fround(size * factor))

/** Linear and cubic Resize. Along each dimension it is a product with a constant matrix, so a resized position table can be trained. */
function interpolated(step: Step, x: Value, factors: readonly number[]): Value {
  const { attributes } = step
  attributes.require('antialias', 0, [0])
  attributes.require('coordinate_transformation_mode', 'half_pixel', Object.keys(places))
  const place = places[attributes.string('coordinate_transformation_mode', 'half_pixel')]!
  const weightAt = attributes.string('mode', '') === 'cubic' ? cubic(attributes.float('cubic_coeff_a', -0.75)) : linear
  const excludesOutside = attributes.int('exclude_outside', 0) === 1
  return factors.reduce((value, factor, dim) => {
    if (factor === 1) return value
    const size = value.shape[dim]!
    if (isBatchDim(size) || !(resized(size, factor) >= 1)) throw step.fault('has unsupported scales', 'a result with all rows', factor)
    const count = resized(size, factor)
    const matrix = new Float32Array(count * size)
    for (let at = 0; at < count; at++) {
      const centre = place(at, factor, size)
      const pixels = [-1, 0, 1, 2].map((by) => Math.floor(centre) + by).filter((pixel) => !excludesOutside || (pixel >= 0 && pixel < size))
      const sum = pixels.reduce((total, pixel) => total + weightAt(Math.abs(pixel - centre)), 0)
      // Pixels outside the image repeat its border.
      for (const pixel of pixels) matrix[at * size + Math.min(Math.max(pixel, 0), size - 1)]! += weightAt(Math.abs(pixel - centre)) / sum
    }
    return alongDim(step, value, dim, known('float32', [count, size], matrix))
  }, x)
}

const linear = (distance: number): number => Math.max(0, 1 - distance)

/** @see Keys, Cubic convolution interpolation for digital image processing, 1981 */
function cubic(a: number): (distance: number) => number {
  return (d) => (d <= 1 ? ((a + 2) * d - (a + 3)) * d * d + 1 : d < 2 ? ((a * d - 5 * a) * d + 8 * a) * d - 4 * a : 0)
}
