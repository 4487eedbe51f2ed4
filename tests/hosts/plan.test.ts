/** `tutti plan` measures real hosts. The choice itself is tested with given times, in src/run/plan/. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { reportedMemory } from '../../dist/experiments/hosts/emulated-hosts.js'
import { release } from '../slow.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))

it.skipIf(!canHaveHosts)('finds the limits of the links and of the memory', { ...release, timeout: 240_000 }, async () => {
  using hosts = new SimulatedHosts(2, { rate: '50mbit' })
  hosts.before(1, reportedMemory(1e9))
  const list = hosts.addresses.map((address) => `${address}:1`).join()
  const args = ['plan', '--workload', 'mlp/waveform', '--rows', '600', '--hosts', list, ...hosts.flags, '--json']
  const plan = JSON.parse((await promisify(execFile)(...hosts.command(0, process.execPath, main, ...args))).stdout)
  expect(plan.hosts).toMatchObject(hosts.addresses.map((name) => ({ name, workers: 1 })))
  expect(plan.hosts[1].freeBytes).toBeLessThan(1e9)
  expect(plan.reason).toMatch(/2 workers on 2 hosts have links of \S+ Mbit\/s .* 10.77.0.2 has the least free memory/)
  expect(plan.command).toContain(`--hosts ${list} ${hosts.flags.join(' ')} --workers 2`)
})
