/** Constant folding: evaluates operators on tensors that are known at import time, such as shapes, indices, masks and factors. */
import { upTo } from '../../base/up-to.ts'
import { elementCount, isBatchDim, plainStrides, type Shape, withExtent } from '../graph/graph.ts'
import { logistic } from '../graph/ops/activations.ts'
import { broadcastShapes, broadcastStrides, forEachElement } from '../graph/ops/broadcast.ts'
import { type Arithmetic, combine, compare, type Comparison } from './extents.ts'
import { gatherings } from './gatherings.ts'
import { axisOf, type Element, floatTypes, known, knownList, rangeOf, type Static } from './operand.ts'
import type { Attributes } from './attributes.ts'
import { requireIntegerType, roundedTo, smallFloats } from './small-floats.ts'

/** Evaluates one node. Omitted inputs are undefined. */
type Fold = (inputs: readonly (Static | undefined)[], attributes: Attributes, outputs: number) => Static | readonly Static[]

/** All operators that can be folded. */
export const folds: Readonly<Record<string, Fold>> = {
  ...Object.fromEntries((['Add', 'Sub', 'Mul', 'Div', 'Min', 'Max', 'Pow'] as const).map((op) => [op, arithmetic(op)])),
  ...Object.fromEntries(
    (['Equal', 'Greater', 'GreaterOrEqual', 'Less', 'LessOrEqual', 'And', 'Or'] as const).map((op) => [op, comparison(op)]),
  ),
  ...Object.fromEntries(
    Object.entries({
      Neg: (x: number) => -x,
      Sqrt: Math.sqrt,
      Exp: Math.exp,
      Log: Math.log,
      Reciprocal: (x: number) => 1 / x,
      Sin: Math.sin,
      Cos: Math.cos,
      Sigmoid: logistic,
      Tanh: Math.tanh,
      Sign: Math.sign,
    }).map(([op, compute]) => [op, elementwise(compute)]),
  ),
  Abs: elementwise(Math.abs, true),
  Floor: elementwise(Math.floor, true),
  Ceil: elementwise(Math.ceil, true),
  Not: ([x]) => mapped(need(x), 'bool', (element) => Number(element === 0)),
  Identity: ([x]) => need(x),
  Cast: ([x], attributes) => cast(need(x), attributes.int('to', 1), attributes.int('saturate', 1) === 1),
  Shape: ([x], attributes) => shapeSlice(need(x).shape, attributes),
  Size: ([x]) => known('int64', [], [elementCount(need(x).shape)]),
  Reshape: ([x, to]) => reshaped(need(x), resolve(need(x).shape, listOf(to))),
  Flatten: ([x], attributes) => {
    const { shape } = need(x)
    const axis = axisOf(attributes.int('axis', 1), shape.length)
    return reshaped(need(x), [elementCount(shape.slice(0, axis)), elementCount(shape.slice(axis))])
  },
  Unsqueeze: ([x, axes]) => reshaped(need(x), unsqueezed(need(x).shape, listOf(axes))),
  Squeeze: ([x, axes]) => reshaped(need(x), squeezed(need(x).shape, axes && listOf(axes))),
  Transpose: ([x], attributes) => {
    const { shape } = need(x)
    return transposed(need(x), attributes.ints('perm') ?? shape.map((_, d) => shape.length - 1 - d))
  },
  Concat: (inputs, attributes) => joined(inputs.map(need), attributes.int('axis', 0)),
  Slice: ([x, starts, ends, axes, steps]) => {
    const source = need(x)
    const dims = axes === undefined ? listOf(starts).map((_, d) => d) : listOf(axes)
    return dims.reduce((value: Static, axis, i) => {
      const dim = axisOf(axis, source.shape.length)
      const step = steps === undefined ? 1 : (listOf(steps)[i] as number)
      return taken(value, dim, places(value.shape[dim] as number, listOf(starts)[i] as number, listOf(ends)[i] as number, step))
    }, source)
  },
  Gather: ([x, indices], attributes) => {
    const [source, at] = [need(x), need(indices)]
    const dim = axisOf(attributes.int('axis', 0), source.shape.length)
    const extent = source.shape[dim] as number
    const chosen = listOf(at).map((index) => axisOf(index, extent))
    return reshaped(taken(source, dim, chosen), source.shape.toSpliced(dim, 1, ...at.shape))
  },
  GatherElements: gathered('GatherElements'),
  GatherND: gathered('GatherND'),
  Expand: ([x, to]) => {
    const source = need(x)
    return spread(source, broadcastShapes(source.shape, listOf(to), 'Expand').map(Number))
  },
  Tile: ([x, repeats]) => listOf(repeats).reduce(tiled, need(x)),
  ConstantOfShape: ([shape], attributes) => {
    const value = attributes.tensor('value') ?? known('float32', [1], [0])
    const extents = listOf(shape)
    return known(value.dtype, extents, new Array<Element>(limited(elementCount(extents))).fill(value.data[0] as Element))
  },
  Range: ([start, limit, delta]) => {
    const [first, end, step] = [start, limit, delta].map((each) => listOf(each)[0] as number) as [number, number, number]
    const length = limited(Math.max(0, Math.ceil((end - first) / step)))
    return known(need(start).dtype, [length], progression(first, length, step))
  },
  Where: ([condition, a, b]) => {
    const [mask, x, y] = [need(condition), need(a), need(b)]
    const shape = broadcastShapes(broadcastShapes(mask.shape, x.shape, 'Where'), y.shape, 'Where').map(Number)
    const [m, right] = [spread(mask, shape).data, spread(y, shape).data]
    return mapped(spread(x, shape), x.dtype, (element, i) => (m[i] === 0 ? (right[i] as Element) : element))
  },
  /** The remainder has the sign of the divisor, or of the dividend if `fmod` is set. */
  Mod: ([x, by], attributes) => {
    const isOfDividend = attributes.int('fmod', 0) === 1
    const [a, b] = [need(x), need(by)]
    return pairs(a, b, a.dtype, (n, m) =>
      isOfDividend && typeof n === 'number' && typeof m === 'number' ? n % m : combine('Mod', n, m, true),
    )
  },
  ReduceProd: ([x, axes], attributes) => {
    const source = need(x)
    const given = attributes.ints('axes') ?? (axes && listOf(axes)) ?? []
    if (given.length === 0 && attributes.int('noop_with_empty_axes', 0) === 1) return source
    const dims = given.length === 0 ? source.shape.map((_, d) => d) : given.map((axis) => axisOf(axis, source.shape.length))
    const product = dims.reduce(multiplied, source)
    return attributes.int('keepdims', 1) === 1 ? product : reshaped(product, squeezed(product.shape, dims))
  },
  Split: ([x, sizes], attributes, outputs) => {
    const source = need(x)
    const dim = axisOf(attributes.int('axis', 0), source.shape.length)
    const ranges = splitRanges(source.shape[dim] as number, outputs, sizes && listOf(sizes))
    return ranges.map(([start, end]) => taken(source, dim, progression(start, limited(end - start), 1)))
  },
  Trilu: ([x, k], attributes) => {
    const source = need(x)
    const [rows, columns] = source.shape.slice(-2) as [number, number]
    const diagonal = k === undefined ? 0 : (listOf(k)[0] as number)
    const isUpper = attributes.int('upper', 1) === 1
    const keeps = (row: number, column: number): boolean => (isUpper ? column - row >= diagonal : column - row <= diagonal)
    return mapped(source, source.dtype, (element, i) => (keeps(Math.floor(i / columns) % rows, i % columns) ? element : 0))
  },
}

