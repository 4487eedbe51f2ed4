import { defineRoleSystem, option } from 'tutti/systems'
import { GridAverage } from '../../../src/engine/roles/grid-average.ts'

/** The initial numbers of a peer. */
export const numbersOf = (rank: number): readonly number[] => Array.from({ length: 7 }, (_, i) => Math.fround(Math.sin(3 * rank + i)))

/** Every peer averages its numbers for `rounds` rounds, or once over all peers, and returns the result. */
export default defineRoleSystem({
  id: 'grid',
  module: import.meta.url,
  rows: 'none',
  metric: { name: 'none', better: 'higher' },
  options: {
    axes: option.integer({ default: 2, min: 1, doc: 'd' }),
    rounds: option.integer({ default: 0, min: 0, doc: 'rounds along one axis each; with 0 the last one, along all' }),
  },
  roles: {
    *peer(site) {
      const { axes, rounds } = site.options
      const x = Float32Array.from(numbersOf(site.rank))
      const average = new GridAverage(site, axes, rounds + 1)
      for (let t = 0; t < Math.max(1, rounds); t++)
        yield* average.average(t, [x.subarray(0, 2), x.subarray(2)], rounds > 0 ? 1 : site.rank + 1)
      const all = yield* site.gather(new Uint8Array(x.buffer))
      const state = Object.fromEntries(all.map((bytes, rank) => [`rank ${rank}`, { shape: [7], values: new Float32Array(bytes.buffer) }]))
      return { state }
    },
  },
})
