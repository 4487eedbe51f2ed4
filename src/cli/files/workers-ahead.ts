/** Starts the threads for a large table before a command loads the rest of the package, because the other cores are idle until then. */
import { availableCores } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { mostBytesInMemory } from '../../data/disk/row-writer.ts'
import { partFiles, totalBytes } from '../../data/files/part-files.ts'
import type { WorkerOptions } from '../../data/readers/splits/worker-options.ts'
import { fabricOf } from '../../fabric/host-choice.ts'
import { startWorkers } from '../../run/launch/start-workers.ts'
import { loadModelCode } from '../../workflows/predict/jobs/load-task.ts'
import { upTo } from '../../base/up-to.ts'

type Flags = WorkerOptions & { readonly rows?: number }

const splittable = /\.(parquet|[ct]sv|jsonl|ndjson)$/i

/**
 * The reader finds these threads, because callers with equal options share them. If it needs none, they end after a few seconds.
 * @param needsModel - Whether their first task applies a model
 */
export async function startWorkersAhead(paths: readonly string[], flags: Flags, { needsModel = false } = {}): Promise<void> {
  try {
    const count = threadsFor(paths, flags)
    if (count <= 1) return
    await using workers = startWorkers({ workers: count, ...present({ restarts: flags.restarts }) })
    // The first real task reports a failure.
    if (needsModel) Array.fromAsync(workers.run(loadModelCode, undefined, upTo(count), { places: 'blocks' })).catch(() => {})
  } catch {
    // The command reports a wrong path or flag later.
  }
}

/** The number of threads that will probably read some tables, or 0 in doubt. Each of them must get a full split. */
export function threadsFor(paths: readonly string[], flags: Flags): number {
  // With `memory`, the early check would count the threads as a part of the driver.
  if (fabricOf(flags) !== 'threads' || (flags.memory ?? flags.rows) !== undefined) return 0
  const workers = typeof flags.workers === 'number' ? flags.workers : availableCores()
  const files = paths.flatMap((path) => partFiles(path) ?? path).filter((file) => splittable.test(file))
  return workers <= availableCores() && totalBytes(files) > (workers * mostBytesInMemory()) / 2 ? workers : 0
}
