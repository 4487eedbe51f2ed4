/** Samples rows from all workers in proportion to their weights. The sample does not depend on the number of workers. */
import type { I32 } from '../../../base/memory/dtype.ts'
import { word } from '../../../base/rng.ts'
import type { Site } from '../../../engine/roles/role.ts'

/** One worker's part of a sample. The next sample overwrites it. */
export interface Drawn {
  /** The positions of these rows in the sample, ascending. */
  readonly places: I32
  /** The row numbers. */
  readonly rows: I32
}

/** The random words of a sample of `count` rows. `Kernels.philox` computes the same ones faster. */
export const sampleWords = (seed: number, step: number, count: number): I32 =>
  new Int32Array(count).map((_, place) => word(seed, drawStream, step, place))

type DrawingSite = Pick<Site, 'range' | 'blocks' | 'rank'> & { readonly data: { readonly weight?: Float64Array | undefined } }

/** Returns a function that finds this worker's part of a sample, from one random word for each row of the whole sample. */
export function drawing({ data, range, blocks, rank }: DrawingSite): (words: I32) => Drawn {
  const own = range.end - range.start
  const weights = data.weight?.subarray(range.start, range.end)
  /** Cumulative weight at the end of each group of rows. */
  const ends = new Float64Array(weights ? Math.ceil(own / groupRows) : 0)
  for (let row = 0, sum = 0; weights && row < own; row++) ends[Math.floor(row / groupRows)] = sum += weights[row]
  const all = blocks.reduce((sum, { weight }) => sum + weight, 0)
  const before = blocks.slice(0, rank).reduce((sum, { weight }) => sum + weight, 0)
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
    for (let sum = (ends[first - 1] ?? 0) + weights[row]; sum <= target && row < own - 1;) sum += weights[++row]
    return row
  }
  let [places, rows] = [new Int32Array(0), new Int32Array(0)]
  const targetOf = (word: number): number => ((word >>> 0) + 0.5) * 2 ** -32 * all - before
  return (words) => {
    if (places.length < words.length) [places, rows] = [words.slice(), words.slice()]
    let count = 0
    for (let place = 0; place < words.length; place++) {
      const target = targetOf(words[place])
      places[count] = place
      // With several workers, a branch would often be mispredicted.
      count += +(target >= 0) & +(target < here)
    }
    for (let i = 0; i < count; i++) rows[i] = range.start + rowAt(targetOf(words[places[i]]))
    return { places: places.subarray(0, count), rows: rows.subarray(0, count) }
  }
}

const groupRows = 32

/** The random stream for sampling. */
export const drawStream = 7
