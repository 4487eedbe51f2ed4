/**
 * Follows many nearest-neighbour chains at once, so that the workers synchronise once for many searches. No choice depends on the number of
 * workers. A merge never brings a cluster nearer to a third one, so the result of a search holds until one of its two clusters merges.
 */
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import { permutation } from '../../../base/rng.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { type Merges, requireMeasured } from './dendrogram.ts'
import type { BatchLinks } from './linkages.ts'

const mostChains = 128

/** One chain needs at most three searches for each merge. Chains that meet waste searches, so fewer of them run above this number. */
const searchesPerMerge = 3.25

/** The nearest neighbours that all workers know. */
class Neighbours {
  readonly nearest: I32
  readonly distances: F64
  /** The last round in which each cluster was searched, and in which it merged. Rounds count from 1. */
  readonly searchedIn: I32
  readonly mergedIn: I32
  readonly #visitedIn: I32
  /** The clusters from which chains start, the last one first. They are shuffled, because the chains of sorted rows would soon meet. */
  readonly #starts: number[]
  readonly isGone: Uint8Array

  constructor(count: number) {
    this.nearest = new Int32Array(count)
    this.distances = new Float64Array(count)
    this.searchedIn = new Int32Array(count)
    this.mergedIn = new Int32Array(count)
    this.#visitedIn = new Int32Array(count)
    this.#starts = Array.from(permutation(1, 0, count))
    this.isGone = new Uint8Array(count)
  }

  isKnown(cluster: number): boolean {
    return this.searchedIn[cluster] > Math.max(this.mergedIn[cluster], this.mergedIn[this.nearest[cluster]])
  }

  /** The first clusters of up to `count` chains. */
  starts(count: number): number[] {
    const starts: number[] = []
    while (starts.length < count && this.#starts.length > 0) {
      const cluster = this.#starts.pop()!
      if (!this.isGone[cluster]) starts.push(cluster)
    }
    this.#starts.push(...starts.toReversed())
    return starts
  }

  /**
   * The end of a chain: a cluster that needs a search, or one whose neighbour has no nearer cluster. It is −1 if the chain meets another
   * one of the same `walk`, which is a number above 0.
   */
  endOf(start: number, walk: number): number {
    for (let cluster = start; this.#visitedIn[cluster] !== walk; cluster = this.nearest[cluster]) {
      this.#visitedIn[cluster] = walk
      const next = this.nearest[cluster]
      if (!this.isKnown(cluster) || (this.isKnown(next) && this.distances[next] >= this.distances[cluster])) return cluster
    }
    return -1
  }
}

/** In each round, the workers search for the ends of all chains, and merge those that are reciprocal nearest neighbours. */
export function* followManyChains({ min }: Pick<Site, 'min'>, links: BatchLinks, merges: Merges): Task {
  const known = new Neighbours(merges.distances.length + 1)
  const [own, least, keys] = [new Float64Array(mostChains), new Float64Array(mostChains), new Int32Array(mostChains)]
  for (let round = 1, merged = 0, searched = 0; merged < merges.distances.length; round++) {
    const spare = searchesPerMerge * (merged + 2 * mostChains) - searched
    const starts = known.starts(Math.max(1, Math.min(mostChains, spare >> 1)))
    const ends = starts.map((start) => known.endOf(start, 2 * round)).filter((end) => end >= 0 && !known.isKnown(end))
    searched += ends.length

    links.search(ends, own, keys)
    least.set(own)
    yield* min(least.subarray(0, ends.length))
    for (let at = 0; at < ends.length; at++) if (own[at] > least[at]) keys[at] = 2 ** 31 - 1
    yield* min(keys.subarray(0, ends.length))
    for (const [at, end] of ends.entries()) {
      requireMeasured(least[at])
      known.nearest[end] = keys[at] ^ end
      known.distances[end] = least[at]
      known.searchedIn[end] = round
    }

    for (const start of starts) {
      const end = known.endOf(start, 2 * round + 1)
      if (end < 0 || !known.isKnown(end)) continue
      const [gone, kept] = [Math.min(end, known.nearest[end]), Math.max(end, known.nearest[end])]
      links.merge(gone, kept)
      known.isGone[gone] = 1
      known.mergedIn[gone] = known.mergedIn[kept] = round
      merges.rows.set([gone, kept], 2 * merged)
      merges.distances[merged++] = known.distances[end]
    }
  }
}
