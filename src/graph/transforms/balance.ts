import { ConfigError } from '../../errors.ts'
import type { Graph } from '../graph.ts'
import { blocksOf } from './blocks.ts'

/** How much slower the slowest stage may be for the sake of fewer bytes. */
const slack = 1.1

/**
 * Where to cut a training graph into stages: the slowest of them, and the slowest boundary, should take as little time as can be; of the
 * cuts that are about as good, the one over which least travels. Both are found by dynamic programming over counted operations and bytes:
 *
 *   A(j, k) = min over i < j of  max(A(i, k − 1), 2·a_i / bandwidth, T(i … j))
 *
 * @param ranksOf - Ranks that share the rows of a stage (default 1)
 * @param operationsPerByte - How much is computed while one byte travels (default 20: 20 billion operations and a gigabyte a second)
 * @returns The layer that each stage but the first begins with, as `cut` takes them
 * @throws {ConfigError} CONFIG when there are fewer layers than stages
 * @see Narayanan et al., PipeDream: generalized pipeline parallelism for DNN training, SOSP 2019, section 3.1
 */
export function balance(graph: Graph, stages: number, operationsPerByte = 20, ranksOf = (_stage: number): number => 1): string[] {
  const blocks = blocksOf(graph)
  if (blocks.length < stages) {
    throw new ConfigError(
      `stages: the model has ${blocks.length} layers that compute with weights — expected at most as many stages, got ${stages} (choose fewer workers)`,
      { unfitWorkers: stages },
    )
  }
  const sums = [0]
  for (const { forward, backward } of blocks) sums.push((sums.at(-1) as number) + forward + backward)
  // Operations in the time in which one sample crosses the boundary before a block, both ways.
  const crossing = blocks.map(({ read }, n) => (n === 0 ? 0 : 2 * 4 * read * operationsPerByte))
  const slowest = (i: number, j: number, stage: number): number => Math.max((sums[j] - sums[i]) / ranksOf(stage), crossing[i])
  const { value: best } = cheapest(blocks.length, stages, (before, i, j, stage) => Math.max(before, slowest(i, j, stage)))
  const { starts } = cheapest(blocks.length, stages, (before, i, j, stage) =>
    slowest(i, j, stage) > slack * best ? Number.POSITIVE_INFINITY : before + crossing[i],
  )
  return starts.slice(1).map((start) => blocks[start].name)
}

/** The cheapest way to part `length` things into `parts` runs; `price` is that of the parts so far and one more, from `i` to before `j`. */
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
