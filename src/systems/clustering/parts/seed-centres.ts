import { fallbackKernels } from '../../../base/kernels/fallback.ts'
import type { Kernels } from '../../../base/kernels/kernels.ts'
import { arrayConstructor, dtypeOf, type F32, type F64 } from '../../../base/memory/dtype.ts'
import type { Rng } from '../../../base/rng.ts'
import { dot } from '../../../base/sums.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { addSparseRow, type ScaledRows, SparseCentres } from './sparse-centres.ts'

/** Size of the sample, unless three rows per cluster are more. With fifty clusters, it still has forty rows of each. */
const mostRows = 2000

/** The seeding keeps the distances of a row from the chosen centres, from the best candidate, and from the one that it tries. */
export const distancesPerRow = 3

/** How the rows for the centres are drawn. */
export type Seeding = 'plain' | 'greedy' | 'uniform'

interface SeedRows extends Pick<Site, 'range' | 'width'> {
  readonly data: Pick<PlacedRows, 'features' | 'scale'>
  /** The weight of each row (default: 1). With weights, all rows are used instead of a sample. */
  readonly weights?: F64 | undefined
  /** Kernels whose segment holds the rows, the centres, and {@link distancesPerRow} numbers for each row. They, too, use all rows. */
  readonly segment?: { readonly kernels: Kernels; readonly distances: F64 }
}

/**
 * k-means++ on a sample of a worker's own rows. Each centre is a row, drawn in proportion to its squared distance from the earlier centres.
 * @param seeding - `greedy` draws 2 + ln k rows for each centre and keeps the best, and `uniform` draws any row that is not yet a centre
 * @param centres - Receives the result, `[k, width]` (default: a new float32 array)
 * @see Arthur, Vassilvitskii, "k-means++: The Advantages of Careful Seeding", SODA 2007
 */
export function seedCentres<Centres extends F32 | F64 = F32>(
  rows: SeedRows,
  k: number,
  random: Rng,
  seeding: Seeding = 'plain',
  centres = new Float32Array(k * rows.width) as Centres,
): Centres {
  const { data, range, width: d, weights, segment } = rows
  const own = range.end - range.start
  const count = weights || segment ? own : Math.min(own, Math.max(mostRows, 3 * k))
  const sample = sampleOf(rows, count)
  const { kernels, distances } = segment ?? { kernels: fallbackKernels, distances: new Float64Array(distancesPerRow * count) }
  let [nearest, best, tried] = [0, 1, 2].map((at) => distances.subarray(at * count, (at + 1) * count))
  nearest.fill(Number.POSITIVE_INFINITY)
  for (let c = 0; c < k; c++) {
    const centre = centres.subarray(c * d, (c + 1) * d)
    const moveTo = (row: number): void => {
      for (let j = 0; j < d; j++) centre[j] = sample[row * d + j] * data.scale
    }
    const trials = seeding === 'greedy' && c > 0 ? greedyTrials(k) : 1
    let [chosen, least] = [0, 0]
    for (let trial = 0; trial < trials; trial++) {
      const row = nextRow(c, seeding === 'uniform' ? nearest.map(Math.sign) : nearest, weights, random)
      moveTo(row)
      tried.set(nearest)
      const plainSum = kernels.nearer(sample, data.scale, 0, count, centre, d, tried)
      const sum = weights ? dot(tried, weights) : plainSum
      if (trial === 0 || sum < least) [chosen, least, best, tried] = [row, sum, tried, best]
    }
    moveTo(chosen)
    ;[nearest, best] = [best, nearest]
  }
  return centres
}

/** `count` evenly spaced rows. If these are all rows, they are not copied. */
function sampleOf({ data: { features }, range, width: d }: SeedRows, count: number): PlacedRows['features'] {
  const own = range.end - range.start
  if (own === count) return features.subarray(range.start * d, range.end * d)
  const sample = new (arrayConstructor(dtypeOf(features)))(count * d) as PlacedRows['features']
  for (let n = 0; n < count; n++) {
    const row = range.start + Math.floor((n * own) / count)
    sample.set(features.subarray(row * d, (row + 1) * d), n * d)
  }
  return sample
}

/** The number of rows that greedy k-means++ draws for each centre after the first. */
export const greedyTrials = (k: number): number => 2 + Math.floor(Math.log(k))

/** {@link seedCentres} on all rows of a sparse sample. */
export function seedSparseCentres(rows: ScaledRows, d: number, k: number, random: Rng, weights?: F64): F64 {
  const distances = new Float64Array(rows.starts.length - 1).fill(Number.POSITIVE_INFINITY)
  const centres = new Float64Array(k * d)
  const latest = new SparseCentres(1, d)
  for (let c = 0; c < k; c++) {
    addSparseRow(rows, nextRow(c, distances, weights, random), 1, centres, c * d)
    latest.set(centres.subarray(c * d))
    for (let row = 0; row < distances.length; row++) distances[row] = Math.min(distances[row], latest.distance(rows, row, 0))
  }
  return centres
}

/** Draws the row for centre `c`. A row with the weight 0 is never drawn. */
function nextRow(c: number, distances: Float64Array, weights: F64 | undefined, random: Rng): number {
  if (!weights) return c === 0 ? random.integer(distances.length) : drawRow(distances, random)
  const chances = c === 0 ? weights : weights.map((weight, row) => weight * distances[row])
  return drawRow(chances.some((chance) => chance > 0) ? chances : weights, random)
}

/** Draws a row with a probability proportional to its squared distance. */
export function drawRow(distances: Float64Array, random: Rng): number {
  let left = random.uniform() * distances.reduce((a, b) => a + b, 0)
  for (let row = 0; row < distances.length; row++) {
    left -= distances[row]
    if (left < 0) return row
  }
  return distances.length - 1
}
