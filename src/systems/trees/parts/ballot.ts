/**
 * One worker's part in voting for the columns whose histograms are summed.
 * @see Meng et al., A communication-efficient parallel algorithm for decision tree, NIPS 2016
 */
import { numBins } from '../../../base/kernels/trees.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { findSplit, type SearchedColumns, type SearchLimits } from './find-split.ts'
import { type OwnLeaf, type PairRows, totalOf } from './grow-pairs.ts'

/** The length of one column's histogram. */
const columnLength = 2 * numBins

/** The histograms of the elected columns: `packed` has all of them, and the other arrays have those that this worker searches. */
export interface BallotMemory {
  readonly packed: I32
  readonly histogram: I32
  readonly counts: I32
  readonly used: I32
}

/** Allocates the arrays for at most `elected` columns. */
export function layOutBallot(elected: number, worldSize: number, allocate: Allocate): BallotMemory {
  const block = Math.ceil(elected / worldSize)
  return {
    packed: allocate('int32', block * worldSize * columnLength, 'elected histograms'),
    histogram: allocate('int32', block * columnLength, 'sums of elected histograms'),
    counts: allocate('int32', block * columnLength, 'sums of elected row counts'),
    used: allocate('int32', block, 'numbers of elected bins'),
  }
}

type Columns = Pick<PairRows, 'kernels' | 'own' | 'kinds'>

/** Votes, counts the votes, and selects the histograms of the winners. Features that share a column count as one. */
export class Ballot {
  /** The number of votes of a worker, k. */
  readonly votes: number
  /** The arrays, cut to the number of columns that are elected. */
  readonly memory: BallotMemory
  readonly #site: Pick<Site, 'rank' | 'worldSize'>
  readonly #columns: Columns
  readonly #singles: readonly SearchedColumns[]
  readonly #scores: Float64Array
  readonly #order: Int32Array
  readonly #owners: Int32Array

  constructor(site: Pick<Site, 'rank' | 'worldSize'>, columns: Columns, votes: number, memory: BallotMemory) {
    const { used, alone, owners } = columns.own
    this.votes = Math.min(votes, used.length)
    const block = Math.ceil(Math.min(2 * votes, used.length) / site.worldSize)
    this.memory = {
      packed: memory.packed.subarray(0, block * site.worldSize * columnLength),
      histogram: memory.histogram.subarray(0, block * columnLength),
      counts: memory.counts.subarray(0, block * columnLength),
      used: memory.used.subarray(0, block),
    }
    this.#site = site
    this.#columns = columns
    this.#singles = Array.from(used, (_, c) => ({
      used: used.subarray(c, c + 1),
      alone: Number(c < alone),
      owners: owners.subarray(c * numBins),
    }))
    this.#scores = new Float64Array(used.length)
    this.#order = Int32Array.from(used.keys())
    this.#owners = new Int32Array(block * numBins)
  }

  /** Writes the k columns that split this worker's rows of the leaf best, plus 1. Without a gain, a vote stays 0. */
  vote({ histogram, ofRows: [start, end], bounds, slot }: OwnLeaf, limits: SearchLimits, into: Int32Array): void {
    const { kernels, kinds } = this.#columns
    const p = this.#site.worldSize
    const [gradient, hessian] = totalOf(histogram)
    const leaf = { slot, gradient, hessian, count: end - start, bounds }
    const ownLimits = { ...limits, leastHessian: limits.leastHessian / p }
    for (const [c, column] of this.#singles.entries())
      this.#scores[c] = findSplit(kernels, histogram.subarray(c * columnLength), column, leaf, ownLimits, kinds).gain
    for (const [place, c] of this.#highest(this.votes).entries()) into[place] = this.#scores[c] > 0 ? c + 1 : 0
  }

  /** The 2k columns with the most votes, in ascending order. If the votes tie, the column with the better places wins. */
  winners(votesOfRanks: Int32Array): Int32Array {
    const scores = this.#scores.fill(0)
    for (const [at, vote] of votesOfRanks.entries()) if (vote > 0) scores[vote - 1] += votesOfRanks.length - (at % this.votes)
    return this.#highest(2 * this.votes).sort()
  }

  /** Copies the histograms of the winners into one array, which has an equal block for each worker. */
  pack(histogram: I32, winners: Int32Array): I32 {
    const { packed } = this.memory
    for (const [at, c] of winners.entries()) packed.set(histogram.subarray(c * columnLength, (c + 1) * columnLength), at * columnLength)
    return packed.fill(0, winners.length * columnLength)
  }

  /** The winners in this worker's block. */
  ownColumns(winners: Int32Array): SearchedColumns {
    const { used, alone, owners } = this.#columns.own
    const block = this.memory.used.length
    const own = winners.subarray(this.#site.rank * block, (this.#site.rank + 1) * block)
    for (const [at, c] of own.entries()) {
      this.memory.used[at] = used[c]
      this.#owners.set(owners.subarray(c * numBins, (c + 1) * numBins), at * numBins)
    }
    return { used: this.memory.used.subarray(0, own.length), alone: own.filter((c) => c < alone).length, owners: this.#owners }
  }

  #highest(count: number): Int32Array {
    const scores = this.#scores
    return this.#order.sort((a, b) => scores[b] - scores[a] || a - b).subarray(0, count)
  }
}
