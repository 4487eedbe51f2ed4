import { randomUUID } from 'node:crypto'
import { globSync, readlinkSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { hostname } from 'node:os'
import { availableCores, machineMemory, readText } from '../../base/memory/machine.ts'
import { type Network, ownNetworks } from '../mpi/interfaces.ts'
import { listenWithin } from './ports.ts'

/** The facts that a probe finds on its own host. */
export interface ProbedHost {
  /** A random token that its port returns, because another host may have the same address. */
  readonly id: string
  /** Equal for two names or accounts of one machine. */
  readonly machine: string
  readonly hostname: string
  readonly port: number
  readonly cores: number
  readonly gpus: number
  readonly totalBytes: number
  readonly freeBytes: number
  readonly networks: readonly Network[]
  readonly bridges: readonly Network[]
}

/** For each host and each of its networks, why it cannot be reached there. The text is empty if it can. */
export type Faults = readonly (readonly string[])[]

/** Connection timeout in ms, because a host that drops packets never responds. */
export const connectMs = 3500

/** Starting NVIDIA's driver would take seconds, also for a run on the CPU. A container sees only the GPUs that it was given. */
function visibleGpus(): number {
  const chosen = process.env['CUDA_VISIBLE_DEVICES']
  return chosen === undefined ? globSync('/dev/nvidia[0-9]*').length : chosen.split(',').filter(Boolean).length
}

/** Listens for the probes of other hosts. */
export async function openProbe(ports: string | undefined): Promise<ProbedHost & Disposable> {
  const id = randomUUID()
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .unref()
      .end(id),
  ).unref()
  await listenWithin(ports, (port) => server.listen(port, '0.0.0.0'))
  const { outside: networks, bridges } = ownNetworks()
  const { totalBytes, freeBytes } = machineMemory()
  const boot = readText('/proc/sys/kernel/random/boot_id')
  return {
    id,
    machine: boot === undefined ? JSON.stringify([hostname(), networks]) : boot + readlinkSync('/proc/self/ns/net'),
    hostname: hostname(),
    port: (server.address() as AddressInfo).port,
    cores: availableCores(),
    gpus: visibleGpus(),
    totalBytes,
    freeBytes,
    networks,
    bridges,
    [Symbol.dispose]: () => void server.close(),
  }
}

/** Connects to all addresses of some probes. */
export function reachProbes(hosts: readonly ProbedHost[]): Promise<Faults> {
  return Promise.all(hosts.map((host) => Promise.all(host.networks.map(({ address }) => reach(host, address)))))
}

function reach({ id, port }: ProbedHost, address: string): Promise<string> {
  const socket = connect({ host: address, port, timeout: connectMs })
  return new Promise<string>((resolve) => {
    // The system accepts a connection at once, but a busy process may answer late.
    socket.on('connect', () => socket.setTimeout(4 * connectMs))
    socket.on('data', (answer) => resolve(String(answer) === id ? '' : 'the answer of another host'))
    socket.on('timeout', () => setImmediate(() => resolve(`no answer within ${socket.timeout! / 1000} s`)))
    socket.on('error', ({ message }) => resolve(message))
    socket.on('close', () => resolve('a closed connection'))
  }).finally(() => socket.destroy())
}
