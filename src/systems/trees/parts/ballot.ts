/**
 * One worker's part in voting for the columns whose histograms are summed. Features that share a column count as one.
 * @see Meng et al., A communication-efficient parallel algorithm for decision tree, NIPS 2016
 */
import { columnLength, nodeWords, type PairGrower } from '../../../base/kernels/pair-grower.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import type { Task } from '../../../engine/roles/role.ts'
import type { GbtSite } from './pair-site.ts'

/** Returns a function that elects columns for a node, and searches this worker's part of them. With `hasCounts`, it also sums row counts. */
export function ballotOf(site: GbtSite, grower: PairGrower): (node: number, hasCounts: boolean) => Task {
  const { rank, worldSize } = site
  const { wasm, at } = grower
  const { scratch, counts } = grower.memory
  const numColumns = grower.get('numColumns')
  const k = Math.min(site.options.votes, numColumns)
  const block = Math.ceil(Math.min(2 * k, numColumns) / worldSize)
  const [packed, summed] = [new Int32Array(block * worldSize * columnLength), new Int32Array(block * columnLength)]
  const votes = new Int32Array(k * worldSize)
  const scores = new Float64Array(scratch.buffer, scratch.byteOffset, numColumns)
  const order = Int32Array.from(scores.keys())
  const highest = (count: number): I32 => order.sort((a, b) => scores[b] - scores[a] || a - b).subarray(0, count)
  const column = (histogram: I32, c: number): I32 => histogram.subarray(c * columnLength, (c + 1) * columnLength)
  const ownOf = (winners: I32): I32 => winners.subarray(rank * block, (rank + 1) * block)

  function* sumColumns(winners: I32, histogram: I32, into: I32): Task {
    for (const [i, c] of winners.entries()) column(packed, i).set(column(histogram, c))
    yield* site.sumBlocks(packed, summed)
    for (const [i, c] of ownOf(winners).entries()) column(into, c).set(column(summed, i))
  }

  return function* (node, hasCounts) {
    // A vote is one of the k columns that split this worker's rows best, plus 1. Without a gain, it stays 0.
    wasm.scorePairColumns(at, node, scores.byteOffset)
    votes.fill(0)
    for (const [place, c] of highest(k).entries()) votes[rank * k + place] = scores[c] > 0 ? c + 1 : 0
    yield* site.sum(votes)
    // If the votes tie, the column with the better places wins.
    scores.fill(0)
    for (const [i, vote] of votes.entries()) if (vote > 0) scores[vote - 1] += votes.length - (i % k)
    const winners = highest(2 * k).sort()
    yield* sumColumns(winners, grower.view(grower.view(node)[nodeWords.histogram], numColumns * columnLength), scratch)
    if (hasCounts) yield* sumColumns(winners, counts, counts)
    for (const c of ownOf(winners)) wasm.searchPairs(at, node, scratch.byteOffset, hasCounts ? counts.byteOffset : 0, c, c + 1)
  }
}
