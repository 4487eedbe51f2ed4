/** Moshpit SGD: a global mean from averages in small groups, and runs that lose workers. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { fit as learn, nn, optim, type RunEvent, type RunOptions, train, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { runWorkload } from '../../../dist/experiments/workloads/run.js'
import grid, { numbersOf } from './grid-system.ts'
import { distance, perceptron, waveform } from '../small-run.ts'
import { hasData } from '../../has-data.ts'

/** The numbers of the peers after averaging, by rank. */
async function averaged(workers: number, systemOptions: Readonly<Record<string, number>>): Promise<number[][]> {
  const { state } = await learn({ system: grid, systemOptions, workers, fabric: 'virtual', maxSteps: 1 })
  return Object.values(state).map(({ values }) => Array.from(values as Float32Array))
}

/** Σ n·x / Σ n over all peers. */
function meanOf(workers: number, weight: (rank: number) => number): number[] {
  const peers = Array.from({ length: workers }, (_, rank) => rank)
  const together = peers.reduce((sum, rank) => sum + weight(rank), 0)
  return numbersOf(0).map((_, i) => peers.reduce((sum, rank) => sum + weight(rank) * (numbersOf(rank)[i] as number), 0) / together)
}

const far = (a: readonly number[], b: readonly number[]): number => Math.max(...a.map((value, i) => Math.abs(value - (b[i] as number))))

const hasMnist = await hasData('mnist')

describe('a grid of peers', () => {
  it.each([
    [4, 2],
    [9, 2],
    [8, 3],
  ])('of %i has the exact mean after %i rounds, and not before', async (workers, axes) => {
    const mean = meanOf(workers, () => 1)
    for (const peer of await averaged(workers, { axes, rounds: axes })) expect(far(peer, mean)).toBeLessThan(1e-6)
    for (const peer of await averaged(workers, { axes, rounds: axes - 1 })) expect(far(peer, mean)).toBeGreaterThan(0.001)
  })

  it.each([2, 5, 9, 11])('of %i, full or not, finally gives rank 0 the weighted mean of all', async (workers) => {
    const mean = meanOf(workers, (rank) => rank + 1)
    for (const axes of [2, 3]) expect(far((await averaged(workers, { axes }))[0] as number[], mean)).toBeLessThan(1e-6)
  })
})

const whole = { model: perceptron, data: waveform, optimizer: optim.sgd({ learningRate: 0.1 }), globalBatchSize: 48, seed: 3 } as const
const mosh = (spec: Partial<TrainSpec> & Pick<TrainSpec, 'until'>, options?: RunOptions): Promise<TrainRun> =>
  train({ ...whole, system: 'mosh', workers: 4, fabric: 'virtual', ...spec }, options)
const accuracy = ({ final }: TrainRun): number => final['testAccuracy'] as number

describe('mosh', () => {
  it.each([4, 9])('takes the step of solo if %i peers see all rows', async (workers) => {
    const step = { globalBatchSize: waveform.rows, until: { steps: 1 }, optimizer: optim.sgd({ learningRate: 0.5 }) }
    expect(distance(await mosh({ ...step, workers }), await train({ ...whole, ...step, system: 'solo' }))).toBeLessThan(1e-6)
  })

  it('learns the same on threads as on virtual, momentum included', async () => {
    const spec = { until: { steps: 200 }, optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }) }
    const [virtual, threads] = [await mosh(spec), await mosh({ ...spec, fabric: 'threads' })]
    expect(threads.model.values).toEqual(virtual.model.values)
    expect(accuracy(virtual)).toBeGreaterThan(0.75)
  })

  it('records how long its evaluations took, which comparisons subtract', async () => {
    const evaluations = (await mosh({ until: { steps: 16 }, fabric: 'threads' })).metrics.filter(({ kind }) => kind === 'evaluation')
    expect(evaluations.at(-1)).toHaveProperty('seconds', expect.any(Number))
  })

  it.each(['virtual', 'threads'] as const)('continues to learn without lost workers, on %s', async (fabric) => {
    const faults = [
      { rank: 1, kind: 'crash', afterOperations: 20 },
      { rank: 3, kind: 'crash', afterOperations: 45 },
    ] as const
    const run = await mosh({ workers: 5, fabric, faults, until: { steps: 200 } })
    expect(run.summary).toMatchObject({ status: 'done', steps: 200 })
    expect(run.ranks.filter(({ error }) => error).map(({ rank }) => rank)).toEqual([1, 3])
    expect(accuracy(run)).toBeGreaterThan(0.75)
  })

  it('ends on all peers when the target is reached, even on one that is cut off from rank 0', async () => {
    const faults = [1, 2].map((rank) => ({ rank, kind: 'crash', afterOperations: 20 }) as const)
    const { summary } = await mosh({ faults, until: { steps: 1e6, metric: 0.7 } })
    expect(summary.status).toBe('done')
    expect(summary.steps).toBeLessThan(2000)
  })

  it('saves the mean of all peers when it is stopped, and resumes from it', async () => {
    const [out, stop] = [mkdtempSync(join(tmpdir(), 'tutti-mosh-')), new AbortController()]
    const onEvent = (event: RunEvent): void => void (event.type === 'step' && event.step >= 16 && stop.abort())
    const half = await mosh({ fabric: 'threads', out, until: { steps: 1e5 } }, { signal: stop.signal, onEvent })
    const { status, steps } = half.summary
    expect(status).toBe('interrupted')
    expect(half.metrics.at(-1)).toMatchObject({ kind: 'evaluation', split: 'test', step: steps })
    const ended = await mosh({ fabric: 'threads', out, resume: out, until: { steps } })
    expect(ended.model.values).toEqual(half.model.values)
    const more = await mosh({ fabric: 'threads', out, resume: out, until: { steps: steps + 20 } })
    expect(more.summary).toMatchObject({ status: 'done', steps: steps + 20, resumedAt: steps })
  })

  it.each([
    ['virtual', 7, 3],
    ['threads', 3, 2],
  ] as const)('restarts on %s with the replicas of all %i peers', async (fabric, workers, axes) => {
    const spec = { fabric, workers, systemOptions: { axes, localSteps: 2 }, until: { steps: 60 } }
    const faults = [{ rank: 0, kind: 'crash', afterOperations: 40 }] as const
    const broken = await mosh({ ...spec, faults, restarts: 1, checkpointEverySeconds: 1e-9 })
    expect(broken.summary.restarts?.map(({ step, repeatedSteps }) => step > repeatedSteps)).toEqual([true])
    expect(distance(broken, await mosh(spec))).toBe(0)
  })

  it('keeps the frozen parameters', async () => {
    const model = nn.freeze(perceptron, ['d1.*'])
    const [one, more] = [await mosh({ model, until: { steps: 8 } }), await mosh({ model, until: { steps: 24 } })]
    for (const [name, values] of Object.entries(more.model.values)) {
      if (name.startsWith('d1')) expect(values).toEqual(one.model.values[name])
      else expect(values).not.toEqual(one.model.values[name])
    }
  })

  it.runIf(hasMnist)('learns handwritten digits', async () => {
    const { summary } = await runWorkload('mlp/mnist', { system: 'mosh', workers: 4, fabric: 'virtual', rows: 4000, until: { epochs: 3 } })
    expect(summary.finalMetric).toBeGreaterThan(0.85)
  })
})
