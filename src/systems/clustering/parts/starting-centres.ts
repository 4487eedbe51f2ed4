/** Chooses initial centres from the rows of all workers. They do not depend on the number of workers. */
import { kernelsFor } from '../../../base/kernels/load.ts'
import { arrayConstructor, dtypeOf, type F32, type F64, type NumericArray } from '../../../base/memory/dtype.ts'
import { allocationBytes } from '../../../base/memory/handle.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { rng } from '../../../base/rng.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { placeOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { setOrigin } from '../../shared/moments/origin.ts'
import { gatherRows } from '../../shared/gather-rows.ts'
import { nearRows } from '../../shared/near-rows.ts'
import { drawing, type Drawn, drawStream, sampleWords } from './drawn-rows.ts'
import type { CentresInput } from './local-means.ts'
import { seedCentres, type Seeding, seedSparseCentres } from './seed-centres.ts'

/** The initial centres, which are the same on all workers, and the origin of the columns. */
export interface Start {
  readonly origin: F64
  /** `[k, d]`, relative to the origin. */
  readonly centres: F64
}

type StartingSite = Omit<Site, 'input'> & { readonly input: CentresInput }

interface Sample extends Drawn {
  /** The size of the sample over all workers. */
  readonly count: number
  /** The weight of each row of the sample, unless all count equally. */
  readonly weights?: F64 | undefined
}

/** Rows are drawn with replacement, which would miss a third of a small dataset. So a small dataset is taken whole. */
function* sampleFor(site: StartingSite, k: number): Task<Sample> {
  const { data, range, blocks, rank, rows: count } = site
  const most = Math.max(2000, 3 * k)
  if (count > most) return { count: most, ...drawing(site)(sampleWords(site.seed, 0, most)) }
  const before = blocks.slice(0, rank).reduce((sum, { start, end }) => sum + end - start, 0)
  const own = Int32Array.from({ length: range.end - range.start }, (_, i) => i)
  const all = { count, places: own.map((i) => before + i), rows: own.map((i) => range.start + i) }
  if (!data.weight) return all
  const weights = new Float64Array(count)
  weights.set(data.weight.subarray(range.start, range.end), before)
  yield* site.gatherBlocks(
    weights,
    blocks.map(({ start, end }) => end - start),
  )
  return weights.every((weight) => weight === weights[0]) ? all : { ...all, weights }
}

/** Copies one of this worker's rows, without its scale. @param limit - See {@link placeOf} */
function readRow({ data, width: d }: StartingSite, row: number, into: NumericArray, limit?: number): void {
  if (data.sparse) {
    const { starts, columns, values } = data.sparse
    into.fill(0)
    for (let at = starts[row]; at < starts[row + 1]; at++) into[columns[at]] = values[at]
    return
  }
  const from = placeOf(data, row, row + 1, limit) * d
  into.set(visibleRows(data).features.subarray(from, from + d))
}

/** Takes the centres from `initialCenters`, or runs k-means++ on a sample from all workers. */
export function* startingCentres(site: StartingSite, k: number, seeding?: Seeding): Task<Start> {
  return (yield* startsFor(site, [k], seeding))[0]
}

/** {@link startingCentres} for several numbers of clusters, from one sample. */
export function* startsFor(site: StartingSite, ks: readonly number[], seeding?: Seeding): Task<Start[]> {
  const { data, width: d } = site
  const { count, places, rows, weights } = yield* sampleFor(site, Math.max(...ks))
  const { scale } = data
  const sample = new (arrayConstructor(dtypeOf(data.sparse?.values ?? visibleRows(data).features)))(count * d)
  for (const [i, row] of rows.entries()) readRow(site, row, sample.subarray(places[i] * d, (places[i] + 1) * d))
  yield* gatherRows(site, sample, places, (place) => place * d)
  const origin = new Float64Array(d)
  setOrigin({ features: sample, scale }, d, { start: 0, end: count }, origin)
  const given = site.input.initialCenters
  if (given) return [{ origin, centres: Float64Array.from(given, (value, at) => value - data.shift - origin[at % d]) }]
  using segment = Segment.create(allocationBytes('float32', count * d) + allocationBytes('float64', count), 'sample for the centres')
  const features = nearRows({ features: sample, scale }, { start: 0, end: count }, origin, segment.allocate('float32', count * d))
  const distances = segment.allocate('float64', count)
  const distancesFrom = (row: number): F64 => {
    const centre = features.subarray(row * d, (row + 1) * d)
    kernelsFor(segment).nearer(features, 1, 0, count, centre, d, distances.fill(Number.POSITIVE_INFINITY))
    return distances
  }
  const some = { data: { features, scale: 1 }, range: { start: 0, end: count }, width: d, weights, distancesFrom }
  const starts: Start[] = []
  for (const k of ks) {
    const centres = seedCentres(some, k, rng(site.seed, drawStream), seeding)
    if (count < site.rows) yield* separateCentres(site, centres, origin)
    starts.push({ origin, centres: Float64Array.from(centres) })
  }
  return starts
}

/** Equal centres never separate. They occur if the sample has too few different rows, so each is replaced with a row that it missed. */
function* separateCentres(site: StartingSite, centres: F32, origin: F64): Task {
  const { data, range, worldSize, rank, width: d } = site
  const all = Array.from({ length: centres.length / d }, (_, c) => centres.subarray(c * d, (c + 1) * d))
  const indexOf = (point: F32 | F64): number => all.findIndex((centre) => centre.every((value, j) => value === point[j]))
  const point = new Float64Array(d)
  const isNew = (row: number): boolean => {
    readRow(site, row, point, range.end)
    for (let j = 0; j < d; j++) point[j] = Math.fround(point[j] * data.scale - origin[j])
    return data.weight?.[row] !== 0 && indexOf(point) < 0
  }
  let row = range.start
  for (const centre of all.filter((each, c) => indexOf(each) < c)) {
    while (row < range.end && !isNew(row)) row++
    const owner = Int32Array.of(row < range.end ? rank : worldSize)
    yield* site.min(owner)
    if (owner[0] === worldSize) return
    yield* site.broadcast(point, owner[0])
    centre.set(point)
  }
}

/** {@link startingCentres} for sparse rows, without a dense sample. The origin is 0. */
export function* startingSparseCentres(site: StartingSite, k: number): Task<Start> {
  const { data, width: d } = site
  const origin = new Float64Array(d)
  const given = site.input.initialCenters
  if (given) return { origin, centres: Float64Array.from(given, (value) => value - data.shift) }
  const own = data.sparse!
  const { count, places, rows, weights } = yield* sampleFor(site, k)
  const starts = new Int32Array(count + 1)
  for (const [i, row] of rows.entries()) starts[places[i] + 1] = own.starts[row + 1] - own.starts[row]
  yield* site.sum(starts)
  for (let i = 0; i < count; i++) starts[i + 1] += starts[i]
  const [columns, values] = [new Int32Array(starts[count]), new Float64Array(starts[count])]
  for (const [i, row] of rows.entries()) {
    columns.set(own.columns.subarray(own.starts[row], own.starts[row + 1]), starts[places[i]])
    values.set(own.values.subarray(own.starts[row], own.starts[row + 1]), starts[places[i]])
  }
  for (const entries of [columns, values]) yield* gatherRows(site, entries, places, (place) => starts[place])
  return { origin, centres: seedSparseCentres({ starts, columns, values, scale: data.scale }, d, k, rng(site.seed, drawStream), weights) }
}
