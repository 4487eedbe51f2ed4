/** The first task of the companion blocks its thread until the other workers have run all other tasks. */
import { existsSync, writeFileSync } from 'node:fs'
import { defineInput, defineRoleSystem, Pool, runTasks } from 'tutti/systems'

export const numTasks = 20

export default defineRoleSystem({
  id: 'long-task',
  module: import.meta.url,
  rows: 'none',
  metric: { name: 'done', better: 'higher' },
  /** Without `mark`, the name of a file, the companion throws. */
  input: defineInput<{ mark?: string }>(),
  hasCompanion: () => true,
  roleOf: (rank) => (rank === 0 ? 'leader' : 'worker'),
  roles: {
    *leader(site) {
      const pool = new Pool<number, number>(site)
      const counts = new Int32Array(site.worldSize)
      let left = numTasks
      yield* pool.run({
        next: () => (pool.started < numTasks ? pool.started : undefined),
        done(_, rank) {
          counts[rank]!++
          if (--left === 1) writeFileSync(site.input.mark!, '')
        },
      })
      yield* pool.close()
      return { state: { counts: { shape: [counts.length], values: counts } } }
    },
    *worker(site) {
      const { rank, worldSize, input } = site
      const companion = worldSize - 1
      if (rank !== companion) yield* site.receive(0, companion)
      else if (input.mark === undefined) throw new Error('it is broken')
      yield* runTasks<number, number>(site, function* () {
        if (rank !== companion) return rank
        for (let to = 1; to < companion; to++) yield* site.send(to, 0, new Uint8Array(0))
        while (!existsSync(input.mark!)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5)
        return rank
      })
    },
  },
})
