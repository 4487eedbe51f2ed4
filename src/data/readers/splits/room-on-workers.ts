import { existsSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { MemoryError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { formatBytes } from '../../../base/text/format.ts'
import { freeScratchBytes, scratchFolder } from '../../disk/scratch-file.ts'
import type { ItemTask, TaskWorkers } from '../../splits/task.ts'

/** The size of a table is estimated from its first rows, and may be too high by this factor. */
const slack = 1.5

export const scratchDisk: ItemTask<undefined, number, [disk: string, freeBytes: number]> = {
  module: import.meta.url,
  name: 'scratchDisk',
  start: () => () => {
    const folder = scratchFolder()
    return [`${hostname()} ${existsSync(folder) && statSync(folder).dev}`, freeScratchBytes()]
  },
}

/** @throws {MemoryError} if the scratch folders of all workers together are far too small */
export async function requireRoomOnWorkers(workers: TaskWorkers, askedBytes: number, what: string, signal?: AbortSignal): Promise<void> {
  const disks = new Map<string, number>()
  // The number of workers may be known only after they have started.
  for (let asked = 0; asked === 0 || asked < workers.count;) {
    const places = Array.from({ length: Math.max(1, workers.count) }, (_, place) => place)
    for await (const [disk, bytes] of workers.run(scratchDisk, undefined, places, { places, signal })) disks.set(disk, bytes)
    asked = places.length
  }
  const freeBytes = [...disks.values()].reduce((sum, bytes) => sum + bytes, 0)
  if (askedBytes <= slack * freeBytes) return
  const fix = 'add hosts, set TUTTI_SCRATCH to a folder with more free space, or load fewer rows with the option rows'
  const text = faultText(
    `memory: ${what} does not fit on the disks of the workers`,
    `at most ${formatBytes(freeBytes)}`,
    formatBytes(askedBytes),
    fix,
  )
  throw new MemoryError(text, { what, askedBytes, freeBytes })
}
