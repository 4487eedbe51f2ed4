import { expect, it } from 'vitest'
import { simulate } from '../../../dist/engine/dry-run/simulate.js'
import { nn, optim } from '../../../dist/index.js'
import { planTraining } from '../../../dist/run/prepare/train-plan.js'
import { costsOfLinks } from '../../../src/fabric/virtual/virtual-group.ts'
import { slow } from '../../slow.ts'
import { distance, run, waveform } from '../small-run.ts'

const network = { latencyMs: 0.05, bandwidthBytesPerS: 125e6 }
const optimizer = optim.sgd({ learningRate: 0.05, momentum: 0.9, weightDecay: 0.01, nesterov: true })

/** The most that one of 32 workers sends or receives in two steps. */
async function busiest(system: string, field: 'bytes' | 'messages'): Promise<number> {
  const spec = { model: nn.mlp([21, 256, 256, 3]), data: waveform, optimizer, globalBatchSize: 128, until: { steps: 2 } }
  const { job } = planTraining({ ...spec, system, workers: 32, fabric: 'virtual', network })
  const { traffic } = await simulate(job, 32, costsOfLinks(network))
  const sums = new Map<string, number>()
  for (const link of traffic.flatMap(({ links }) => links))
    for (const end of [`from ${link.from}`, `to ${link.to}`]) sums.set(end, (sums.get(end) ?? 0) + link[field])
  return Math.max(...sums.values())
}

it('with 32 workers, compression still saves most of the bytes, and fsdp sends few messages', slow, async () => {
  const plain = await busiest('bsp', 'bytes')
  for (const [system, most] of Object.entries({ natc: 0.35, qsgd: 0.25, tern: 0.2, sign: 0.1, bidir: 0.1, pwr: 0.1 }))
    expect((await busiest(system, 'bytes')) / plain, system).toBeLessThan(most)
  expect(await busiest('fsdp', 'messages')).toBeLessThanOrEqual(200)
})

it.each([{}, { gradClipNorm: 0.1 }])('topk and bidir equal bsp if they send everything, with momentum and %o', slow, async (more) => {
  const spec = { fabric: 'virtual', workers: 3, optimizer, ...more } as const
  const plain = await run({ ...spec, system: 'bsp' })
  for (const system of ['topk', 'bidir'])
    expect(distance(await run({ ...spec, system, systemOptions: { share: 1 } }), plain)).toBeLessThan(1e-5)
})
