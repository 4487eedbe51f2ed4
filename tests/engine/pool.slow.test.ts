/** A task pool repeats failed tasks, also after a lost worker or an interrupted run. It never repeats a finished task. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { data, fit as run } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import squares, { runsIn } from './pool-system.ts'

const nothing = data.fromArrays({ features: new Float32Array(8), shape: [8, 1], name: 'nothing' })
const right = Float64Array.from({ length: 12 }, (_, n) => n * n)
const crash = [{ rank: 2, kind: 'crash', afterOperations: 9 }] as const

function start() {
  const out = mkdtempSync(join(tmpdir(), 'tutti-pool-'))
  const log = join(out, 'log')
  writeFileSync(log, '')
  return { out, log, spec: { system: squares, data: nothing, workers: 3, timeoutMs: 30_000, input: { log } } }
}

it.each(['virtual', 'threads'] as const)('on %s the tasks of a lost worker run elsewhere', async (fabric) => {
  const { log, spec } = start()
  const { state, summary } = await run({ ...spec, fabric, faults: crash })
  expect(state['squares']!.values).toEqual(right)
  expect(summary.status).toBe('done')
  expect(runsIn(log)[3]).toBeGreaterThan(1)
})

it('a lost worker does not count as a failure of its task', async () => {
  const { log, spec } = start()
  const { state } = await run({ ...spec, fabric: 'threads', systemOptions: { exits: true } })
  expect(state['squares']!.values).toEqual(right)
  expect(runsIn(log)[3]).toBe(3)
})

it.runIf(hasMpi())('on mpi a lost worker ends the run, and a resumed run keeps the finished tasks', async () => {
  const { out, log, spec } = start()
  const lost = run({ ...spec, out, fabric: 'mpi', faults: crash })
  await expect(lost).rejects.toMatchObject({ code: 'PEER_LOST', record: { summary: { checkpoint: join(out, 'checkpoint') } } })
  const before = runsIn(log).reduce((sum, runs) => sum + runs, 0)
  const { state } = await run({ ...spec, out, fabric: 'mpi', resume: out })
  expect(state['squares']!.values).toEqual(right)
  const runs = runsIn(log)
  // Only the tasks in progress on two workers, and the one that fails at first, may run again.
  expect(before).toBeGreaterThan(3)
  expect(runs.reduce((sum, each) => sum + each, 0)).toBeLessThanOrEqual(12 + 2 + 1)
})

it('a stopped search resumes with its earlier decisions', async () => {
  const { out, log, spec } = start()
  const stop = new AbortController()
  const onEvent = (event: { type: string }): void => {
    if (event.type !== 'step') return
    stop.abort()
    writeFileSync(`${log}.go`, '')
  }
  const half = await run({ ...spec, out, fabric: 'threads', systemOptions: { holds: true } }, { signal: stop.signal, onEvent })
  expect(half.summary.status).toBe('interrupted')
  const { state, summary, metrics } = await run({ ...spec, out, fabric: 'threads', systemOptions: { holds: true }, resume: out })
  expect(state['squares']!.values).toEqual(right)
  expect(summary.status).toBe('done')
  expect(metrics.filter(({ kind }) => kind === 'step').map(({ step }) => step)).toEqual([1, 2, 3, 4, 5, 6])
  // The stopped run waited for the tasks in progress.
  expect(runsIn(log).reduce((sum, each) => sum + each, 0)).toBe(12 + 1)
})

it.each([
  ['a task that always fails', { broken: 4 }, 3, /pool: task 4, 4, failed 2 times — it is broken/],
  [
    'a task that waits while no other task runs',
    { waits: true },
    3,
    /pool: the next task waits for others — expected a running task, got none/,
  ],
  ['a pool without workers for its tasks', {}, 1, /pool: no worker runs the tasks — .*use --workers 2/],
])('reports %s with one line', async (_, systemOptions, workers, message) => {
  const { spec } = start()
  const error: Error = await run({ ...spec, workers, fabric: 'virtual', systemOptions }).then(
    () => new Error('the run should have failed'),
    (caught: Error) => caught,
  )
  expect(error.message).toMatch(message)
  expect(error.message).not.toContain('\n')
})
