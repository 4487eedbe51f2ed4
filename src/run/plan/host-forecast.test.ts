/** The choice on hosts, from given measurements. */
import { expect, it } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { candidatesFor, preparedFor } from './candidates.ts'
import { choiceOf } from './choice.ts'
import { secondsAt } from './exchange-times.ts'
import { hostForecast } from './host-forecast.ts'
import type { Cluster, MeasuredHost } from './measure-hosts.ts'
import { affordable, piecesOf, samplePiece } from './piece-costs.ts'
import { spreadFor } from './placements.ts'
import { withinMemory } from './plan-on-hosts.ts'
import { rankWays } from './rank-ways.ts'
import { optim } from '../../nn/optim.ts'

const data = fromArrays({ features: new Float32Array(8192 * 8), rowShape: [8], target: new Float32Array(8192) })

interface Situation {
  readonly workers?: number
  readonly units?: number
  readonly globalBatchSize?: number
  readonly latency?: number
  readonly bytesPerS?: number
  readonly last?: Partial<MeasuredHost>
}

async function choose(
  systems: string[],
  { workers = 2, units = 256, globalBatchSize = 64, latency = 1e-5, bytesPerS = 1e10, last }: Situation,
) {
  const model = mlp([8, ...upTo(5).map(() => units), 1])
  const spec = { model, data, optimizer: optim.adam(), globalBatchSize, systems, backend: 'onnxruntime' } as const
  const hosts = upTo(workers).map((rank) => ({
    name: `h${rank}`,
    ranks: [rank],
    freeBytes: 1e10,
    slowness: 1,
    ...(rank === workers - 1 && last),
  }))
  const curve = (share: number) => [8, 1e6].map((bytes) => ({ bytes, seconds: latency + (share * bytes) / bytesPerS }))
  const cluster: Cluster = {
    hosts,
    curves: { allReduce: curve(1), allGather: curve(0.5), reduceScatter: curve(0.5), send: curve(1) },
    overlap: { handOverSeconds: 0, unhidden: 1 },
    secondsPerElement: { update: 1e-9, add: 3e-10 },
    timed: new Map([[samplePiece(), 0.002]]),
  }
  const spread = spreadFor({ fabric: 'mpi', workers, hosts: hosts.map(({ name }) => name) })
  const found = withinMemory(await candidatesFor(spec, preparedFor(spec), spread), hosts, 1)
  const plan = await rankWays(found, (each) => hostForecast(each, piecesOf(each), cluster))
  return { ...plan, ...choiceOf(plan) }
}

it.each([3, 40])('gives fewer rows to one slow host of %i', async (workers) => {
  const situation = { workers, globalBatchSize: 192 * workers }
  expect((await choose(['dbs', 'bsp'], situation)).system).toBe('bsp')
  expect((await choose(['bsp', 'dbs'], { ...situation, last: { slowness: 3 } })).system).toBe('dbs')
})

it('sends activations over slow links, and few messages over long ones', async () => {
  expect((await choose(['bsp', 'gpipe'], { bytesPerS: 1e7 })).system).toBe('gpipe')
  const { ways, reason } = await choose(['lee', 'gpipe', 'bsp', 'local'], { latency: 1 })
  expect(ways[0]).toMatchObject({ system: 'bsp', secondsPerStep: expect.closeTo(1, 0) })
  expect(reason).toMatch(/; steps with --system local would be [\d.]+ times as fast as with \w+, but it is approximate/)
})

it('lets the smallest host decide what fits', async () => {
  const { system, reason, leftOut } = await choose(['bsp', 'gpipe'], { units: 2048, last: { freeBytes: 300 * 2 ** 20 } })
  expect([system, reason]).toEqual(['gpipe', expect.stringContaining('too little memory for bsp')])
  expect(leftOut).toMatchObject([{ system: 'bsp', reason: expect.stringMatching(/on h1, which has 300 MiB free$/) }])
  expect((await choose(['bsp', 'gpipe'], { last: { freeBytes: 0 } })).system).toBeUndefined()
})

it('times no subgraph that could fill the memory', () => {
  expect([1e9, 1e7].map((freeBytes) => affordable([samplePiece()], freeBytes).length)).toEqual([1, 0])
})

it('never continues a curve downwards', () => {
  const delayed = [2, 1].map((seconds, at) => ({ bytes: 100 * (at + 1), seconds }))
  expect(secondsAt(delayed, 1000)).toBeGreaterThan(1)
})