function need(operand: Static | undefined): Static {
  if (operand === undefined) throw new TypeError('an operator has too few inputs')
  return operand
}

/** The elements of a tensor as numbers. */
function listOf(operand: Static | undefined): number[] {
  return Array.from(need(operand).data, numberOf)
}

function numberOf(element: Element): number {
  if (isBatchDim(element)) throw new RangeError('it computes with the batch size')
  return element
}

/** Rounds as a runtime does, because sizes depend on it: the floor of 10 · 0.7 is 7 in float32, but 6 with more digits. */
function inType(dtype: Static['dtype'], element: Element): Element {
  return dtype === 'float32' && typeof element === 'number' ? Math.fround(element) : element
}

/** The result of `Shape`, which may select a range of the dimensions. */
export function shapeSlice(shape: Shape, attributes: Attributes): Static {
  return knownList(shape.slice(attributes.int('start', 0), attributes.int('end', shape.length)))
}

/** The start and the end of each output of a split. Without `sizes`, the outputs are equally long, except for a smaller last one. */
export function splitRanges(extent: number, count: number, sizes: readonly number[] | undefined): [number, number][] {
  const size = Math.ceil(extent / count)
  let end = 0
  return (sizes ?? upTo(count).map((i) => Math.min(size, extent - i * size))).map((length) => {
    end += length
    return [end - length, end]
  })
}

