import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { dist } from '../contracts/built.ts'
import { writeSales } from '../size/sales.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

describe.skipIf(!canHaveHosts)('a process on another host', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-own-rows-'))
  const at = (...names: string[]): string => join(folder, ...names)
  const rows = 200_000
  const fit = ['fit', '--estimator', 'logistic-regression', '--data', at('data', 'sales.csv'), '--no-refit', '--workers', '2', '--force']
  let hosts: SimulatedHosts
  beforeAll(async () => {
    hosts = new SimulatedHosts(2, { rate: '1gbit' })
    for (const name of ['data', 'empty', 'changed']) mkdirSync(at(name))
    const text = readFileSync(writeSales(at('data', 'sales.csv'), rows), 'utf8')
    writeFileSync(at('changed', 'sales.csv'), text.replaceAll('shop a', 'shop b'))
    await onHost(0, process.execPath, join(dist, 'cli', 'main.js'), ...fit, '--out', at('expected'))
  })
  afterAll(() => {
    hosts?.close()
    rmSync(folder, { recursive: true })
  })

  const onHost = (index: 0 | 1, ...command: string[]) =>
    promisify(execFile)(...hosts.command(index, ...command), { env: { ...process.env, TUTTI_SCRATCH_ABOVE: '1000000' } })
  const receivedBytes = async () => Number((await onHost(1, 'cat', `/sys/class/net/${hosts.link}/statistics/rx_bytes`)).stdout)

  /** Returns the bytes that the second host has received, as a fraction of the file. @param seen - Its data folder */
  async function fitWith(seen: string): Promise<number> {
    const before = await receivedBytes()
    const spread = ['--fabric', 'mpi', '--hosts', hosts.addresses.join(','), ...hosts.flags]
    hosts.before(1, `mount --bind ${at(seen)} ${at('data')}`)
    await onHost(0, process.execPath, join(dist, 'cli', 'main.js'), ...fit, ...spread, '--out', at('run'))
    expect(readFileSync(at('run', 'model.safetensors'))).toEqual(readFileSync(at('expected', 'model.safetensors')))
    return ((await receivedBytes()) - before) / statSync(at('data', 'sales.csv')).size
  }

  it('reads its rows from its own copy of the file', async () => {
    expect(await fitWith('data')).toBeLessThan(0.1)
  })

  it('keeps its free texts, and sends those of the samples', async () => {
    const tone = (row: number): string => (row % 3 === 0 ? 'slow' : 'quick')
    const lines = Array.from({ length: 3000 }, (_, row) => `parcel ${row} was ${tone(row)},${'x'.repeat(700)},${tone(row + (row >> 11))}\n`)
    writeFileSync(at('notes.csv'), `note,padding,speed\n${lines.join('')}`)
    const command = [process.execPath, join(dist, 'cli', 'main.js'), ...fit.with(4, at('notes.csv'))]
    await onHost(0, ...command, '--out', at('near'))
    await onHost(0, ...command, '--fabric', 'mpi', '--hosts', hosts.addresses.join(','), ...hosts.flags, '--out', at('far'))
    for (const name of ['model.safetensors', 'background.json'])
      expect(readFileSync(at('far', name)).equals(readFileSync(at('near', name))), name).toBe(true)
  })

  it.each(['ar-pfp', 'boost-mr-grid'])('gets the splits of %s from the driver', async (system) => {
    const run = ['run', '--system', system, '--rows', '3000', '--workers', '2', '--force']
    if (system !== 'ar-pfp') run.push('--workload', 'boosting/waveform', '--steps', '5')
    const spread = ['--fabric', 'mpi', '--hosts', hosts.addresses.join(','), ...hosts.flags]
    await tutti(...run, '--out', at('threads'))
    await onHost(0, process.execPath, join(dist, 'cli', 'main.js'), ...run, ...spread, '--out', at('splits'))
    expect(readRun(at('splits')).summary.finalMetric).toBe(readRun(at('threads')).summary.finalMetric ?? 'a score')
  })

  it.each(['empty', 'changed'])('gets its half of the file from the driver if its own folder is %s', async (seen) => {
    const share = await fitWith(seen)
    expect(share).toBeGreaterThan(0.35)
    expect(share).toBeLessThan(1)
  })
})
