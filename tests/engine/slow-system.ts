import { cpuSeconds } from '../../dist/base/cpu-clock.js'
import { defineRoleSystem, option } from 'tutti/systems'
import { lostTag } from '../../src/fabric/communicator.ts'

/**
 * Rank 1 computes for `ms` in every step, and the others do not. Everybody writes to rank 0, which notes who was first. No role states what its computing costs.
 */
export default defineRoleSystem({
  id: 'slow',
  module: import.meta.url,
  rows: 'none',
  metric: { name: 'steps', better: 'higher' },
  options: { ms: option.number({ default: 0, min: 0, doc: 'that rank 1 computes in a step' }) },
  roles: {
    *site({ rank, worldSize, options, send, receive, step }) {
      const order: number[] = []
      for (let n = 1, goesOn = true; goesOn; n++) {
        compute(rank === 1 ? options.ms : 0)
        yield* send(0, 1, new Uint8Array(1000 * ((rank + n) % worldSize)))
        if (rank === 0) for (let writer = 0; writer < worldSize; writer++) order.push((yield* receive(1)).from)
        goesOn = yield* step(n)
      }
      return { state: { order: { shape: [order.length], values: Int32Array.from(order) } } }
    },
  },
})

function compute(ms: number): void {
  const end = cpuSeconds() + ms / 1000
  while (cpuSeconds() < end);
}

/** The workers compute for 20 ms each, one after the other. No role calls `step` or states a cost. */
export const relay = defineRoleSystem({
  id: 'relay',
  module: import.meta.url,
  rows: 'none',
  metric: { name: 'steps', better: 'higher' },
  roles: {
    *site({ rank, worldSize, send, receive, report }) {
      if (rank > 0) yield* receive(1)
      compute(20)
      yield* send((rank + 1) % worldSize, 1, new Uint8Array(0))
      if (rank > 0) return
      yield* receive(1)
      report(1, 1)
    },
  },
})

/** Rank 1 computes for 50 ms before it answers. Rank 0 waits for the answer or the loss, and warns of a loss. */
export const errand = defineRoleSystem({
  id: 'errand',
  module: import.meta.url,
  rows: 'none',
  mayLose: true,
  metric: { name: 'steps', better: 'higher' },
  options: { states: option.boolean({ default: false, doc: 'state the cost instead of computing' }) },
  roles: {
    *site({ rank, options, advance, send, receive, lost }) {
      if (rank === 1) {
        if (options.states) advance(0.05)
        else compute(50)
        return yield* send(0, 1, new Uint8Array(0))
      }
      yield* receive([1, lostTag])
      if (lost.has(1)) process.emitWarning('errand: no answer', 'TuttiWarning')
    },
  },
})
