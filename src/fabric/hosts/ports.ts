/** The option `ports`. The last third of its range is for the daemons of Open MPI, and the rest for the workers, the driver and the probes. */
import { randomInt } from 'node:crypto'
import { type EventEmitter, once } from 'node:events'
import { createServer } from 'node:net'
import { ConfigError, TransportError } from '../../base/errors.ts'

interface PortRange {
  readonly first: number
  readonly count: number
}

/** A job on a large table has two sets of daemons and workers. */
const fewestPorts = 20
/** mpirun listens on all ports that it gets, and each daemon on the first one that is free on its host. */
const portsPerMpirun = 3

/** @throws {ConfigError} if it is not a range that an ordinary user may listen on */
export function parsePorts(ports: string): { readonly workers: PortRange; readonly daemons: PortRange } {
  const [first = 0, last = 0] = /^(\d+)[-:](\d+)$/.exec(ports)?.slice(1).map(Number) ?? []
  const count = last - first + 1
  const third = Math.ceil(count / 3)
  if (first >= 1024 && last <= 65_535 && count >= fewestPorts)
    return { workers: { first, count: count - third }, daemons: { first: last + 1 - third, count: third } }
  throw new ConfigError(
    `ports: not a usable range — expected at least ${fewestPorts} ports from 1024 to 65535, such as 50000-50100, got ${JSON.stringify(ports)}`,
    { option: 'ports' },
  )
}

/**
 * Makes a socket listen on a free port of a range, or on any port if there is no range.
 * @throws {TransportError} if all ports of the range are in use
 */
export async function listenWithin(ports: string | undefined, listen: (port: number) => EventEmitter): Promise<void> {
  if (ports === undefined) await once(listen(0), 'listening')
  else await listenIn(parsePorts(ports).workers, listen)
}

/** Confines the daemons and workers of one start of Open MPI 4 or 5 to a range. @throws as {@link listenWithin} */
export async function portVariables(ports: string | undefined): Promise<Record<string, string>> {
  if (ports === undefined) return {}
  const { workers, daemons } = parsePorts(ports)
  const servers = Array.from({ length: portsPerMpirun }, () => createServer())
  const free: number[] = []
  try {
    for (const server of servers) free.push(await listenIn(daemons, (port) => server.listen(port, '0.0.0.0')))
  } finally {
    for (const server of servers) server.close()
  }
  return {
    OMPI_MCA_oob_tcp_dynamic_ipv4_ports: free.join(),
    PRTE_MCA_oob_tcp_dynamic_ipv4_ports: free.join(),
    OMPI_MCA_btl_tcp_port_min_v4: String(workers.first),
    OMPI_MCA_btl_tcp_port_range_v4: String(workers.count),
  }
}

async function listenIn({ first, count }: PortRange, listen: (port: number) => EventEmitter): Promise<number> {
  const start = randomInt(count)
  for (let tried = 0; tried < count; tried++) {
    const port = first + ((start + tried) % count)
    try {
      await once(listen(port), 'listening')
      return port
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    }
  }
  throw new TransportError(
    `ports: all are in use — expected a free port from ${first} to ${first + count - 1}, got none (give a wider range)`,
  )
}
