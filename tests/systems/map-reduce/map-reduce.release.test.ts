/** MapReduce gives the same outputs with any number of workers, after failed tasks, and whenever workers are lost. */
import { describe, expect, it } from 'vitest'
import { fit as runSystem } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { mapReduceBytes } from '../map-reduce-bytes.ts'
import lists, { keys, rounds, splits } from './map-reduce-system.ts'
import { messageBytes } from '../traffic.ts'

const spec = { system: lists, fabric: 'virtual', workers: 4 } as const
const right = Int32Array.from({ length: rounds * keys * splits }, (_, at) => 10 * (at % splits) + Math.floor(at / (keys * splits)))
const crash = (rank: number, afterOperations: number) => ({ rank, kind: 'crash', afterOperations }) as const

it.each([1, 2, 4])('%i workers reduce the pairs in the order of the splits, and repeat failed tasks', async (workers) => {
  const { state } = await runSystem({ ...spec, workers, systemOptions: { fails: 'at first' } })
  expect(state['values']!.values).toEqual(right)
  expect(state['started']!.values[0]).toBeGreaterThan(rounds * splits)
  expect(state['started']!.values[1]).toBeGreaterThan(rounds * 4)
})

it('sends the bytes of its formula, and keeps pinned splits on their workers', async () => {
  const run = await runSystem({ ...spec, workers: 5, systemOptions: { pinned: true } })
  const job = { splits, partitions: 4, broadcast: 4, pairs: 9 * keys * splits, outputs: keys * (12 + 4 * splits) }
  expect(messageBytes(run)).toBe(mapReduceBytes(5, [job, job]))
  expect(run.state['repeats']!.values[0]).toBe(splits)
})

it('gives the same outputs whenever two workers are lost', async () => {
  let [most, bothPhases] = [0, 0]
  for (let after = 1; after < 50; after += 3) {
    const faults = [crash(1, after), crash(3, 1 + ((7 * after) % 40))]
    const { state } = await runSystem({ ...spec, faults, systemOptions: { pinned: after % 2 === 0 } })
    expect(state['values']!.values).toEqual(right)
    const [maps = 0, reduces = 0] = state['started']!.values
    most = Math.max(most, maps)
    if (maps > rounds * splits && reduces > rounds * 4) bothPhases++
  }
  // Two lost workers interrupt at most two map tasks, so finished ones have run again.
  expect(most).toBeGreaterThan(rounds * splits + 2)
  expect(bothPhases, 'runs that repeated a map task and a reduce task').toBeGreaterThan(0)
})

describe('a large broadcast', () => {
  const systemOptions = { padding: 50_000 }

  it('leaves the master once, and each other worker at most twice', async () => {
    const { state, traffic } = await runSystem({ ...spec, workers: 12, systemOptions })
    expect(state['values']!.values).toEqual(right)
    const copies = Array.from({ length: 12 }, () => 0)
    for (const { from, bytes } of traffic.links) copies[from]! += Math.floor(bytes / systemOptions.padding) / rounds
    expect([copies[0], Math.max(...copies)]).toEqual([1, 2])
  })

  it('arrives whenever two workers that relay it are lost', async () => {
    for (let after = 1; after < 9; after++) {
      const faults = [crash(7, after), crash(6, 1 + ((3 * after) % 8))]
      expect((await runSystem({ ...spec, workers: 8, systemOptions, faults })).state['values']!.values).toEqual(right)
    }
  })
})

it.runIf(hasMpi())('runs on mpi', async () => {
  expect((await runSystem({ ...spec, workers: 3, fabric: 'mpi' })).state['values']!.values).toEqual(right)
})

it.each([
  [{ systemOptions: { fails: 'always' } }, /list: map task 2 failed 5 times — it is broken$/],
  [{ systemOptions: { fails: 'always' }, workers: 1 }, /list: map task 2 failed 5 times — it is broken$/],
  [{ systemOptions: { fails: 'finally' } }, /lists: the input is wrong$/],
  [{ workers: 2, faults: [crash(1, 3)] }, /list: no worker is left/],
])('reports %j in one line', async (options, message) => {
  await expect(runSystem({ ...spec, ...options })).rejects.toThrow(message)
})

describe('backup tasks', () => {
  const hang = (rank: number, afterOperations: number) => ({ rank, kind: 'hang', afterOperations }) as const
  // The broadcast is larger than the outbox.
  const systemOptions = { backups: true, padding: 1_500_000 }

  it('finish long before the simulated timeout, whenever one worker hangs and another is lost', async () => {
    for (let after = 1; after < 70; after += 7) {
      const { state, summary } = await runSystem({ ...spec, systemOptions, timeoutMs: 1e6, faults: [hang(1, after), crash(3, 75 - after)] })
      expect(state['values']!.values).toEqual(right)
      expect(summary.trainSeconds).toBeLessThan(500)
    }
  })

  it('ignore the late answers of a slow worker', async () => {
    const faults = [{ rank: 1, kind: 'slow', afterOperations: 0, factor: 10 }] as const
    const { state } = await runSystem({ ...spec, faults, systemOptions: { backups: true } })
    expect(state['values']!.values).toEqual(right)
    expect(state['started']!.values[0]).toBeGreaterThan(rounds * splits)
  })

  it('repeat failed tasks, and need three workers', async () => {
    const run = (fails: string, workers = 3) => runSystem({ ...spec, workers, systemOptions: { backups: true, fails } })
    expect((await run('at first')).state['values']!.values).toEqual(right)
    await expect(run('always')).rejects.toThrow('map task 2 failed 5 times')
    await expect(run('never', 2)).rejects.toThrow('backups: too few workers')
  })

  it.each(hasMpi() ? (['threads', 'mpi'] as const) : (['threads'] as const))('leave stragglers behind on %s', async (fabric) => {
    const { state, ranks } = await runSystem({ ...spec, fabric, faults: [hang(1, 3)], systemOptions: { ...systemOptions, stuck: 2 } })
    expect(state['values']!.values).toEqual(right)
    expect(ranks.map(({ error }) => /until the end of the run/.test(error?.message ?? ''))).toEqual([false, true, true, false])
  })
})
