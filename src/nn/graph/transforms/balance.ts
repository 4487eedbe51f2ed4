import { ConfigError } from '../../../base/errors.ts'
import type { Graph } from '../graph.ts'
import { blocksOf } from './blocks.ts'

/** The factor by which the slowest stage may become slower in exchange for less traffic. */
const slack = 1.1

/**
 * Chooses where to cut a training graph into stages. It minimises the time of the slowest stage or boundary. Among cuts that are almost as
 * fast, it takes the one with the least traffic. Both steps use dynamic programming on the counted operations and bytes:
 *
 *   A(j, k) = min over i < j of  max(A(i, k − 1), 2·a_i / bandwidth, T(i … j))
 *
 * If several workers share the first stage, its time T includes the all-reduce of its gradients.
 *
 * @param operationsPerByte - Operations computed in the time needed to send one byte (default: 20, as for 20 GFLOP/s and 1 GB/s)
 * @param first - The number of workers that share the first stage (default: 1), and the rows of a batch that they split
 * @returns The first layer of each stage except the first, as `cut` expects them
 * @throws {ConfigError} CONFIG if there are fewer layers than stages
 * @see Narayanan et al., PipeDream: generalized pipeline parallelism for DNN training, SOSP 2019, section 3.1
 */
export function balance(graph: Graph, stages: number, operationsPerByte = 20, first = { replicas: 1, rows: 1 }): string[] {
  // Counting the gradients of filters would move the stages, and so change the results of pipelines.
  const blocks = blocksOf(graph, 'convFilterGradient')
  if (blocks.length < stages) {
    throw new ConfigError(
      `stages: the model has ${blocks.length} layers that compute with weights — expected at most as many stages, got ${stages} (choose fewer workers)`,
      { unfitWorkers: stages },
    )
  }
  const sums = [0]
  const weights = [0]
  for (const [n, { forward, backward, parameters }] of blocks.entries()) {
    sums.push(sums[n] + forward + backward)
    weights.push(weights[n] + parameters)
  }
  // The time to send one sample across the boundary before a block in both directions, measured in operations.
  const crossing = blocks.map(({ read }, n) => (n === 0 ? 0 : 2 * 4 * read * operationsPerByte))
  // Each replica sends 2(R − 1)/R of the gradients once per batch.
  const perWeight = (2 * 4 * (1 - 1 / first.replicas) * operationsPerByte) / first.rows
  const slowest = (i: number, j: number, stage: number): number =>
    stage === 0 ? sums[j] / first.replicas + perWeight * weights[j] : Math.max(sums[j] - sums[i], crossing[i])
  const { value: best } = cheapest(blocks.length, stages, (before, i, j, stage) => Math.max(before, slowest(i, j, stage)))
  const { starts } = cheapest(blocks.length, stages, (before, i, j, stage) =>
    slowest(i, j, stage) > slack * best ? Number.POSITIVE_INFINITY : before + crossing[i],
  )
  return starts.slice(1).map((start) => blocks[start].name)
}

/** The cheapest split of `length` items into `parts` ranges. `price` extends the cost so far by the range from `i` to `j` − 1. */
function cheapest(length: number, parts: number, price: (before: number, i: number, j: number, part: number) => number) {
  type Way = { readonly value: number; readonly starts: readonly number[] }
  let ways: readonly Way[] = Array.from({ length: length + 1 }, (_, j) => ({ value: j === 0 ? 0 : Number.POSITIVE_INFINITY, starts: [] }))
  for (let part = 0; part < parts; part++) {
    ways = ways.map((_, j) => {
      let way: Way = { value: Number.POSITIVE_INFINITY, starts: [] }
      for (let i = 0; i < j; i++) {
        const { value: before, starts } = ways[i]
        const value = price(before, i, j, part)
        if (value < way.value) way = { value, starts: [...starts, i] }
      }
      return way
    })
  }
  return ways[length]
}
