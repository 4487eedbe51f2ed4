import type { SpreadOptions } from '../options/spec.ts'

/** The options that say where the workers of one start run. They replace those of the user. */
export type Placement = Pick<SpreadOptions, 'hosts' | 'threadsPerProcess' | 'mpirunArgs'> & { readonly workers: number }

/** A host and the number of workers that it may run. */
export interface Slots {
  readonly name: string
  readonly slots: number
}

export const slotsOf = (hosts: readonly Slots[]): number => hosts.reduce((sum, { slots }) => sum + slots, 0)

/**
 * Fills the hosts in their order, as mpirun does. If there are more workers than slots, all hosts get more by the same factor.
 * @returns undefined if the processes of `hybrid` do not fit
 */
export function place(workers: number, hosts: readonly Slots[], { fabric, threadsPerProcess }: SpreadOptions): Placement | undefined {
  const crowding = workers / slotsOf(hosts)
  const most = fabric === 'hybrid' ? (threadsPerProcess ?? Math.ceil(workers / Math.max(2, hosts.length))) : 1
  for (let threads = most; threads >= (threadsPerProcess ?? 1); threads--) {
    if (workers % threads !== 0) continue
    let left = workers
    const filled = hosts.flatMap(({ name, slots }) => {
      const processes = crowding > 1 ? Math.ceil((crowding * slots) / threads) : Math.floor(slots / threads)
      const taken = Math.min(left, processes * threads)
      left -= taken
      return taken > 0 ? [`${name}:${taken}`] : []
    })
    if (left === 0) return { workers, hosts: filled, threadsPerProcess: threads }
  }
  return undefined
}
