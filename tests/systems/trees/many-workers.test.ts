/** The traffic of boosting on many workers, and its trees if the workers have few rows or no column. */
import { expect, it } from 'vitest'
import { data, type Dataset, fit as fitted, type FitRun, type FitSpec } from '../../../dist/index.js'
import { release } from '../../slow.ts'

const network = { latencyMs: 0.2, bandwidthBytesPerS: 125e6 }
const friedman = (rows: number, dims = 50): Promise<Dataset> => data.load('friedman', { rows, testRows: 0, dims })

/** One tree of the workload gbt/friedman. */
const learn = (rows: Dataset, workers: number, options = {}, spec: Partial<FitSpec> = {}): Promise<FitRun> =>
  fitted({
    system: 'gbt-hist',
    data: rows,
    fabric: 'virtual',
    network,
    workers,
    maxSteps: 1,
    systemOptions: { leaves: 63, ...options },
    ...spec,
  })

/** The most that one worker sends or receives. */
function busiest({ traffic }: FitRun, unit: 'bytes' | 'messages' = 'bytes'): number {
  const totals = new Map<number, number>()
  for (const link of traffic.links) for (const end of [link.from, ~link.to]) totals.set(end, (totals.get(end) ?? 0) + link[unit])
  return Math.max(...totals.values())
}

it('copies a small table instead of sending its histograms', async () => {
  expect(busiest(await learn(await friedman(1000), 8, {}, { maxSteps: 2 }))).toBeLessThan(1e6)
})

it.each([true, false])('sends hardly more from each of 32 workers than from each of 8 (copies: %s)', release, async (copies) => {
  const rows = await friedman(20_000)
  const [few, many] = [await learn(rows, 8, { copies }), await learn(rows, 32, { copies })]
  expect(busiest(many) / busiest(few)).toBeLessThanOrEqual(1.25)
  expect(busiest(many, 'messages') / busiest(few, 'messages')).toBeLessThanOrEqual(2)
  expect(many.state).toEqual(few.state)
})

it.each([true, false])('runs on 128 workers in one process (copies: %s)', release, async (copies) => {
  const rows = await friedman(2000)
  const run = await learn(rows, 128, { copies })
  expect(busiest(run, 'messages')).toBeLessThanOrEqual(1500)
  expect(run.state).toEqual((await learn(rows, 1)).state)
})

it('adds histograms within a host first', release, async () => {
  const { traffic } = await learn(await friedman(20_000), 8, { copies: false }, { threadsPerProcess: 2 })
  const crossing = traffic.links.filter(({ from, to }) => from >> 1 !== to >> 1)
  expect(crossing.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThanOrEqual(27e6)
})

it('sends about half a histogram for each leaf between two processes', release, async () => {
  const rows = await friedman(5000)
  const run = await learn(rows, 2, { copies: false })
  expect(busiest(run)).toBeLessThan(0.65 * 63 * 50 * 2048)
  expect(run.state).toEqual((await learn(rows, 1)).state)
})

it.each([true, false])('grows the same tree if workers have one row and no column (copies: %s)', async (copies) => {
  const [rows, options] = [await friedman(9, 5), { minRows: 1, copies }]
  expect((await learn(rows, 7, options)).state).toEqual((await learn(rows, 1, options)).state)
})

it('lets the first of equal columns win in AdaBoost on many workers', async () => {
  const { features, target } = await data.load('twonorm', { rows: 100, testRows: 0, dims: 4 })
  const repeated = Float32Array.from({ length: 600 }, (_, at) => features.values[4 * Math.floor(at / 6) + ((at % 6) % 4)]!)
  const rows = data.fromArrays({ features: repeated, shape: [100, 6], target: Int32Array.from(target!.values) })
  const spec = { system: 'boost-adaboost', systemOptions: {}, maxSteps: 8 }
  expect((await learn(rows, 9, {}, spec)).state).toEqual((await learn(rows, 1, {}, spec)).state)
})

it('passes the samples of AdaSampling on, so that rank 0 gets all from four workers', async () => {
  const rows = await data.load('twonorm', { rows: 140, testRows: 0, dims: 4 })
  const sampleWeight = Array.from({ length: 140 }, (_, row) => 1 + (row % 3))
  const spec = { system: 'boost-adasampling', systemOptions: { share: 1 }, maxSteps: 3, sampleWeight }
  const { state, traffic } = await learn(rows, 7, {}, spec)
  expect(traffic.links.filter(({ phase, to }) => phase === 'post' && to === 0)).toHaveLength(4)
  expect(state).toEqual((await learn(rows, 1, {}, spec)).state)
})
