/** A parameter server is charged for its messages, even if shared memory makes sending them unnecessary. */
import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import type { TrainRun } from '../../../dist/index.js'
import { run } from '../small-run.ts'

const systems = [
  ['asp', { servers: 2 }],
  ['ssp', { staleness: 2, servers: 4 }],
  ['bsp', { aggregate: 'parameter-server', servers: 1 }],
] as const

function hasMpi(): boolean {
  try {
    execFileSync('mpirun', ['--version'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

/** Bytes and messages of pushes and pulls by link. The workers of `asp` take unequal shares, so their links are added up as `all`. */
function storeLinks({ traffic, config }: TrainRun) {
  const links = traffic.links.filter(({ phase }) => phase === 'push' || phase === 'pull')
  const worker = (rank: number) => (config.system === 'asp' ? 'all' : rank)
  const sums: Record<string, { bytes: number; messages: number }> = {}
  for (const { from, to, phase, bytes, messages } of links) {
    const key = phase === 'push' ? `push ${worker(from)}→${to}` : `pull ${from}→${worker(to)}`
    sums[key] = { bytes: bytes + (sums[key]?.bytes ?? 0), messages: messages + (sums[key]?.messages ?? 0) }
  }
  return sums
}

describe('the traffic of a parameter server', () => {
  const others = hasMpi() ? (['virtual', 'mpi'] as const) : (['virtual'] as const)
  it.each(systems)(`%s: the same on threads, ${others.join(' and ')}`, { timeout: 60_000 }, async (system, systemOptions) => {
    const links = storeLinks(await run({ system, systemOptions, fabric: 'threads', workers: 3 }))
    const owners = Math.min(systemOptions.servers, 3)
    const [worker, count] = system === 'asp' ? ['all', 3] : [2, 1]
    for (let owner = 0; owner < owners; owner++) {
      // One push and one pull per step, and one more pull at the end.
      const pushed = links[`push ${worker}→${owner}`]
      expect(pushed?.messages).toBe(24 * count)
      const pulls = system === 'bsp' ? 24 : 25
      expect(links[`pull ${owner}→${worker}`]).toEqual({ bytes: ((pushed?.bytes ?? 0) / 24) * pulls, messages: pulls * count })
    }
    expect(links[`push ${worker}→${owners}`]).toBeUndefined()
    for (const fabric of others) expect(storeLinks(await run({ system, systemOptions, fabric, workers: 3 }))).toEqual(links)
  })

  it('takes time on virtual: a slower network makes a longer run', async () => {
    const seconds = async (bandwidthBytesPerS: number) => {
      const { ranks, traffic } = await run({ system: 'asp', fabric: 'virtual', workers: 2, network: { latencyMs: 1, bandwidthBytesPerS } })
      const { bytes } = traffic.links.filter(({ from, to, phase }) => from !== to && phase === 'push')[0] as { bytes: number }
      return { bytes, train: Math.max(...ranks.map((rank) => rank.trainSeconds)) }
    }
    const [fast, slow] = [await seconds(1e9), await seconds(1e5)]
    // Every step waits for the latency of a push and then of a pull.
    expect(fast.train).toBeGreaterThan(24 * 2 * 1e-3)
    expect(slow.train - fast.train).toBeGreaterThan((1.9 * slow.bytes) / 1e5)
  })

  it('takes time on threads if the links are shaped', async () => {
    const { ranks } = await run({ system: 'asp', fabric: 'threads', workers: 2, network: { latencyMs: 3 } })
    expect(Math.min(...ranks.map((rank) => rank.trainSeconds))).toBeGreaterThan(24 * 2 * 3e-3)
  })
})
