import { describe, expect, it } from 'vitest'
import { slow } from '../../../tests/slow.ts'
import { syntheticRecord } from '../../../tests/compare/synthetic-record.ts'
import { type RunRow, summarizeRun } from '../../engine/records/summary.ts'
import { upgraded } from '../../stored/format.ts'
import { partFormat } from '../../stored/suite.ts'
import { systems } from '../../systems/index.ts'
import { timeToScore } from '../compare/verdict/case.ts'
import { conditionsOf } from '../publish/conditions.ts'
import { changesBetween } from './changes.ts'
import { baselineOf, standardEntries, tableGroup } from './entries.ts'
import { experiments } from './experiments/index.ts'
import { type PartFile, readParts, slim } from './part-file.ts'
import { partsOf } from './parts.ts'
import { buildSuiteReport } from './report.ts'

describe('the preset standard', () => {
  const parts = partsOf('standard')
  const inTable = (name?: string) =>
    parts.filter((part) => (name ?? part.name) === part.name).flatMap(({ cases }) => cases.filter(({ group }) => group === tableGroup))

  it('has a row for every system, with at least three seeds', () => {
    const seedsOf = (id: string) => new Set(inTable().flatMap(({ system, seed }) => (system === id ? [seed] : []))).size
    expect(Object.keys(systems).filter((id) => seedsOf(id) < (id.startsWith('rl-') ? 10 : 3))).toEqual([])
  })

  it('repeats the baseline of a system in each of its parts', () => {
    for (const { name } of parts) {
      const has = (system: string, workload: string) =>
        inTable(name).some((one) => one.system === system && one.workload === workload && one.workers === 1)
      const entries = standardEntries().filter(({ system, workload }) =>
        inTable(name).some((one) => one.system === system.id && one.workload === workload),
      )
      expect(entries.filter((entry) => !has(baselineOf(entry).id, entry.workload))).toEqual([])
    }
  })

  it('runs all cases of a seed before the next one, each time in another order', () => {
    const cases = inTable('classical')
    expect(cases.map(({ seed }) => seed)).toEqual(cases.map(({ seed }) => seed).toSorted())
    const [first, second] = [2, 3].map((seed) => cases.filter((one) => one.seed === seed).map(({ system }) => system))
    expect(first).not.toEqual(second)
    expect(first!.toSorted()).toEqual(second!.toSorted())
  })

  it('stops LeNet-5 at its target after the first seed, and runs processes with one seed', () => {
    const stopOf = (name: string, id: string) => inTable(name).find(({ system }) => system === id)!.until?.metric
    expect([stopOf('lenet-1', 'bsp'), stopOf('lenet-2', 'bsp')]).toEqual([undefined, 0.987])
    expect(new Set(inTable().flatMap(({ fabric, seed }) => (fabric === 'mpi' ? [seed] : [])))).toEqual(new Set([1]))
  })

  it('asks no asynchronous system to stop at a score, which it would refuse', () => {
    const stopping = parts.flatMap(({ cases }) => cases.filter(({ until }) => until?.metric !== undefined))
    expect(stopping.filter(({ system }) => /^(asp|ssp|downpour|easgd-async|eamsgd)$/.test(system as string))).toEqual([])
  })

  it('races the agents with a replay buffer against rl-dqn', () => {
    const rivals = ['rl-apex', 'rl-gorila', 'rl-acme', 'rl-a3c'].map(
      (id) => baselineOf({ system: systems[id]!, workload: 'rl/cart-pole' }).id,
    )
    expect(rivals).toEqual(['rl-dqn', 'rl-dqn', 'rl-dqn', 'rl-ppo'])
  })

  it('has one worker in every experiment, except where a worker is lost', () => {
    const without = experiments.filter(({ cases }) => cases?.(1).every(({ workers }) => workers > 1))
    expect(without.map(({ id }) => id)).toEqual(['faults'])
  })

  it('has eleven experiments', () => {
    expect(experiments.map(({ id }) => id).join(' ')).toBe(
      'rows network straggler memory faults sync scaling hybrid ensembles partition actors',
    )
  })
})

/** The experiment `sync`, in which two workers take `ratio` times as long as one for the smallest batch. */
function syncPart(ratio: number, fields: Partial<RunRow> = {}, part: Partial<PartFile> = {}): PartFile {
  const rows = [1, 2, 3].flatMap((seed) =>
    (['solo', 'parallel'] as const).map((paradigm) => {
      const row = summarizeRun(syntheticRecord({ paradigm, seed, workload: 'mlp/mnist', globalBatchSize: 2, rows: 200 }))
      return { ...row, group: 'sync: 1 rows', trainSeconds: paradigm === 'solo' ? 1 : ratio, ...fields }
    }),
  )
  return { form: 'tutti-suite', version: 1, preset: 'standard', part: 'sync', tutti: '1.0.0', machines: [], missing: [], rows, ...part }
}

