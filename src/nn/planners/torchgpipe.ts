import { sumOf } from '../../base/sums.ts'
import { type Planner, rowsOnlySeconds, sharesOf } from './plan.ts'

/** The number of micro-batches, which is the default of gpipe. */
const microBatches = 4

/**
 * The balancing of torchgpipe splits the layers into one block per machine, by their computation time. With m micro-batches on K machines,
 * a step has m + K − 1 ticks, and each tick lasts as long as the slowest block.
 *
 * @see Kim et al., torchgpipe: on-the-fly pipeline parallelism for training giant models, arXiv 2004.09910, 2020
 */
export const torchgpipe: Planner = (layers, machines) => {
  const { workers, operationsPerS } = machines
  const seconds = layers.map(({ forward, backward }) => (forward + backward) / operationsPerS)
  const ends = blockPartition(seconds, workers)
  const stages = ends.map((end, k) => ({ start: ends[k - 1] ?? 0, end, machines: 1 }))
  const slowest = Math.max(...stages.map(({ start, end }) => sumOf(seconds.slice(start, end))))
  return {
    layers: sharesOf(layers, stages),
    cost: ((microBatches + workers - 1) * slowest) / microBatches,
    rowsOnlyCost: rowsOnlySeconds(layers, machines),
    unit: 'seconds',
  }
}

/**
 * Partitions a sequence into blocks whose sums differ by at most the largest number. While they differ by more, the smallest block takes
 * one number from its neighbour on the side of the largest block.
 * @returns The end of each block
 * @see Bárány, Grinberg, Block partitions of sequences, Israel Journal of Mathematics 206, 2015
 */
export function blockPartition(numbers: readonly number[], runs: number): number[] {
  const largest = Math.max(...numbers)
  const ends = Array.from({ length: runs }, (_, k) => (k === runs - 1 ? numbers.length : Math.floor(numbers.length / runs) * (k + 1)))
  const sums = (): number[] => ends.map((end, k) => sumOf(numbers.slice(ends[k - 1] ?? 0, end)))
  for (;;) {
    const now = sums()
    const [most, least] = [Math.max(...now), Math.min(...now)]
    if (most <= least + largest) return ends
    const p = now.indexOf(most)
    // Of the smallest blocks, take the one nearest to the largest block.
    const q = now.reduce((best, size, k) => (size === least && (now[best] !== least || Math.abs(k - p) < Math.abs(best - p)) ? k : best), 0)
    if (p < q) ends[q - 1] = ends[q - 1] - 1
    else ends[q] = ends[q] + 1
  }
}
