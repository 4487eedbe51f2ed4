/** A workload scores the model of every system with one function. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { runWhole, runWorkload } from '../../dist/experiments/workloads/run.js'
import { compare, data, readRun, workloads } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { release } from '../slow.ts'

const virtual = { fabric: 'virtual', workers: 2 } as const
const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-scores-'))

it('every workload has a score, or states why it has none', () => {
  const lacking = Object.values(workloads).filter((workload) => {
    if (workload.kind !== 'statistic') return workload.dataOptions.testRows === 0
    return workload.scoring === undefined || ('none' in workload.scoring && workload.scoring.none === '')
  })
  expect(lacking.map(({ id }) => id)).toEqual([])
})

// tests/contracts/systems.test.ts checks the scores of all other systems.
it('ad-iforest gets the score of its workload', async () => {
  const { rows = 0, steps = 1 } = workloads['anomalies/blobs']!.quickTest!
  const { summary } = await runWorkload('anomalies/blobs', { ...virtual, system: 'ad-iforest', rows, until: { steps } })
  expect(summary.score?.name).toBe('auc')
  expect(summary.score?.value).toBeGreaterThan(0.9)
  expect(summary.score?.value).toBeLessThanOrEqual(1)
})

it('scores the test rows, and stores the score and the whole time', async () => {
  const options = { ...virtual, rows: 100 }
  const { coef, intercept } = (await runWhole('ols/linear-small', options)).learned
  const { features, target } = await data.load('linear', { dims: 50, part: 'test', testRows: 5000 })
  const predict = (row: number) => [...coef!.values].reduce((sum, w, j) => sum + w * features.values[50 * row + j]!, intercept!.values[0]!)
  const squares = [...target!.values].reduce((sum, y, row) => sum + (y - predict(row)) ** 2, 0)
  const out = folder()
  const anHourAgo = performance.now() - 3_600_000
  const { summary } = await runWorkload('ols/linear-small', { ...options, out }, {}, undefined, anHourAgo)
  expect(summary.score).toEqual({
    name: 'rmse',
    better: 'lower',
    on: 'test',
    rows: 5000,
    value: expect.closeTo(Math.sqrt(squares / 5000), 5),
  })
  expect(summary.totalSeconds).toBeGreaterThan(3600)
  expect(readRun(out).summary).toEqual(summary)
})

it('keeps the record if a resumed run has nothing left to do', async () => {
  const options = { ...virtual, rows: 600, until: { steps: 4 }, out: folder() }
  const { summary } = await runWorkload('mlp/waveform', options)
  expect((await runWorkload('mlp/waveform', { ...options, resume: options.out })).summary).toEqual(summary)
  expect(readRun(options.out).summary).toEqual(summary)
})

it("scores the caller's dataset only on its own test rows", async () => {
  const summaryWith = async (testRows: number) =>
    (await runWorkload('ols/linear-small', virtual, {}, await data.load('linear', { rows: 50, dims: 3, testRows }))).summary
  expect((await summaryWith(20)).score?.rows).toBe(20)
  expect((await summaryWith(0)).whyUnscored).toBe('the given dataset has no test rows')
})

it('pca-incremental reads all rows, and explains no more of their variance than the exact solution', async () => {
  const exact = (await runWorkload('pca/waveform', { ...virtual, system: 'pca-dist' })).summary
  const { summary } = await runWorkload('pca/waveform', { ...virtual, system: 'pca-incremental' })
  expect(summary.steps).toBe(Math.ceil(6000 / 105))
  expect(summary.finalMetric).toBeLessThanOrEqual(exact.finalMetric!)
  expect(summary.score?.value).toBeCloseTo(exact.score!.value, 2)
})

describe('compare', () => {
  const network = { workloads: ['mlp/waveform'], fabrics: ['virtual'], rows: [600], until: { epochs: 3 } } as const

  it('shows the test accuracy of two forms of boosting', async () => {
    const lists = { workloads: ['boosting/waveform'], systems: ['boost-adaboost', 'boost-preweak'], workers: [2] }
    const { rows } = await compare({ ...lists, fabrics: ['virtual'], systemOptions: { depth: 3, localRounds: 60 } })
    // AdaBoostClassifier has these scores with the same options.
    expect(rows.map(({ score }) => score?.value.toFixed(3))).toEqual(['0.810', '0.818'])
  })

  it.each(['threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const)(
    'finds when boosting reached its target on %s',
    release,
    async (fabric) => {
      const one = { workload: 'boosting/waveform', system: 'boost-adaboost', fabric, workers: 2, rows: 1500 }
      const { score, steps } = (await compare({ cases: [{ ...one, reach: 0.7 }] })).rows[0]!
      const first = score!.earlier!.find(({ metric }) => metric >= 0.7)!
      expect(first.step).toBeLessThan(steps / 2)
      // Neither the warm-up nor the search may change what is learned.
      const plain = async (count: number) =>
        (await runWorkload(one.workload, { workers: 2, rows: 1500, system: one.system, until: { steps: count } })).summary
      expect([first.metric, score!.value]).toEqual([(await plain(first.step)).score!.value, (await plain(steps)).score!.value])
    },
  )

  it('gives all systems the same measured costs, also in a run that is repeated for its lost scores', release, async () => {
    const spec = { ...network, systems: ['bsp', 'topk'], workers: [2], train: { costs: 'measured' }, out: folder() } as const
    const first = (await compare(spec)).records
    rmSync(join(spec.out, 'mlp-waveform-topk-virtual-2-600-s1', 'metrics.jsonl'))
    const again = (await compare({ ...spec, resume: true })).records
    expect(again.map(({ config }, at) => config.id === first[at]!.config.id)).toEqual([true, false])
    const costs = [...first, ...again].map(
      ({ config }) => (config.options.costs as Record<string, { perUnit: number }>)['run gradients']!.perUnit,
    )
    expect(new Set(costs).size).toBe(1)
    const [anew] = (await compare({ ...spec, systems: ['bsp'] })).records
    expect(anew!.config.options.costs).not.toEqual(first[0]!.config.options.costs)
  })

  it('shows a warning that the warm-up has also caused', async () => {
    const warned = once(process, 'warning')
    const one = { workload: 'linear-svm/waveform', system: 'svm-ke', fabric: 'threads', workers: 2, rows: 200 } as const
    await compare({ cases: [{ ...one, until: { steps: 2 }, systemOptions: { gamma: 3 } }] })
    expect((await warned)[0].message).toContain('gamma has no effect')
  })

  it('reads reach from the curve of asp, simulates the baseline, and runs a repeated entry once', async () => {
    const comparison = await compare({
      ...network,
      systems: ['solo', 'asp'],
      workers: [2],
      rows: [600, 600],
      reach: { metric: 'accuracy', value: 0.4 },
    })
    expect(comparison.rows).toMatchObject(
      [1, 2].map((workers) => ({ workers, fabric: 'virtual', epochs: 3, idleCores: expect.any(Number) })),
    )
    const { results } = await comparison.write(folder())
    expect(results.cases[0]?.cells[1]).toMatchObject({ reached: 1, speedup: expect.any(Number) })
  })

  it('rejects a reach that cannot be met', async () => {
    await expect(compare({ ...network, reach: { metric: 'rmse', value: 1 } })).rejects.toThrow('expected accuracy')
    await expect(compare({ ...network, reach: { metric: 'accuracy', value: 98 } })).rejects.toThrow('from 0 to 1, got 98')
  })

  it.skipIf(!hasMpi())('limits no link between threads', release, async () => {
    const common = { workload: 'ols/linear-small', system: 'lin-ols', rows: 200, workers: 2 }
    const cases = [
      { ...common, fabric: 'threads' },
      { ...common, fabric: 'hybrid', threadsPerProcess: 2 },
      { ...common, fabric: 'virtual' },
    ] as const
    // With a latency of an hour, a run would not end if one real message were delayed.
    const { rows } = await compare({ cases, network: { latencyMs: 3_600_000 } })
    expect(rows.map(({ status }) => status)).toEqual(['done', 'done', 'done'])
    expect(rows[2]?.trainSeconds).toBeGreaterThan(3600)
  })
})
