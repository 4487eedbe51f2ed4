import { deadEnds, ownNetworks } from '../mpi/interfaces.ts'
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
  function setForDaemons(list: 'include' | 'exclude', entries: readonly string[]): void {
    if (!isOpen('oob_tcp') || !isOpen('prte')) return
    for (const layer of ['OMPI_MCA_oob_tcp', 'PRTE_MCA_prte']) variables[`${layer}_if_${list}`] = [...new Set(entries)].join()
  }
  if (omitsSome && isOpen('btl_tcp')) variables['OMPI_MCA_btl_tcp_if_include'] = networks.join()
  if (driverNetworks && networks.length > 0) setForDaemons('include', [...driverNetworks, ...networks])
  // A daemon has the same port as mpirun, so it would reach itself at the loopback or at the address of a container bridge.
  else if (access.ports !== undefined && ownNetworks().outside.length > 0) setForDaemons('exclude', ['127.0.0.0/8', ...deadEnds()])
  return variables
}
