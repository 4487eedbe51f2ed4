import type { Dataset, Tensor } from '../dataset.ts'
import { blockRowsOf, lazyTensor, type TensorType } from '../disk/lazy-tensor.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { afterMoves, batchNamed, type WithMoves, withMoves } from './batches.ts'
import { keptRows } from './kept-rows.ts'
import type { KeptRecipe, KeptSplit, Part } from './kept-split.ts'
import { type PlainRows, plainRows, tensorOf, tensorReader } from './plain-rows.ts'
import type { ItemTask } from './task.ts'
import { thisWorker } from './this-worker.ts'

/** Sends some rows of a split to the driver. */
export const sendRows: ItemTask<{ split: KeptSplit; part: Part }, RowRange, WithMoves<PlainRows>> = {
  module: import.meta.url,
  name: 'sendRows',
  start:
    ({ split, part }) =>
    async ({ start, end }) => {
      const read = thisWorker.store.reader(split, part) ?? (await thisWorker.store.readAgain(split, part))
      return withMoves(plainRows(read(start, end), { start: 0, end: end - start }))
    },
}

/** The driver fetches at most this many blocks at once. */
const mostBlocks = 32

/** Joins one part of some splits to a lazy tensor. The driver reads it from the files on its host, and otherwise asks the workers. */
export function keptTensor<T extends Tensor = Dataset['features']>(
  splits: readonly KeptSplit[],
  part: Part,
  { dtype, shape }: TensorType,
  recodings?: KeptRecipe['recodings'],
): T {
  const recipe = { kind: 'kept', dtype, shape, splits, part, recodings } as const
  let held: (RowRange & { readonly index: number; readonly rows: Tensor }) | undefined
  const rows = keptRows(recipe, thisWorker.store, ({ index, start, end }) => {
    if (held?.index !== index || start < held.start || end > held.end) {
      const split = splits[index]
      // A caller that reads on gets more rows each time, so that a whole pass needs few rounds.
      const last = held?.index === index && start >= held.start && start < 2 * held.end - held.start ? held.end - held.start : 0
      const ahead = Math.min(4 * last, mostBlocks * blockRowsOf(recipe))
      const range = { start, end: Math.min(split.rows, end + ahead) }
      const [sent] = batchNamed(split.batch.id).workers.runBlocking(sendRows, { split, part }, [range], { places: [split.place.worker] })
      held = { index, ...range, rows: tensorOf(afterMoves(sent)) }
    }
    return tensorReader(held.rows, -held.start)
  })
  return lazyTensor<T>(rows)
}
