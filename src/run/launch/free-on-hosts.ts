import { machineMemory } from '../../base/memory/machine.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'
import { workersOfRows } from '../../data/splits/holders.ts'
import type { ItemTask } from '../../data/splits/task.ts'

export const measureMemory: ItemTask<undefined, number, number> = {
  module: import.meta.url,
  name: 'measureMemory',
  start: () => () => machineMemory().freeBytes,
}

/**
 * The least free memory of the hosts that hold a table, in bytes; undefined if it is on this host. It is measured only once, so that
 * a restart does not wait for a lost host.
 */
export const freeOnHosts = remembered((features: Dataset['features']): number | undefined => {
  const workers = workersOfRows({ features })
  if (!workers || workers.isLocal) return undefined
  const places = upTo(workers.count)
  return Math.min(...workers.runBlocking(measureMemory, undefined, places, { places }))
})
