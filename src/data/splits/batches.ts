/** The driver's list of batches. The workers free a batch when no recipe refers to it any more. */
import { ProtocolError } from '../../base/errors.ts'
import type { Batch, KeptSplit, Move } from './kept-split.ts'
import type { TaskWorkers } from './task.ts'
import { thisWorker } from './this-worker.ts'

interface OpenBatch {
  readonly batch: Batch
  workers: TaskWorkers
  readonly splits: KeptSplit[]
}

const byId = new Map<string, { readonly open: WeakRef<OpenBatch>; readonly workers: TaskWorkers }>()
/** Keeps each entry alive for as long as its batch. */
const byBatch = new WeakMap<Batch, OpenBatch>()
const unused = new FinalizationRegistry(freeBatch)

/** Makes a batch, to which the caller adds the splits. */
export function openBatch(workers: TaskWorkers, lineage?: Batch['lineage']): OpenBatch {
  const batch = { id: globalThis.crypto.randomUUID(), lineage }
  const open = { batch, workers, splits: [] }
  byBatch.set(batch, open)
  byId.set(batch.id, { open: new WeakRef(open), workers })
  unused.register(batch, batch.id)
  workers.hold(batch.id)
  return open
}

/** Gives a batch of the calling thread to workers, which open its file or read its splits again. */
export function handOver({ id }: Batch, workers: TaskWorkers): void {
  const open = batchNamed(id)
  open.workers = workers
  byId.set(id, { open: new WeakRef(open), workers })
  workers.hold(id)
}

export function freeBatch(id: string): void {
  const { open, workers } = byId.get(id) ?? {}
  for (const split of open?.deref()?.splits ?? []) split.place = { ...split.place, filed: undefined }
  workers?.free(id)
  thisWorker.store.free(id)
  byId.delete(id)
}

export function batchNamed(id: string): OpenBatch {
  const open = byId.get(id)?.open.deref()
  if (!open) throw new ProtocolError(`data: a worker asked for rows that the driver no longer has — expected ${id} to be open`)
  return open
}

/** The result of an item for which a worker may have read splits again. */
export interface WithMoves<Result> {
  readonly result: Result
  readonly moves: readonly Move[]
}

/** Runs on a worker, at the end of an item. */
export function withMoves<Result>(result: Result): WithMoves<Result> {
  const { id: worker, store } = thisWorker
  const moveOf = (split: KeptSplit): Move => ({
    batch: split.batch.id,
    index: split.index,
    place: { worker, filed: store.locate(split)?.filed },
  })
  return { result, moves: store.takeReadAgain().map(moveOf) }
}

/** Runs on the driver, and records the new places. */
export function afterMoves<Result>({ result, moves }: WithMoves<Result>): Result {
  for (const { batch, index, place } of moves) {
    const open = byId.get(batch)?.open.deref()
    if (open) open.splits[index].place = place
    open?.workers.hold(batch)
  }
  return result
}
