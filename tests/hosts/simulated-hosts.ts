import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { EmulatedHosts, type HostOptions } from '../../dist/experiments/hosts/emulated-hosts.js'
import { describeProcess, type Running } from '../failures/processes.ts'

/** Emulated hosts, with the files, flags and insights that only tests need. */
export class SimulatedHosts extends EmulatedHosts {
  readonly subnet = '10.77.0.0/24'
  /** All hosts with two slots each, for `--hostfile`. */
  readonly hostfile = join(this.shared, 'hosts')
  /** `mpirunArgs` as flags of tutti. */
  readonly flags = this.mpirunArgs.map((arg) => `--mpirun-arg=${arg}`)

  constructor(count: number, options?: HostOptions) {
    super(count, options)
    writeFileSync(this.hostfile, this.addresses.map((address) => `${address} slots=2\n`).join(''))
  }

  /** Sets shell commands that a host runs at each login. A `mount` there affects only that login. */
  before(host: number, commands: string): void {
    writeFileSync(this.localOf(host, 'before'), commands)
  }

  /** The processes of one host or of all, without those that simulate the host. */
  processes(host?: number): Running[] {
    const pids = host === undefined ? this.names.flatMap((_, each) => this.pids(each)) : this.pids(host)
    return pids.map(describeProcess).filter(({ command }) => command !== '')
  }
}
