/** A system with one task, which blocks its thread in short slices for much longer than a broker waits with `heartbeat=1`. */
import { defineRoleSystem, option, serveTasks, TaskQueue } from 'tutti/systems'

function* answer(task: Uint8Array): Generator<void, Uint8Array> {
  const unchanged = new Int32Array(new SharedArrayBuffer(4))
  for (let slice = 0; slice < 300; slice++) {
    Atomics.wait(unchanged, 0, 0, 20)
    yield
  }
  return task
}

export const longTask = defineRoleSystem({
  id: 'long-task',
  module: import.meta.url,
  metric: { name: 'tasks', better: 'higher' },
  options: { broker: option.broker({ doc: 'the broker' }) },
  roleOf: (rank) => (rank === 0 ? 'leader' : 'worker'),
  roles: {
    leader: (site) =>
      TaskQueue.lead(site, site.options.broker, answer, function* (queue) {
        const [reply] = yield* queue.all([Uint8Array.of(7)])
        return { state: { outcome: { shape: [2], values: Int32Array.of(reply![0]!, queue.redelivered) } } }
      }),
    worker: (site) => serveTasks(site, site.options.broker, answer),
  },
})