/** `length` numbers from `first` on, `step` apart. */
export function progression(first: number, length: number, step: number): number[] {
  return Array.from({ length }, (_, i) => first + i * step)
}

/** Inserts dimensions of size 1 at these axes of the result. */
export function unsqueezed<T>(shape: readonly T[], axes: readonly number[]): (T | 1)[] {
  const rank = shape.length + axes.length
  const added = new Set(axes.map((axis) => axisOf(axis, rank)))
  let next = 0
  return Array.from({ length: rank }, (_, d) => (added.has(d) ? 1 : (shape[next++] as T)))
}

/** Removes these axes, or all dimensions of size 1 if there are no `axes`. */
export function squeezed<T>(shape: readonly T[], axes: readonly number[] | undefined): T[] {
  const dropped = axes?.length ? new Set(axes.map((axis) => axisOf(axis, shape.length))) : undefined
  return shape.filter((extent, d) => (dropped === undefined ? extent !== 1 : !dropped.has(d)))
}

function resolve(shape: readonly number[], to: readonly number[]): number[] {
  const copied = to.map((extent, d) => (extent === 0 ? (shape[d] as number) : extent))
  const rest = elementCount(copied.filter((extent) => extent !== -1))
  return copied.map((extent) => (extent === -1 ? elementCount(shape) / rest : extent))
}

function reshaped(source: Static, shape: readonly number[]): Static {
  return known(source.dtype, shape, source.data)
}

function mapped({ shape, data }: Static, dtype: Static['dtype'], compute: (element: Element, i: number) => Element): Static {
  return known(dtype, shape, Array.from(data, compute))
}

function gathered(op: string): Fold {
  return ([x, indices], attributes) => {
    const { dtype, shape: from, data } = need(x)
    const { shape, places: chosen } = gatherings[op]!(from, need(indices), attributes)
    const elements = chosen.map((place) => data[place] as Element)
    return known(dtype, shape, elements)
  }
}

/** @param keepsSizes - Whether positive integers stay as they are, and so the batch size does */
function elementwise(compute: (x: number) => number, keepsSizes = false): Fold {
  return ([x]) => {
    const { dtype } = need(x)
    return mapped(need(x), dtype, (element) => (keepsSizes && isBatchDim(element) ? element : inType(dtype, compute(numberOf(element)))))
  }
}

function arithmetic(op: Arithmetic): Fold {
  return (inputs) =>
    inputs.map(need).reduce((a, b) => {
      const isWhole = a.dtype === 'int64'
      return pairs(a, b, a.dtype, (x, y) => combine(op, x, y, isWhole))
    })
}

function comparison(op: Comparison): Fold {
  return ([a, b]) => pairs(need(a), need(b), 'bool', (x, y) => compare(op, x, y))
}

function pairs(a: Static, b: Static, dtype: Static['dtype'], compute: (x: Element, y: Element) => Element): Static {
  const shape = broadcastShapes(a.shape, b.shape, 'import').map(Number)
  const [left, right] = [spread(a, shape), spread(b, shape).data]
  return mapped(left, dtype, (element, i) => inType(dtype, compute(element, right[i] as Element)))
}

