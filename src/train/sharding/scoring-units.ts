/**
 * How a model is scored that no rank holds: the evaluation graph in units of neighbouring layers, whose parameters are put together one unit at a time, all in one
 * place. A unit runs on as many batches as there is room for what units hand on, and is put together once for all of them.
 *
 *   unit u:   w ← all parts;   forward of batch 0, 1, …        then unit u + 1, over the same w
 *
 * @packageDocumentation
 */
import { bindShape, edgePrefix, elementCount, type Graph, parameterPrefix } from '../../graph/graph.ts'
import { dealNodes } from '../../graph/transforms/cut.ts'
import { splitGraph } from '../../graph/transforms/segments.ts'
import { arrayConstructor, type DType, type NumericArray } from '../../memory/dtype.ts'
import type { Allocate } from '../../memory/allocate.ts'
import { type ParameterLayout, type ParameterRange, wholeLines } from '../parameters/layout.ts'
import { unitStarts } from './unit-starts.ts'

/** Layers with fewer elements in all are one unit: 4 MiB. */
const leastElements = 2 ** 20

/** What units may hand on at once: more batches take turns. */
const mostBytes = 2 ** 26

/** Neighbouring layers that are scored together. */
export interface ScoringUnit {
  readonly graph: Graph
  /** Where its parameters lie while it runs. */
  readonly places: readonly ParameterRange[]
}

/** Cuts an evaluation graph into units. @param layout - Of the whole model */
export function scoringUnits(graph: Graph, layout: ParameterLayout): readonly ScoringUnit[] {
  const ranges = new Map(layout.ranges.map((range) => [parameterPrefix + range.name, range]))
  const sizes = new Map(layout.ranges.map(({ name, length }) => [name, length]))
  const starts = unitStarts(graph, sizes, leastElements)
  return splitGraph(graph, dealNodes(graph.nodes, starts), starts.length + 1).graphs.map((piece) => {
    let offset = 0
    const places = piece.inputs.flatMap(({ name }): ParameterRange[] => {
      const range = ranges.get(name)
      if (range === undefined) return []
      const place = { ...range, offset }
      offset += wholeLines(range.length)
      return [place]
    })
    return { graph: piece, places }
  })
}

/** Elements of the one place: room for every unit, and for every parameter by itself. */
export function placeLength(units: readonly ScoringUnit[], { ranges }: ParameterLayout): number {
  return Math.max(
    ...ranges.map(({ length }) => length),
    ...units.flatMap(({ places }) => places.map(({ offset, length }) => offset + length)),
  )
}

/**
 * What units hand on, by name, for each batch that is under way. Values that are never needed at the same time share a place.
 * @param rows - of a batch
 * @param batches - that a rank scores
 */
export function handedOn(
  units: readonly ScoringUnit[],
  rows: number,
  batches: number,
  allocate: Allocate,
): readonly Readonly<Record<string, NumericArray>>[] {
  const lastUse = new Map(units.flatMap(({ graph }, n) => graph.inputs.map(({ name }) => [name, n] as const)))
  const places: { readonly dtype: DType; length: number; until: number }[] = []
  const placeOf = new Map<string, number>()
  for (const [n, { graph }] of units.entries()) {
    for (const { name, dtype, shape } of graph.outputs) {
      if (!name.startsWith(edgePrefix)) continue
      const free = places.findIndex((place) => place.dtype === dtype && place.until < n)
      const at = free < 0 ? places.push({ dtype, length: 0, until: n }) - 1 : free
      const place = places[at] as (typeof places)[number]
      place.length = Math.max(place.length, elementCount(bindShape(shape, rows)))
      place.until = lastUse.get(name) ?? n
      placeOf.set(name, at)
    }
  }
  const bytes = places.reduce((sum, { dtype, length }) => sum + length * arrayConstructor(dtype).BYTES_PER_ELEMENT, 0)
  const atOnce = Math.max(1, Math.min(batches, Math.floor(mostBytes / Math.max(1, bytes))))
  return Array.from({ length: atOnce }, () => {
    const arrays = places.map(({ dtype, length }) => allocate(dtype, length, 'between units'))
    return Object.fromEntries([...placeOf].map(([name, at]) => [name, arrays[at] as NumericArray]))
  })
}
