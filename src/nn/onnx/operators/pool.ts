/** Imports pooling. */
import type { Value } from '../../graph/builder.ts'
import type { Reader, Step } from '../step.ts'
import { asImage, fromImage, padded, type Window, windowOf } from './window.ts'

/** A window with the extra padding `behind` the image that `ceil_mode` needs for the last, incomplete positions. */
interface Rounded extends Window {
  readonly behind: readonly number[]
}

/** The pooling window. `ceil_mode` adds positions that start inside the image or its padding. */
function roundedWindow(step: Step, image: Value): Rounded {
  const kernel = step.attributes.ints('kernel_shape') ?? []
  const window = windowOf(step, image, kernel)
  if (window.dilation.some((extent) => extent !== 1))
    throw step.fault('has a dilated window', 'dilations of 1', `[${window.dilation.join(', ')}]`)
  const isUp = step.attributes.int('ceil_mode', 0) === 1
  const behind = window.size.map((extent, d) => {
    const [reach, stride] = [window.kernel[d] as number, window.stride[d] as number]
    const whole = extent + (window.before[d] as number) + (window.after[d] as number)
    const last = Math.ceil((whole - reach) / stride) * stride
    const begins = last < extent + (window.before[d] as number) ? last : last - stride
    return isUp ? Math.max(0, begins + reach - whole) : 0
  })
  return { ...window, behind }
}

/** A range of values so low that they never are the maximum. */
const low = { min: -3e38, max: -2.9e38 }

/** The maximum of each window. */
export const maxPool: Reader = (step) => {
  const image = asImage(step, step.value(0))
  // ONNX Runtime would merge a padding of zeros into the pooling, where those no longer count.
  const x = step.network.builder.node(image.id)?.op === 'pad' ? step.add('clip', [image], { min: low.min, max: -low.min }) : image
  const window = roundedWindow(step, x)
  const { kernel, stride, before, after, behind } = window
  const isEven = before.every((extent, d) => extent === after[d] && behind[d] === 0)
  if (isEven) return fromImage(step, step.add('maxPool', [x], { kernel, stride, padding: before }), window)
  const around = before.reduce((value, front, d) => edged(step, value, d + 2, front, (after[d] as number) + (behind[d] as number)), x)
  return fromImage(step, step.add('maxPool', [around], { kernel, stride, padding: before.map(() => 0) }), window)
}

/** Pads an image along a dimension with very low values. */
function edged(step: Step, image: Value, dim: number, front: number, back: number): Value {
  const edge = (extent: number): Value[] => {
    if (extent === 0) return []
    const row = step.add('slice', [image], { dim, start: 0, end: 1 })
    return new Array<Value>(extent).fill(step.add('clip', [row], low))
  }
  const parts = [...edge(front), image, ...edge(back)]
  return parts.length === 1 ? image : step.add('concat', parts, { dim })
}

/** The mean of each window. `count_include_pad` determines whether padding counts. */
export const averagePool: Reader = (step) => {
  const x = asImage(step, step.value(0))
  const window = roundedWindow(step, x)
  const { kernel, stride, before, after, behind } = window
  const back = after.map((extent, d) => extent + (behind[d] as number))
  const { image, padding } = padded(step, x, { before, after: back })
  const pooled = step.add('avgPool', [image], { kernel, stride, padding })
  const positions = pooled.shape.slice(2).map(Number)
  const factors = countFactors(window, positions, step.attributes.int('count_include_pad', 0) === 1)
  const corrected = factors.every((factor) => factor === 1) ? pooled : step.add('mul', [pooled, step.constant(factors, positions)], {})
  return fromImage(step, corrected, window)
}

/** For every position, the window size divided by the number of elements that count. */
function countFactors({ kernel, stride, before, after, size }: Rounded, positions: readonly number[], withPadding: boolean): number[] {
  let factors = [1]
  positions.forEach((count, d) => {
    const [reach, front] = [kernel[d] as number, before[d] as number]
    const first = withPadding ? -front : 0
    const end = (size[d] as number) + (withPadding ? (after[d] as number) : 0)
    const along = Array.from({ length: count }, (_, position) => {
      const start = position * (stride[d] as number) - front
      return reach / (Math.min(start + reach, end) - Math.max(start, first))
    })
    factors = factors.flatMap((outer) => along.map((inner) => outer * inner))
  })
  return factors
}

/** Pools over all pixels of each channel, and keeps the spatial dimensions with size 1. */
export function globalPool(op: 'reduceMean' | 'reduceMax'): Reader {
  return (step) => {
    const x = step.value(0)
    const dims = x.shape.map((_, d) => d).slice(2)
    return step.reshape(step.reduce(op, x, dims), [...x.shape.slice(0, 2), ...dims.map(() => 1)])
  }
}
