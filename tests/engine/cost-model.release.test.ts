/** Runs on `virtual` and simulations share one cost model. */
import { expect, it } from 'vitest'
import { simulate } from '../../dist/engine/dry-run/simulate.js'
import { nn, optim, train, type TrainSpec } from '../../dist/index.js'
import { planTraining } from '../../dist/run/prepare/train-plan.js'
import { costsOfLinks } from '../../src/fabric/virtual/virtual-group.ts'
import { waveform } from '../systems/small-run.ts'

const small: TrainSpec = {
  model: nn.mlp([21, 128, 128, 64, 3]),
  data: waveform,
  optimizer: optim.sgd({ learningRate: 0.01 }),
  fabric: 'virtual',
  workers: 4,
  globalBatchSize: 96,
  until: { steps: 16 },
}
const network = { latencyMs: 0.05, bandwidthBytesPerS: 125e6 }
const secondsOf = async (changes: Partial<TrainSpec>) => (await train({ ...small, ...changes })).summary.trainSeconds

function simulated(changes: Partial<TrainSpec>) {
  const spec = { ...small, ...changes }
  return simulate(planTraining(spec).job, spec.workers as number, costsOfLinks(spec.network))
}

it.each(['bsp', 'local', 'topk', 'sign', 'pwr', 'asp', 'gpipe', 'fsdp'])('%s: the simulation has the time of the run', async (system) => {
  const { seconds } = await simulated({ system, network })
  expect(seconds / (await secondsOf({ system, network }))).toBeCloseTo(1, 1)
})

it('compression and updates take time, which is the same in every run', async () => {
  const [plain, compressed] = [await secondsOf({}), await secondsOf({ system: 'topk' })]
  expect(compressed).toBeGreaterThan(1.2 * plain)
  expect(await secondsOf({ system: 'topk' })).toBe(compressed)
  expect(await secondsOf({ optimizer: optim.adam({ learningRate: 0.01 }) })).toBeGreaterThan(plain)
})

it.each([
  [5, 'halving-doubling', 'ring'],
  [0.01, 'ring', 'halving-doubling'],
])('with a latency of %f ms, six workers use %s, which beats %s', async (latencyMs, best, allReduce) => {
  const changes = { workers: 6, network: { ...network, latencyMs } }
  const record = await train({ ...small, ...changes })
  expect(record.traffic.phases['gradients']).toMatchObject({ algorithm: best })
  expect(record.summary.trainSeconds).toBeLessThan(await secondsOf({ ...changes, systemOptions: { allReduce } }))
})

// Queues at parameter servers and between neighbours are only approximated.
const tolerances = { bsp: 0.1, hvd: 0.1, sign: 0.1, topk: 0.1, fsdp: 0.1, yadan: 0.1, detsgrad: 0.2, asp: 0.25, backup: 0.15 }

it.each(Object.entries(tolerances))('%s: a few simulated workers stand for many', async (system, tolerance) => {
  // All 32 workers are simulated, but only one of 34.
  const step = (workers: number) => simulated({ system, network: { bandwidthBytesPerS: 125e6 }, workers, globalBatchSize: 8 * workers })
  expect(Math.abs((await step(34)).seconds / (await step(32)).seconds - 1)).toBeLessThan(tolerance)
})

it('the record keeps measured costs, with which the run repeats to the last bit', async () => {
  const first = await train({ ...small, system: 'asp', costs: 'measured' })
  const costs = first.config.options['costs'] as NonNullable<TrainSpec['costs']>
  expect(await secondsOf({ system: 'asp', costs })).toBe(first.summary.trainSeconds)
  expect(await secondsOf({ system: 'asp' })).not.toBe(first.summary.trainSeconds)
  await expect(secondsOf({ system: 'topk', costs })).rejects.toThrow(/no valid entry 'code top-k'/)
  await expect(secondsOf({ fabric: 'threads', costs })).rejects.toThrow(/expected fabric virtual/)
})

it.each(['bsp', 'detsgrad', 'yadan'])('%s: one simulated worker stands for 300', async (system) => {
  const { traffic } = await simulated({ system, network, workers: 300, globalBatchSize: 600 })
  expect([traffic.length, new Set(traffic).size]).toEqual([300, 1])
})

it('many workers may sum in a group that others are not part of', async () => {
  const step = (workers: number) => simulated({ system: 'pdream', systemOptions: { replicas: workers - 1 }, network, workers })
  expect((await step(34)).seconds / (await step(32)).seconds).toBeCloseTo(1, 0)
})
