import { requireRowMemory } from '../../base/memory/machine.ts'
import type { Dataset } from '../dataset.ts'
import { denseBytes } from '../disk/lazy-tensor.ts'
import { isSparse } from '../sparse.ts'
import { openBatch } from './batches.ts'
import { callingThread } from './calling-thread.ts'
import { setHolder } from './holders.ts'
import type { Batch, KeptSplit, SplitTensors } from './kept-split.ts'
import { sharesFiles } from './over-splits.ts'
import { pickRows } from './pick-rows.ts'
import { splitCounter } from './progress.ts'
import { checksumOfSplit } from './split-store.ts'
import { addressOf, startTask } from './start-task.ts'
import type { ItemTask, TaskWorkers } from './task.ts'
import { thisWorker } from './this-worker.ts'

/** `release` is called if the memory of the tensors is no longer needed. */
type Read<Summary> = SplitTensors & { readonly summary: Summary; readonly release?: () => void }
type Kept = Pick<KeptSplit, 'rows' | 'isSparse' | 'textBytes' | 'checksum' | 'place'> & { readonly summary: unknown }

/** Runs the lineage of a batch for the first time. */
export const readAndKeep: ItemTask<Batch, [number, unknown], Kept> = {
  module: import.meta.url,
  name: 'readAndKeep',
  start: async (batch) => keeping(batch, await startTask(batch.lineage!.task, batch.lineage!.input)),
}

function keeping(batch: Batch, read: (item: never) => unknown, isDriver = false) {
  return async ([index, item]: [number, unknown]): Promise<Kept> => {
    const { summary, release, ...tensors } = (await read(item as never)) as Read<unknown>
    const features = tensors.features as Dataset['features']
    const place = { worker: thisWorker.id, filed: thisWorker.store.keep(batch, index, tensors) }
    // The calling thread could not read the split again within a synchronous call.
    if (isDriver && !place.filed) {
      if (!isSparse(features))
        requireRowMemory(4 * denseBytes(features), `${batch.lineage!.name}, for which the scratch folder has no room,`)
      thisWorker.store.hold(batch, index, tensors)
    }
    const checksum = checksumOfSplit(tensors)
    if (place.filed) release?.()
    return { summary, place, rows: features.shape[0], isSparse: isSparse(features), textBytes: tensors.texts?.shape[0], checksum }
  }
}

/**
 * Makes one split of each item, and leaves its rows with the worker. After a loss, or without room on the disk, the task runs again.
 * @param options - `name` stands for the source in errors
 */
export async function* readSplits<Input, Item, Summary>(
  workers: TaskWorkers,
  task: ItemTask<Input, Item, Read<Summary>>,
  input: Input,
  items: readonly Item[],
  { signal, name = 'the table' }: { readonly signal?: AbortSignal | undefined; readonly name?: string } = {},
): AsyncGenerator<{ readonly kept: KeptSplit; readonly summary: Summary }> {
  const { batch, splits } = openBatch(workers, { task: addressOf(task), input, name })
  const isHere = workers === callingThread
  setHolder(batch, { workers, pick: isHere ? undefined : pickRows })
  const reading = isHere ? { ...readAndKeep, start: async () => keeping(batch, await task.start(input), true) } : readAndKeep
  const count = splitCounter(task.name, items.length)
  const places = sharesFiles(workers) ? undefined : 'blocks'
  for await (const { summary, ...found } of workers.run(reading, batch, [...items.entries()], { signal, places })) {
    const kept = { ...found, batch, index: splits.length, item: items[splits.length] }
    splits.push(kept)
    count()
    yield { kept, summary: summary as Summary }
  }
}
