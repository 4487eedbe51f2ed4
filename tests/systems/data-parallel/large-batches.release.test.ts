/** Systems with many rows per step: LARS, and full-batch L-BFGS. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { nn, optim, schedule, train, type TrainSpec, workloads } from '../../../dist/index.js'
import { runWorkload, workloadData } from '../../../dist/experiments/workloads/run.js'
import { hasMpi } from '../../contracts/built.ts'
import { distance, run, waveform } from '../small-run.ts'
import { hasData } from '../../has-data.ts'

const fabrics = ['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const

const hasMnist = await hasData('mnist')

describe('lars', () => {
  it('is the lars optimiser on a batch that grows with the workers, with warm-up and quadratic decay', async () => {
    const spec = { fabric: 'virtual', driver: 'onnxruntime', globalBatchSize: 48, until: { steps: 30 } } as const
    const own = await run({
      ...spec,
      system: 'lars',
      workers: 3,
      systemOptions: { change: 0.02 },
      optimizer: optim.sgd({ learningRate: 0.1 }),
    })
    const written = await run({
      ...spec,
      system: 'bsp',
      workers: 3,
      globalBatchSize: 144,
      optimizer: optim.lars({ learningRate: 0.1, trust: 0.2 * Math.sqrt(3) }),
      schedule: schedule.warmup(3, schedule.polynomial({ power: 2 })),
    })
    expect(distance(own, written)).toBeLessThan(1e-6)
  })

  it('learns from batches for which a linearly scaled learning rate is far too high', async () => {
    const spec = { fabric: 'virtual', driver: 'onnxruntime', globalBatchSize: 20, until: { epochs: 20 }, evaluateEvery: 40 } as const
    const accuracy = async (system: string, workers: number) =>
      (await run({ ...spec, system, workers, optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }) })).final['testAccuracy'] as number
    const alone = await accuracy('solo', 1)
    expect(await accuracy('lars', 15)).toBeGreaterThan(alone - 0.03)
    expect(await accuracy('goyal', 15)).toBeLessThan(alone - 0.05)
  })
})

const noisy = nn.model('noisy', { x: [21] }, ({ x }) => nn.dense(nn.dropout(x, 0.5), 3))

describe('sblast', () => {
  const spec = {
    model: nn.mlp([21, 8, 3]),
    data: waveform,
    optimizer: optim.lbfgs({ history: 5 }),
    globalBatchSize: waveform.rows,
    until: { steps: 20 },
    seed: 3,
  } as const satisfies TrainSpec
  const learn = (more: Partial<TrainSpec>) => train({ ...spec, system: 'sblast', ...more })

  it.each(fabrics)('on %s equals L-BFGS on one worker, however the portions are assigned', async (fabric) => {
    const central = await train({ ...spec, system: 'solo', workers: 1 })
    const spread = await learn({ fabric, workers: 3, systemOptions: { portions: 20 } })
    expect(spread.final.loss! / central.final.loss!).toBeCloseTo(1, 4)
    expect(distance(spread, central)).toBeLessThan(1e-3)
  })

  it.each(['virtual', 'threads'] as const)('on %s counts every portion once, also if a worker is slow or lost', async (fabric) => {
    const alone = await learn({ fabric: 'virtual', workers: 1 })
    for (const fault of [
      { kind: 'slow', afterOperations: 0, factor: 8 },
      { kind: 'crash', afterOperations: 40 },
    ] as const)
      expect(distance(await learn({ fabric, workers: 4, faults: [{ rank: 2, ...fault }] }), alone)).toBeLessThan(1e-5)
  })

  it('continues on worker 0 if the only other worker is lost', async () => {
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 3 }] as const
    const { summary } = await learn({ fabric: 'virtual', workers: 2, faults, until: { steps: 2 } })
    expect(summary).toMatchObject({ status: 'done', steps: 2 })
  })

  it.runIf(hasMnist)('takes a quarter of the time on four replicas, and balances the load if one is slow', async () => {
    const trial = { system: 'sblast', fabric: 'virtual', rows: 2400, until: { steps: 3 } } as const
    const rows = await workloadData(workloads['mlp/mnist']!, trial.rows, { testRows: 100 })
    const secondsOf = async (workers: number, more: Pick<TrainSpec, 'faults' | 'systemOptions'> = {}) =>
      (await runWorkload('mlp/mnist', { ...trial, workers, ...more }, {}, rows)).summary.trainSeconds
    const alone = await secondsOf(1)
    const faults = [{ rank: 3, kind: 'slow', afterOperations: 0, factor: 4 }] as const
    // Each run of a graph also takes a fixed time, however few rows it has.
    const slack = 1.25
    expect(await secondsOf(4)).toBeLessThan((slack * alone) / 4)
    expect(await secondsOf(4, { faults })).toBeLessThan((slack * alone) / 3.25)
    expect(await secondsOf(4, { faults, systemOptions: { portions: 4 } })).toBeGreaterThan((1.5 * alone) / 3.25)
  })

  it('resumes in the middle of a line search', async () => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-sblast-'))
    const whole = await learn({ fabric: 'virtual', workers: 3 })
    await learn({ fabric: 'virtual', workers: 3, out, until: { steps: 7 } })
    const rest = await learn({ fabric: 'virtual', workers: 2, out, resume: out })
    expect(distance(rest, whole)).toBeLessThan(1e-5)
  })

  it.each([
    [{ gradClipNorm: 1 }, /line search .* gradient clipping/],
    [{ model: noisy }, /line search .* dropout/],
  ] as const)('rejects options that change the objective during a line search: %#', async (more, line) => {
    await expect(learn({ optimizer: optim.sgd({ learningRate: 0.1 }), fabric: 'virtual', workers: 2, ...more })).rejects.toThrow(line)
  })
})
