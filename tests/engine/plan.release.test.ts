/** The forecasts of `plan` follow from the traffic of the systems. The links are so slow that the speed of this machine does not matter. */
import { expect, it } from 'vitest'
import { nn, optim, plan, type PlanSpec } from '../../dist/index.js'
import { run, waveform } from '../systems/small-run.ts'
import { findSystem } from '../../dist/systems/index.js'

const slowLinks = { latencyMs: 0.1, bandwidthBytesPerS: 1e6 }

const spec = (units: number, more: Partial<PlanSpec> = {}): PlanSpec => ({
  model: nn.mlp([21, units, units, 3]),
  data: waveform,
  optimizer: optim.sgd({ learningRate: 0.1 }),
  workers: 2,
  ...more,
})

it.each([
  ['many parameters and few rows', 512, 16, 'gpipe', 'bsp'],
  ['few parameters and many rows', 8, 600, 'bsp', 'gpipe'],
])('on slow links, %s', async (_, units, globalBatchSize, better, worse) => {
  const { ways } = await plan(spec(units, { globalBatchSize, network: slowLinks, systems: [worse, better] }))
  expect(ways.map(({ system }) => system)).toEqual([better, worse])
})

it('counts the bytes of bsp, and separates systems that learn differently', async () => {
  const { alone, ways, others } = await plan(spec(64, { network: slowLinks, systems: ['pdream', 'bsp'] }))
  const parameters = 21 * 64 + 64 * 64 + 64 * 3 + 64 + 64 + 3
  const bsp = ways.find(({ system }) => system === 'bsp')!
  expect(bsp.bytesPerStep / (4 * parameters)).toBeCloseTo(1, 1)
  expect(bsp.speedup).toBeCloseTo(alone.secondsPerStep / bsp.secondsPerStep, 6)
  expect(alone).toMatchObject({ system: 'solo', speedup: 1, bytesPerStep: 0 })
  expect([ways.length, others.map(({ system }) => system)]).toEqual([1, ['pdream']])
})

it('leaves out unsuitable systems, each with a one-line reason', async () => {
  const { ways, leftOut } = await plan(spec(8, { workers: 5, network: slowLinks, systems: ['gpipe', 'fl-fedavg', 'bsp'] }))
  expect(ways.map(({ system }) => system)).toEqual(['bsp'])
  expect(leftOut).toEqual([
    { system: 'gpipe', reason: expect.stringMatching(/^stages: the model has 3 layers .* got 5/) },
    { system: 'fl-fedavg', reason: expect.stringMatching(/^its workers have roles/) },
  ])
  // The reason omits advice that applies only to a run.
  const parts = await plan(spec(8, { microBatches: 2, network: slowLinks, systems: ['gpipe', 'bsp'] }))
  expect(parts.leftOut).toEqual([{ system: 'gpipe', reason: expect.stringMatching(/expected microBatches 1, got 2$/) }])
})

it('rejects a spec that no system can train, and a single worker', async () => {
  await expect(plan(spec(8, { globalBatchSize: 10_000 }))).rejects.toThrow(/globalBatchSize is larger than the dataset/)
  await expect(plan(spec(8, { workers: 1 }))).rejects.toThrow(/at least 2 workers, got 1/)
})

it('auto takes the first system that the fabric can run, and the record names it', async () => {
  const chosen: string[] = []
  const { config } = await run(
    { system: 'auto', workers: 2 },
    { onEvent: (event) => void (event.type === 'chosen' && chosen.push(event.system)) },
  )
  expect(chosen).toEqual([config.system])
  // Which system comes first depends on measured times, but it must learn the same as one worker.
  expect(['bit', '1e-9', '1e-5']).toContain(findSystem(config.system).rung)
})

it('plans a model that no single process can hold', async () => {
  const model = nn.mlp([21, ...Array.from({ length: 12 }, () => 8192), 3])
  const { alone, ways } = await plan(spec(8, { model, workers: 4, network: slowLinks, systems: ['fsdp', 'gpipe'] }))
  expect(alone.memoryBytes).toBeGreaterThan(2 ** 32)
  expect(ways.map(({ system }) => system)).toEqual(['gpipe', 'fsdp'])
})
