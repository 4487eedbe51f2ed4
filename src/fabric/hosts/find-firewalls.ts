/**
 * Finds most firewalls without Node, so that no kit is sent in vain. Linux refuses a connection to a closed port at once, so silence at
 * all addresses of a host means that packets are dropped. Any other result is left to the probes.
 */
import { hostname } from 'node:os'
import { shellWord } from '../../base/text/shell-word.ts'
import { ownNetworks } from '../mpi/interfaces.ts'
import { cannotConnect, type Target } from './choose-network.ts'
import type { HostProblem } from './host-problem.ts'
import type { HostVisit } from './host-visit.ts'
import { connectMs } from './network-probe.ts'
import { parsePorts } from './ports.ts'

/** One of the ports that Linux gives to a server that asks for any. */
const anyPort = 45_678

/** Each host tries the driver and the next host. @param ownName - The name of the driver's host, if it has workers */
export async function findFirewalls(
  visits: readonly HostVisit[],
  ownName: string | undefined,
  ports: string | undefined,
): Promise<Map<HostVisit, HostProblem>> {
  const port = ports === undefined ? anyPort : parsePorts(ports).workers.first
  const { outside, bridges } = ownNetworks()
  const addresses = [...outside, ...bridges].map(({ address }) => address)
  const driver = { name: ownName ?? hostname(), hasWorkers: ownName !== undefined, addresses, port }
  const problems = new Map<HostVisit, HostProblem>()
  async function tryFrom(visit: HostVisit, at: number): Promise<void> {
    const next = visits[(at + 1) % visits.length]!
    const silent = await firstSilent(visit, [driver, { name: next.name, hasWorkers: true, addresses: next.survey!.addresses, port }])
    if (silent) problems.set(visit, cannotConnect(visit.name, silent, `no answer within ${connectMs / 1000} s`, ports))
  }
  await Promise.all(visits.map(tryFrom))
  return problems
}

async function firstSilent({ shell, survey }: HostVisit, targets: readonly Target[]): Promise<Target | undefined> {
  // All hosts may have the address of a container bridge.
  const others = targets.map((target) => ({
    ...target,
    addresses: target.addresses.filter((address) => !survey!.addresses.includes(address)),
  }))
  const keyOf = (address: string): string => address.replaceAll('.', '_')
  const tries = others.flatMap(({ addresses, port }) =>
    addresses.map((address) => {
      const connect = shellWord(`: </dev/tcp/${address}/${port}`)
      return `(timeout ${connectMs / 1000} bash -c ${connect} 2>/dev/null; [ $? != 124 ] || say ${keyOf(address)} silent) &`
    }),
  )
  const said = await shell.run([...tries, 'wait'].join('\n')).catch(() => ({}))
  return others.find(({ addresses }) => addresses.length > 0 && addresses.every((address) => keyOf(address) in said))
}
