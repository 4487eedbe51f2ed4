import type { Dataset, Tensor } from '../dataset.ts'
import { type LazyRows, lazyOf, lazyTensor, replaceLazy } from '../disk/lazy-tensor.ts'
import { changeDataset } from '../make-dataset.ts'
import { freeBatch, openBatch } from './batches.ts'
import { callingThread } from './calling-thread.ts'
import { workersOfRows } from './holders.ts'
import { keptRows } from './kept-rows.ts'
import type { Batch, KeptSplit, Place } from './kept-split.ts'
import { overSplits, type PassOptions, type Split, type SplitTask } from './over-splits.ts'
import { tensorReader } from './plain-rows.ts'
import { splitStarts } from './split-starts.ts'
import { addressOf, startTask } from './start-task.ts'
import type { ItemTask, TaskAddress } from './task.ts'
import { thisWorker } from './this-worker.ts'

type Part = 'features' | 'target'

interface Keeping {
  /** Each tensor has its own batch, because datasets share their targets. */
  readonly batches: readonly (readonly [Part, Batch])[]
  readonly task: TaskAddress
  readonly input: unknown
}

interface Kept {
  readonly index: number
  readonly places: readonly Place[]
  readonly summary: unknown
}

export const keepAndRun: ItemTask<Keeping, Split, Kept> = {
  module: import.meta.url,
  name: 'keepAndRun',
  start: async ({ batches, task, input }) => keeping(batches, await startTask(task, input)),
}

function keeping(batches: Keeping['batches'], summarise: (split: Split<never>) => unknown): (split: Split) => Kept {
  return (split) => {
    const { index } = split
    let { rows } = split
    const places = batches.map(([part, batch]) => {
      const tensor = rows[part]!
      const place = { worker: thisWorker.id, filed: thisWorker.store.keep(batch, index, { features: tensor }) }
      const kept = { batch, index, rows: rows.rows, isSparse: 'sparse' in tensor, place }
      if (place.filed) rows = changeDataset(rows, { [part]: justKept(lazyOf(tensor)!, kept) })
      return place
    })
    return { index, places, summary: summarise({ ...split, rows } as Split<never>) }
  }
}

/** Sparse rows are read in the blocks in which they were written, which are usually large enough for the kernels. */
function justKept(original: LazyRows, split: KeptSplit): Tensor {
  const rows = keptCopy(original, [split])
  return lazyTensor({ ...rows, blockRows: (split.isSparse ? original : rows).blockRows, recipe: undefined })
}

/** The rows of kept tensors as they were before. */
const originals = new WeakMap<Tensor, { readonly rows: LazyRows; readonly batch: Batch }>()

/**
 * Like `overSplits`, but the workers first write each split to their scratch files, if those have room. The task and all later readers of
 * these tensors get the rows from there, so no row is computed twice.
 */
export function keepSplits<Input, Summary, Own>(
  dataset: Dataset,
  task: SplitTask<Input, Summary, Own>,
  input: Input,
  options: PassOptions<Own> = {},
): { readonly dataset: Dataset; readonly summaries: Summary[] } {
  const workers = workersOfRows(dataset) ?? callingThread
  const isWorthKeeping = (part: Part): boolean => {
    const kind = lazyOf(dataset[part])?.recipe?.kind ?? 'kept'
    return kind !== 'kept' && !(kind === 'stored' && workers.isLocal)
  }
  const opened = (['features', 'target'] as const).filter(isWorthKeeping).map((part) => ({ part, ...openBatch(workers) }))
  const batches = opened.map(({ part, batch }) => [part, batch] as const)
  // Other threads load the task by its address, and only the calling thread uses this `start`.
  const wrapped = { ...keepAndRun, start: () => keeping(batches, task.start(input)) }
  const kept = [...overSplits(dataset, wrapped, { batches, task: addressOf(task), input }, options)]
  const starts = splitStarts(dataset.features)
  for (const [at, { part, batch, splits }] of opened.entries()) {
    const tensor = dataset[part]!
    const [rows, isSparse] = [lazyOf(tensor), 'sparse' in tensor]
    for (const [index, end] of starts.slice(1).entries())
      splits.push({ batch, index, rows: end - starts[index], isSparse, place: { worker: -1, filed: undefined } })
    for (const { index, places } of kept) splits[index].place = places[at]
    if (!rows) continue
    originals.set(tensor, { rows, batch })
    replaceLazy(tensor, keptCopy(rows, splits))
  }
  return { dataset, summaries: kept.map(({ summary }) => summary as Summary) }
}

/** Frees the files of {@link keepSplits} without waiting for the garbage collector. The rows are then computed again when they are read. */
export function freeSplits({ features, target }: Dataset): void {
  for (const tensor of target ? [features, target] : [features]) {
    const original = originals.get(tensor)
    if (!original) continue
    originals.delete(tensor)
    replaceLazy(tensor, original.rows)
    freeBatch(original.batch.id)
  }
}

function keptCopy(original: LazyRows, splits: readonly KeptSplit[]): LazyRows {
  const { dtype, shape, recipe: of } = original
  const recipe = { kind: 'kept', dtype, shape, splits, part: 'features', ...(of && { of }) } as const
  return keptRows(recipe, thisWorker.store, ({ first }) => tensorReader(lazyTensor(original), first))
}
