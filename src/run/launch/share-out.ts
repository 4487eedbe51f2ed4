/** Divides the workers among the hosts, if the user has left that to tutti. */
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import type { HostSlots } from '../../fabric/mpi/host-list.ts'

export interface OfferedHost extends HostSlots {
  /** The user has not given its slots, so they are no limit. */
  readonly isOpen: boolean
}

export const slotsOf = (hosts: readonly HostSlots[]): number => sumOf(hosts.map(({ slots }) => slots))

/**
 * Gives each host a process, and the others in proportion to the slots. Processes beyond all slots go to the open hosts.
 * @returns the hosts that get workers, with their numbers as slots
 */
export function shareOut(workers: number, hosts: readonly OfferedHost[], threadsPerProcess = 1): HostSlots[] {
  const shares = hosts.map(({ name, slots, isOpen }) => ({ name, slots, isOpen, taken: 0 }))
  const loadOf = ({ taken, slots, isOpen }: (typeof shares)[number]): number => {
    const load = (taken + threadsPerProcess) / slots
    if (load > 1) return isOpen ? load : load + workers
    return taken === 0 ? 0 : load
  }
  for (let left = workers; left > 0; left -= threadsPerProcess) {
    const emptiest = shares.reduce((best, share) => (loadOf(share) < loadOf(best) ? share : best))
    emptiest.taken += threadsPerProcess
  }
  return shares.flatMap(({ name, taken }) => (taken > 0 ? { name, slots: taken } : []))
}

const fewWorkers = 16

/**
 * The numbers of workers that a run tries until its system accepts one. Each try costs a plan, so large numbers are tried only if the
 * hosts get equal shares, or if they form a square grid.
 */
export function countsToTry(least: number, most: number, numHosts: number): number[] {
  const isRound = (count: number): boolean => count % numHosts === 0 || Number.isInteger(Math.sqrt(count))
  const all = upTo(most - least + 1).map((fewer) => most - fewer)
  return all.filter((count) => count === most || count === least || count <= fewWorkers || isRound(count))
}
