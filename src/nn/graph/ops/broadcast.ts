import { ShapeError } from '../../../base/errors.ts'
import { type Dim, elementCount, formatShape, sameShape, type Shape } from '../graph.ts'
import type { Value } from '../builder.ts'
import type { GradientContext } from './rule.ts'

/**
 * The broadcast shape of two values, as in NumPy: dimensions are aligned at the end, and a size of 1 matches any size.
 * @throws {ShapeError} SHAPE if two dimensions differ and neither is 1
 */
export function broadcastShapes(a: Shape, b: Shape, layer: string): Dim[] {
  const rank = Math.max(a.length, b.length)
  const shape: Dim[] = []
  for (let d = 0; d < rank; d++) {
    const left = a[d - rank + a.length] ?? 1
    const right = b[d - rank + b.length] ?? 1
    if (left !== right && left !== 1 && right !== 1) {
      throw new ShapeError(
        `${layer}: the shapes do not broadcast — expected trailing dimensions that are equal or 1, got ${formatShape(a)} and ${formatShape(b)}`,
        { expected: a, got: b },
      )
    }
    shape.push(left === 1 ? right : left)
  }
  return shape
}

/** The adjoint of broadcasting: sums `gradient` over the broadcast dimensions, which gives a value of shape `shape`. */
export function sumTo(context: Pick<GradientContext<unknown>, 'add'>, gradient: Value, shape: Shape): Value {
  if (sameShape(gradient.shape, shape)) return gradient
  const added = gradient.shape.length - shape.length
  const dims = gradient.shape.flatMap((dim, d) => (d < added || (shape[d - added] === 1 && dim !== 1) ? [d] : []))
  const summed = context.add('reduceSum', [gradient], { dims })
  return sameShape(summed.shape, shape) ? summed : context.add('reshape', [summed], { shape })
}

/** The strides for reading an array of shape `from` as shape `to`. Broadcast dimensions have stride 0. */
export function broadcastStrides(from: readonly number[], to: readonly number[]): number[] {
  const strides = new Array<number>(to.length).fill(0)
  let stride = 1
  for (let d = from.length - 1; d >= 0; d--) {
    const extent = from[d]
    strides[to.length - from.length + d] = extent === 1 ? 0 : stride
    stride *= extent
  }
  return strides
}

/** Calls `visit` for every element of `shape` in order, with its index and its offset under each list of strides. */
export function forEachElement(
  shape: readonly number[],
  strides: readonly (readonly number[])[],
  visit: (element: number, offsets: readonly number[]) => void,
): void {
  const index = new Array<number>(shape.length).fill(0)
  const offsets = new Array<number>(strides.length).fill(0)
  const count = elementCount(shape)
  for (let element = 0; element < count; element++) {
    visit(element, offsets)
    for (let d = shape.length - 1; d >= 0; d--) {
      const next = index[d] + 1
      const wraps = next === shape[d]
      index[d] = wraps ? 0 : next
      for (let s = 0; s < strides.length; s++) {
        const step = strides[s]?.[d]
        offsets[s] += wraps ? -step * (next - 1) : step
      }
      if (!wraps) break
    }
  }
}

/** The array of `shape` that results from reading `data` with these strides, starting at `first`. */
export function readStrided(data: Float64Array, shape: readonly number[], strides: readonly number[], first = 0): Float64Array {
  const result = new Float64Array(elementCount(shape))
  forEachElement(shape, [strides], (element, [offset]) => {
    result[element] = data[first + offset]
  })
  return result
}
