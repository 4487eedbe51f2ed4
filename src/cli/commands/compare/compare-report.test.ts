import { describe, expect, it } from 'vitest'
import { defaultComparison, presetRuns } from '../../../../tests/compare/synthetic-comparison.ts'
import { syntheticRecord } from '../../../../tests/compare/synthetic-record.ts'
import { buildReport } from '../../../experiments/compare/report/write-report.ts'
import { wrapText } from '../../terminal/table.ts'
import { formatComparison } from './compare-report.ts'
import { formatPreset } from './preset-summary.ts'

const paths = { reportPath: 'runs/x/report.html', resultsPath: 'runs/x/results.json' }
const virtual = syntheticRecord({ id: 'v', paradigm: 'virtual' })

describe('formatComparison', () => {
  const skipped = ['lenet-5/mnist', 'kmeans/mnist'].map((workload) => ({ workload, paradigm: 'hybrid', reason: 'needs 4 cores' }) as const)
  const text = formatComparison(buildReport([...defaultComparison(), virtual], 'x').results, paths, skipped)
  const line = (start: RegExp): string => text.split('\n').find((one) => start.test(one)) ?? ''

  it('shows training time and total time, and marks simulated figures', () => {
    expect(line(/^workload/)).toMatch(/train time\s+total time\s+rows\/s/)
    expect(line(/^lenet-5\/mnist .* solo /)).toMatch(/accuracy 98\.\d\d % +26\.\d s +2\d\.\d s/)
    expect(line(/ virtual ×4/)).toMatch(/ ~[\d.]+ s .* ~[\d,]+ /)
    expect(text).toContain('~ simulated')
  })

  it('starts with the answers, and has one line for each dimension', () => {
    expect(text).toMatch(/^From how many rows on/)
    expect(text.match(/^(Cost|Scalability|Accuracy|Communication|Memory|A lost worker) /gm)).toHaveLength(6)
  })

  it('compares the numbers of workers if there is only one system', () => {
    const { results } = buildReport([virtual, syntheticRecord({ paradigm: 'virtual', threadsPerProcess: 2, stepSeconds: 0.1 })], '')
    expect(formatComparison(results, paths).replaceAll(/\s+/g, ' ')).toMatch(/The winner, bsp on 4 workers .* as fast as bsp on 2 workers/)
  })

  it('shows the bytes of the busiest worker, if there are more than two', () => {
    const { results } = buildReport([virtual], '')
    const rows = results.rows.map((row) => ({ ...row, busiestWorkerBytes: 777 }))
    expect(formatComparison({ ...results, rows }, paths)).toMatch(/busiest worker.* 777 B /s)
    expect(
      formatComparison(buildReport([syntheticRecord({ paradigm: 'virtual', threadsPerProcess: 2 })], '').results, paths),
    ).not.toContain('busiest')
  })

  it('keeps a number and its unit on one line', () => {
    expect(wrapText('bsp (1.20 s) is 1.50 × as fast', 9)).toBe('bsp\n(1.20 s)\nis 1.50 ×\nas fast')
  })

  it('labels injected faults, and lists each reason for skipped runs once', () => {
    expect(line(/parallel, threads ×2 .*lost/)).toContain('rank 1 lost on purpose at step 562; resumable')
    expect(text.match(/needs 4 cores/g)).toHaveLength(1)
    expect(line(/^left out/)).toContain('hybrid: needs 4 cores')
  })
})

it('names no winner if two numbers of workers are close', () => {
  const onThreads = (threadsPerProcess: number, stepSeconds: number) =>
    syntheticRecord({ id: `t${threadsPerProcess}`, system: 'bsp', paradigm: 'parallel', threadsPerProcess, stepSeconds, cores: 4 })
  const alone = syntheticRecord({ system: 'solo', paradigm: 'solo', stepSeconds: 0.2, cores: 4 })
  expect(buildReport([alone, onThreads(2, 0.052), onThreads(4, 0.1)], '').html).toMatch(/has no clear lead over bsp on \d threads/)
})

describe.each([
  ['a system that wins although the modes are close', presetRuns({ solo: 0.055, local: 0.02 }), 'The winner, local on 2 threads'],
  ['two close systems', presetRuns({ local: 0.1 }), 'has no clear lead over'],
  ['a busy machine', presetRuns({ local: 0.02 }, { slowdown: 2 }), 'because the machine was busy'],
  ['failed runs', presetRuns({}, { status: 'failed' }), '9 runs did not finish'],
])('the preset with %s', (_, records, expected) => {
  const { results, html } = buildReport(records, '')
  const text = formatPreset(results.rows, 'runs/2026-01-01-12-00-00-compare/report.html')

  it('fits into 15 lines of 80 columns', () => {
    const lines = text.split('\n')
    expect(text.replaceAll(/\s+/g, ' ')).toContain(expected)
    expect(lines.filter((line) => /^(Neural|The same|Clustering)/.test(line))).toHaveLength(3)
    expect(lines.length).toBeLessThanOrEqual(15)
    expect(lines.filter((line) => line.length > 80)).toEqual([])
  })

  it('has the same winner, or none, in the summary, the answers and all tables', () => {
    const winners = [
      /^Neural.*\n +The winner, (\w+)/m.exec(text),
      /^lenet-5\/mnist: (\w+).* reaches .* first/.exec(results.answers[0]!.sentences[0]!),
      /^Cost +(?!unclear|tie|not)(\w+)/m.exec(formatComparison(results, paths)),
      /<dt>lenet-5\/mnist: [^<]*<\/dt><dd>The winner, (\w+)/.exec(html),
      /<p>(\w+)[^<]* was fastest/.exec(html.slice(html.indexOf('id="case-0"'), html.indexOf('id="case-1"'))),
    ]
    expect(winners.map((found) => found?.[1])).toEqual(Array(5).fill(expected.startsWith('The winner') ? 'local' : undefined))
  })
})
