import type { Dataset } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { handOver } from './batches.ts'
import { holderOf, rootOf, setHolder, sourceOf } from './holders.ts'
import { keepSplits } from './keep-splits.ts'
import type { SplitTask } from './over-splits.ts'
import type { TaskWorkers } from './task.ts'

export const onlyKeep: SplitTask<undefined, void> = { module: import.meta.url, name: 'onlyKeep', start: () => () => {} }

/**
 * Lets these workers make the passes over a large dataset, and over all others from the same source. Workers on other hosts get their
 * splits once. A dataset in memory stays with the calling thread, and one that other workers have read stays with those.
 */
export function attachWorkers(dataset: Dataset, workers: TaskWorkers): void {
  const recipe = lazyOf(dataset.features)?.recipe
  const holder = holderOf(recipe)
  if (!recipe || holder?.pick || holder?.workers === workers) return
  setHolder(sourceOf(recipe), { workers })
  const root = rootOf(recipe)
  if (root.kind === 'kept') for (const batch of new Set(root.splits.map((split) => split.batch))) handOver(batch, workers)
  else if (!workers.isLocal) keepSplits(dataset, onlyKeep, undefined)
}
