/** Says what the options of a call leave to its hosts. The options stay as the user gave them, so a resumed run chooses again. */
import { type FabricName, usesMpi } from './launch.ts'
import type { HostSlots } from './mpi/host-list.ts'
import { allocatedSlots, hostfileOf, withoutHosts } from './mpi/named-hosts.ts'
import { allocatedGpus } from './mpi/slurm-gpus.ts'

export interface HostChoice {
  readonly fabric?: FabricName | undefined
  readonly workers?: number | 'auto' | undefined
  readonly threadsPerProcess?: number | undefined
  readonly hosts?: readonly string[] | undefined
  readonly hostsFrom?: string | undefined
  readonly mpirunArgs?: readonly string[] | undefined
  readonly reproducible?: boolean | undefined
  readonly device?: 'cpu' | 'gpu' | undefined
}

/** Whether there are hosts, but no fabric. A name without slots then means all cores of its host, or all GPUs. */
export function hasOnlyHosts({ fabric, hosts, hostsFrom }: HostChoice): boolean {
  return fabric === undefined && (Boolean(hosts?.length) || hostsFrom !== undefined)
}

/** The option `fabric`, or its default. Hosts get `mpi`, because the equal processes of `hybrid` cannot fill unequal hosts. */
export function fabricOf(options: HostChoice): FabricName {
  if (!hasOnlyHosts(options)) return options.fabric ?? 'threads'
  return options.threadsPerProcess === undefined ? 'mpi' : 'hybrid'
}

/** The nodes of the Slurm allocation, if tutti starts the workers there and the options select no hosts. Otherwise it is empty. */
export function allocationOf({ fabric, hosts, hostsFrom, mpirunArgs = [], device }: HostChoice): readonly HostSlots[] {
  const isRank = 'OMPI_COMM_WORLD_SIZE' in process.env || 'PMIX_RANK' in process.env
  if (!usesMpi(fabric) || isRank || !Array.isArray(mpirunArgs)) return []
  const namesHosts = (hosts ?? hostsFrom ?? hostfileOf(mpirunArgs)) !== undefined || withoutHosts(mpirunArgs).length < mpirunArgs.length
  if (namesHosts) return []
  return device === 'gpu' ? allocatedGpus() : allocatedSlots()
}

/** Whether tutti chooses the number of workers from the hosts and the job: without a fabric, or with `auto` in an allocation. */
export function choosesOnHosts(options: HostChoice): boolean {
  const { workers, reproducible } = options
  if (hasOnlyHosts(options)) return (workers ?? 'auto') === 'auto'
  return workers === 'auto' && !reproducible && allocationOf(options).length > 0
}

/** Whether the number of workers is known only when they start. */
export function hasOpenWorkers(options: HostChoice): boolean {
  return options.hostsFrom === undefined ? choosesOnHosts(options) : (options.workers ?? 'auto') === 'auto'
}
