/** Systems with roles. Their results do not depend on the fabric, and for exact systems not on the number of workers either. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import gossip from '../../examples/my-roles.ts'
import { data, fit as run, type FitSpec, nn, optim, type RunEvent, train } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import letters, { lettersOf } from './letters-system.ts'
import collectives from './collectives-system.ts'
import counting from './counting-system.ts'
import { waveform } from '../systems/small-run.ts'
import sums from './sums-system.ts'
import { stopEarly } from '../stop-early.ts'

const fabrics = ['virtual', 'threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const
const rings = await data.load('ringnorm', { rows: 400, testRows: 0 })
const nothing = data.fromArrays({ features: new Float32Array(64), shape: [64, 1], name: 'nothing' })

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-roles-'))
const line = await data.load('linear', { rows: 600, testRows: 0, dims: 4 })

type Spec = Partial<FitSpec> & Pick<FitSpec, 'system' | 'data'>
type State = Readonly<Record<string, { readonly values: ArrayLike<number> }>>

async function learn(spec: Spec): Promise<Record<string, number[]>> {
  const { state } = (await run({ timeoutMs: 30_000, ...spec })) as unknown as { state: State }
  return Object.fromEntries(Object.entries(state).map(([name, { values }]) => [name, Array.from(values)]))
}

describe.each(fabrics)('on %s', (fabric) => {
  it.each([2, 3])('all messages of %i workers arrive intact while they sum', async (workers) => {
    const { totals } = await learn({ system: letters, data: nothing, maxSteps: 1, fabric, workers })
    expect(totals).toEqual([lettersOf(workers), 0, 0])
  })

  it.each([false, true])('collectives take empty, unequal and large blocks (reproducible: %s)', async (reproducible) => {
    const { checked } = await learn({ system: collectives, data: nothing, maxSteps: 1, fabric, workers: 3, reproducible })
    expect(checked).toEqual([3])
  })

  it('reproducible sums are those of the ring', async () => {
    const spec = { system: sums, data: nothing, maxSteps: 1, fabric, workers: 3, reproducible: true }
    expect(await learn(spec)).toEqual({ all: [0, 0, 1], blocks: [0, 0, 1] })
  })

  it('a custom system resumes with the same bits', async () => {
    const spec = { system: gossip, data: line, maxSteps: 12, fabric, workers: 3, timeoutMs: 30_000 }
    const whole = await run(spec)
    const { out, half } = await stopEarly(
      (event) => event.type === 'step' && event.step === 3,
      (out, options) => run({ ...spec, out, network: { latencyMs: 2 } }, options),
      (step) => step < 12,
    )
    const rest = await run({ ...spec, out, resume: out })
    expect(rest.summary).toMatchObject({ status: 'done', steps: 12, resumedAt: half.summary.steps })
    expect(rest.metrics.map(({ step }) => step)).toEqual(whole.metrics.map(({ step }) => step))
    expect(rest.state['coef']).toEqual(whole.state['coef'])
  })

  it('gbt-hist grows the same trees as one worker', async () => {
    const spec = { system: 'gbt-hist', data: rings, maxSteps: 5, systemOptions: { leaves: 7 } }
    const alone = await learn(spec)
    expect((await learn({ ...spec, fabric, workers: 3 }))['trees']).toEqual(alone['trees'])
  })

  it('svm-dpsvm ends at the objective of the central machine', async () => {
    const spec = { system: 'svm-dpsvm', data: rings, maxSteps: 40, systemOptions: { gamma: 0.1, C: 1 } }
    const [central] = (await learn(spec))['objective']!
    for (const topology of ['ring', 'full']) {
      const systemOptions = { ...spec.systemOptions, topology }
      expect((await learn({ ...spec, systemOptions, fabric, workers: 3 }))['objective']![0]).toBeCloseTo(central!, 2)
    }
  })

  it('every item of mf-nomad returns to its owner, however uneven the load is', async () => {
    const [users, items] = [20, 50]
    // Nearly all ratings are of one user.
    const features = Float32Array.from({ length: 4000 }, (_, i) =>
      i % 2 === 1 ? (7 * ((i - 1) / 2)) % items : i % 16 === 0 ? (i / 16) % users : 0,
    )
    const ratings = data.fromArrays({ features, shape: [2000, 2], target: new Float32Array(2000).fill(3), name: 'ratings' })
    const { passes } = await learn({ system: 'mf-nomad', data: ratings, maxSteps: 5, systemOptions: { factors: 2 }, fabric, workers: 3 })
    expect(passes).toEqual(Array.from({ length: items }, () => 5))
  })
})

/** Both systems use a task pool, so the task of a lost worker runs elsewhere. */
describe('with a task pool', () => {
  const faults = [{ rank: 2, kind: 'crash', afterOperations: 10 }] as const

  it.each(['virtual', 'threads'] as const)(
    'automl-asha on %s has the same winner with any workers, and when one is lost',
    async (fabric) => {
      const rows = data.take(
        waveform,
        Int32Array.from({ length: 300 }, (_, row) => row),
      )
      const spec = { system: 'automl-asha', data: rows, systemOptions: { trials: 9, rungs: 2, hidden: 4 } }
      const alone = await learn({ ...spec, fabric: 'virtual' })
      expect((await learn({ ...spec, fabric, workers: 4, faults }))['best']).toEqual(alone['best'])
    },
  )

  it.each(['virtual', 'threads'] as const)('fl-fedavg on %s trains the same model on any hosts, and when one is lost', async (fabric) => {
    const spec = {
      model: nn.mlp([21, 8, 3]),
      data: waveform,
      system: 'fl-fedavg',
      systemOptions: { clients: 6, epochs: 1 },
      partition: { kind: 'byLabel' },
      optimizer: optim.sgd({ learningRate: 0.1 }),
      until: { steps: 3 },
    } as const
    const alone = await train({ ...spec, fabric: 'virtual' })
    const spread = await train({ ...spec, fabric, workers: 3, faults })
    expect(spread.final).toEqual(alone.final)
    expect(spread.model.values).toEqual(alone.model.values)
    expect((await spread.model.predict(waveform.test!)).shape).toEqual([200, 3])
  })

  it('fl-fedavg that is stopped within a round keeps the model of its last complete round', async () => {
    const spec = {
      model: nn.mlp([21, 8, 3]),
      data: waveform,
      system: 'fl-fedavg',
      optimizer: optim.sgd({ learningRate: 0.1 }),
      fabric: 'threads',
    } as const
    const [out, stop] = [folder(), new AbortController()]
    const onEvent = (event: RunEvent): void => void (event.type === 'step' && event.step === 2 && stop.abort())
    const half = await train({ ...spec, out, until: { steps: 1000 } }, { signal: stop.signal, onEvent })
    expect(half.summary.status).toBe('interrupted')
    const { steps } = half.summary
    expect(half.model.values).toEqual((await train({ ...spec, until: { steps } })).model.values)
    const fewer = await train({ ...spec, out, resume: out, until: { steps: 1 } })
    expect(fewer.summary).toMatchObject({ status: 'done', steps })
    expect(fewer.model.values).toEqual(half.model.values)
  })

  it('fl-fedavg with all clients, one pass and all rows in a batch is gradient descent', async () => {
    const spec = {
      model: nn.mlp([21, 8, 3]),
      data: waveform,
      globalBatchSize: waveform.rows,
      optimizer: optim.sgd({ learningRate: 0.5 }),
      until: { steps: 4 },
      fabric: 'virtual',
    } as const
    const central = await train({ ...spec, system: 'solo' })
    const federated = await train({ ...spec, system: 'fl-fedavg', systemOptions: { clients: 8, share: 1, epochs: 1 }, workers: 3 })
    for (const [name, values] of Object.entries(central.model.values))
      for (const [i, value] of values.entries()) expect(federated.model.values[name]![i]).toBeCloseTo(value, 5)
  })
})

