import { kernelsFor } from '../../kernels/load.ts'
import { askRows, type Nearest, tableBytes, tableRows } from '../../kernels/neighbours.ts'
import { surveyBytes } from '../../kernels/scratch.ts'
import type { F32, F64, U8 } from '../../memory/dtype.ts'
import { Segment } from '../../memory/segment.ts'
import type { PlacedRows } from '../../train/rows/batch-source.ts'
import type { Allocate } from '../../train/buffers/buffers.ts'
import { setOrigin } from '../moments/origin.ts'
import { nearRows } from '../near-rows.ts'

/** What a search needs beside its rows. */
export interface SearchMemory extends Nearest {
  /** Rows asked for, and some that may answer. */
  readonly questions: F32
  readonly block: F32
  readonly mean: F64
  readonly apart: F64
  readonly records: U8
  readonly table: U8
}

export function layOutSearch(
  { questions, width: d, k }: { questions: number; width: number; k: number },
  allocate: Allocate,
): SearchMemory {
  return {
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

/** Rows `[start, end)` are asked for, rows `[0, references)` answer. */
export interface Search {
  readonly references: number
  readonly start: number
  readonly end: number
  /** Where those lie that are asked for (default: with the others, so that none answers for itself). */
  readonly asked?: Rows
  readonly k: number
  /** p of Minkowski's distance. */
  readonly power: number
}

type Rows = Pick<PlacedRows, 'features' | 'scale' | 'sparse'>

/** The k nearest rows of every row asked for, itself left out, by rising distance: places `[questions, k]`, −1 where there are no more rows. */
export function search(data: Rows, { references, start, end, asked = data, k, power }: Search, memory: SearchMemory): Nearest {
  const { mean, block, records, table } = memory
  const d = mean.length
  const count = end - start
  const distances = memory.distances.subarray(0, count * k).fill(Number.POSITIVE_INFINITY)
  const places = memory.places.subarray(0, count * k).fill(-1)
  const nearest = { distances, places }
  if (count === 0) return nearest
  // Distances do not depend on it, and time stamps fit float32 less their origin.
  const origin = new Float64Array(d)
  setOrigin(data, d, { start: 0, end: references }, origin)
  const values = nearRows(asked, { start, end }, origin, memory.questions)
  // Places of others lie behind all that answer.
  const own = asked === data ? start : references
  const apart = memory.apart.subarray(0, count)
  kernelsFor(Segment.of(block) as Segment).survey(values, 0, count, d, records)
  const size = tableRows(d)
  for (let first = 0; first < references; first += size) {
    const rows = nearRows(data, { start: first, end: Math.min(references, first + size) }, origin, block)
    // Any point near the rows will do.
    if (first === 0) meanOf(rows, mean, values, apart)
    askRows(rows, first, { values, first: own, records, apart, mean, power }, nearest, table)
  }
  if (power === Number.POSITIVE_INFINITY || power === 1) return nearest
  for (let i = 0; i < distances.length; i++) distances[i] = power === 2 ? Math.sqrt(distances[i]) : distances[i] ** (1 / power)
  return nearest
}

/** The mean of some rows, and how far others lie from it, squared. */
function meanOf(rows: F32, mean: F64, others: F32, apart: F64): void {
  const d = mean.length
  mean.fill(0)
  for (let at = 0; at < rows.length; ) for (let j = 0; j < d; j++) mean[j] += (rows[at++] * d) / rows.length
  for (let i = 0, at = 0; i < apart.length; i++) {
    let squares = 0
    for (let j = 0; j < d; j++) squares += (others[at++] - mean[j]) ** 2
    apart[i] = squares
  }
}
