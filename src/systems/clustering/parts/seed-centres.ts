import type { F32, F64 } from '../../../base/memory/dtype.ts'
import type { Rng } from '../../../base/rng.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import type { Site } from '../../../engine/roles/role.ts'
import type { LocalMeans, MeansRows } from './local-means.ts'
import { addSparseRow, type ScaledRows, SparseCentres } from './sparse-centres.ts'

/** Size of the sample, unless three rows per cluster are more. With fifty clusters, it still has forty rows of each. */
const mostRows = 2000

/** How the rows for the centres are drawn. */
export type Seeding = 'plain' | 'greedy' | 'uniform'

interface SeedRows extends Pick<Site, 'range' | 'width'> {
  readonly data: Pick<PlacedRows, 'features' | 'scale'>
  /** The weight of each row (default: 1). With weights, all rows are used instead of a sample. */
  readonly weights?: F64 | undefined
  /** Computes the squared distances of all rows from one of them, for example by a kernel. With it, too, all rows are used. */
  readonly distancesFrom?: (row: number) => F64
}

/**
 * k-means++ on a sample of a worker's own rows. Each centre is a row, drawn in proportion to its squared distance from the earlier centres.
 * @param seeding - `greedy` draws 2 + ln k rows for each centre and keeps the best, and `uniform` draws any row that is not yet a centre
 * @param centres - Receives the result, `[k, width]` (default: a new float32 array)
 * @see Arthur, Vassilvitskii, "k-means++: The Advantages of Careful Seeding", SODA 2007
 */
export function seedCentres<Centres extends F32 | F64 = F32>(
  { data, range, width: d, weights, distancesFrom }: SeedRows,
  k: number,
  random: Rng,
  seeding: Seeding = 'plain',
  centres = new Float32Array(k * d) as Centres,
): Centres {
  const own = range.end - range.start
  const count = weights || distancesFrom ? own : Math.min(own, Math.max(mostRows, 3 * k))
  const rowOf = (n: number): number => (range.start + Math.floor((n * own) / count)) * d
  const copy = (chosen: number, c: number): void => {
    for (let j = 0; j < d; j++) centres[c * d + j] = data.features[rowOf(chosen) + j] * data.scale
  }
  let distances = new Float64Array(count).fill(Number.POSITIVE_INFINITY)
  for (let c = 0; c < k; c++) {
    const centre = centres.subarray(c * d, (c + 1) * d)
    const trials = seeding === 'greedy' && c > 0 ? greedyTrials(k) : 1
    let best: { chosen: number; sum: number; nearer: typeof distances } | undefined
    for (let trial = 0; trial < trials; trial++) {
      const chosen = nextRow(c, seeding === 'uniform' ? distances.map(Math.sign) : distances, weights, random)
      copy(chosen, c)
      const nearer = new Float64Array(count)
      const known = distancesFrom?.(chosen)
      let sum = 0
      for (let n = 0; n < count; n++) {
        nearer[n] = Math.min(distances[n], known ? known[n] : squaredDistance(data, rowOf(n), centre))
        sum += nearer[n] * (weights?.[n] ?? 1)
      }
      if (best === undefined || sum < best.sum) best = { chosen, sum, nearer }
    }
    copy(best!.chosen, c)
    distances = best!.nearer
  }
  return centres
}

/** @param at - The position of a row's first value */
function squaredDistance({ features, scale }: SeedRows['data'], at: number, centre: F32 | F64): number {
  let sum = 0
  for (let j = 0; j < centre.length; j++) {
    const apart = features[at + j] * scale - centre[j]
    sum += apart * apart
  }
  return sum
}

/**
 * Like {@link seedCentres} with `greedy`, but on the first `count` rows instead of a sample, and by kernels.
 * @param means - Receives the centres
 * @param distances - Room for 2·count numbers, in the segment of the kernels
 */
export function seedOnAllRows({ data, kernels }: MeansRows, count: number, means: LocalMeans, distances: F64, random: Rng): void {
  const { features, scale, width: d } = data
  const [nearest, tried] = [distances.subarray(0, count).fill(Number.POSITIVE_INFINITY), distances.subarray(count, 2 * count)]
  for (let c = 0; c < means.k; c++) {
    const centre = means.centres.subarray(c * d, (c + 1) * d)
    const approach = (row: number, into: F64): number => {
      for (let j = 0; j < d; j++) centre[j] = features[row * d + j] * scale
      return kernels.nearer(features, scale, 0, count, centre, d, into)
    }
    let [best, least] = [random.integer(count), Number.POSITIVE_INFINITY]
    for (let trial = 0; c > 0 && trial < greedyTrials(means.k); trial++) {
      const row = drawRow(nearest, random)
      tried.set(nearest)
      const sum = approach(row, tried)
      if (sum < least) [best, least] = [row, sum]
    }
    approach(best, nearest)
  }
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
