/** Finds where the workers of a run will be, in the same way as the run. */
import { hasOpenWorkers, choosesOnHosts, fabricOf } from '../../fabric/host-choice.ts'
import { fabricNames, usesMpi } from '../../fabric/launch.ts'
import { namedSlots } from '../../fabric/mpi/named-hosts.ts'
import { residentWorld } from '../../fabric/mpi/resident.ts'
import { sumOf } from '../../base/sums.ts'
import { note } from '../../base/warn.ts'
import { checkHostsOf } from '../launch/check-hosts-of.ts'
import { HostPool } from '../launch/host-pool.ts'
import { checkHostOptions } from '../launch/job-planner.ts'
import { type Spread, spreadOf } from '../launch/spread.ts'
import type { SpreadOptions } from '../options/spec.ts'

export const spreadFor = (spec: SpreadOptions): Spread => spreadOf(spec, { id: 'plan', fabrics: fabricNames })

/** Whether the workers run on real hosts. Unless hosts are named, `network` means imagined machines, even in an allocation. */
export function isOnHosts(spec: SpreadOptions): boolean {
  if (spec.hosts?.length || spec.hostsFrom !== undefined) return true
  if (spec.network || !usesMpi(fabricOf(spec))) return false
  return choosesOnHosts(spec) || !spreadFor({ fabric: 'mpi', mpirunArgs: spec.mpirunArgs ?? [] }).isLocal
}

/** Checks the hosts. @returns the placements that a run tries until its system accepts one, the largest first */
export async function placementsOf(given: SpreadOptions, signal?: AbortSignal): Promise<Spread[]> {
  const spec = given.workers === 'auto' && !hasOpenWorkers(given) ? { ...given, workers: slotsIn(given) } : given
  checkHostOptions(spec)
  if (spec.hostsFrom === undefined) await checkHostsOf(spec, signal)
  using pool = new HostPool(residentWorld() ? {} : spec)
  if (!pool.isElastic && !pool.chooses) return [spreadFor(spec)]
  const placements = await pool.next({ signal, onWaiting: ({ message }) => note(message) })
  return placements.map((placement) => spreadFor({ ...spec, ...placement, faults: [] }))
}

function slotsIn({ hosts, mpirunArgs = [] }: SpreadOptions): number {
  return Math.max(2, sumOf(namedSlots(hosts, mpirunArgs, 1).map(({ slots }) => Number(slots) || 1)))
}
