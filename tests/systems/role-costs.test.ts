/** What roles cost on the clocks of `virtual`. */
import { expect, it } from 'vitest'
import { runWhole } from '../../dist/workloads/run.js'
import { fit as learn, systems } from '../../dist/index.js'
import slow, { relay } from './slow-system.ts'

const [steps, ms] = [4, 20]

it('a step takes as long as its slowest rank computes, if the role states no cost', async () => {
  const { summary, ranks } = await learn({ system: slow, systemOptions: { ms }, fabric: 'virtual', workers: 3, maxSteps: steps })
  expect(summary.trainSeconds).toBeGreaterThanOrEqual((steps * ms) / 1000)
  for (const rank of ranks)
    expect(rank.computeSeconds + rank.communicateSeconds + rank.waitSeconds).toBeGreaterThanOrEqual((steps * ms) / 1000)
})

it.each([
  [1, 0.06],
  [10, 0.24],
])('computing between messages adds up along their chain, with rank 1 slowed down %i times', async (factor, seconds) => {
  const faults = [{ rank: 1, kind: 'slow', factor, afterOperations: 0 }] as const
  const { summary, metrics, ranks } = await learn({ system: relay, fabric: 'virtual', workers: 3, ...(factor > 1 && { faults }) })
  expect(summary.trainSeconds).toBeGreaterThanOrEqual(seconds)
  expect(metrics[0]?.time).toBeGreaterThanOrEqual(seconds)
  for (const rank of ranks) expect(rank.computeSeconds).toBeGreaterThanOrEqual(0.02)
})

it('the measured time does not change who is first', async () => {
  const orderAfter = async (ms: number): Promise<unknown> =>
    (await learn({ system: slow, systemOptions: { ms }, fabric: 'virtual', workers: 3, maxSteps: steps })).state['order']
  expect(await orderAfter(ms)).toEqual(await orderAfter(0))
})

it.each([
  ['km-lsp2p', 'kmeans/blobs-small'],
  ['fl-fedavg', 'mlp/waveform'],
  ['rl-impala', systems['rl-impala']!.workloads[0]!],
])('%s: stated costs are the same in every run', async (system, workload) => {
  const run = () =>
    runWhole(workload, { system, fabric: 'virtual', workers: 3, ...(!system.startsWith('rl-') && { rows: 600 }), until: { steps: 3 } })
  const [first, second] = [await run(), await run()]
  expect(first.summary.trainSeconds).toBe(second.summary.trainSeconds)
  expect(first.metrics).toEqual(second.metrics)
})
