import { leavesThisHost } from '../../fabric/mpi/host-list.ts'
import type { RunSettings } from './run-options.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { usesMpi } from '../../fabric/launch.ts'

/** The number of cores that all workers of a run share. Undefined for workers on other hosts, and on `virtual`. */
export function sharedCores({ fabric, hosts, hostsFrom, mpirunArg }: RunSettings): number | undefined {
  const isElsewhere = usesMpi(fabric) && (hostsFrom !== undefined || leavesThisHost(hosts, mpirunArg))
  return fabric === 'virtual' || isElsewhere ? undefined : availableCores()
}
