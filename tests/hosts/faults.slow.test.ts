/** A failure on one of several hosts gives a clear error and leaves nothing behind. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import type { LaunchResult } from '../../src/fabric/index.ts'
import { rankModule } from '../contracts/built.ts'
import { canHaveHosts, launchOn, type WireOptions } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'
import type { WireResult } from './wire-rank.ts'
import { release } from '../slow.ts'

const twoHosts = (): SimulatedHosts => new SimulatedHosts(2, { rate: '100mbit' })

describe.skipIf(!canHaveHosts)('one of two hosts', () => {
  let module: URL
  beforeAll(async () => {
    module = await rankModule('../hosts/wire-rank.ts')
  })

  const launch = (hosts: SimulatedHosts, options: WireOptions, hostfile = false): Promise<LaunchResult<WireResult>> =>
    launchOn(hosts, { ...options, module }, hostfile)

  it('a process that is killed on the other host is named', { timeout: 120_000 }, async () => {
    using hosts = twoHosts()
    const fault = { rank: 1, kind: 'crash', afterOperations: 3 } as const
    const { error, rankErrors } = await launch(hosts, { job: { length: 1000, algorithm: 'native', times: 1e6 }, faults: [fault] })
    expect(error).toMatchObject({ code: 'PEER_LOST', details: { ranks: [1] } })
    expect(rankErrors[0]).toMatchObject({ code: 'PEER_LOST', details: { ranks: [1] } })
  })

  it('a host with another version is named, if it may not get a kit', { ...release, timeout: 120_000 }, async () => {
    using hosts = twoHosts()
    const [own, other] = [fileURLToPath(new URL('../../package.json', import.meta.url)), join(tmpdir(), `${hosts.names[1]}.json`)]
    writeFileSync(other, JSON.stringify({ ...JSON.parse(readFileSync(own, 'utf8')), version: '0.0.1' }))
    hosts.before(1, `mount --bind ${other} ${own}`)
    const { error } = await launch(hosts, { job: { length: 1000, algorithm: 'native', times: 1 }, kit: false })
    rmSync(other)
    expect(error?.code).toBe('TRANSPORT')
    expect(error?.message).toMatch(/^hosts: 10\.77\.0\.2 cannot run tutti — expected .*, got tutti 0\.0\.1 \(.*--no-kit\)$/)
  })

  // These tests mostly wait for timeouts, so they run at the same time.
  it.concurrent('an address that both hosts have is avoided, also if the user names the network', {
    ...release,
    timeout: 120_000,
  }, async () => {
    using hosts = twoHosts()
    for (const host of [0, 1] as const) {
      hosts.ip(host, 'link', 'add', 'twin', 'type', 'bridge')
      hosts.ip(host, 'addr', 'add', '192.168.77.1/24', 'dev', 'twin')
      hosts.ip(host, 'link', 'set', 'twin', 'up')
    }
    const job = { length: 1000, algorithm: 'native', times: 1 } as const
    expect(await launch(hosts, { job }, true)).toMatchObject({ results: [{ sum: 3, hostOf: [0, 1] }, { sum: 3 }] })
    const { results } = await launch(hosts, { job, mpirunArgs: ['--map-by', 'node', '--mca', 'btl_tcp_if_include', hosts.subnet] })
    expect(results.map((result) => result?.sum)).toEqual([3, 3])
  })

  it.concurrent('a disconnected host is lost, even with a very long timeout', { timeout: 120_000 }, async () => {
    using hosts = twoHosts()
    const job = { length: 1000, algorithm: 'native', times: 1e6, cut: hosts.link } as const
    const { error } = await launch(hosts, { job, timeoutMs: 3_600_000, survives: true })
    expect(error).toMatchObject({ code: 'PEER_LOST', details: { ranks: [1] } })
    expect(error?.message).toContain('no response')
    expect(hosts.processes(0)).toEqual([])
  })
})
