import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { dist } from '../contracts/built.ts'
import type { SimulatedHosts } from './simulated-hosts.ts'

/** Runs a command of tutti on the first host, with one MPI process on each host. */
export function commandOn(hosts: SimulatedHosts, line: string) {
  const slots = hosts.addresses.map((address) => `${address}:1`)
  const where = ['--fabric', 'mpi', '--workers', `${slots.length}`, '--hosts', slots.join(), ...hosts.flags]
  return promisify(execFile)(...hosts.command(0, process.execPath, join(dist, 'cli/main.js'), ...line.split(' '), ...where))
}
