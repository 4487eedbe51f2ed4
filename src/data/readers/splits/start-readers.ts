import type { Dataset } from '../../dataset.ts'
import { lazyOf } from '../../disk/lazy-tensor.ts'
import type { TaskWorkers } from '../../splits/task.ts'
import type { WorkerOptions } from './worker-options.ts'

/** Starts the workers of a large table. Small tables never load their code. */
export async function startReaders(options: WorkerOptions | undefined): Promise<TaskWorkers> {
  const { startWorkers } = await import('../../../run/launch/start-workers.ts')
  return startWorkers(options)
}

/** If this thread has read a large table alone, such as one compressed file, workers still make the later passes over it. */
export async function withWorkers(dataset: Dataset, options: WorkerOptions | undefined): Promise<Dataset> {
  const hasColumns = (dataset.featureNames ?? dataset.columnNumbers) !== undefined
  if (!options || !hasColumns || lazyOf(dataset.features)?.recipe?.kind !== 'stored') return dataset
  const { attachWorkers } = await import('../../splits/attach-workers.ts')
  attachWorkers(dataset, await startReaders(options))
  return dataset
}
