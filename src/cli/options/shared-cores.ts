import { availableParallelism } from 'node:os'
import { leavesThisHost } from '../../fabric/mpi/host-list.ts'
import type { RunSettings } from './run-options.ts'

/** The cores that all workers of a run share. Undefined if this is not known: workers on other hosts have the cores there, and on `virtual` none works. */
export function sharedCores({ fabric, hosts, mpirunArg }: Pick<RunSettings, 'fabric' | 'hosts' | 'mpirunArg'>): number | undefined {
  const isElsewhere = (fabric === 'mpi' || fabric === 'hybrid') && leavesThisHost(hosts, mpirunArg)
  return fabric === 'virtual' || isElsewhere ? undefined : availableParallelism()
}