describe('an experiment', () => {
  const answerOf = (part: PartFile, id = 'sync') => buildSuiteReport([part]).answers.find((answer) => answer.id === id)!
  const lacking = { group: 'sync: 8 rows', workload: 'mlp/mnist', system: 'bsp', fabric: 'threads', workers: 2 } as const

  it.each([1, 30])('has no verdict if it has a known flaw: compression takes %i s', (seconds) => {
    const run = (system: string, link: string, trainSeconds: number): RunRow => ({
      ...summarizeRun(syntheticRecord({ system, paradigm: 'virtual' })),
      group: `network: ${link}`,
      trainSeconds,
    })
    const compressed = ['topk', 'natc'].map((system) => run(system, '100 Mbit/s', seconds))
    const rows = [run('bsp', '1 Gbit/s', 3), run('bsp', '100 Mbit/s', 15), ...compressed]
    expect(answerOf(upgraded(partFormat, syncPart(1, {}, { rows }), ''), 'network')).toMatchObject({
      outcome: 'unclear',
      sentence: expect.stringMatching(/15.0 s at 100 Mbit.*two defects of tutti/),
    })
  })

  it('is confirmed or refuted by its runs, and names their basis', () => {
    expect(answerOf(syncPart(2))).toMatchObject({ outcome: 'confirmed', sentence: expect.stringMatching(/0\.50 × .*\(measured\)\.$/) })
    expect(answerOf(syncPart(0.6)).outcome).toBe('refuted')
  })

  it('is unclear on a noisy machine, with runs left to do, and in the preset smoke', () => {
    const waiting = [{ ...lacking, reason: 'it has not run yet', isPostponed: true }]
    const parts = [syncPart(2, { slowdown: 1.5 }), syncPart(2, {}, { missing: waiting }), syncPart(2, {}, { preset: 'smoke' })]
    expect(parts.map((part) => answerOf(part).outcome)).toEqual(['unclear', 'unclear', 'unclear'])
  })

  it('is not decided by a run that failed', () => {
    const part = syncPart(0.1)
    const rows = part.rows.with(1, { ...part.rows[1]!, status: 'failed', error: { code: 'MEMORY', message: '', details: {} } })
    expect(answerOf({ ...part, rows })).toMatchObject({ outcome: 'unclear', sentence: 'A run of bsp failed with MEMORY.' })
  })

  it('gives the reason if its runs cannot run on the machine', () => {
    const part = syncPart(2, {}, { missing: [{ ...lacking, group: 'memory: two hosts', reason: 'namespaces need root' }] })
    expect(answerOf(part, 'memory')).toMatchObject({ outcome: 'unclear', sentence: 'Some of its runs are missing: namespaces need root.' })
  })
})

describe('a report of two versions', () => {
  const syncOf = (...parts: PartFile[]) => {
    const { answers, sections, source } = buildSuiteReport(parts)
    const { tables } = sections.find(({ name }) => name === 'sync')!
    const shown = tables.map(({ name, runs }) => `${name}: ${runs.length} runs, ${conditionsOf(runs, source).split(';')[0]}`)
    return { ...answers.find(({ id }) => id === 'sync'), shown }
  }

  it('gives each its own tables, and judges the newer one', () => {
    expect(syncOf(syncPart(2), syncPart(0.6, {}, { version: 2 }))).toMatchObject({
      outcome: 'refuted',
      version: 2,
      shown: ['sync: 6 runs, Suite 2 (standard)', 'sync-suite-1: 6 runs, Suite 1 (standard)'],
    })
  })

  it('keeps the old verdict until all its runs were measured again', () => {
    const missing = [{ ...syncPart(1).rows[0]!, fabric: 'threads' as const, reason: 'it has not run yet', isPostponed: true }]
    expect(syncOf(syncPart(2), syncPart(0.6, {}, { version: 2, missing }))).toMatchObject({ outcome: 'confirmed', version: 1 })
  })
})

it('lists changed bytes, but no changed times', () => {
  expect(changesBetween([syncPart(1)], [syncPart(2)])).toEqual({ changes: [], notCompared: [] })
  const { changes } = changesBetween([syncPart(1)], [syncPart(1, { bytesPerStep: 7 }, { version: 2 })])
  expect(changes.map(({ what, after }) => [what, after])).toContainEqual(['bytes per step', '7 B'])
})

it('does not compare runs on other rows, and says so', () => {
  const { changes, notCompared } = changesBetween([syncPart(1)], [syncPart(1, { bytesPerStep: 7, rows: 400 }, { version: 2 })])
  expect([changes.length, notCompared.length]).toEqual([0, 2])
})

it('thins a long curve without changing the time to its target', () => {
  const row = summarizeRun(syntheticRecord({ evaluations: 700, firstMetric: 0.5, finalMetric: 0.99, options: { reach: 0.9 } }))
  expect(slim(row).curve.length).toBeLessThan(70)
  expect(timeToScore(slim(row), 0.9)).toBe(timeToScore(row, 0.9))
})

it.each([
  [0.1, 'as the baseline'],
  [0.2, 'differs from the baseline'],
])('compares the figure %d of a single seed with the same seed of the baseline', (figure, expected) => {
  const run = (paradigm: 'solo' | 'distributed', seed: number, finalMetric: number): RunRow => {
    const { score: _, ...row } = summarizeRun(syntheticRecord({ system: 'treeshap', workload: 'explain/waveform', paradigm, seed }))
    return { ...row, group: tableGroup, finalMetric }
  }
  const rows = [run('solo', 1, 0.1), run('solo', 2, 0.2), run('solo', 3, 0.3), run('distributed', 1, figure)]
  const { tables } = buildSuiteReport([syncPart(1, {}, { version: 2, part: 'classical', rows })]).sections.find(
    ({ name }) => name === 'systems',
  )!
  expect(tables[0]!.rows[1]).toContain(expected)
})

it('calls a model the same only if it is that of the baseline', slow, () => {
  const { tables } = buildSuiteReport(readParts(['benchmarks/suite'])).sections.find(({ name }) => name === 'systems')!
  const same = tables.flatMap(({ rows }) => rows.map((cells) => JSON.stringify(cells))).filter((row) => row.includes('same model'))
  const isSame = (id: string) => same.some((row) => row.includes(`"${id}"`))
  expect(['bsp', 'km-lloyd', 'km-minibatch', 'fl-fedprox'].filter(isSame)).toEqual(['bsp', 'km-lloyd'])
})
