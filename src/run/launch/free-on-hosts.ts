import { hostname } from 'node:os'
import { machineMemory } from '../../base/memory/machine.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import type { ItemTask } from '../../data/splits/task.ts'

export const measureMemory: ItemTask<undefined, number, [hostname: string, freeBytes: number]> = {
  module: import.meta.url,
  name: 'measureMemory',
  start: () => () => [hostname(), machineMemory().freeBytes],
}

/**
 * The free bytes of the hosts that hold a table, by their own names; undefined if it is on this host. It is measured only once, so that
 * a restart does not wait for a lost host.
 */
export const freeOnHosts = remembered((features: Dataset['features']): ReadonlyMap<string, number> | undefined => {
  const workers = workersOfRows({ features })
  if (!workers || workers.isLocal) return undefined
  const places = upTo(workers.count)
  return new Map(workers.runBlocking(measureMemory, undefined, places, { places }))
})
