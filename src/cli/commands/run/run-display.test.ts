import { describe, expect, it, vi } from 'vitest'
import { defaultComparison } from '../../../../tests/compare/synthetic-comparison.ts'
import { syntheticRecord } from '../../../../tests/compare/synthetic-record.ts'
import type { RunEvent } from '../../../run/options/events.ts'
import { summarizeRun } from '../../../engine/records/summary.ts'
import { CompareDisplay } from '../compare/compare-display.ts'
import { Output } from '../../terminal/output.ts'
import { RunDisplay, type RunDisplayOptions } from './run-display.ts'
import { adviceForOverfitting, formatRun, noteOfLostWorkers } from './run-report.ts'

function collect() {
  const lines: string[] = []
  const sink = { write: (text: string) => lines.push(text.trimEnd()), isTTY: false, columns: 120 }
  return { lines, output: new Output(sink, sink, false) }
}

const preflight = { ranks: 1, threads: 1, memoryBytes: 1e6, freeBytes: 1e9, bytesPerStep: 0, steps: 1000 }
const evaluation = (step: number, split: 'test' | 'validation' = 'test'): RunEvent => ({
  type: 'evaluation',
  split,
  step,
  epoch: step / 100,
  samples: step * 32,
  time: step / 10,
  loss: 0.5,
  metric: 0.9,
})

function shown(options: Partial<RunDisplayOptions>, events: readonly RunEvent[]): string[] {
  const { lines, output } = collect()
  using display = new RunDisplay(output, { title: 'bsp ×1', metricName: 'accuracy', ...options })
  display.onEvent({ type: 'preflight', preflight })
  for (const event of events) display.onEvent(event)
  return lines.filter((line) => line.startsWith('epoch'))
}

describe('RunDisplay', () => {
  it('prints at most about twenty evaluations, including the last', () => {
    const many = shown(
      {},
      Array.from({ length: 500 }, (_, i) => evaluation(2 * (i + 1))),
    )
    expect(many.length).toBeLessThanOrEqual(21)
    expect(many.at(-1)).toBe('epoch 10: accuracy 90.00 % after 1 min 40 s')
    const few = [250, 500, 750, 1000].flatMap((step) => [evaluation(step, 'validation'), evaluation(step)])
    expect(shown({}, few)).toHaveLength(8)
  })

  it('announces the remaining steps of a resumed run', () => {
    const { lines, output } = collect()
    using display = new RunDisplay(output, { title: 'bsp ×1', metricName: 'accuracy', stepsDone: 400 })
    display.onEvent({ type: 'preflight', preflight: { ...preflight, expectedSeconds: 100 } })
    expect(lines[0]).toMatch(/600 more steps · about 60.0 s/)
  })

  it('announces an estimator that fits several times only once', () => {
    const { lines, output } = collect()
    using display = new RunDisplay(output, { title: 'k-means ×1', metricName: 'score' })
    for (let start = 0; start < 3; start++) display.onEvent({ type: 'preflight', preflight })
    expect(lines.filter((line) => line.startsWith('1 worker'))).toHaveLength(1)
  })

  it('shows the training time, not the wall-clock time', () => {
    let now = 0
    using _ = vi.spyOn(performance, 'now').mockImplementation(() => now)
    const { lines, output } = collect()
    using display = new RunDisplay(output, { title: 'bsp ×1', metricName: 'accuracy' })
    display.onEvent({ type: 'preflight', preflight })
    display.onEvent(evaluation(500))
    now = 90_000
    display.onEvent({ type: 'step', step: 510, steps: 1000, epoch: 5.1, samples: 16_320, time: 51, loss: 0.5 })
    expect(lines.slice(1)).toEqual([
      'epoch 5: accuracy 90.00 % after 50.0 s',
      'bsp ×1: 51 % (510 of 1,000 steps) after 51.0 s, loss 0.5000',
    ])
  })

  it('shows the step instead of a tiny fraction of an epoch', () => {
    const { lines, output } = collect()
    using display = new RunDisplay(output, { title: 'bsp ×1', metricName: 'accuracy' })
    display.onEvent({ type: 'preflight', preflight: { ...preflight, steps: 3 } })
    display.onEvent(evaluation(3))
    expect(lines.at(-1)).toBe('step 3: accuracy 90.00 % after 300 ms')
  })

  it('warns if there are more workers than cores', () => {
    const { lines, output } = collect()
    using display = new RunDisplay(output, { title: 'bsp ×64', metricName: 'accuracy', cores: 2 })
    display.onEvent({ type: 'preflight', preflight: { ...preflight, ranks: 64, expectedSeconds: 90 } })
    expect(lines.at(-1)).toBe('64 workers take turns on 2 cores: not faster than --workers 2, about 90.0 s or more')
  })

  it('marks virtual time as simulated', () => {
    expect(shown({ simulated: true }, [evaluation(1000)])).toEqual(['epoch 10: accuracy 90.00 % after 1 min 40 s (simulated)'])
  })
})

