import { describe, expect, it } from 'vitest'
import { type SyntheticOptions, syntheticRecord } from '../../../../tests/compare/synthetic-record.ts'
import { type RunRow, summarizeRun } from '../../../engine/records/summary.ts'
import { systems } from '../../../systems/index.ts'
import { loadCase } from '../../compare/case-workload.ts'
import { groupCases } from '../../compare/verdict/case.ts'
import { textOf } from '../../publish/section.ts'
import { workersOf } from '../entries.ts'
import { Results } from '../experiments/experiment.ts'
import type { Missing } from '../part-file.ts'
import { identityOf, partsOf } from '../parts.ts'
import { pairOf } from './ground.ts'
import { homeSection } from './home-table.ts'
import { homeBaselines, homeGrounds } from './index.ts'

it('gives each parallel system exactly one home ground', () => {
  const parallel = Object.values(systems).flatMap((system) => (workersOf(system) > 1 ? [system.id] : []))
  expect(homeGrounds.flatMap((ground) => ground.systems).toSorted()).toEqual(parallel.toSorted())
  expect(new Set(homeGrounds.map(({ id }) => id)).size).toBe(homeGrounds.length)
})

it('finds the baseline of a run in its part', () => {
  const { cases } = partsOf('standard').find(({ name }) => name === 'home-replicas')!
  const [baseline] = homeBaselines(cases.find(({ system, seed }) => system === 'natc' && seed === 2)!)
  expect(baseline).toMatchObject({ system: 'bsp', seed: 2, workers: 8 })
  expect(cases.map(identityOf)).toContain(identityOf(baseline!))
})

it('gives an owner only its own rows', async () => {
  const oneOwner = { owners: 6, partition: { kind: 'byLabel', shardsPerWorker: 1 } } as const
  const { data } = await loadCase('boosting/waveform', { rows: 600, oneOwner }, undefined)
  expect(data.rows).toBe(100)
  expect(new Set(data.target!.values).size).toBeLessThan(3)
})

describe('a row of the table', () => {
  type Side = (seed: number) => Partial<RunRow> & Pick<SyntheticOptions, 'finalMetric'>
  const pairFor = (system: string) => pairOf(homeGrounds.find((ground) => ground.systems.includes(system))!, system)

  /** The gain, the measure and the cause. */
  function rowOf(id: string, own: Side, baseline: Side = () => ({}), missing: Missing[] = []): string[] | undefined {
    const rows = pairFor(id).flatMap(({ system, group, fabric }, side) =>
      [1, 2, 3].map((seed) => {
        const { finalMetric = 0.9, ...changes } = [own, baseline][side]!(seed)
        const record = syntheticRecord({ system, seed, finalMetric, paradigm: fabric === 'virtual' ? 'virtual' : 'solo' })
        return { ...summarizeRun(record), group, trainSeconds: 11.5, ...changes }
      }),
    )
    const [section] = homeSection(new Results(groupCases(rows), missing, 0.2, 2))
    return section?.tables[0]?.rows[0]?.slice(3).map(textOf)
  }

  it('needs a larger gain if it is simulated', () => {
    expect(rowOf('bsp', () => ({ trainSeconds: 10 }))).toEqual(['1.15 ×', 'time, measured'])
    expect(rowOf('asp', () => ({ trainSeconds: 10 }))).toEqual(['1.15 ×', 'time, simulated', expect.stringMatching(/communicate or wait/)])
  })

  it('is undecided if the seeds disagree', () => {
    const row = rowOf('bsp', (seed) => ({ trainSeconds: seed === 1 ? 14 : 5 }))
    expect(row).toEqual([expect.stringMatching(/× \?$/), 'time, measured', 'It is undecided, because the seeds disagree.'])
  })

  it('gains no time with a worse model, or without reaching the target', () => {
    expect(rowOf('asp', () => ({ trainSeconds: 1, finalMetric: 0.8 }))).toEqual([
      '–',
      'time, simulated',
      expect.stringMatching(/^It scores/),
    ])
    const rarely: Side = (seed) => ({ reach: 0.85, finalMetric: seed === 1 ? 0.9 : 0.8 })
    expect(rowOf('natc', rarely, () => ({ reach: 0.85 }))![2]).toMatch(/^It reached the target in 1 of 3 runs/)
  })

  it('compares errors, also if the owners have different numbers of rows', () => {
    const alone: Side = (seed) => ({ rows: 100 * seed, finalMetric: 1 - 0.1 * 2 ** seed })
    expect(rowOf('fl-fedavg', () => ({}), alone)).toEqual(['4.00 ×', 'error, counted'])
  })

  it('stays if a run was refused, and waits for a postponed one', () => {
    const refused = { ...pairFor('bsp')[0], reason: 'no dataset' }
    expect(rowOf('bsp', () => ({}), undefined, [refused])).toEqual(['–', 'time', 'no dataset'])
    expect(rowOf('bsp', () => ({}), undefined, [{ ...refused, isPostponed: true }])).toBeUndefined()
  })
})
