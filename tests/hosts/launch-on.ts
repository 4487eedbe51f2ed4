import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { LaunchOptions, LaunchResult } from '../../src/fabric/index.ts'
import { dist, fabric, hasMpi } from '../contracts/built.ts'
import type { SimulatedHosts } from './simulated-hosts.ts'
import type { WireJob, WireResult } from './wire-rank.ts'

const driver = fileURLToPath(new URL('./driver.mjs', import.meta.url))
const { namespacesProblem } = await fabric.fabricRequirements()

/** Whether this machine can simulate several hosts and has MPI. In CI, it must. */
export const canHaveHosts = hasMpi() && namespacesProblem === undefined
if (namespacesProblem !== undefined) {
  if (process.env['CI'] === 'true') throw new Error(`CI must not skip the tests between hosts: ${namespacesProblem}`)
  process.stderr.write(`skipped: tests between hosts: ${namespacesProblem}\n`)
}

/** Options that override the default: two `mpi` workers, one on each host. */
export type WireOptions = Partial<LaunchOptions<WireJob>> & { readonly job: WireJob }

/**
 * Launches workers from the first host.
 * @param hostfile - Whether to list the hosts in a hostfile of mpirun instead of in `hosts`.
 */
export async function launchOn(
  hosts: SimulatedHosts,
  options: WireOptions & { module: URL },
  hostfile = false,
): Promise<LaunchResult<WireResult>> {
  const full = {
    fabric: 'mpi',
    workers: 2,
    timeoutMs: 20_000,
    ...options,
    ...(hostfile ? {} : { hosts: options.hosts ?? hosts.addresses.map((address) => `${address}:2`) }),
    mpirunArgs: [...(options.mpirunArgs ?? ['--map-by', 'node']), ...(hostfile ? ['--hostfile', hosts.hostfile] : []), ...hosts.mpirunArgs],
    module: options.module.href,
  }
  const command = hosts.command(0, process.execPath, driver, dist, JSON.stringify(full))
  const { stdout } = await promisify(execFile)(...command, { maxBuffer: 1e8, timeout: 100_000 })
  return JSON.parse(stdout) as LaunchResult<WireResult>
}