describe('formatRun', () => {
  it('names the backend if the precision or the threads are not the default', () => {
    const textWith = (options: Record<string, unknown>) => formatRun(summarizeRun(syntheticRecord()), undefined, { options })
    expect(textWith({ driver: 'onednn', precision: 'bfloat16', intraOpThreads: 2 })).toMatch(
      /^backend +onednn, bfloat16, 2 threads per operator$/m,
    )
    expect(textWith({ driver: 'onednn' })).not.toContain('backend')
  })

  it('prints the simulated time of the virtual fabric on its own line', () => {
    const text = formatRun(summarizeRun(syntheticRecord({ paradigm: 'virtual' })), undefined)
    expect(text).toMatch(/^simulated +[\d.]+ s for 1,404 steps, [\d,]+ rows\/s on the clocks of virtual$/m)
    expect(text).not.toMatch(/^throughput/m)
    expect(formatRun(summarizeRun(syntheticRecord()), undefined)).toMatch(/^throughput/m)
  })
})

it('formatRun says that the bytes of lost workers are missing', () => {
  const row = { ...summarizeRun(syntheticRecord()), workers: 2 }
  const sentAfter = (kind: 'lost' | 'grown') =>
    /^sent +(.*)/m.exec(formatRun(row, undefined, { restarts: [{ kind, workers: 2 } as never] }))![1]
  expect(sentAfter('lost')).toMatch(/^at least .* \(lost workers report nothing\)$/)
  expect(sentAfter('grown')).toMatch(/^\d.* per worker and step$/)
})

describe('formatRun for a run that stopped early', () => {
  it('prints the maximum number of steps', () => {
    expect(formatRun(summarizeRun(syntheticRecord()), undefined, { mostSteps: 2000 })).toMatch(/^time .* for 1,404 of at most 2,000 steps/m)
  })
})

describe('noteOfLostWorkers', () => {
  it('names only the ranks that have an error', () => {
    const first = syntheticRecord().ranks[0]!
    const lost = (rank: number) => ({ ...first, rank, error: { code: 'PEER_LOST', message: 'lost', details: {} } as const })
    expect(noteOfLostWorkers({ ranks: [first] })).toBeUndefined()
    expect(noteOfLostWorkers({ ranks: [first, lost(1), lost(3)] })).toMatch(/^the run continued without ranks 1, 3, which failed/)
  })
})

describe('adviceForOverfitting', () => {
  const { config } = syntheticRecord()
  const advice = (...scores: readonly number[]) =>
    adviceForOverfitting({
      config,
      metrics: scores.map((metric, i) => ({
        ...evaluation(i + 1),
        kind: 'evaluation' as const,
        split: 'test' as const,
        step: i + 1,
        epoch: 1,
        samples: 1,
        time: 1,
        metric,
      })),
    })
  it('gives advice if the score got worse, unless the difference is small', () => {
    expect(advice(0.8, 0.9, 0.85)).toMatch(/^the model got worse: accuracy was 90\.00 % at step 2 and is 85\.00 % now \(--keep-best /)
    expect(advice(0.8, 0.9, 0.89)).toBeUndefined()
    expect(advice()).toBeUndefined()
  })
})

describe('CompareDisplay', () => {
  it('mentions an injected fault, and names the score of a classical system', () => {
    const { lines, output } = collect()
    using display = new CompareDisplay(output, () => 'inertia')
    const record = defaultComparison().find((one) => one.config.id === 'lost-parallel')
    if (!record) throw new Error('the synthetic comparison has lost its lost run')
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 60 }] as const
    const one = { workload: 'lenet-5/mnist', system: 'bsp', fabric: 'threads', workers: 2, faults } as const
    display.onProgress({ run: 1, runs: 2, case: one, event: { type: 'end', record } })
    expect(lines).toEqual(['[1/2] lenet-5/mnist · bsp · threads ×2 · a worker is lost on purpose: rank 1 was lost at step 562; resumable'])
  })
})
