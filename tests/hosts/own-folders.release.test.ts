/** Checkpoints without a shared folder. The driver is alone on the first host, and both workers are on the second. */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { readManifest, readTensors } from '../../src/engine/checkpoint/checkpoint.ts'
import { readMetrics } from '../../src/engine/records/run-folder.ts'
import { dist } from '../contracts/built.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

describe.skipIf(!canHaveHosts)('hosts with separate folders', { timeout: 180_000 }, () => {
  let hosts: SimulatedHosts
  beforeAll(() => {
    hosts = new SimulatedHosts(2)
    return () => hosts.close()
  })
  const onDriver = (...words: string[]) => promisify(execFile)(...hosts.command(0, ...words))
  const run = (flags: string, ...more: string[]) =>
    onDriver(process.execPath, join(dist, 'cli/main.js'), 'run', ...flags.split(' '), ...more)
  const start = (flags: string) =>
    run(`--workload mlp/waveform --fabric mpi --workers 2 --hosts ${hosts.addresses[1]}:2 ${flags}`, ...hosts.flags)
  const checkpointOf = (out: string) => hosts.localOf(0, out, 'checkpoint')
  const stateOf = (out: string) => readTensors(checkpointOf(out), readManifest(checkpointOf(out)), 1)
  const until = (test: () => boolean) => vi.waitUntil(test, { timeout: 90_000, interval: 100 })

  it('saves and restores the state of each rank, and the best parameters', async () => {
    const flags = '--system topk --keep-best --schedule constant'
    await start(`${flags} --out parts --steps 20`)
    await run('--resume parts --steps 40', ...hosts.flags)
    await start(`${flags} --out whole --steps 40`)
    expect(stateOf('parts')).toEqual(stateOf('whole'))
    expect(readdirSync(checkpointOf('parts'))).toEqual([
      'best.safetensors',
      'latest.json',
      'step-40.rank-0.safetensors',
      'step-40.rank-1.safetensors',
    ])
    expect(existsSync(hosts.localOf(1, 'parts'))).toBe(false)
  })

  it('reports a full disk of the driver, and finishes', async () => {
    await start('--steps 20 --out full')
    const fill =
      'cp -r checkpoint kept; mount -t tmpfs -o size=4m none checkpoint; cp kept/* checkpoint; cat /dev/zero > checkpoint/filler || true'
    await onDriver('sh', '-ec', `cd full; ${fill}`)
    const { stderr } = await run('--resume full --steps 40', ...hosts.flags)
    expect(stderr).toContain('expected room on the disk, got ENOSPC')
    expect((await onDriver('ls', 'full/checkpoint')).stdout).toBe('filler\nlatest.json\nstep-20.safetensors\n')
  })

  it('fetches the last step from the other host after the driver was killed', async () => {
    const killed = start('--steps 1000000 --out lost').catch(() => {})
    const lastStep = () => readMetrics(hosts.localOf(0, 'lost')).at(-1)?.step ?? 0
    await until(() => lastStep() > 1)
    hosts.kill(0)
    await killed
    await until(() => hosts.processes().length === 0)
    hosts.restore(0)
    const steps = readdirSync(hosts.localOf(1, 'lost', 'checkpoint')).map((name) => Number(/(\d+)\.safetensors$/.exec(name)?.[1]))
    expect(Math.max(...steps)).toBeGreaterThanOrEqual(lastStep())
    // The driver has no checkpoint of its own, so this fails without the files of the other host.
    expect(existsSync(join(checkpointOf('lost'), 'latest.json'))).toBe(false)
    await run(`--resume lost --steps ${Math.max(...steps) + 1}`, ...hosts.flags)
    expect(existsSync(hosts.localOf(1, 'lost'))).toBe(false)
  })
})
