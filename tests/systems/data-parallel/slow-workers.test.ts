import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { nn, optim, schedule, runWorkload, type TrainRun, type TrainSpec, train } from '../../../dist/index.js'
import { hasData } from '../../has-data.ts'
import { hasMpi } from '../../contracts/built.ts'
import { release, slow, slowExcept } from '../../slow.ts'
import { distance, flat, run, waveform } from '../small-run.ts'

const hasMovies = await hasData('movielens')
const slowed = (rank: number, factor = 3) => ({ faults: [{ rank, kind: 'slow', afterOperations: 0, factor }] }) as const
const total = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)
const batchesOf = ({ ranks }: TrainRun): number[] => ranks.map(({ staleness = {} }) => total(Object.values(staleness)))
const scoredSteps = ({ metrics }: TrainRun): number[] => metrics.flatMap(({ kind, step }) => (kind === 'evaluation' ? step : []))
const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-slow-'))
const realFabrics = ['threads', ...(hasMpi() ? (['mpi'] as const) : [])] as const

/** The most bytes that one worker sends or receives. */
function busiest({ ranks, traffic }: TrainRun): number {
  const links = traffic.links.filter(({ from, to }) => from !== to)
  const bytesOf = (end: 'from' | 'to', rank: number) => total(links.flatMap((link) => (link[end] === rank ? link.bytes : [])))
  return Math.max(...ranks.flatMap(({ rank }) => [bytesOf('from', rank), bytesOf('to', rank)]))
}

describe('asynchronous systems', () => {
  it.each([
    ['asp', 7],
    ['downpour', 0],
    ['eamsgd', 3],
  ])('%s takes at most 1.25 times as long if rank %i of 8 is three times slower', slowExcept(0), async (system, rank) => {
    const spec = { system, fabric: 'virtual', workers: 8, until: { steps: 63 }, evaluateEvery: 20, schedule: schedule.cosine() } as const
    const uneven = await run({ ...spec, ...slowed(rank), out: folder() })
    expect(uneven.summary.trainSeconds / (await run(spec)).summary.trainSeconds).toBeLessThan(1.25)
    expect(total(batchesOf(uneven))).toBe(8 * 63)
    expect(scoredSteps(uneven)).toEqual([20, 40, 60, 63])
  })

  it('learn from every row once, with parts of different sizes and an incomplete last batch', async () => {
    const spec = { fabric: 'virtual', workers: 5, globalBatchSize: 49, lastBatch: 'pad', until: { epochs: 1 } } as const
    const learn = (learningRate: number, more: Partial<TrainSpec>) => run({ ...spec, optimizer: optim.sgd({ learningRate }), ...more })
    // With such short steps, the order of the gradients does not matter.
    const exact = await learn(1e-4, { workers: 1 })
    const moved = distance(await learn(0, { workers: 1 }), exact)
    expect(distance(await learn(1e-4, { system: 'asp', ...slowed(0) }), exact) / moved).toBeLessThan(0.005)
  })

  it.each(realFabrics)('share the batches on %s, and resume on other workers with their own rows', release, async (fabric) => {
    const spec = { system: 'easgd-async', systemOptions: { period: 4 }, partition: { kind: 'iid' }, out: folder() } as const
    const first = await run({ ...spec, fabric, workers: 3, until: { steps: 26 }, ...slowed(0, 10) })
    expect(total(batchesOf(first))).toBe(3 * 26)
    const rest = await run({ ...spec, fabric: 'virtual', workers: 2, until: { steps: 50 }, resume: spec.out, ...slowed(1) })
    expect(total(batchesOf(rest))).toBe(2 * 24)
    expect(scoredSteps(rest)).toEqual([12, 24, 26, 36, 48, 50])
  })
})

describe('the defaults keep the score', () => {
  const scoreOf = async (options: object) => {
    const { summary } = await runWorkload('mlp/waveform', { fabric: 'virtual', until: { steps: 200 }, ...options })
    return summary.finalMetric
  }

  // The slow worker delivers its first result when the other has finished the run, or has reached the bound of staleness.
  it.each(['easgd-async', 'eamsgd', 'asp', 'ssp', 'downpour', 'backup'])(
    'of %s with the worst staleness',
    slowExcept(0),
    async (system) => {
      // Even without a slow worker, the scores of downpour differ by two points between seeds.
      const seeds = [0, 1, 2, 3]
      for (const rank of [0, 1]) {
        const scores = await Array.fromAsync(seeds, async (seed) => (await scoreOf({ system, seed, workers: 2, ...slowed(rank, 10_000) }))!)
        expect(total(scores) / seeds.length).toBeGreaterThan(0.835)
      }
    },
  )

  it('of ssp, if a worker stalls after a resume', slow, async () => {
    for (const rank of [0, 1]) {
      const spec = { system: 'ssp', workers: 2, out: folder() }
      const before = (await scoreOf(spec))!
      expect(await scoreOf({ ...spec, resume: spec.out, until: { steps: 400 }, ...slowed(rank, 10_000) })).toBeGreaterThan(before - 0.03)
    }
  })

  it('of dgl with a buffer, if a stage stalls', release, async () => {
    const spec = { system: 'dgl', systemOptions: { buffer: 30 }, workers: 2, timeoutMs: 1e9 }
    for (const rank of [0, 1]) expect(await scoreOf({ ...spec, ...slowed(rank, 10_000) })).toBeGreaterThan(0.8)
  })

  it.each(['easgd', 'easgd-async', 'eamsgd', 'diloco', 'avg1', 'local', 'detsgrad'])(
    'of %s with two rows for each worker',
    release,
    async (system) => {
      expect(await scoreOf({ system, workers: 32 })).toBeGreaterThan(0.78)
    },
  )

  it('after a resume on fewer workers, which keeps the lowered learning rate', slow, async () => {
    const spec = {
      system: 'local',
      fabric: 'virtual',
      globalBatchSize: 16,
      optimizer: optim.sgd({ learningRate: 0.1 }),
      out: folder(),
    } as const
    const first = await run({ ...spec, workers: 8, until: { steps: 4 } })
    const rest = await run({ ...spec, workers: 2, until: { steps: 8 }, resume: spec.out })
    for (const { config } of [first, rest]) expect(config.options).toMatchObject({ optimizer: { learningRate: 0.05 } })
  })
})

