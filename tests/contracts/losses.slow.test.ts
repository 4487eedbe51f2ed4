import { describe, expect, it } from 'vitest'
import type { FabricName, FaultSpec, LaunchOptions } from '../../src/fabric/index.ts'
import { fabric, hasMpi, rankModule } from './built.ts'
import type { LossesJob, LossesResult } from './losses-rank.ts'
import { releaseExcept, slowSample } from '../slow.ts'

const module = await rankModule('losses-rank.ts')
const tasks = 30
const sum = Array.from({ length: tasks }, (_, task) => task * task).reduce((a, b) => a + b)
const victim = 2

function run(name: FabricName, job: Partial<LossesJob>, options: Partial<LaunchOptions<LossesJob>> = {}) {
  // A busy machine can exceed a short timeout, so only the runs that wait for it get one.
  const timesOut = job.way === 'stuck' || job.forgets || job.longMs || options.faults?.some(({ kind }) => kind === 'hang')
  const common = { fabric: name, workers: 4, module, timeoutMs: timesOut ? 1500 : 20_000, mayLose: true, ...options }
  return fabric.launch<LossesJob, LossesResult>({ ...common, job: { tasks, ...job } })
}

describe('a run that may lose workers', () => {
  const faults = (kind: FaultSpec['kind']): FaultSpec[] => [{ rank: victim, kind, afterOperations: 6 }]
  const ways: [FabricName, string, Partial<LossesJob>, FaultSpec[], string][] = [
    ['virtual', 'crash', { victim }, faults('crash'), 'injected crash'],
    ['virtual', 'throw', { victim, way: 'throw' }, [], 'out of ideas'],
    ['virtual', 'hang', { victim }, faults('hang'), 'no response within 1500 ms'],
    ['threads', 'crash', { victim }, faults('crash'), 'ended early'],
    ['threads', 'throw', { victim, way: 'throw' }, [], 'out of ideas'],
    ['threads', 'exit', { victim, way: 'exit' }, [], 'ended early'],
    ['threads', 'hang', { victim }, faults('hang'), 'no response within 1500 ms'],
    ['threads', 'endless loop', { victim, way: 'stuck' }, [], 'no response within 1500 ms'],
  ]
  it.each(ways)('%s: continues after %s', { timeout: 40_000 }, async (name, _, job, given, reason) => {
    const result = await run(name, job, { faults: given })
    expect(result.error).toBeUndefined()
    expect(result.results).toEqual([{ sum, lost: [victim] }, undefined, undefined, undefined])
    expect(result.lost).toEqual([victim])
    expect(result.rankErrors[victim]?.message).toContain(reason)
    expect(result.rankErrors.filter((error) => error !== undefined)).toHaveLength(1)
  })

  it.each(['virtual', 'threads'] as const)('%s: ends when it loses rank 0', { timeout: 40_000 }, async (name) => {
    const result = await run(name, {}, { faults: [{ rank: 0, kind: 'crash', afterOperations: 6 }] })
    expect(result.error).toMatchObject({ code: 'PEER_LOST', details: { ranks: [0] } })
  })

  it.skipIf(!hasMpi()).each([
    ['mpi', 1],
    ['hybrid', 2],
  ] as const)('%s: fails with a line that names the worker, despite mayLose', { timeout: 40_000 }, async (name, threadsPerProcess) => {
    const result = await run(name, { victim }, { faults: faults('crash'), ...(name === 'hybrid' && { threadsPerProcess }) })
    expect(result.error).toMatchObject({ code: 'PEER_LOST', details: { ranks: [victim] } })
    expect(result.error?.message).toMatch(/^rank 2 lost[^\n]*$/)
  })
})

describe('waiting for messages', () => {
  const fabrics = ['threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const
  it.each(fabrics)('%s: may exceed the timeout while a worker is busy', { ...slowSample(0), timeout: 40_000 }, async (name) => {
    const result = await run(name, { longMs: 4000 }, { mayLose: false, workers: 3 })
    expect(result.error).toBeUndefined()
    expect(result.results[0]).toEqual({ sum, lost: [] })
  })

  it.each(['virtual', ...fabrics] as const)(
    '%s: is a deadlock if all workers wait',
    { ...releaseExcept(0), timeout: 40_000 },
    async (name) => {
      const { error } = await run(name, { forgets: true }, { mayLose: false })
      expect(error).toMatchObject({ code: 'PROTOCOL', details: { ranks: [0, 1, 2, 3] } })
      expect(error?.message).toMatch(
        /deadlock: all workers are waiting.*rank 0 waits for message with tag 4.*rank 1 waits for message with tag 2,3 from 0/,
      )
    },
  )
})
