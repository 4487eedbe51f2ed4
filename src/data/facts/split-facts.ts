/** All facts about the values of one split that a fit needs before its first step. */
import { checksumOf } from '../../base/files/checksum.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { Dataset } from '../dataset.ts'
import { tensorBlocks } from '../disk/blocks.ts'
import { ColumnRanges, hasBlurred, type Ranges } from '../needs-float64.ts'
import { isSparse, sparseOf, widthOf } from '../sparse.ts'
import type { Split, SplitTask } from '../splits/over-splits.ts'
import { type Cell, findNotFinite } from './not-finite.ts'

export interface SplitSums {
  readonly index: number
  /** The CRC-32 of the values. Sparse rows also have those of their columns and their lengths. */
  readonly checksums: readonly { sum: number; bytes: number }[]
  /** The number of stored values, and the most in one sparse row. */
  entries: number
  longestRow: number
}

export interface SplitFacts extends SplitSums {
  /** The first value that is missing or infinite, and the first that is infinite. */
  notFinite?: Cell | undefined
  infinite?: Cell | undefined
  /** Whether a value is beyond the range of float32. */
  isHuge?: boolean
  /** For dtypes that are more precise than float32; see `needs-float64.ts`. */
  isBlurred?: boolean
  readonly ranges?: Ranges | undefined
}

/** The input says whether only the {@link SplitSums} are needed. */
export const inspectSplit: SplitTask<'sums' | 'all', SplitFacts> = {
  module: import.meta.url,
  name: 'inspectSplit',
  start: (needed) => (split) => factsOfSplit(split, needed === 'all'),
}

function factsOfSplit({ rows, index, first }: Split, checksValues: boolean): SplitFacts {
  const {
    features,
    normalize: { scale, shift },
  } = rows
  const isPrecise = checksValues && (features.dtype === 'float64' || features.dtype === 'int32')
  // The driver keeps the facts of all splits, so the pixels of masks share one range.
  const columns = features.dtype === 'int32' && features.shape.length > 2 ? 1 : widthOf(rows)
  const ranges = isPrecise && !isSparse(features) ? new ColumnRanges(columns) : undefined
  const facts: SplitFacts = { index, checksums: [0, 1, 2].map(() => ({ sum: 0, bytes: 0 })), entries: 0, longestRow: 0, ranges }
  for (const { first: row, block } of tensorBlocks(features)) {
    addSums(facts, block)
    if (!checksValues) continue
    const { values } = sparseOf(block) ?? block
    facts.notFinite ??= findNotFinite(block, false, false, first + row)
    if (facts.notFinite) facts.infinite ??= findNotFinite(block, true, false, first + row)
    if (isPrecise) facts.isBlurred ||= hasBlurred(values, scale, shift)
    if (facts.isBlurred) facts.isHuge ||= findNotFinite(block, true, true) !== undefined
    ranges?.add(values, scale, shift)
  }
  return facts
}

function addSums(sums: SplitSums, block: Dataset['features']): void {
  const sparse = sparseOf(block)
  const arrays = sparse ? [sparse.values, sparse.columns, lengthsOf(sparse.starts, sums)] : [block.values]
  for (const [at, array] of arrays.entries()) {
    const checksum = sums.checksums[at]
    checksum.sum = checksumOf([bytesOf(array)], checksum.sum)
    checksum.bytes += array.byteLength
  }
  sums.entries += arrays[0].length
}

function lengthsOf(starts: Int32Array, sums: SplitSums): Int32Array {
  const lengths = new Int32Array(starts.length - 1)
  for (let row = 0; row < lengths.length; row++) {
    lengths[row] = starts[row + 1] - starts[row]
    if (lengths[row] > sums.longestRow) sums.longestRow = lengths[row]
  }
  return lengths
}
