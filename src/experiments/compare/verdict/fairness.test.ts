import { describe, expect, it } from 'vitest'
import { syntheticRecord, type SyntheticOptions } from '../../../../tests/compare/synthetic-record.ts'
import type { RunRecord, RunSummary } from '../../../engine/records/record.ts'
import { buildReport } from '../report/write-report.ts'

function report(...records: RunRecord[]) {
  const { html, results } = buildReport(records, '')
  const { verdicts, ...of } = results.cases[0]!
  return { ...of, html, warnings: results.warnings.join('\n'), cost: verdicts[0]!, scalability: verdicts[1]!, accuracy: verdicts[2]! }
}

function run(system: string, options: SyntheticOptions = {}, summary: Partial<RunSummary> = {}): RunRecord {
  const record = syntheticRecord({ system, paradigm: 'parallel', ...options })
  return { ...record, summary: { ...record.summary, ...summary } }
}

/** A classical run with a training error. Without `accuracy`, it is a record of an earlier version. */
function classical(system: string, error: number, accuracy?: number, options: SyntheticOptions = {}): RunRecord {
  const scored = accuracy === undefined ? {} : ({ score: { name: 'accuracy', better: 'higher', on: 'test', value: accuracy } } as const)
  const record = run(system, { metric: { name: 'error', better: 'lower' }, finalMetric: error, ...options }, scored)
  const { globalBatchSize: _, ...config } = record.config
  return { ...record, config, metrics: record.metrics.map((row) => ({ ...row, split: 'train' })) }
}

describe('scores', () => {
  it('ranks the test score, and keeps the objective in its released field', () => {
    const { accuracy, cells, metric, html } = report(classical('a', 0.474, 0.85), classical('b', 0.152, 0.81))
    expect(accuracy).toMatchObject({ outcome: 'wins', leaders: ['a'], values: { a: { metric: 0.85 }, b: { metric: 0.81 } } })
    expect(metric.name).toBe('error')
    expect(cells[0]?.finalMetric?.median).toBeCloseTo(0.474)
    expect(html).toContain('test accuracy against time')
  })

  it('does not rank the objectives in old records', () => {
    const { accuracy, html } = report(classical('a', 0.474), classical('b', 0.152))
    expect(accuracy.outcome).toBe('not measured')
    expect(html).toContain('self-reported error 0.47')
  })

  it('compares whole runs of classical systems, also with one worker', () => {
    const many = classical('many', 0, 0.8, { paradigm: 'solo', epochs: 30, stepSeconds: 0.01 })
    const one = classical('one', 0, 0.8, { paradigm: 'solo', epochs: 1, stepSeconds: 0.1 })
    const { cost, cells } = report(many, one)
    expect(cost).toMatchObject({ outcome: 'wins', leaders: ['one'] })
    expect(cells[0]?.speedup).toBeCloseTo(1 / 3)
  })
})

