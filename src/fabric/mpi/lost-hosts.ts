import { lookup } from 'node:dns/promises'
import { hostname } from 'node:os'
import type { CheckedHost } from '../hosts/host-check.ts'
import { plainName } from '../hosts/launch-agent.ts'
import { within } from '../within.ts'
import type { Lifeline } from './lifelines.ts'

/** Maximum time to resolve a name, in ms, because the name server may be lost, too. */
const lookupMs = 500

/** Finds the hosts of lost ranks among `names`, the hosts as the user named them. @param reported - A host that mpirun has lost */
export async function lostHosts(
  ranks: readonly number[],
  lines: readonly Lifeline[],
  names: readonly string[],
  reported: unknown,
  checked: readonly CheckedHost[] = [],
) {
  const bare = names.map((name) => name.replace(/^.*@/, ''))
  const resolved = await Promise.all(bare.map((name) => within(lookupMs, lookup(name, 4)).catch(() => undefined)))
  const known = ({ own, host }: Lifeline): string | undefined =>
    checked.find(({ hostname, networks }) => hostname === host && String(networks.map(({ address }) => address)) === String(own.addresses))
      ?.name ??
    names.find((_, at) => own.addresses.includes(resolved[at]?.address ?? '')) ??
    names.find((_, at) => bare[at]?.split('.')[0] === host.split('.')[0]) ??
    names.find((_, at) => resolved[at]?.address.startsWith('127.') && host === hostname())
  // The other names are aliases that only ssh knows. mpirun fills the hosts in the order of the list.
  const aliases = names.filter((name) => !lines.some((line) => known(line) === name))
  const machineOf = ({ host, own }: Lifeline): string => `${host} ${own.addresses}`
  const unknown = lines.filter((line) => known(line) === undefined).sort((a, b) => a.index - b.index)
  const machines = [...new Set(unknown.map(machineOf))]
  const nameOf = (line: Lifeline): string | undefined => known(line) ?? aliases[machines.indexOf(machineOf(line))]
  const lost = lines.filter((line) => line.host === reported || line.ranks.some((rank) => ranks.includes(rank)))
  const hostsOf = (some: readonly Lifeline[]): string[] => [...new Set(some.flatMap((line) => nameOf(line) ?? []))]
  return {
    hosts: lost.length > 0 ? hostsOf(lost) : names.filter((name) => [name, plainName(name)].includes(reported as string)),
    silentHosts: hostsOf(lost.filter(({ isSilent }) => isSilent)),
  }
}
