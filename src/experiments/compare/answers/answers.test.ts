import { describe, expect, it } from 'vitest'
import { syntheticRecord, type SyntheticOptions } from '../../../../tests/compare/synthetic-record.ts'
import { type RunRow, summarizeRun } from '../../../engine/records/summary.ts'
import { textOf } from '../../publish/section.ts'
import { cellColours } from '../report/cell-colours.ts'
import { groupCases } from '../verdict/case.ts'
import { answersOf } from './answers.ts'
import { race, raceEntry, standingsOf, timeOf } from './standing.ts'

/** Three seeds of a run that takes `seconds`, and whose accuracy rises evenly from 0.9 to `score`. */
function runs(
  seconds: number,
  options: SyntheticOptions,
  { score = 0.98, ...fields }: Partial<Omit<RunRow, 'score'>> & { score?: number } = {},
) {
  return [1, 2, 3].map((seed): RunRow => {
    const row = summarizeRun(syntheticRecord({ paradigm: 'parallel', ...options, seed, finalMetric: score }))
    const trainSeconds = seconds * (1 + seed / 1000)
    const curve = [0, 1].map((at) => ({ time: at * trainSeconds, epoch: at, step: at * row.steps, metric: at ? score : 0.9 }))
    return { ...row, trainSeconds, totalSeconds: trainSeconds + 1, curve, ...fields }
  })
}

const sentencesOf = (rows: RunRow[], name: string) => answersOf(groupCases(rows)).find((section) => section.name === name)?.sentences
const pair = (...rows: RunRow[][]) => standingsOf(groupCases(rows.flat())[0]!) as Parameters<typeof race>

describe('the crossover', () => {
  const sweep = (...ratios: number[]) =>
    ratios.flatMap((ratio, at) => {
      const rows = 1000 * 100 ** at
      return [...runs(10, { paradigm: 'solo', rows }), ...runs(10 / ratio, { rows })]
    })

  it('is interpolated on logarithmic axes', () => {
    expect(sentencesOf(sweep(0.5, 2), 'rows')![0]).toContain('beats solo above about 10,000 rows; with the start')
  })

  it('counts only a lead that lasts up to the most rows', () => {
    expect(sentencesOf(sweep(2, 0.5, 2), 'rows')![0]).toContain('above about 1.00 M rows')
    expect(sentencesOf(sweep(2, 0.9), 'rows')![0]).toContain('at no size up to 100,000 rows')
  })
})

describe('a race', () => {
  it('counts a missed target as an infinite time', () => {
    const [steady, lucky] = pair(
      runs(10, { system: 'a' }, { reach: 0.94 }),
      runs(1, { system: 'b' }, { reach: 0.94 }).map((run, at) => (at ? { ...run, curve: run.curve.slice(0, 1) } : run)),
    )
    expect(timeOf(steady).value).toBeCloseTo(5.01)
    expect(timeOf(lucky).value).toBe(Number.POSITIVE_INFINITY)
    expect(race(steady, lucky).outcome).toBe('faster')
    expect(textOf(raceEntry(race(steady, lucky))!)).toMatch(/^0\..* \?$/)
  })

  it.each([
    ['short runs', 0.1, {}],
    ['a slowed machine', 10, { slowdown: 1.3 }],
    ['workers that share cores', 10, { ranksPerHost: 4 }],
  ])('is not decided by %s', (_, seconds, fields) => {
    const found = race(...pair(runs(seconds / 2, { system: 'a' }, fields), runs(seconds, { system: 'b' })))
    expect(found).toMatchObject({ speedup: expect.closeTo(2), outcome: 'unclear' })
  })

  it('leaves noisy seeds out of its ratio, and needs two others', () => {
    const disturbed = (count: number) =>
      runs(5, { system: 'a' }).map((run, at) => (at < count ? { ...run, slowdown: 2, trainSeconds: 20 } : run))
    expect(race(...pair(disturbed(1), runs(10, { system: 'b' })))).toMatchObject({ speedup: expect.closeTo(2), outcome: 'faster' })
    expect(race(...pair(disturbed(2), runs(10, { system: 'b' }))).outcome).toBe('unclear')
  })

  it('counts only the evaluations before the target in the total time', () => {
    const [halfway] = pair(runs(10, {}, { reach: 0.94, totalSeconds: 15.02, otherSeconds: 4 }))
    expect(timeOf(halfway, 'total').value).toBeCloseTo(1 + 5.01 + 2)
  })

  it('never divides a simulated time by a measured one', () => {
    expect(race(...pair(runs(1, {}), runs(10, { paradigm: 'virtual' }))).speedup).toBeNaN()
  })

  it('is not decided within the error of the simulator', () => {
    const [a, b] = pair(runs(10, { system: 'a', paradigm: 'virtual' }), runs(11.5, { system: 'b', paradigm: 'virtual' }))
    expect([0.1, 0.2].map((error) => race(a, b, { error }).outcome)).toEqual(['faster', 'unclear'])
  })

  it('has its own winner for slowed runs, and tells the settings of a system apart', () => {
    const variant = (staleness: number) => ({ reach: 0.94, variant: `ssp:staleness=${staleness}`, systemOptions: { staleness } })
    const slowed = { slowed: 'rank 1 slowed 3 ×', faulty: true }
    const rows = [
      ...runs(2, { system: 'ssp' }, variant(1)),
      ...runs(4, { system: 'ssp' }, variant(8)),
      ...runs(12, { system: 'ssp' }, { ...variant(1), ...slowed }),
      ...runs(6, { system: 'ssp' }, { ...variant(8), ...slowed }),
    ]
    expect(sentencesOf(rows, 'target')).toEqual([
      'lenet-5/mnist: ssp:staleness=1 (1.00 s) reaches accuracy 94.00 % first; next is ssp:staleness=8 (2.00 s).',
      'lenet-5/mnist, rank 1 slowed 3 ×: ssp:staleness=8 (3.01 s) reaches accuracy 94.00 % first; next is ssp:staleness=1 (6.01 s).',
    ])
  })
})

describe('a fault that never happened', () => {
  it('does not count as survived', () => {
    const record = syntheticRecord({ paradigm: 'parallel', options: { faults: [{ rank: 1, kind: 'crash', afterOperations: 1e9 }] } })
    const rows = [summarizeRun({ ...record, ranks: record.ranks.map((rank) => ({ ...rank, operations: 50 })) })]
    expect(sentencesOf(rows, 'faults')).toEqual(['The worker ended before its fault was due: bsp on threads.'])
  })
})

describe('colours', () => {
  it('differ between all systems, and stay the same in every case', () => {
    const systems = Array.from({ length: 40 }, (_, at) => `system-${at + 10}`)
    const rows = ['a', 'b'].flatMap((workload) => systems.flatMap((system) => runs(1, { system, workload }).slice(0, 1)))
    const colours = cellColours(groupCases(rows))
    expect(new Set(colours.slice(0, 40)).size).toBe(40)
    expect(colours.slice(40)).toEqual(colours.slice(0, 40))
  })
})
