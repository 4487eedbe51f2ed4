import { randomInt } from 'node:crypto'
import { type EventEmitter, once } from 'node:events'
import { ConfigError, TransportError } from '../../base/errors.ts'

/** One worker, its daemon and the driver need this many ports while a large table is open, with a few spare ones. */
const fewestPorts = 10

/** Parses the option `ports`. @throws {ConfigError} if it is not a range that an ordinary user may listen on */
export function parsePorts(ports: string): { readonly first: number; readonly count: number } {
  const [first = 0, last = 0] = /^(\d+)[-:](\d+)$/.exec(ports)?.slice(1).map(Number) ?? []
  const count = last - first + 1
  if (first >= 1024 && last <= 65_535 && count >= fewestPorts) return { first, count }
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
  const { first, count } = ports === undefined ? { first: 0, count: 1 } : parsePorts(ports)
  const start = randomInt(count)
  for (let tried = 0; tried < count; tried++) {
    try {
      await once(listen(first + ((start + tried) % count)), 'listening')
      return
    } catch (error) {
      if (ports === undefined || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    }
  }
  throw new TransportError(`ports: all are in use — expected a free port in ${ports}, got none (give a wider range)`)
}

/** Confines the daemons and workers of Open MPI 4 and 5 to a range. Each takes the first port that is free. */
export function portVariables(ports: string | undefined): Record<string, string> {
  if (ports === undefined) return {}
  const { first, count } = parsePorts(ports)
  const range = `${first}-${first + count - 1}`
  return {
    OMPI_MCA_oob_tcp_dynamic_ipv4_ports: range,
    PRTE_MCA_oob_tcp_dynamic_ipv4_ports: range,
    OMPI_MCA_btl_tcp_port_min_v4: String(first),
    OMPI_MCA_btl_tcp_port_range_v4: String(count),
  }
}
