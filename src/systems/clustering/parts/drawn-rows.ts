/** Samples rows from all workers in proportion to their weights. The sample does not depend on the number of workers. */
import type { I32 } from '../../../base/memory/dtype.ts'
import { u } from '../../../base/rng.ts'
import type { Site } from '../../../engine/roles/role.ts'

/** One worker's part of a sample. */
export interface Drawn {
  /** The positions of these rows in the sample, ascending. */
  readonly places: I32
  /** The row numbers. */
  readonly rows: I32
}

/** Returns a function that finds this worker's part of a sample. `step` selects the sample, and `count` is its size over all workers. */
export function drawing({
  data,
  range,
  blocks,
  rank,
  seed,
}: Pick<Site, 'range' | 'blocks' | 'rank' | 'seed'> & { readonly data: { readonly weight?: Float64Array | undefined } }): (
  step: number,
  count: number,
) => Drawn {
  const own = range.end - range.start
  const weights = data.weight?.subarray(range.start, range.end)
  /** Cumulative weight at the end of each group of rows. */
  const ends = new Float64Array(weights ? Math.ceil(own / groupRows) : 0)
  for (let row = 0, sum = 0; weights && row < own; row++) ends[Math.floor(row / groupRows)] = sum += weights[row]
  const [all, before] = [
    blocks.reduce((sum, { weight }) => sum + weight, 0),
    blocks.slice(0, rank).reduce((sum, { weight }) => sum + weight, 0),
  ]
  const here = blocks[rank].weight
  /** The row whose interval of cumulative weight contains `target`. */
  const rowAt = (target: number): number => {
    if (!weights) return Math.floor(target)
    let [first, last] = [0, ends.length - 1]
    while (first < last) {
      const middle = (first + last) >> 1
      if (ends[middle] > target) last = middle
      else first = middle + 1
    }
    let row = first * groupRows
    for (let sum = (ends[first - 1] ?? 0) + weights[row]; sum <= target && row < own - 1; ) sum += weights[++row]
    return row
  }
  return (step, count) => {
    const places: number[] = []
    const rows: number[] = []
    for (let place = 0; place < count; place++) {
      const target = u(seed, drawStream, step, place) * all - before
      if (target < 0 || target >= here) continue
      places.push(place)
      rows.push(range.start + rowAt(target))
    }
    return { places: Int32Array.from(places), rows: Int32Array.from(rows) }
  }
}

const groupRows = 32

/** The random stream for sampling. */
export const drawStream = 7