/** A few bytes of a file can ask for a constant of any size. The limit admits an attention mask for 8,192 tokens. */
export function limited(elements: number): number {
  if (elements > 2 ** 26) throw new RangeError(`it makes a constant of ${elements} elements, but the limit is ${2 ** 26}`)
  return elements
}

function tiled(value: Static, times: number, dim: number): Static {
  limited(times * Math.max(1, value.data.length))
  return joined(new Array<Static>(times).fill(value), dim)
}

function spread(source: Static, shape: readonly number[]): Static {
  const data = new Array<Element>(limited(elementCount(shape)))
  forEachElement(shape, [broadcastStrides(source.shape, shape)], (element, [offset]) => {
    data[element] = source.data[offset as number] as Element
  })
  return known(source.dtype, shape, data)
}

/** Permutes the dimensions of a tensor. */
function transposed(source: Static, permutation: readonly number[]): Static {
  const strides = plainStrides(source.shape)
  const shape = permutation.map((dim) => source.shape[dim] as number)
  const data = source.data instanceof Float32Array ? new Float32Array(source.data.length) : new Array<Element>(source.data.length)
  const permuted = permutation.map((dim) => strides[dim] as number)
  forEachElement(shape, [permuted], (element, [offset]) => {
    data[element] = source.data[offset as number] as number
  })
  return known(source.dtype, shape, data)
}

/** Selects the indices `at` along a dimension. */
function taken(source: Static, dim: number, at: readonly number[]): Static {
  const inner = elementCount(source.shape.slice(dim + 1))
  const outer = elementCount(source.shape.slice(0, dim))
  const extent = source.shape[dim] as number
  const data: Element[] = []
  for (let o = 0; o < outer; o++) {
    for (const place of at) for (let i = 0; i < inner; i++) data.push(source.data[(o * extent + place) * inner + i] as Element)
  }
  return known(source.dtype, withExtent(source.shape, dim, at.length), data)
}

/** The product along a dimension, which is kept with size 1. */
function multiplied(source: Static, dim: number): Static {
  const shape = withExtent(source.shape, dim, 1)
  let product = known(source.dtype, shape, new Array<Element>(elementCount(shape)).fill(1))
  for (let place = 0; place < source.shape[dim]!; place++)
    product = pairs(product, taken(source, dim, [place]), source.dtype, (a, b) => combine('Mul', a, b, true))
  return product
}

function joined(inputs: readonly Static[], axis: number): Static {
  const [first] = inputs as readonly [Static]
  const dim = axisOf(axis, first.shape.length)
  const outer = elementCount(first.shape.slice(0, dim))
  const data: Element[] = []
  for (let o = 0; o < outer; o++) {
    for (const input of inputs) {
      const width = elementCount(input.shape.slice(dim))
      for (let i = 0; i < width; i++) data.push(input.data[o * width + i] as Element)
    }
  }
  const extent = inputs.reduce((sum, input) => sum + (input.shape[dim] as number), 0)
  return known(first.dtype, withExtent(first.shape, dim, extent), data)
}

function places(extent: number, start: number, end: number, step: number): number[] {
  const [first, last] = rangeOf(start, end, extent, step)
  return progression(first, Math.max(0, Math.ceil((last - first) / step)), step)
}

function cast(source: Static, to: number, saturates: boolean): Static {
  const small = smallFloats[to]
  if (small) return mapped(source, 'float32', (element) => roundedTo(small, numberOf(element), saturates))
  if (floatTypes.has(to)) return known('float32', source.shape, source.data)
  if (to === 9) return mapped(source, 'bool', (element) => Number(element !== 0))
  requireIntegerType(to)
  if (source.dtype !== 'float32') return known('int64', source.shape, source.data)
  return mapped(source, 'int64', (element) => (typeof element === 'number' ? Math.trunc(element) : element))
}