describe('federated clients reject', () => {
  const normed = nn.model('normed', { x: [21] }, ({ x }) => nn.dense(nn.batchNorm(nn.dense(x, 8)), 3))
  const sgd = optim.sgd({ learningRate: 0.1 })

  it.each([
    ['batch norm', { model: normed, optimizer: sgd }, /normed: normalises by statistics of its batches — expected/],
    [
      'an optimiser with a line search',
      { model: nn.mlp([21, 3]), optimizer: optim.lbfgs(), globalBatchSize: 600 },
      /lbfgs: its line search .*expected another/,
    ],
  ])('%s', async (_, spec, message) => {
    const how = { data: waveform, system: 'fl-fedavg', fabric: 'virtual', until: { steps: 1 } } as const
    await expect(train({ ...how, ...spec })).rejects.toThrow(message)
  })
})

describe.each([true, false])('a custom system that finishes by itself (workers step together: %s)', (together) => {
  const spec = { system: counting, systemOptions: { together }, data: nothing, workers: 2, fabric: 'virtual' } as const

  it('stays finished when resumed, in the same folder or another', async () => {
    const [out, other] = [folder(), folder()]
    const ended = await run({ ...spec, out })
    expect(ended.summary).toMatchObject({ status: 'done', steps: 3, checkpoint: join(out, 'checkpoint') })
    for (const [from, to] of [
      [out, out],
      [out, other],
      [other, other],
    ] as const) {
      const { summary, metrics, state } = await run({ ...spec, maxSteps: 500, resume: from, out: to })
      expect(summary).toMatchObject({ status: 'done', steps: 3, checkpoint: join(to, 'checkpoint') })
      expect(metrics).toEqual(ended.metrics)
      expect(state).toEqual(ended.state)
    }
  })

  it('resumes after it ran out of steps', async () => {
    const out = folder()
    await run({ ...spec, maxSteps: 2, out })
    const { summary, state } = await run({ ...spec, resume: out, out })
    expect(summary.steps).toBe(3)
    expect(state['count']!.values).toEqual(Int32Array.of(3))
  })
})

describe('a checkpoint of roles is rejected with one line', () => {
  const spec = { system: gossip, data: line, maxSteps: 2, workers: 2, fabric: 'virtual' } as const

  it.each([
    ['with other options', { systemOptions: { rate: 0.5 } }, /with the option rate = 0.9 — got 0.5/],
    ['with other data', { data: rings }, /^resume: the data has changed since .* was written/],
    ['with another seed', { seed: 2 }, /was written with seed 1 — got 2/],
    ['with another number of workers, if each has its own state', { workers: 3 }, /with workers 2 — got 3 .*use --workers 2/],
  ])('%s', async (_, change, message) => {
    const out = folder()
    await run({ ...spec, out })
    await expect(run({ ...spec, ...change, maxSteps: 4, resume: out })).rejects.toThrow(message)
  })
})
