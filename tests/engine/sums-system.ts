import { defineRoleSystem } from 'tutti/systems'

/** One addend for each of three workers. Their sum, 0 or 1, shows the order of addition. */
const addends = [1e16, 1, -1e16] as const

/** Three workers sum the same addends in three positions: once as an all-reduce, and once with a block for each worker. */
export default defineRoleSystem({
  id: 'sums',
  module: import.meta.url,
  metric: { name: 'sum', better: 'higher' },
  roles: {
    *site({ rank, sum, sumBlocks, gather }) {
      const all = new Float64Array(3).fill(addends[rank] as number)
      const block = new Float64Array(1)
      yield* sumBlocks(all.slice(), block)
      yield* sum(all)
      const blocks = Float64Array.from(yield* gather(new Uint8Array(block.buffer)), (bytes) => new Float64Array(bytes.buffer)[0] as number)
      return { state: { all: { shape: [3], values: all }, blocks: { shape: [3], values: blocks } } }
    },
  },
})
