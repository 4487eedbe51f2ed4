import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { LaunchResult } from '../../src/fabric/index.ts'
import { dist, rankModule } from '../contracts/built.ts'
import { canHaveHosts, launchOn, type WireOptions } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'
import type { WireResult } from './wire-rank.ts'
import { release } from '../slow.ts'

const { readRun } = (await import(pathToFileURL(join(dist, 'index.js')).href)) as typeof import('../../src/index.ts')
const bitsPerSecond = 100e6

describe.skipIf(!canHaveHosts)('two hosts with a link of 100 Mbit/s', () => {
  let hosts: SimulatedHosts
  let module: URL
  beforeAll(async () => {
    hosts = new SimulatedHosts(2, { rate: '100mbit' })
    module = await rankModule('../hosts/wire-rank.ts')
  })
  afterAll(() => hosts?.close())

  const launch = async (options: WireOptions, hostfile = false): Promise<LaunchResult<WireResult>> =>
    launchOn(hosts, { ...options, module }, hostfile)

  it('an all-reduce crosses the link, and is limited by its speed', { timeout: 120_000 }, async () => {
    const length = 2 ** 20
    const times = 3
    const { error, results, traffic } = await launch({ job: { length, algorithm: 'native', times } })
    expect(error).toBeUndefined()
    expect(results.map((result) => result?.sum)).toEqual([3, 3])
    expect(results[0]?.hostOf).toEqual([0, 1])
    const bytes = traffic[0]?.links.filter((link) => link.to === 1 && link.phase === 'allReduce').reduce((sum, link) => sum + link.bytes, 0)
    expect(bytes).toBe(times * 4 * length)
    // At least n bytes leave each host in each all-reduce. The token bucket lets a short burst through without delay.
    const least = (8 * times * 4 * length) / bitsPerSecond
    expect(results[0]?.seconds).toBeGreaterThan(0.8 * least)
  })

  it('hierarchical keeps most bytes inside the hosts', { ...release, timeout: 120_000 }, async () => {
    const length = 2 ** 18
    const { error, results, traffic } = await launch({ workers: 4, job: { length, algorithm: 'hierarchical', times: 1 }, mpirunArgs: [] })
    expect(error).toBeUndefined()
    expect(results.map((result) => result?.sum)).toEqual([10, 10, 10, 10])
    expect(results[0]?.hostOf).toEqual([0, 0, 1, 1])
    const hostOf = results[0]?.hostOf ?? []
    const across = (rank: number) =>
      traffic[rank]?.links
        .filter((link) => link.phase === 'allReduce' && hostOf[link.to] !== hostOf[rank])
        .reduce((sum, link) => sum + link.bytes, 0)
    // 2(n/g)(q−1)/q with g = q = 2.
    for (let rank = 0; rank < 4; rank++) expect(across(rank)).toBe((4 * length) / 2)
  })

  it.each(['mpi', 'hybrid'] as const)('%s combines blocks within each host first', { ...release, timeout: 120_000 }, async (fabric) => {
    const job = { length: 100_000, algorithm: [70_000, 0, 9, 29_991], times: 2 }
    const { error, results, traffic } = await launch({ fabric, workers: 4, job, mpirunArgs: [] })
    expect(error).toBeUndefined()
    expect(results.map((result) => result?.sum)).toEqual([10, 10, 10, 10])
    const leaving = traffic.flatMap((each) => each?.links ?? []).filter(({ from, to }) => from < 2 && to >= 2)
    expect(leaving.reduce((sum, { bytes }) => sum + bytes, 0)).toBe(job.times * 4 * job.length)
  })

  it.each([
    ['one process per host, as many workers as slots', { workers: 4 }, [0, 0, 1, 1]],
    ['fewer workers than slots, still on both hosts', { workers: 2, threadsPerProcess: 1 }, [0, 1]],
    ['two processes per host', { workers: 4, threadsPerProcess: 1 }, [0, 0, 1, 1]],
  ])('hybrid: %s', { ...release, timeout: 120_000 }, async (_, options, hostOf) => {
    const { error, results, traffic } = await launch({
      fabric: 'hybrid',
      ...options,
      mpirunArgs: [],
      job: { length: 1009, algorithm: 'native', times: 2 },
    })
    expect(error).toBeUndefined()
    const sum = (options.workers * (options.workers + 1)) / 2
    expect(results.map((result) => result?.sum)).toEqual(hostOf.map(() => sum))
    expect(results[0]?.hostOf).toEqual(hostOf)
    expect(traffic.every((each) => each !== undefined)).toBe(true)
  })

  it('compares workers on both hosts with one local worker', { ...release, timeout: 120_000 }, async () => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-hosts-'))
    const given = ['--workloads', 'ols/linear-small', '--systems', 'lin-ols', '--fabrics', 'mpi', '--workers', '1,2', '--rows', '1000']
    const where = ['--hosts', hosts.addresses.join(','), ...hosts.flags, '--out', out, '--json']
    const { stdout } = await promisify(execFile)(
      ...hosts.command(0, process.execPath, join(dist, 'cli/main.js'), 'compare', ...given, ...where),
    )
    const runs = readdirSync(out, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [readRun(join(out, entry.name))] : []))
    rmSync(out, { recursive: true })
    expect(JSON.parse(stdout)).toBeTypeOf('object')
    const spread = runs.map(({ config, summary }) => [config.system, config.workers, config.hosts.length, summary.status])
    expect(spread.sort()).toEqual([
      ['lin-ols', 1, 0, 'done'],
      ['lin-ols', 2, 2, 'done'],
    ])
  })

  it('hybrid: uses all hosts of a hostfile', { ...release, timeout: 120_000 }, async () => {
    const job = { length: 1000, algorithm: 'native', times: 1 } as const
    const { error, results } = await launch({ fabric: 'hybrid', workers: 4, threadsPerProcess: 2, mpirunArgs: [], job }, true)
    expect(error).toBeUndefined()
    expect(results.map((result) => result?.sum)).toEqual([10, 10, 10, 10])
    expect(results[0]?.hostOf).toEqual([0, 0, 1, 1])
  })
})
