/** Window geometry for convolutions and pooling. tutti's images are 2D or 3D, so a 1D input becomes an image of height 1. */
import type { Value } from '../../graph/builder.ts'
import { type Dim, formatShape } from '../../graph/graph.ts'
import type { Step } from '../step.ts'

/** The window of an ONNX node, converted to a 2D or 3D image. */
export interface Window {
  readonly kernel: readonly number[]
  readonly stride: readonly number[]
  readonly dilation: readonly number[]
  /** Padding before and after the image, per dimension. */
  readonly before: readonly number[]
  readonly after: readonly number[]
  /** Spatial size of the image. */
  readonly size: readonly number[]
  /** Whether the input in the file has only one spatial dimension. */
  readonly isLine: boolean
}

/** Gives a 1D input a height of 1. Returns 2D and 3D inputs unchanged. */
export function asImage(step: Step, value: Value): Value {
  const { shape } = value
  if (shape.length === 4 || shape.length === 5) return value
  if (shape.length !== 3) throw step.fault('has an unsupported input shape', 'one, two or three spatial dimensions', formatShape(shape))
  return step.reshape(value, [shape[0] as Dim, shape[1] as Dim, 1, shape[2] as Dim])
}

/** Reverses {@link asImage}. */
export function fromImage(step: Step, value: Value, { isLine }: Pick<Window, 'isLine'>): Value {
  const [batch, channels, , width] = value.shape as [Dim, Dim, Dim, Dim]
  return isLine ? step.reshape(value, [batch, channels, width]) : value
}

/** For a 1D input, prepends `front` as the value for the height. */
export function widened(extents: readonly number[], isLine: boolean, front: number): readonly number[] {
  return isLine ? [front, ...extents] : extents
}

/** Reads the window of a node. `image` must come from {@link asImage}. */
export function windowOf(step: Step, image: Value, kernel: readonly number[]): Window {
  const { attributes } = step
  const isLine = kernel.length === 1
  const ones = kernel.map(() => 1)
  const stride = widened(attributes.ints('strides') ?? ones, isLine, 1)
  const dilation = widened(attributes.ints('dilations') ?? ones, isLine, 1)
  const size = step.extents(image, 2)
  const shape = widened(kernel, isLine, 1)
  const pads = attributes.ints('pads') ?? kernel.flatMap(() => [0, 0])
  const given = [pads.slice(0, kernel.length), pads.slice(kernel.length)].map((side) => widened(side, isLine, 0))
  const window = { kernel: shape, stride, dilation, size, isLine }
  const [before, after] = sides(attributes.string('auto_pad', 'NOTSET'), window, given as [readonly number[], readonly number[]])
  return { ...window, before, after }
}

type Sides = readonly [readonly number[], readonly number[]]

/** Resolves `auto_pad`: the given padding, no padding, or enough for ⌈size / stride⌉ positions. */
function sides(mode: string, { kernel, stride, dilation, size }: Omit<Window, 'before' | 'after'>, given: Sides): Sides {
  if (mode === 'NOTSET' || mode === '') return given
  if (mode === 'VALID') return [size.map(() => 0), size.map(() => 0)]
  const all = size.map((extent, d) => {
    const reach = ((kernel[d] as number) - 1) * (dilation[d] as number) + 1
    return Math.max(0, (Math.ceil(extent / (stride[d] as number)) - 1) * (stride[d] as number) + reach - extent)
  })
  const halves = all.map((extent) => Math.floor(extent / 2))
  const rest = all.map((extent, d) => extent - (halves[d] as number))
  return mode === 'SAME_UPPER' ? [halves, rest] : [rest, halves]
}

/** If the padding is symmetric, returns it for the operator to apply. Otherwise pads the image with zeros here. */
export function padded(step: Step, image: Value, { before, after }: Pick<Window, 'before' | 'after'>) {
  if (before.every((extent, d) => extent === after[d])) return { image, padding: before }
  const around = step.add('pad', [image], { before: [0, 0, ...before], after: [0, 0, ...after] })
  return { image: around, padding: before.map(() => 0) }
}
