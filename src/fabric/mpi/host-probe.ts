/**
 * Checks a host, before a restart or if a run does not start: `node host-probe.js MARK`. It exchanges lines of JSON with the driver (host-check.ts).
 *
 *   probe ── its networks and its port ──▶ driver
 *         ◀── the other hosts ────────────
 *         ── which of them it reaches ───▶
 *         ◀── end of the input ───────────  ends what mpirun has left on this host
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { type Network, networkOf, ownNetworks } from './interfaces.ts'
import { endMarked } from './leftovers.ts'
import { availableCores } from '../../base/memory/machine.ts'

/** The result of a probe on one host. */
export interface ProbedHost {
  /** A random token that its port returns, because another host may have the same address. */
  readonly id: string
  readonly port: number
  readonly cores: number
  readonly networks: readonly Network[]
}

/** Whether a probe reaches an address of another host. */
export interface Reached {
  readonly address: string
  /** Both hosts are in the network of this address, so Open MPI will use it. */
  readonly isShared: boolean
  /** The reason if the address cannot be reached. */
  readonly fault?: string
}

/** Connection timeout in ms, because a host that drops packets never responds. */
const connectMs = 3000

const { outside } = ownNetworks()
const id = randomUUID()
const server = createServer((socket) => socket.on('error', () => {}).end(id)).listen(0, '0.0.0.0')
await once(server, 'listening')
const say = (line: unknown): void => void process.stdout.write(`${JSON.stringify(line)}\n`)
say({ id, port: (server.address() as AddressInfo).port, cores: availableCores(), networks: outside } satisfies ProbedHost)
for await (const line of createInterface({ input: process.stdin })) {
  const others = JSON.parse(line) as readonly ProbedHost[]
  say(await Promise.all(others.map(async (host) => Promise.all(host.networks.map(({ address }) => reach(host, address))))))
}
endMarked(process.argv[2] as string)
process.exit(0)

async function reach(host: ProbedHost, address: string): Promise<Reached> {
  const isShared = outside.some(({ cidr }) => networkOf(cidr) === networkOf(`${address}/${cidr.split('/')[1]}`))
  const fault = await new Promise<string | undefined>((resolve) => {
    const socket = connect({ host: address, port: host.port, timeout: connectMs })
    socket.on('data', (answer) => resolve(answer.toString() === host.id ? undefined : 'the answer of another host'))
    socket.on('timeout', () => resolve(`no answer within ${connectMs / 1000} s`))
    socket.on('error', ({ message }) => resolve(message))
    socket.on('close', () => resolve('a closed connection'))
  })
  return { address, isShared, ...(fault === undefined ? {} : { fault }) }
}
