/** The passes over all rows that follow the training of an isolation forest. */
import type { Dataset } from '../../data/dataset.ts'
import { denseValues } from '../../data/disk/blocks.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { lazyWeightsOf } from '../../data/rows/lazy-weights.ts'
import { widthOf } from '../../data/sparse.ts'
import { overSplits, type SplitTask } from '../../data/splits/over-splits.ts'
import { forestMeans } from '../../systems/trees/parts/forest.ts'
import { anomalyScores } from '../../systems/trees/parts/isolation.ts'
import type { Tree } from '../../systems/trees/parts/tree.ts'
import { blocksOf } from '../matrix.ts'

interface Counting {
  readonly trees: readonly Tree[]
  readonly samples: number
  /** The lower ends of the bins whose scores are counted one by one. */
  readonly exact: readonly number[]
}

const numBins = 2 ** 12

/** Counts the rows by their negated anomaly score, which is rounded down to its bin. */
export const countScores: SplitTask<Counting, Map<number, number>> = {
  module: import.meta.url,
  name: 'countScores',
  start: (counting) => (split) => {
    const counts = new Map<number, number>()
    for (const { values } of blocksOf(split.rows))
      for (const score of anomalyScores(forestMeans(counting, values, widthOf(split.rows)), counting.samples)) {
        const bin = Math.floor(-score * numBins) / numBins
        const key = counting.exact.includes(bin) ? -score : bin
        counts.set(key, (counts.get(key) ?? 0) + 1)
      }
    return counts
  },
}

/** The scores, or their bins, at some positions of the sorted rows. */
function scoresAt(positions: readonly number[], data: Dataset, counting: Counting): number[] {
  const counts = new Map<number, number>()
  for (const some of overSplits(data, countScores, counting))
    for (const [key, count] of some) counts.set(key, (counts.get(key) ?? 0) + count)
  const keys = Float64Array.from(counts.keys()).sort()
  const ends = keys.map((key) => counts.get(key)!)
  for (let at = 1; at < ends.length; at++) ends[at] += ends[at - 1]
  return positions.map((position) => keys[ends.findIndex((end) => end > position)])
}

/** An exact quantile of the negated anomaly scores, without a list of them. The first of two passes finds its bins. */
export function scoreQuantile({ trees, samples }: Omit<Counting, 'exact'>, data: Dataset, q: number): number {
  const position = (data.rows - 1) * q
  const neighbours = [Math.floor(position), Math.ceil(position)]
  const exact = scoresAt(neighbours, data, { trees, samples, exact: [] })
  const [low, high] = scoresAt(neighbours, data, { trees, samples, exact })
  return low + (high - low) * (position - neighbours[0])
}

/** At most two different weights above 0. */
function differentWeights(blocks: Iterable<ArrayLike<number>>): number[] {
  const found = new Set<number>()
  for (const weights of blocks) for (let at = 0; at < weights.length && found.size < 2; at++) if (weights[at] > 0) found.add(weights[at])
  return [...found]
}

export const compareWeights: SplitTask<undefined, number[]> = {
  module: import.meta.url,
  name: 'compareWeights',
  start: () => (split) => differentWeights(denseValues(split.rows.features)),
}

/** Whether the weights above 0 differ. */
export function areUnequal(weights: ArrayLike<number>): boolean {
  const features = lazyWeightsOf(weights)
  const blocks = features ? overSplits(makeDataset({ name: 'the weights', features }), compareWeights, undefined) : [weights]
  return differentWeights(blocks).length > 1
}
