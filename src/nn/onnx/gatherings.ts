/** The elements that Gather, GatherElements and GatherND select for known indices. */
import { elementCount, plainStrides } from '../graph/graph.ts'
import type { Attributes } from './attributes.ts'
import { axisOf, type Static } from './operand.ts'

/** The shape of a result, and for each of its elements the position in the flat source. */
export interface Gathering {
  readonly shape: readonly number[]
  readonly places: readonly number[]
}

/** Each function takes the shape of the source. @throws {RangeError} if an index is outside it */
export const gatherings: Readonly<Record<string, (from: readonly number[], indices: Static, attributes: Attributes) => Gathering>> = {
  Gather(from, indices, attributes) {
    const dim = dimOf(attributes, from)
    const shape = [...from.slice(0, dim), ...indices.shape, ...from.slice(dim + 1)]
    const end = dim + indices.shape.length
    return selected(from, shape, (at) => [...at.slice(0, dim), indexAt(indices, at.slice(dim, end)), ...at.slice(end)])
  },
  GatherElements(from, indices, attributes) {
    const dim = dimOf(attributes, from)
    return selected(from, indices.shape, (at) => at.with(dim, indexAt(indices, at)))
  },
  GatherND(from, indices, attributes) {
    const [shared, outer, depth] = [attributes.int('batch_dims', 0), indices.shape.slice(0, -1), indices.shape.at(-1) ?? 0]
    return selected(from, [...outer, ...from.slice(shared + depth)], (at) => [
      ...at.slice(0, shared),
      ...Array.from({ length: depth }, (_, d) => indexAt(indices, [...at.slice(0, outer.length), d])),
      ...at.slice(outer.length),
    ])
  },
}

const dimOf = (attributes: Attributes, from: readonly number[]): number => axisOf(attributes.int('axis', 0), from.length)

const indexAt = ({ shape, data }: Static, at: readonly number[]): number => Number(data[placeOf(shape, at)])

/** Negative coordinates count from the end. */
function placeOf(shape: readonly number[], at: readonly number[]): number {
  return shape.reduce((place, extent, d) => {
    const index = at[d]!
    if (!(index >= -extent && index < extent)) throw new RangeError(`the index ${index} is outside a dimension of size ${extent}`)
    return place * extent + (index < 0 ? index + extent : index)
  }, 0)
}

/** @param sourceOf - Maps coordinates of the result to those of the source */
function selected(from: readonly number[], shape: readonly number[], sourceOf: (at: readonly number[]) => readonly number[]): Gathering {
  const strides = plainStrides(shape)
  const coordinates = (element: number): number[] => shape.map((extent, d) => Math.floor(element / strides[d]!) % extent)
  return { shape, places: Array.from({ length: elementCount(shape) }, (_, element) => placeOf(from, sourceOf(coordinates(element)))) }
}
