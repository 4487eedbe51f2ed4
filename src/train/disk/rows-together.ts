import type { I32 } from '../../memory/dtype.ts'

/**
 * In which order rows lie in a file of blocks, so that a batch needs few of them: a greedy pass over batches. Batches are drawn from all
 * rows of the data, so two rows come together as often as each of them comes: those that most batches read fill the first blocks, and stay
 * in memory. Rows that as many batches read, mostly one, lie beside those of the same batch.
 * @see Song et al. 2022, the partition of parameters: of its aims the one that counts blocks
 * @param batches - Rows of each, every row once
 * @returns the row at each place of the file
 */
export function rowsTogether(batches: readonly Int32Array[], rows: number): I32 {
  const readers = new Int32Array(rows)
  const first = new Int32Array(rows).fill(batches.length)
  for (const [n, batch] of batches.entries()) {
    for (const row of batch) {
      readers[row] = readers[row] + 1
      first[row] = Math.min(first[row], n)
    }
  }
  const readMore = (a: number, b: number): number => readers[b] - readers[a]
  const readSooner = (a: number, b: number): number => first[a] - first[b]
  return Int32Array.from(readers.keys()).sort((a, b) => readMore(a, b) || readSooner(a, b) || a - b)
}
