import { deepStrictEqual } from 'node:assert'
import { defineRoleSystem } from 'tutti/systems'

/** The last blocks do not fit into the staging buffer. */
const cases = [
  [0, 0, 0],
  [2, 0, 5],
  [0, 7, 0],
  [100_001, 1, 40_000],
]

/** Three workers check the result of each collective. */
export default defineRoleSystem({
  id: 'collectives',
  module: import.meta.url,
  metric: { name: 'sum', better: 'higher' },
  statisticLength: () => 3,
  roles: {
    *site(site) {
      const { rank } = site
      for (const lengths of cases) {
        const startOf = (block: number) => lengths.slice(0, block).reduce((sum, length) => sum + length, 0)
        const times = (factor: number) => new Float64Array(startOf(3)).map((_, at) => factor * (at + 1))
        const [start, end] = [startOf(rank), startOf(rank + 1)]
        const [once, own, total] = [times(1), times(rank + 1), times(6)]

        const values = once.slice().fill(-1, 0, start).fill(-1, end)
        yield* site.gatherBlocks(values, lengths)
        deepStrictEqual(values, once)

        const block = new Float64Array(end - start)
        yield* site.sumBlocks(own.slice(), block, lengths)
        deepStrictEqual(block, total.slice(start, end))

        values.set(own)
        yield* site.sumTo(values, 2)
        yield* site.broadcast(values, 2)
        deepStrictEqual(values, total)

        yield* site.min(own)
        deepStrictEqual(own, once)

        const bytes = lengths.map((length, each) => new Uint8Array(length).fill(each + 1))
        deepStrictEqual(yield* site.gather(bytes[rank] as Uint8Array), bytes)
      }
      const ranks = new Int32Array(3).fill(rank)
      yield* site.gatherTo(ranks, 1)
      if (rank === 1) deepStrictEqual(ranks, Int32Array.of(0, 1, 2))
      site.statistic.set([1, 2, 3])
      for (const length of [1, 2]) yield* site.sumStatistic('native', length)
      deepStrictEqual([...site.statistic], [9, 6, 3])
      return { state: { checked: { shape: [1], values: Float64Array.of(yield* site.sumOf(1)) } } }
    },
  },
})