describe('other asynchronous systems, with a worker that is 1,000 times slower', () => {
  const summaryOf = async (workload: string, system: string, rank?: number, systemOptions = {}) => {
    const faults = rank === undefined ? {} : slowed(rank, 1000)
    return (await runWorkload(workload, { system, systemOptions, fabric: 'virtual', workers: 4, timeoutMs: 1e9, ...faults })).summary
  }

  it.each([
    ['km-lsp2p', 'kmeans/blobs-small'],
    ['km-usp2p', 'kmeans/blobs-small'],
  ])('%s keeps its error within 10 %%', release, async (system, workload) => {
    const usual = (await summaryOf(workload, system)).finalMetric!
    for (const rank of [0, 3]) expect((await summaryOf(workload, system, rank)).finalMetric).toBeLessThan(1.1 * usual)
  })

  it.runIf(hasMovies)('mf-nomad keeps its test error within 2 %', release, async () => {
    const errorOf = async (rank?: number) => (await summaryOf('mf/movielens', 'mf-nomad', rank)).score!.value
    const usual = await errorOf()
    for (const rank of [0, 3]) expect(await errorOf(rank)).toBeLessThan(1.02 * usual)
  })

  it.each(['rl-a3c', 'rl-impala', 'rl-seed', 'rl-gorila', 'rl-apex', 'rl-acme'])('%s still balances the pole', release, async (system) => {
    for (const rank of [0, 3]) expect((await summaryOf('rl/cart-pole', system, rank)).finalMetric).toBeGreaterThan(400)
  })

  it.each([
    ['rl-coknight', {}],
    ['rl-dppo', { mode: 'partial' }],
    ['rl-dppo', { mode: 'asynchronous' }],
  ])('%s with %j still balances the pole', release, async (system, options) => {
    for (const rank of [0, 3]) expect((await summaryOf('rl/cart-pole', system, rank, options)).finalMetric).toBeGreaterThan(400)
  })

  it('par-learn still solves the maze', release, async () => {
    for (const rank of [0, 3]) expect((await summaryOf('rl/maze', 'par-learn', rank, { synchronous: false })).finalMetric).toBe(1)
  })

  it('rl-a3c ends after the steps of the run, although rank 0 counts them', slow, async () => {
    const spec = { system: 'rl-a3c', fabric: 'virtual', workers: 3, timeoutMs: 1e9, until: { steps: 5000 }, ...slowed(0, 100) } as const
    const { summary } = await runWorkload('rl/cart-pole', spec)
    // Each worker finishes its unroll of 256 steps.
    expect(summary.steps).toBeLessThanOrEqual(5000 + 3 * 256)
  })
})

it('downpour learns with its default rate', slow, async () => {
  const { summary } = await run({ system: 'downpour', fabric: 'virtual', workers: 3, until: { steps: 120 } })
  expect(summary.finalMetric).toBeGreaterThan(0.75)
})

it.each([
  ['diloco', { outerMomentum: 0.9 }],
  ['downpour', { serverRate: 0.01 }],
])('a resumed run of %s keeps its former default', slow, async (system, systemOptions) => {
  const spec = { system, fabric: 'virtual', workers: 2, out: folder() } as const
  await run({ ...spec, systemOptions, until: { steps: 10 } })
  expect((await run({ ...spec, resume: spec.out })).config.systemOptions).toMatchObject(systemOptions)
})

describe('sharded servers', () => {
  const wide = { model: nn.mlp([21, 128, 128, 3]), fabric: 'virtual', workers: 32, until: { steps: 2 } } as const
  const sblast = (more: Partial<TrainSpec>) =>
    train({ ...wide, system: 'sblast', data: waveform, optimizer: optim.lbfgs(), globalBatchSize: waveform.rows, ...more })

  it('keep the traffic of backup and sblast near that of bsp', release, async () => {
    const ofBsp = busiest(await run({ ...wide, system: 'bsp' }))
    expect(busiest(await run({ ...wide, system: 'backup' })) / ofBsp).toBeLessThan(1.5)
    const ofSblast = busiest(await sblast({}))
    expect(ofSblast / ofBsp).toBeLessThan(2)
    expect(ofSblast / busiest(await sblast({ workers: 8 }))).toBeLessThan(1.25)
  })

  it('sblast counts every portion once, whenever a server is lost', slow, async () => {
    const small = { model: nn.mlp([21, 4, 3]), until: { steps: 4 }, systemOptions: { portions: 14 } }
    const alone = flat(await sblast({ ...small, workers: 1 }))
    for (const [n, afterOperations] of [5, 9, 17, 24, 31, 38].entries()) {
      const faults = [{ rank: 2, kind: 'crash', afterOperations }, ...slowed(1, 6).faults] as const
      const learned = flat(await sblast({ ...small, workers: 3 + (n % 4), faults }))
      expect(Math.hypot(...learned.map((value, at) => value - alone[at]!))).toBeLessThan(1e-5)
    }
  })
})
