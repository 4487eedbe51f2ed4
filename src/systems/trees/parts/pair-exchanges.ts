/** Carries the messages that the kernels of boosting write (assembly/pair-messages.ts), if the workers cannot read them in place. */
import type { PairGrower } from '../../../base/kernels/pair-grower.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'

/** Returns a task that gives each worker the histograms of its columns: those of the other worker, or the sum of all. */
export function sumsExchange(site: Site, grower: PairGrower): () => Task {
  const { rank, worldSize } = site
  const { outbox, inbox, starts } = grower.memory
  const bytesOf = (block: number): number => starts[block + 1] - starts[block]
  if (grower.get('blocks') === 1) return () => site.swap(outbox, inbox, bytesOf(0))
  if (worldSize === 2) return () => site.shift(1, outbox.subarray(starts[1 - rank], starts[2 - rank]), inbox.subarray(0, bytesOf(rank)))
  grower.set({ hasTotals: 1 })
  const lengths = new Array<number>(worldSize).fill(0)
  return () => {
    for (let block = 0; block < worldSize; block++) lengths[block] = bytesOf(block) / 4
    return site.sumBlocks(grower.view(outbox.byteOffset, starts[worldSize] / 4), grower.view(inbox.byteOffset, lengths[rank]), lengths)
  }
}

/**
 * Replaces the splits in the outbox with the best of all workers. Each message doubles the number of workers that they cover. It does no harm
 * to see a split twice, so this works for any number of workers.
 */
export function* exchangeSplits(site: Site, { wasm, at, memory }: PairGrower, length: number): Task {
  const { outbox, inbox } = memory
  for (let distance = 1; distance < site.worldSize && length > 0; distance *= 2) {
    if (site.worldSize === 2) yield* site.swap(outbox, inbox, length)
    else yield* site.shift(distance, outbox.subarray(0, length), inbox.subarray(0, length))
    wasm.mergePairSplits(at)
  }
}
