import { moveSignal, type Stoppable } from '../../base/abort.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import type { RunOptions } from '../../run/options/spec.ts'
import type { TrainRun } from '../../run/train.ts'
import { runWorkload as startWorkload } from '../../experiments/workloads/run.ts'
import type { AnyWorkload, WorkloadOptions } from '../../experiments/workloads/workload.ts'
import { withAutoResume } from '../../run/options/auto-resume.ts'
import { type Collection, isCollection } from '../../data/media/collection.ts'
import { warnIfInterrupted } from '../../run/warn-if-interrupted.ts'
import { asPrivateAs } from '../../data/files/as-private-as.ts'
import type { CollectionOptions, RowsOptions } from './train-own.ts'

/**
 * Trains a network on your own dataset, as `tutti run --data` does. It holds out test rows, and chooses the preprocessing and the
 * hyperparameters. A trained `model` gets a new head, and is fine-tuned. @throws as `train`
 * @example
 * ```ts
 * const run = await runWorkload(await data.readCsv('people.csv', { target: 'income' }), { workers: 2 })
 * ```
 */
export function runWorkload(rows: Dataset, options?: RowsOptions & Stoppable, run?: RunOptions): Promise<TrainRun>
/** Trains a network on the files of `data.readCollection`, and scores it on held-out ones, as `tutti run --data` does. @throws as `train` */
export function runWorkload(files: Collection, options?: CollectionOptions & Stoppable, run?: RunOptions): Promise<TrainRun>
/**
 * Runs a workload with a system on a fabric. `options` override the workload's hyperparameters. Pass `data` if the dataset is already
 * loaded. @throws as `train`
 */
export function runWorkload(
  id: string | AnyWorkload,
  options?: WorkloadOptions & Stoppable,
  run?: RunOptions,
  data?: Dataset,
): ReturnType<typeof startWorkload>
export async function runWorkload(
  what: string | AnyWorkload | Dataset | Collection,
  given?: RowsOptions,
  last: RunOptions = {},
  data?: Dataset,
): Promise<RunRecord> {
  const [asked, run] = moveSignal('runWorkload', given, last)
  return await warnIfInterrupted('runWorkload', run, async () => {
    const options = await withAutoResume(asked)
    using _private = asPrivateAs(what)
    if (!isCollection(what) && !isDataset(what)) return startWorkload(what, options, run, data)
    // This module is imported late, so that importing the package stays fast.
    return (await import('./train-own.ts')).trainOnData(what, (options ?? {}) as RowsOptions & CollectionOptions, run)
  })
}
