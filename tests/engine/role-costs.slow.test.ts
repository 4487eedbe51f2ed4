/** The simulated time that systems with roles take on the `virtual` fabric. */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { expect, it } from 'vitest'
import { runWhole } from '../../dist/experiments/workloads/run.js'
import { fit as learn, runWorkload, systems } from '../../dist/index.js'
import slow, { errand, relay } from './slow-system.ts'

const [steps, ms] = [4, 20]

it('a step takes as long as its slowest worker, if the role declares no cost', async () => {
  const { summary, ranks } = await learn({ system: slow, systemOptions: { ms }, fabric: 'virtual', workers: 3, maxSteps: steps })
  expect(summary.trainSeconds).toBeGreaterThanOrEqual((steps * ms) / 1000)
  for (const rank of ranks)
    expect(rank.computeSeconds + rank.communicateSeconds + rank.waitSeconds).toBeGreaterThanOrEqual((steps * ms) / 1000)
})

it.each([
  [1, 0.06],
  [10, 0.24],
])('compute times add up along a chain of messages, with rank 1 slowed down by a factor of %i', async (factor, seconds) => {
  const faults = [{ rank: 1, kind: 'slow', factor, afterOperations: 0 }] as const
  const { summary, metrics, ranks } = await learn({ system: relay, fabric: 'virtual', workers: 3, ...(factor > 1 && { faults }) })
  expect(summary.trainSeconds).toBeGreaterThanOrEqual(seconds)
  expect(metrics[0]?.time).toBeGreaterThanOrEqual(seconds)
  for (const rank of ranks) expect(rank.computeSeconds).toBeGreaterThanOrEqual(0.02)
})

it.each([false, true])(
  'the work of a worker that crashes takes time, and the driver gets the warning (stated cost: %s)',
  async (states) => {
    const warned = once(process, 'warning')
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 1 }] as const
    const { summary } = await learn({ system: errand, systemOptions: { states }, fabric: 'virtual', workers: 2, faults })
    expect(summary.trainSeconds).toBeGreaterThanOrEqual(0.05)
    expect(await warned).toMatchObject([{ name: 'TuttiWarning', message: 'errand: no answer' }])
  },
)

it.runIf(process.platform === 'linux' && availableParallelism() <= 8).each([
  ['bsp', 'mlp/waveform'],
  ['km-lloyd', 'kmeans/blobs-small'],
])('%s: workers that outnumber the cores wait for one, except on virtual', async (system, workload) => {
  const hasQueued = async (fabric: 'virtual' | 'threads') => {
    const { ranks } = await runWorkload(workload, { system, fabric, workers: availableParallelism() + 1, rows: 600, until: { steps: 5 } })
    return ranks.some(({ queuedSeconds }) => queuedSeconds! > 0)
  }
  expect([await hasQueued('virtual'), await hasQueued('threads')]).toEqual([false, true])
})

it('measured times do not change the order of the workers', async () => {
  const orderAfter = async (ms: number): Promise<unknown> =>
    (await learn({ system: slow, systemOptions: { ms }, fabric: 'virtual', workers: 3, maxSteps: steps })).state['order']
  expect(await orderAfter(ms)).toEqual(await orderAfter(0))
})

it.each([
  ['km-lsp2p', 'kmeans/blobs-small'],
  ['fl-fedavg', 'mlp/waveform'],
  ['rl-impala', systems['rl-impala']!.workloads[0]!],
])('%s: declared costs give the same times in every run', async (system, workload) => {
  const run = () =>
    runWhole(workload, { system, fabric: 'virtual', workers: 3, ...(!system.startsWith('rl-') && { rows: 600 }), until: { steps: 3 } })
  const [first, second] = [await run(), await run()]
  expect(first.summary.trainSeconds).toBe(second.summary.trainSeconds)
  expect(first.metrics).toEqual(second.metrics)
})
