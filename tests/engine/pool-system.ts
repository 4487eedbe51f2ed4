import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { defineInput, defineRoleSystem, option, Pool, runTasks } from 'tutti/systems'

/** How often each task was run, over all runs that wrote to this file. */
export function runsIn(log: string): number[] {
  const runs: number[] = []
  for (const line of readFileSync(log, 'utf8').split('\n').filter(Boolean)) runs[Number(line)] = (runs[Number(line)] ?? 0) + 1
  return runs
}

/** Tasks that square their number. Task 3 fails the first time, and task `broken` always. Every execution adds a line to the file `log`. */
export default defineRoleSystem({
  id: 'squares',
  module: import.meta.url,
  options: {
    tasks: option.integer({ default: 12, min: 1, doc: 'tasks' }),
    broken: option.integer({ default: -1, doc: 'task that always fails' }),
    holds: option.boolean({ default: false, doc: 'all tasks but the first wait until the file `log.go` exists' }),
    exits: option.boolean({ default: false, doc: 'the task that fails at first ends its rank when it runs again' }),
    waits: option.boolean({ default: false, doc: 'the next task waits for one that never comes' }),
  },
  input: defineInput<{ readonly log: string }>(),
  metric: { name: 'done', better: 'higher' },
  mayLose: true,
  roleOf: (rank) => (rank === 0 ? 'leader' : 'worker'),
  roles: {
    *leader(site) {
      const { tasks, waits } = site.options
      const pool = new Pool<number, number>(site)
      let [next, done] = [0, 0]
      if (waits) yield* pool.run({ next: () => 'wait', done: () => undefined })
      // The first half runs as a search, which could decide based on earlier results. The second half runs as a list.
      const half = Math.floor(tasks / 2)
      const squares = new Float64Array(tasks)
      const goesOn = yield* pool.run({
        next: () => (next < half ? next++ : undefined),
        done(task, result) {
          squares[task] = result
          site.report(++done, done)
        },
      })
      const rest = goesOn ? yield* pool.all(Array.from({ length: tasks - half }, (_, n) => half + n)) : undefined
      squares.set(rest ?? [], half)
      yield* pool.close()
      return { state: { squares: { shape: [tasks], values: squares } } }
    },
    *worker(site) {
      const { options } = site
      yield* runTasks<number, number>(site, (n) => {
        const { log } = site.input
        appendFileSync(log, `${n}\n`)
        while (options.holds && n > 0 && !existsSync(`${log}.go`)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)
        if (n === options.broken) throw new Error('it is broken')
        if (n === 3 && runsIn(log)[n] === 1) throw new Error('it fails at first')
        if (n === 3 && options.exits && runsIn(log)[n] === 2) process.exit()
        return n * n
      })
    },
  },
})
