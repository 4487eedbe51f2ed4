import { leavesThisHost } from '../../fabric/mpi/host-list.ts'
import type { RunSettings } from './run-options.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { usesMpi } from '../../fabric/launch.ts'
import { fabricOf } from '../../fabric/host-choice.ts'

/** The number of cores that all workers of a run share. Undefined for workers on other hosts, and on `virtual`. */
export function sharedCores(settings: RunSettings): number | undefined {
  const { hosts, hostsFrom, mpirunArg } = settings
  const fabric = fabricOf(settings)
  const isElsewhere = usesMpi(fabric) && (hostsFrom !== undefined || leavesThisHost(hosts, mpirunArg))
  return fabric === 'virtual' || isElsewhere ? undefined : availableCores()
}
