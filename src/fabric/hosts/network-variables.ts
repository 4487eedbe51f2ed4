import { deadEnds, networkOf, ownNetworks } from '../mpi/interfaces.ts'
import type { ChosenNetwork } from './choose-network.ts'
import { type HostAccess, mpiParameter } from './host-access.ts'
import { portVariables } from './ports.ts'

/**
 * The variables of mpirun that select the networks and ports of the workers and daemons. The user's own choice of networks stays.
 * @param chosen - Undefined if the hosts were not checked
 */
export async function networkVariables(access: HostAccess, chosen: ChosenNetwork | undefined): Promise<NodeJS.ProcessEnv> {
  const { networks = [], omitsSome, driverNetworks } = chosen ?? {}
  const isOpen = (layer: string): boolean => mpiParameter(access, `${layer}_if_include`, `${layer}_if_exclude`) === undefined
  const variables = await portVariables(access.ports)
  if (omitsSome && isOpen('btl_tcp')) variables['OMPI_MCA_btl_tcp_if_include'] = networkList(networks)
  // With a range, a daemon has the same port as mpirun, so it would reach itself at the address of a container bridge.
  const avoidsBridges = access.ports !== undefined && deadEnds().length > 0
  const ofDriver = driverNetworks ?? (avoidsBridges ? ownNetworks().outside.map(({ cidr }) => networkOf(cidr)) : [])
  if (ofDriver.length > 0 && isOpen('oob_tcp') && isOpen('prte')) {
    // Open MPI 5 crashes on names of interfaces here, so the bridges cannot simply be excluded.
    for (const layer of ['OMPI_MCA_oob_tcp', 'PRTE_MCA_prte']) variables[`${layer}_if_include`] = networkList([...ofDriver, ...networks])
  }
  return variables
}

/** In Open MPI 4, the prefix 32 would match every address. */
function networkList(networks: readonly string[]): string {
  return [...new Set(networks.map((cidr) => networkOf(cidr.replace('/32', '/31'))))].join()
}
