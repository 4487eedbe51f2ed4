import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { dist } from '../contracts/built.ts'
import { writeRecordings } from '../media/made-up.ts'
import { slow } from '../slow.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

it.skipIf(!canHaveHosts)('learns from recordings that only the host of the driver has', { ...slow, timeout: 180_000 }, async () => {
  using hosts = new SimulatedHosts(2)
  writeRecordings(hosts.localOf(0, 'words'), 220)
  const where = ['--fabric', 'mpi', '--workers', '2', '--hosts', hosts.addresses.map((address) => `${address}:1`).join(), ...hosts.flags]
  const flags = ['--data', 'words', '--steps', '60', '--out', 'run', '--json', ...where]
  const { stdout } = await promisify(execFile)(...hosts.command(0, process.execPath, join(dist, 'cli/main.js'), 'run', ...flags))
  expect(JSON.parse(stdout).score).toMatchObject({ name: 'accuracy', value: 1, rows: 44 })
})
