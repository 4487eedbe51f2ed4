/** Failures of the network between two workers, while the driver still reaches both. */
import { execFileSync, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { expect, it } from 'vitest'
import { dist, rankModule } from '../contracts/built.ts'
import { canHaveHosts } from './launch-on.ts'
import { SimulatedHosts } from './simulated-hosts.ts'

/** Prints a line when the workers take steps, and then the loss. */
const driver = `
  const { launch } = await import('${dist}/fabric/index.js')
  const options = JSON.parse(process.argv[1])
  const { loss } = await launch({ ...options, module: new URL(options.module), onEvent: ({ stepping }) => stepping && console.log() })
  console.log(JSON.stringify(loss))`

it.skipIf(!canHaveHosts)('a cut link between two workers loses one of their hosts', { timeout: 120_000 }, async () => {
  using hosts = new SimulatedHosts(3)
  const [, near, far] = hosts.addresses as [string, string, string]
  const place = { fabric: 'mpi', workers: 2, hosts: [near, far], mpirunArgs: hosts.mpirunArgs }
  const options = { ...place, survives: true, module: await rankModule('fault-rank.ts'), job: { steps: 1e9, stoppable: true, pauseMs: 5 } }
  const { stdout } = spawn(...hosts.command(0, process.execPath, '--input-type=module', '--eval', driver, JSON.stringify(options)))
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]()
  await lines.next()
  // A link is watched from its first heartbeat.
  await expect.poll(() => String(execFileSync(...hosts.command(2, 'cat', '/proc/net/snmp'))), { timeout: 60_000 }).toMatch(/^Udp: [1-9]/m)
  hosts.ip(1, 'route', 'add', 'blackhole', far)
  expect(JSON.parse((await lines.next()).value!)).toMatchObject({ ranks: [1], hosts: [far], silentHosts: [far] })
  await expect.poll(() => hosts.processes(), { timeout: 60_000 }).toEqual([])
})
