import type { NumericArray } from '../../base/memory/dtype.ts'
import { sumOf } from '../../base/sums.ts'
import type { Site, Task } from '../../engine/roles/role.ts'

type Workers = Pick<Site, 'rank' | 'worldSize' | 'gather' | 'gatherBlocks'>

/**
 * Completes a table on all workers, of which each has filled some rows. Rows without an owner stay as they are.
 * @param own - The numbers of this worker's rows
 * @param startOf - The position of a row in `table`; the row ends where the next one starts
 */
export function* gatherRows(site: Workers, table: NumericArray, own: Iterable<number>, startOf: (row: number) => number): Task {
  if (site.worldSize === 1) return
  const ofRanks = (yield* site.gather(new Uint8Array(Int32Array.from(own).buffer))).map(({ buffer }) => new Int32Array(buffer))
  yield* rowGatherer(site, table, ofRanks, startOf)()
}

/** {@link gatherRows} for repeated use, if all workers know the rows of each rank. */
export function rowGatherer(
  { rank, gatherBlocks }: Workers,
  table: NumericArray,
  ofRanks: readonly Int32Array[],
  startOf: (row: number) => number,
): () => Task {
  const lengths = ofRanks.map((rows) => rows.reduce((sum, row) => sum + startOf(row + 1) - startOf(row), 0))
  const packed = new (table.constructor as new (length: number) => NumericArray)(sumOf(lengths))
  const offsets = lengths.map((_, owner) => sumOf(lengths.slice(0, owner)))

  /** Packs this worker's rows, or unpacks those of another. */
  function copyRows(owner: number): void {
    let at = offsets[owner]
    for (const row of ofRanks[owner]) {
      const start = startOf(row)
      const length = startOf(row + 1) - start
      if (owner === rank) packed.set(table.subarray(start, start + length), at)
      else table.set(packed.subarray(at, at + length), start)
      at += length
    }
  }

  return function* () {
    copyRows(rank)
    yield* gatherBlocks(packed, lengths)
    for (const owner of ofRanks.keys()) if (owner !== rank) copyRows(owner)
  }
}
