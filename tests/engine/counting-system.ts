import { defineRoleSystem, option } from 'tutti/systems'

/** Counts to three and then finishes, however many steps it is given. */
export default defineRoleSystem({
  id: 'counting',
  module: import.meta.url,
  options: { together: option.boolean({ default: true, doc: 'ranks step together; otherwise rank 0 reports and saves' }) },
  metric: { name: 'count', better: 'higher' },
  roles: {
    *site({ rank, firstStep, maxSteps, resumed, options, step, report, save }) {
      const count = Int32Array.from((resumed?.['count']?.values as Int32Array | undefined) ?? [0])
      const state = () => ({ count: { shape: [1], values: count } })
      for (let taken = firstStep; taken < maxSteps;) {
        const own = ++count[0]!
        taken++
        if (options.together) yield* step(own, state)
        else if (rank === 0) {
          report(taken, own)
          yield* save(state)
        }
        if (own >= 3) break
      }
      return { state: state() }
    },
  },
})
