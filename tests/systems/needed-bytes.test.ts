/** Classical systems send only what the other workers need, and learn the same with any number of them. */
import { describe, expect, it } from 'vitest'
import { runWhole } from '../../dist/experiments/workloads/run.js'
import { data, fit as learn, type FitSpec, KMeans, type RunRecord } from '../../dist/index.js'
import { lan } from '../../src/systems/shared/claims/lan.ts'
import { hasData } from '../has-data.ts'
import { slow } from '../slow.ts'

const onLan = { fabric: 'virtual', network: lan } as const

/** The most that one worker sends or receives. */
function busiest({ traffic, ranks }: Pick<RunRecord, 'traffic' | 'ranks'>, count: 'bytes' | 'messages'): number {
  const total = (side: 'from' | 'to', rank: number) => traffic.links.reduce((sum, link) => sum + (link[side] === rank ? link[count] : 0), 0)
  return Math.max(...ranks.flatMap((_, rank) => [total('from', rank), total('to', rank)]))
}

const run = (system: string, workload: string, workers: number, rows: number, steps = 1) =>
  runWhole(workload, { ...onLan, system, workers, rows, until: { steps } })

function table(rows: number, rowOf: (row: number) => number[], targetOf?: (row: number) => number) {
  const features = Float64Array.from(Array.from({ length: rows }, (_, row) => rowOf(row)).flat())
  const target = targetOf && { target: Float32Array.from({ length: rows }, (_, row) => targetOf(row)) }
  return data.fromArrays({ features, shape: [rows, features.length / rows], ...target })
}

/** Returns the run on several workers, after a comparison with one. */
async function sameAsAlone(workers: number, spec: FitSpec) {
  const together = await learn({ ...onLan, ...spec, workers })
  expect(together.state).toEqual((await learn({ ...onLan, ...spec, workers: 1 })).state)
  return together
}

it('k-means++ sends single rows, on the train clock', async () => {
  const seeded = await run('km-lloyd', 'kmeans/blobs', 8, 500)
  expect(busiest(seeded, 'bytes')).toBeLessThan(50_000)
  expect(seeded.summary.trainSeconds).toBeGreaterThan((2 * 49 * lan.latencyMs) / 1000)
})

it('k-means sends at most 300 kB for the seeding and a step on 200,000 rows', slow, async () => {
  expect(busiest(await run('km-lloyd', 'kmeans/blobs', 8, 200_000), 'bytes')).toBeLessThan(300_000)
})

describe('scalable k-means++', slow, () => {
  const init = 'scalable-k-means++'

  it('finds better centres with fewer messages, for any number of workers', async () => {
    const spec = { ...onLan, system: 'km-lloyd', data: await data.load('blobs', { rows: 1500, dims: 20, classes: 100 }), maxSteps: 2 }
    const scalable = await sameAsAlone(5, { ...spec, systemOptions: { k: 100, init } })
    const plain = await learn({ ...spec, workers: 5, systemOptions: { k: 100 } })
    expect(scalable.summary.finalMetric).toBeLessThan(plain.summary.finalMetric!)
    expect(busiest(scalable, 'messages')).toBeLessThan(busiest(plain, 'messages') / 2)
  })

  it.each([1, 4, 6])('finds %i clusters among four different rows, and ignores rows without weight', async (k) => {
    const rows = table(30, (row) => [row < 20 ? 10 ** (row % 4) : 1e6])
    const sampleWeight = Array.from({ length: 30 }, (_, row) => Number(row < 20))
    const model = await new KMeans({ k, init }).fit(rows, { fabric: 'virtual', workers: 3, sampleWeight })
    expect(new Set(model.clusterCenters_)).toEqual(new Set(k === 1 ? [277.75] : [1, 10, 100, 1000]))
  })
})

it.each([
  ['nb-sums', 'bayes/waveform'],
  ['lin-ols', 'ols/linear-small'],
  ['pca-dist', 'pca/waveform'],
])('%s sends about as much with 32 workers as with 8', slow, async (system, workload) => {
  const [few, many] = [await run(system, workload, 8, 200), await run(system, workload, 32, 200)]
  expect(busiest(many, 'bytes')).toBeLessThan(1.25 * busiest(few, 'bytes'))
  expect(many.summary.finalMetric).toBeCloseTo(few.summary.finalMetric!, 9)
})

it('common means keep timestamps precise and constant columns constant', async () => {
  const rows = table(
    70,
    (row) => [1.7e12 + row, 1e9 + 0.1],
    (row) => 2 * row,
  )
  const sampleWeight = Array.from({ length: 70 }, (_, row) => (row < 10 ? 0 : 1 / row))
  const { state } = await learn({ ...onLan, system: 'lin-ols', data: rows, sampleWeight, workers: 7 })
  expect([...state['coef']!.values]).toEqual([expect.closeTo(2, 4), 0])
})

describe('mf-als', slow, async () => {
  it.runIf(await hasData('movielens'))('sends each factor once', async () => {
    const step = await runWhole('mf/movielens', { ...onLan, system: 'mf-als', workers: 8, until: { steps: 1 } })
    expect(busiest(step, 'bytes')).toBeLessThan(800_000)
  })

  it.each([false, true])('takes more workers than items (implicit: %s)', async (implicit) => {
    const ratings = table(
      90,
      (row) => [row % 31, row % 3],
      (row) => 1 + (row % 5),
    )
    await sameAsAlone(7, { system: 'mf-als', data: ratings, maxSteps: 3, systemOptions: { implicit } })
  })
})

it('ssl-labelprop sends each distribution once', slow, async () => {
  const bytes = async (steps: number) => busiest(await run('ssl-labelprop', 'labelprop/waveform', 8, 400, steps), 'bytes')
  expect((await bytes(2)) - (await bytes(1))).toBeLessThan(8 * 400 * 3)
})

it.each(['rf-dist', 'ad-iforest'])('%s agrees once for a tree of each worker', slow, async (system) => {
  const forest = await run(system, 'forest/waveform', 32, 100, 32)
  expect(forest.summary.steps).toBe(32)
  expect(busiest(forest, 'messages')).toBeLessThanOrEqual(60)
})

describe('hac-chain sends at most two messages per row', slow, () => {
  it.each(['ward', 'average', 'single'])('for %s linkage of few rows', async (linkage) => {
    const spec = { system: 'hac-chain', data: await data.load('blobs', { rows: 300 }), systemOptions: { linkage } }
    expect(busiest(await sameAsAlone(8, spec), 'messages')).toBeLessThan(2 * 300)
  })

  it.each([
    ['a grid', () => table(2100, (row) => [row % 50, Math.floor(row / 50)])],
    ['repeated rows', () => table(2100, (row) => [row % 3, row % 7])],
    ['noise', () => data.load('linear', { rows: 2100, dims: 30 })],
  ])('for %s', async (_, rows) => {
    expect(busiest(await sameAsAlone(8, { system: 'hac-chain', data: await rows() }), 'messages')).toBeLessThan(2 * 2100)
  })
})

it('single linkage of a larger table breaks ties as one worker does', slow, async () => {
  const rows = table(200, (row) => Array.from({ length: 200 }, (_, column) => (row * column) % 7))
  await sameAsAlone(3, { system: 'hac-chain', data: rows, systemOptions: { linkage: 'single' } })
})
