import { defineRoleSystem } from 'tutti/systems'

/** Learns nothing. Rank 0 reports a score that rises by 0.1 in every step. */
export default defineRoleSystem({
  id: 'judged',
  module: import.meta.url,
  learns: 'network',
  metric: { name: 'loss', better: 'lower' },
  roles: {
    *site({ step, firstStep }) {
      let n = firstStep + 1
      while (yield* step(1, undefined, { split: 'test', metric: n / 10 })) n++
      return { state: {} }
    },
  },
})
