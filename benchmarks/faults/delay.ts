/** Measures the time from a fault to the next step. Both sides are watched from outside, through the steps that they print. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { isWorker, kill, type Running } from '../../tests/failures/processes.ts'
import { SimulatedHosts } from '../../tests/hosts/simulated-hosts.ts'

export interface Fault {
  readonly title: string
  /** The workers on each host. */
  readonly slots: readonly number[]
  strike(hosts: SimulatedHosts, side: Side): void
}

export const faults: readonly Fault[] = [
  { title: 'a killed process', slots: [2], strike: (hosts, side) => kill(hosts.processes().findLast(side.isWorker) as Running) },
  { title: 'a killed host', slots: [1, 1], strike: (hosts) => hosts.kill(1) },
  { title: 'a cut link', slots: [1, 1], strike: (hosts) => hosts.cut(1) },
]

export interface Side {
  /** The command of each host that needs one. The first prints the steps. */
  commands(hosts: SimulatedHosts, fault: Fault): string[][]
  readonly isWorker: (process: Running) => boolean
}

export function tutti(dir: string): Side {
  return {
    isWorker,
    commands({ addresses, mpirunArgs }) {
      const options = { workers: 2, ...(addresses.length > 1 && { hosts: addresses, mpirunArgs, minWorkers: 1 }) }
      // Datasets may be in the working directory.
      return [['env', `--chdir=${process.cwd()}`, process.execPath, join(dir, 'train.mjs'), JSON.stringify(options)]]
    },
  }
}

export function torchrun(dir: string, python: string, dataFolder: string): Side {
  return {
    isWorker: ({ command }) => command.includes('train.py') && !command.includes('torch.distributed.run'),
    commands: ({ addresses, link, shared }, { slots }) =>
      addresses.map((address, host) => [
        // A shared store would give the new workers the addresses of the old ones.
        ...['env', `GLOO_SOCKET_IFNAME=${link}`, 'OMP_NUM_THREADS=1', 'TORCH_DISABLE_SHARE_RDZV_TCP_STORE=1'],
        ...[python, '-m', 'torch.distributed.run', `--nnodes=1:${slots.length}`, `--nproc-per-node=${slots[host]}`, '--max-restarts=3'],
        ...['--rdzv-backend=c10d', `--rdzv-endpoint=${addresses[0]}`, `--local-addr=${address}`],
        `--rdzv-conf=is_host=${host === 0},last_call_timeout=1,keep_alive_interval=1`,
        ...[join(dir, 'peers/train.py'), dataFolder, join(shared, 'checkpoint.pt')],
      ]),
  }
}

export interface Delay {
  readonly seconds: number
  readonly repeatedSteps: number
}

const stepsBefore = 50
const limitMs = 300_000

export async function delayAfter(fault: Fault, side: Side): Promise<Delay> {
  using hosts = new SimulatedHosts(fault.slots.length)
  const children = side.commands(hosts, fault).map((words, host) => spawn(...hosts.command(host, ...words)))
  let errors = ''
  for (const { stderr } of children) stderr.on('data', (text) => (errors += text))
  let struck: { readonly ms: number; readonly start: number } | undefined
  for await (const line of createInterface({ input: children[0]!.stdout, signal: AbortSignal.timeout(limitMs) })) {
    if (!line.startsWith('{')) continue
    const { step, start, workers, repeatedSteps = 0 } = JSON.parse(line) as Step
    if (struck && start !== struck.start) return { seconds: (performance.now() - struck.ms) / 1000, repeatedSteps }
    // torchrun may begin before its second host has joined.
    if (struck || workers < 2 || step < start + stepsBefore) continue
    fault.strike(hosts, side)
    struck = { ms: performance.now(), start }
  }
  throw new Error(
    `faults: no step after ${fault.title} — expected a restart, got: ${/.*Error: .*/.exec(errors)?.[0] ?? errors.slice(-300)}`,
  )
}

/** A printed line. `start` is the step from which the current workers began. */
interface Step {
  readonly step: number
  readonly start: number
  readonly workers: number
  readonly repeatedSteps?: number
}
