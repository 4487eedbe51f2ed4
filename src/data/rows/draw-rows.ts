import type { Tensor } from '../dataset.ts'
import { tensorBlocks } from '../disk/blocks.ts'
import { RowSet } from '../disk/row-set.ts'

/** Groups of rows, and how many rows to draw from each. */
export interface Groups {
  /** The group of each row (default: one group). Rows with −1 are never drawn. With a single count, all other rows are one group. */
  readonly labels?: Tensor
  readonly counts: readonly number[]
}

/**
 * Selects the rows with the smallest keys from each group. If keys are equal, the earlier row wins. This needs little more than one bit per
 * row, because a histogram of the keys finds the bucket that contains each group's threshold, and only those buckets are sorted.
 * @param keyOf - A uniform random number from 0 to 2³² − 1
 */
export function drawRows(rows: number, { labels, counts }: Groups, keyOf: (row: number) => number): RowSet {
  const bucketBits = Math.max(1, Math.ceil(Math.log2(rows / counts.length) / 2))
  const eachRow = (visit: (row: number, group: number, bucket: number) => void): void => {
    for (const { first, block } of labels ? tensorBlocks(labels) : [{ first: 0, block: undefined }]) {
      const groups = block?.values
      for (let i = 0; i < (groups?.length ?? rows); i++) {
        // Shifts replace the comparisons, here and below, because the processor cannot predict those.
        const group = groups ? groups[i] >> (counts.length > 1 ? 0 : 31) : 0
        if (group >= 0) visit(first + i, group, keyOf(first + i) >>> (32 - bucketBits))
      }
    }
  }
  const sizes = new Int32Array(counts.length << bucketBits)
  eachRow((_, group, bucket) => sizes[(group << bucketBits) + bucket]++)
  const limits = counts.map((count, group) => {
    let [bucket, missing] = [0, count]
    while (missing > sizes[(group << bucketBits) + bucket]) missing -= sizes[(group << bucketBits) + bucket++]
    return { bucket, missing, candidates: [] as number[] }
  })
  const bits = new Uint32Array(Math.ceil(rows / 32))
  const draw = (row: number, bit = 1): void => {
    bits[row >> 5] |= bit << (row & 31)
  }
  eachRow((row, group, bucket) => {
    const limit = limits[group]
    draw(row, (bucket - limit.bucket) >>> 31)
    if (bucket === limit.bucket) limit.candidates.push(row)
  })
  for (const { candidates, missing } of limits)
    for (const row of candidates.sort((a, b) => keyOf(a) - keyOf(b)).slice(0, missing)) draw(row)
  return new RowSet(bits)
}