describe('seeds', () => {
  const seeds = (system: string, scores: number[], stepSeconds: number) =>
    scores.map((finalMetric, seed) => run(system, { seed, finalMetric, stepSeconds, firstMetric: 0.5, options: { reach: 0.9 } }))
  const lucky = seeds('lucky', [0.99, 0.6, 0.6], 0.001)
  const steady = seeds('steady', [0.95, 0.95, 0.95], 0.1)

  it('prefers more reached targets to a shorter time', () => {
    const { cost, cells } = report(...lucky, ...steady)
    expect(cost).toMatchObject({ outcome: 'wins', leaders: ['steady'] })
    expect(cost.sentences).toContain('lucky: 1 of 3 reached 90.00 %.')
    expect(cells.map(({ reached }) => reached)).toEqual([1, 3])
  })

  it('lets no single lucky seed win', () => {
    expect(report(...lucky, ...seeds('never', [0.6, 0.6, 0.6], 0.1)).cost.outcome).toBe('unclear')
    const { accuracy, warnings } = report(...seeds('diverges', [Number.NaN, Number.NaN, 0.99], 0.1), ...steady)
    expect(accuracy).toMatchObject({ outcome: 'unclear', leaders: ['diverges', 'steady'] })
    expect(warnings).toContain('the score of its model is NaN')
  })

  it('represents a system by the configuration that reaches the target first, and highlights that time', () => {
    const toTarget = (system: string, firstMetric: number, finalMetric: number, stepSeconds: number) =>
      run(system, { firstMetric, finalMetric, stepSeconds, systemOptions: { firstMetric }, options: { reach: 0.9 } })
    const { cost, html } = report(toTarget('a', 0.5, 0.901, 0.1), toTarget('a', 0.95, 0.99, 0.11), toTarget('b', 0.5, 0.901, 0.07))
    expect(cost).toMatchObject({ outcome: 'wins', leaders: ['a'] })
    expect(html).toMatch(/Train time to target<\/th>\s*<td class="best">/)
    expect(html).not.toMatch(/Train time<\/th>\s*<td class="best">/)
  })

  it('lets no configuration that often fails represent its system, or be fastest in total', () => {
    const ending = (system: string, stepSeconds: number, second: RunSummary['status'] = 'done') =>
      (['done', second] as const).map((status, seed) => run(system, { seed, stepSeconds, systemOptions: { stepSeconds } }, { status }))
    const { cost } = report(...ending('a', 0.01, 'failed'), ...ending('a', 0.1), ...ending('b', 0.3), ...ending('c', 0.01, 'failed'))
    expect(cost).toMatchObject({ outcome: 'wins', leaders: ['a'] })
    expect(cost.sentences.join()).not.toContain('c is fastest')
  })

  it('compares the modes with one system, even if it misses the target in one of them', () => {
    const missed = run('steady', { paradigm: 'distributed', finalMetric: 0.6, firstMetric: 0.5 })
    const { cost } = report(...steady, missed, run('other', { paradigm: 'distributed', finalMetric: 0.99, stepSeconds: 0.001 }))
    expect(cost.leaders).toEqual(['parallel'])
  })

  it('warns of single runs, short runs and a busy machine', () => {
    expect(report(...lucky, ...steady).warnings).toBe('')
    const { warnings, html } = report(run('a', {}, { idleCores: 1 }), run('b', {}, { idleCores: 1.9, trainSeconds: 0 }))
    expect(warnings).toMatch(/2 configurations had only a single run.*\n.*busy .* 1 of 2 runs.*\n1 run trained for less than 0.2 s/)
    expect(html).toContain('The machine was busy')
    expect(html).not.toMatch(/NaN|Infinity|∞/)
  })
})

describe('conditions', () => {
  it('compares slowed runs', () => {
    const options = { faults: [{ rank: 1, kind: 'slow', factor: 3 }] }
    const slowed = [run('bsp', { options, stepSeconds: 0.06 }), run('asp', { options, stepSeconds: 0.03 })]
    const { cost, cells } = report(...slowed)
    expect(cost).toMatchObject({ outcome: 'wins', leaders: ['asp'] })
    expect(cells[0]).toMatchObject({ finished: 1, label: 'asp · threads × 2 · rank 1 slowed 3 ×' })
    expect(Object.keys(report(...slowed, run('bsp')).cost.values)).toEqual(['asp', 'bsp', 'bsp slowed'])
  })

  it('names the network', () => {
    const options = { network: { latencyMs: 1, bandwidthBytesPerS: 12.5e6 } }
    expect(report(run('bsp', { paradigm: 'distributed', options })).cells[0]?.label).toBe('bsp · mpi × 2 · 1 ms and 100 Mbit/s')
  })

  it('compares simulated times only with each other', () => {
    const simulated = (workers: number, trainSeconds: number) =>
      run('bsp', { paradigm: 'virtual', threadsPerProcess: workers }, { trainSeconds, samplesPerSecond: 1 / trainSeconds })
    const { cost, cells, scalability } = report(run('solo', { paradigm: 'solo' }), simulated(1, 900), simulated(4, 300))
    expect(cells.map(({ speedup }) => speedup)).toEqual([1, 1, 3])
    expect(cost.values).toMatchObject({ solo: { seconds: 900 }, bsp: { seconds: 300 } })
    expect(scalability.values['bsp']?.['efficiency']).toBeCloseTo(0.75)
  })
})
