import { kernelsFor } from '../../../base/kernels/load.ts'
import { askRows, type Nearest, tableBytes, tableRows } from '../../../base/kernels/neighbours.ts'
import { surveyBytes } from '../../../base/kernels/scratch.ts'
import type { F32, F64 } from '../../../base/memory/dtype.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import { cutRange } from '../../../data/disk/lazy-tensor.ts'
import type { RowNumbers } from '../../../data/rows/row-numbers.ts'
import { looks, setOrigin } from '../../shared/moments/origin.ts'
import { nearRows } from '../../shared/near-rows.ts'

/** The arrays that a search needs besides its rows. */
export type SearchMemory = ReturnType<typeof layOutSearch>

export function layOutSearch({ questions, width: d, k }: { questions: number; width: number; k: number }, allocate: Allocate) {
  return {
    /** The query rows, and one block of reference rows. */
    questions: allocate('float32', questions * d, 'questions'),
    block: allocate('float32', tableRows(d) * d, 'block of rows'),
    mean: allocate('float64', d, 'mean'),
    apart: allocate('float64', questions, 'distances from the mean'),
    records: allocate('uint8', surveyBytes(questions, d), 'row survey'),
    table: allocate('uint8', tableBytes(d), 'table of rows'),
    distances: allocate('float64', questions * k, 'distances'),
    places: allocate('int32', questions * k, 'neighbours'),
  }
}

/** A search for the neighbours of the query rows `[start, end)` among the reference rows `[firstReference, references)`. */
export interface Search {
  readonly firstReference?: number
  readonly references: number
  readonly start: number
  readonly end: number
  /** The query rows (default: the same data as the references, and no row is its own neighbour). */
  readonly asked?: Rows
  readonly k: number
  /** p of the Minkowski distance. */
  readonly power: number
}

type Rows = Pick<PlacedRows, 'features' | 'scale' | 'sparse'>

/** Rows in memory, or a function that reads some of them and counts them from 0. */
type Source = Rows | ((numbers: RowNumbers) => Rows)

/** The number of values that a search reads at once. */
const readValues = 2 ** 19

/** The k nearest rows of every query, nearest first and without the query itself. `places` is `[queries, k]`, padded with −1. */
export function search(data: Rows, what: Search, memory: SearchMemory): Nearest {
  return withRoots(searchWithoutRoots(data, what, memory), what.power)
}

/** Like {@link search}, but a distance is Σ|x − y|^p. */
export function searchWithoutRoots(data: Source, what: Search, memory: SearchMemory): Nearest {
  const { firstReference = 0, references, start, end, asked = data, k, power } = what
  const { mean, block, records, table } = memory
  const d = mean.length
  const count = end - start
  const distances = memory.distances.subarray(0, count * k).fill(Number.POSITIVE_INFINITY)
  const places = memory.places.subarray(0, count * k).fill(-1)
  const nearest = { distances, places }
  if (count === 0) return nearest
  // Subtracting an origin does not change distances, and makes timestamps fit into float32.
  const origin = originOf(data, d, references)
  const values = memory.questions.subarray(0, count * d)
  for (const { rows, range, first } of blocksOf(asked, start, end, d)) nearRows(rows, range, origin, values.subarray((first - start) * d))
  // Separate queries are numbered after all references, so that none is mistaken for a reference.
  const own = asked === data ? start : references
  const apart = memory.apart.subarray(0, count)
  kernelsFor(Segment.of(block) as Segment).survey(values, 0, count, d, records)
  for (const { rows: stored, range, first } of blocksOf(data, firstReference, references, d)) {
    const rows = nearRows(stored, range, origin, block)
    // Any point near the rows will do.
    if (first === firstReference) meanOf(rows, mean, values, apart)
    askRows(rows, first, { values, first: own, records, apart, mean, power }, nearest, table)
  }
  return nearest
}

function originOf(source: Source, d: number, references: number): Float64Array {
  const origin = new Float64Array(d)
  const count = Math.min(looks, references)
  if (typeof source !== 'function') setOrigin(source, d, { start: 0, end: references }, origin)
  else if (count > 0) {
    const sample = Int32Array.from({ length: count }, (_, i) => Math.floor((i * references) / count))
    setOrigin(source(sample), d, { start: 0, end: count }, origin)
  }
  return origin
}

/** Cuts the rows `[start, end)` into blocks for the kernel. A block starts with row `first`, and is the `range` of `rows`. */
function* blocksOf(source: Source, start: number, end: number, d: number) {
  const size = tableRows(d)
  for (const read of cutRange({ start, end }, size * Math.ceil(readValues / (size * d)))) {
    const [rows, offset] = typeof source === 'function' ? [source(read), read.start] : [source, 0]
    for (const range of cutRange({ start: read.start - offset, end: read.end - offset }, size))
      yield { rows, range, first: range.start + offset }
  }
}

/** Takes the p-th root of each distance, in place. */
export function withRoots(nearest: Nearest, power: number): Nearest {
  const { distances } = nearest
  if (power === Number.POSITIVE_INFINITY || power === 1) return nearest
  for (let i = 0; i < distances.length; i++) distances[i] = power === 2 ? Math.sqrt(distances[i]) : distances[i] ** (1 / power)
  return nearest
}

/** Computes the mean of `rows`, and the squared distance of each of `others` from it. */
function meanOf(rows: F32, mean: F64, others: F32, apart: F64): void {
  const d = mean.length
  mean.fill(0)
  for (let at = 0; at < rows.length;) for (let j = 0; j < d; j++) mean[j] += (rows[at++] * d) / rows.length
  for (let i = 0, at = 0; i < apart.length; i++) {
    let squares = 0
    for (let j = 0; j < d; j++) squares += (others[at++] - mean[j]) ** 2
    apart[i] = squares
  }
}
