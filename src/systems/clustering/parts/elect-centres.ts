import type { LocalMeans } from './local-means.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { Consensus } from '../../../engine/roles/consensus.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'

/** A positive minimum, so that a row can still be drawn if every row is already a centre. */
const leastDistance = 1e-30

/** The squared distance of each of a worker's rows from the nearest centre so far. */
export const layOutElection = (ownRows: number, allocate: Allocate) => ({ distances: allocate('float64', ownRows, 'distances') })

/**
 * Elects k rows of all workers as centres, by min-consensus. Every row draws −ln U / w, and the least number wins, so a row wins with a
 * probability proportional to w.
 * @param seeding - `k-means++`: w is the squared distance from the earlier centres. `random`: w is 1, except for these centres.
 * @param uniform - Draws U for a position in `data`, and the number of a centre
 */
export function* electCentres(
  { data, range, width: d, memory, kernels }: Site<ReturnType<typeof layOutElection>>,
  all: Consensus,
  { centres, k }: LocalMeans,
  seeding: 'k-means++' | 'random',
  uniform: (row: number, centre: number) => number,
): Task {
  const distances = memory.distances.subarray(0, range.end - range.start).fill(Number.POSITIVE_INFINITY)
  for (let c = 0; c < k; c++) {
    if (c > 0) kernels.nearer(data.features, data.scale, range.start, range.end, centres.subarray((c - 1) * d, c * d), d, distances)
    const drawn = new Float64Array(1 + d).fill(Number.POSITIVE_INFINITY) // [−ln U / w | row]
    for (let i = 0, row = range.start; row < range.end; i++, row++) {
      const weight = c === 0 || seeding === 'random' ? Math.sign(distances[i]) : distances[i]
      const e = -Math.log(uniform(row, c)) / Math.max(weight, leastDistance)
      if (e < drawn[0]) drawn.set([e, ...Array.from(data.features.subarray(row * d, (row + 1) * d), (value) => value * data.scale)])
    }
    yield* all.least(drawn)
    centres.set(drawn.subarray(1), c * d)
  }
}
