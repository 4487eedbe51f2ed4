import { networkOf } from '../mpi/interfaces.ts'
import { HostProblem } from './host-problem.ts'
import type { Faults, ProbedHost } from './network-probe.ts'

/** A machine, with the result of its connections to all machines of the list. */
export interface Machine extends Pick<ProbedHost, 'networks' | 'port'> {
  readonly name: string
  /** False for a driver without workers, which only accepts connections. */
  readonly hasWorkers: boolean
  readonly faults: Faults
}

export interface ChosenNetwork {
  /** The networks between the workers, such as `10.0.0.0/24`. */
  readonly networks: readonly string[]
  /** Whether the workers have other networks, on which Open MPI would hang. */
  readonly omitsSome: boolean
  /** The addresses of the driver. Those that most hosts reach come first. */
  readonly driverAddresses: readonly string[]
  /** The networks of the driver that some host reaches, if it also has others. */
  readonly driverNetworks: readonly string[] | undefined
  readonly problems: readonly HostProblem[]
}

/** Finds the networks on which all hosts reach each other. @param machines - The first is that of the driver */
export function chooseNetwork(machines: readonly Machine[], ports: string | undefined): ChosenNetwork {
  const workers = machines.filter(({ hasWorkers }) => hasWorkers)
  const addresses = machines.flatMap((owner, to) =>
    owner.networks.map(({ address, cidr }, at) => {
      const callers = workers.filter((from) => from !== owner)
      const numFailed = callers.filter(({ faults }) => faults[to]?.[at]).length
      return { owner, address, network: networkOf(cidr), numFailed, isReached: numFailed < callers.length }
    }),
  )
  const networksOf = (some: typeof addresses): string[] => [...new Set(some.map(({ network }) => network))]
  const ofWorkers = addresses.filter(({ owner }) => owner.hasWorkers)
  const broken = networksOf(ofWorkers.filter(({ numFailed }) => numFailed > 0))
  const working = ofWorkers.filter(({ network }) => !broken.includes(network))
  const common = networksOf(working).filter((network) =>
    workers.every((owner) => working.some((each) => each.owner === owner && each.network === network)),
  )
  const ofDriver = addresses.filter(({ owner }) => owner === machines[0]).sort((a, b) => a.numFailed - b.numFailed)
  const reached = ofDriver.filter(({ isReached }) => isReached)
  return {
    // Hosts behind routers share no network.
    networks: common.length > 0 ? common : networksOf(working),
    // If pairs of hosts use different networks, only Open MPI can choose.
    omitsSome: broken.length > 0 && workers.every((host) => working.some(({ owner }) => owner === host)),
    driverAddresses: ofDriver.map(({ address }) => address),
    driverNetworks: reached.length > 0 && reached.length < ofDriver.length ? networksOf(reached) : undefined,
    problems: machines.flatMap((_, to) => blockedTo(machines, to, ports) ?? []),
  }
}

/** The problem of a machine that some host reaches at none of its addresses. */
function blockedTo(machines: readonly Machine[], to: number, ports: string | undefined): HostProblem | undefined {
  const target = machines[to]!
  const from = machines.find((each) => each.hasWorkers && each !== target && each.faults[to]?.every((fault) => fault !== ''))
  if (from === undefined) return undefined
  const addresses = target.networks.map(({ address }) => address)
  if (addresses.length === 0) {
    const fix = 'check its interfaces, and the settings btl_tcp_if_include and btl_tcp_if_exclude'
    return new HostProblem(target.name, 'network', { what: 'has no usable network', expected: 'an IPv4 address', got: 'none', fix })
  }
  if (addresses.every((address) => from.networks.some((own) => own.address === address))) {
    const what = `and ${target.name} have the same address`
    return new HostProblem(from.name, 'network', { what, expected: 'one for each', got: addresses.join(', '), fix: 'change one of them' })
  }
  return cannotConnect(from.name, { ...target, addresses }, from.faults[to]![0]!, ports)
}

export type Target = Pick<Machine, 'name' | 'hasWorkers' | 'port'> & { readonly addresses: readonly string[] }

export function cannotConnect(from: string, target: Target, got: string, ports: string | undefined): HostProblem {
  const open =
    ports === undefined ? 'open a range in the firewall, and name it with --ports 50000-50100' : 'open these ports in the firewall'
  return new HostProblem(from, 'network', {
    what: `cannot connect to ${target.name} at ${target.addresses.join(' or ')}, port ${target.port}`,
    expected: `TCP between all hosts on ${ports === undefined ? 'all ports from 1024' : `the ports ${ports}`}`,
    got,
    fix: target.hasWorkers ? open : `start the run on one of the hosts, or ${open}`,
  })
}
