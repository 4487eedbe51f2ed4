import { type Planner, rowsOnlySeconds } from './plan.ts'
import { sharesOf } from './stages.ts'

/** Parts of a batch that are under way at once, as gpipe has them unless told otherwise. */
const microBatches = 4

/**
 * The balance of torchgpipe: layers in as many blocks as there are machines, by what they take. With m parts of a batch under way on K machines every tick lasts as long as
 * the slowest block, and there are m + K − 1 of them.
 *
 * @see Kim et al., torchgpipe: on-the-fly pipeline parallelism for training giant models, arXiv 2004.09910, 2020
 */
export const torchgpipe: Planner = (layers, machines) => {
  const { workers, operationsPerS } = machines
  const seconds = layers.map(({ forward, backward }) => (forward + backward) / operationsPerS)
  const ends = blockPartition(seconds, workers)
  const stages = ends.map((end, k) => ({ start: ends[k - 1] ?? 0, end, machines: 1 }))
  const slowest = Math.max(...stages.map(({ start, end }) => sum(seconds.slice(start, end))))
  return {
    layers: sharesOf(layers, stages),
    cost: ((microBatches + workers - 1) * slowest) / microBatches,
    rowsOnlyCost: rowsOnlySeconds(layers, machines),
    unit: 'seconds',
  }
}

/**
 * Parts numbers into runs whose sums differ by no more than the largest number: while they do, one number at a time moves along the row towards the smallest
 * run, from the side of the largest.
 * @returns Where each run ends
 * @see Bárány, Grinberg, Block partitions of sequences, Israel Journal of Mathematics 206, 2015
 */
export function blockPartition(numbers: readonly number[], runs: number): number[] {
  const largest = Math.max(...numbers)
  const ends = Array.from({ length: runs }, (_, k) => (k === runs - 1 ? numbers.length : Math.floor(numbers.length / runs) * (k + 1)))
  const sums = (): number[] => ends.map((end, k) => sum(numbers.slice(ends[k - 1] ?? 0, end)))
  for (;;) {
    const now = sums()
    const [most, least] = [Math.max(...now), Math.min(...now)]
    if (most <= least + largest) return ends
    const p = now.indexOf(most)
    // The smallest run that is closest to the largest.
    const q = now.reduce((best, size, k) => (size === least && (now[best] !== least || Math.abs(k - p) < Math.abs(best - p)) ? k : best), 0)
    if (p < q) ends[q - 1] = ends[q - 1] - 1
    else ends[q] = ends[q] + 1
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0)
}
